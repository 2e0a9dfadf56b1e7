"""The installed `prl` command."""

from __future__ import annotations

import os
import sys

from prl.errors import Error
from prl.executable import become, checked_program, variables

_PYTHON_COMMANDS = ("advise", "diagnose", "plot", "export", "reproduce", "report", "difference", "bench")


def main() -> None:
    try:
        path = checked_program()
    except Error as error:
        print(f"prl: {error}", file=sys.stderr)
        sys.exit(error.status)
    if sys.argv[1:2] and sys.argv[1] in _PYTHON_COMMANDS:
        from prl import commands  # imported here, so that `prl train` starts sooner

        os.environ.update(variables(), PRL_PROGRAM=str(path))
        commands.main()
    become(path, sys.argv[1:], variables())
