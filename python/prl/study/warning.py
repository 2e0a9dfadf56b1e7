"""Warnings of the planning and the running."""

import sys


def warn(text: str) -> None:
    sys.stdout.flush()
    print(f"prl: warning: {text}", file=sys.stderr)
