"""Loads prl's inference into this interpreter; envs/external/interpreter_policy.hpp explains why."""

from __future__ import annotations

import os
from collections.abc import Callable

VARIABLE = "PRL_ACTING_LIBRARY"


def load_policy(memory: int) -> Callable[[], int] | None:
    """A function that chooses the next actions and returns 0 once the request is done, or None if loading fails."""
    if not (path := os.environ.get(VARIABLE)):
        return None
    try:
        import ctypes  # not every build of Python has it

        # Unlike CDLL, PyDLL keeps the GIL, whose release would cost more than a small policy.
        library = ctypes.PyDLL(path)
        return library.prl_advance if library.prl_open(memory) else None
    except (ImportError, OSError, AttributeError):
        return None
