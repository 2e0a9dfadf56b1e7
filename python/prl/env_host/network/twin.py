"""A second interpreter in which to build a module, forked after PyTorch's slow import and before the user's code."""

from __future__ import annotations

import contextlib
import os
import random
import signal
from collections.abc import Callable, Iterator
from multiprocessing.connection import Pipe
from typing import Any

from prl.env_host.errors import explain


@contextlib.contextmanager
def twin_for(work: Callable[[Any], object]) -> Iterator[Callable[[Any], str]]:
    """Gives a function that has the twin do the work once. That returns the twin's error, or '' if there was none."""
    ours, theirs = Pipe()
    random_state = random.getstate()
    process = os.fork()
    if process == 0:
        try:
            ours.close()
            random.setstate(random_state)  # Python seeds it anew after a fork
            work(theirs.recv())
            theirs.send("")
        except BaseException as error:
            theirs.send(explain(error))
        finally:
            os._exit(0)
    theirs.close()

    def ask(argument: Any) -> str:
        try:
            ours.send(argument)
            return str(ours.recv())
        except (EOFError, OSError):
            return "a second interpreter crashed while it built the module"

    try:
        yield ask
    finally:
        ours.close()
        os.kill(process, signal.SIGKILL)
        os.waitpid(process, 0)
