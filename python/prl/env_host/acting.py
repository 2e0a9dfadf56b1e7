"""Loads prl's inference into this interpreter; envs/external/interpreter_policy.hpp says what for."""

from __future__ import annotations

import os
from collections.abc import Callable

VARIABLE = "PRL_ACTING_LIBRARY"


def load_policy(memory: int) -> Callable[[], int] | None:
    """A function that chooses the next actions, and is false once the request is done. None if it cannot be loaded."""
    if not (path := os.environ.get(VARIABLE)):
        return None
    try:
        import ctypes  # not every build of Python has it

        # Unlike CDLL, this keeps the interpreter's lock, whose release would cost more than a small policy.
        library = ctypes.PyDLL(path)
        return library.prl_advance if library.prl_open(memory) else None
    except (ImportError, OSError, AttributeError):
        return None
