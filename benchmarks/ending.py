"""How the benchmarks' command lines end: in one line that says what was wrong, and with an exit status.

Whatever stops them, what they have started ends first (python/prl/launcher.py).
"""

from __future__ import annotations

import sys
from collections.abc import Callable
from typing import NoReturn

from prl.errors import Error
from prl.launcher import stop_by_signals


def end_with(name: str, main: Callable[[], int], refusals: tuple[type[Exception], ...], kept: str) -> NoReturn:
    """Exits with main()'s status; with 2 for an exception of `refusals`, which is bad input; 1 where a file can't be
    written; 130 after Ctrl-C, SIGTERM or SIGHUP, having said what is `kept`."""
    stop_by_signals()
    try:
        sys.exit(main())
    except (Error, *refusals) as error:
        print(f"{name}: {error}", file=sys.stderr)
        sys.exit(2)
    except OSError as error:
        print(f"{name}: {error.filename or 'writing'}: {error.strerror or error}", file=sys.stderr)
        sys.exit(1)
    except KeyboardInterrupt:
        print(f"\n{name}: stopped; {kept}", file=sys.stderr)
        sys.exit(130)
