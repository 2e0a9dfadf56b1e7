"""Notes the generators that NumPy makes without a seed, also those that are never stored in an attribute."""

from __future__ import annotations

import gc
import os
import sys
import traceback
from types import FrameType
from typing import Any

import numpy as np

# An environment may make a generator in every step, and noting one can take a millisecond.
_MOST_LOOKS = 256

# Of each bit generator, the file and line that made it.
places: dict[Any, str] = {}


def _being_made() -> list[Any]:
    """Bit generators that have no seed yet. Their compiled constructor has no frame that would show them."""
    young = gc.get_objects(generation=0) + gc.get_objects(generation=1)
    generators = [each for each in young if issubclass(type(each), np.random.BitGenerator)]
    return [generator for generator in generators if getattr(generator, "_seed_seq", None) is None]


def _is_harmless(caller: FrameType) -> bool:
    # A copy starts without a seed too, and then gets the state of its original.
    if caller.f_globals.get("__name__") == "numpy.random._pickle":
        return True
    # Installed libraries draw for themselves while they are imported, as SciPy does for its documentation.
    importing = any("importlib._bootstrap" in frame.f_code.co_filename for frame, _ in traceback.walk_stack(caller))
    return importing and f"-packages{os.sep}" in caller.f_code.co_filename


def start_noting() -> None:
    """Wraps the function by which NumPy asks the system for a seed. The seeds stay as they are."""
    module: Any = np.random.bit_generator
    system_bits = getattr(module, "randbits", None)
    if system_bits is None:
        return
    looks = 0

    def randbits(count: int) -> Any:
        nonlocal looks
        caller = sys._getframe(1)
        if looks < _MOST_LOOKS and not _is_harmless(caller):
            looks += 1
            for generator in _being_made():
                places[generator] = f"{os.path.basename(caller.f_code.co_filename)}:{caller.f_lineno}"
        return system_bits(count)

    module.randbits = randbits
