"""How an interpreter gets to close() of its environments, and from there to its exit (python_host.hpp)."""

from __future__ import annotations

import contextlib
import signal
import sys
import threading
import traceback
from collections.abc import Iterator
from typing import Any

from prl.env_host.warn import Kind, warn

INTERRUPT = signal.SIGRTMAX - 1


@contextlib.contextmanager
def interruptible() -> Iterator[None]:
    """Within it, prl's signal raises KeyboardInterrupt as Ctrl-C does in a script. Afterwards it has no effect."""
    signal.signal(INTERRUPT, signal.default_int_handler)
    try:
        yield
    finally:
        signal.signal(INTERRUPT, signal.SIG_IGN)


def close(environment: Any) -> None:
    """An exception is only a warning, since the training is done and other instances are still to be closed."""
    try:
        if hasattr(environment, "close"):
            environment.close()
    except (Exception, SystemExit) as error:
        frame = traceback.extract_tb(error.__traceback__)[-1]
        place = f"{frame.filename}:{frame.lineno}"
        warn(Kind.FAILED_CLOSE, f"the environment's close() raised {type(error).__name__} at {place}: {error}")


def warn_of_leftovers() -> None:
    """Names what Python waits for before it exits. That is not cut short, since it may still be writing a file."""
    threads = [thread for thread in threading.enumerate() if thread is not threading.main_thread()]
    names = [f"the thread {thread.name!r}" for thread in threads if not thread.daemon]
    if multiprocessing := sys.modules.get("multiprocessing"):
        names += [f"the process {child.name!r}" for child in multiprocessing.active_children() if not child.daemon]
    if names:
        warn(
            Kind.SLOW_EXIT,
            f"{names[0]} still runs after the environment's close(), and each interpreter waits up to 5 s for it: "
            "end it in close(), or start it with daemon=True",
        )
