"""The folder of the stored reference run, and the earlier names under which commands still find it."""

from __future__ import annotations

import sys
from pathlib import Path

REFERENCE = Path(__file__).resolve().parents[1] / "results/reference/default"
# Each is also a symbolic link in the checkout, for scripts that open the files themselves.
EARLIER_NAMES = ("amd-epyc-avx2-2-cores", "intel-xeon-avx-512-2-cores")


def current_path(text: str) -> Path:
    """The path of a command's argument. A folder that the user has put under an earlier name is not redirected."""
    path = Path(text)
    for folder in (path, *path.parents):
        if folder.name not in EARLIER_NAMES or folder.resolve().parent.name != REFERENCE.parent.name:
            continue
        current = folder.with_name(REFERENCE.name)
        if current != folder and current.is_dir() and (not folder.exists() or folder.samefile(current)):
            print(f"{folder} is now {current}, whose reference run may be from another CPU", file=sys.stderr)
            return current / path.relative_to(folder)
    return path
