"""Switches off the profiling timers of MuJoCo's Python bindings, which read the clock around every stage of a step."""

from __future__ import annotations

import contextlib
import sys


def stop_mujoco_timers() -> None:
    """Call this after the constructors, since a new MjData may start the timers again. A user's own timer stays."""
    callbacks = sys.modules.get("mujoco._callbacks")
    if callbacks is None:
        return
    # In an unusual build of Python or MuJoCo, the timers simply keep running.
    with contextlib.suppress(ImportError, AttributeError, OSError, ValueError):
        import ctypes

        # set_mjcb_time(None) would restore the bindings' timer, whereas the C API takes a null pointer for none.
        if callbacks.get_mjcb_time() is None:
            ctypes.c_void_p.in_dll(ctypes.CDLL(callbacks.__file__), "mjcb_time").value = None
