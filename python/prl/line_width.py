"""How long a printed line may be."""

from __future__ import annotations

import shutil
import sys


def line_width(most: int) -> int:
    """The width of the terminal, up to `most` columns. A log gets `most`."""
    return min(most, shutil.get_terminal_size().columns) if sys.stdout.isatty() else most
