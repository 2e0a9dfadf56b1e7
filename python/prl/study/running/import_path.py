"""Puts the suite on the path of its own programs, such as `python -m experiments.subjects.d4`, and of no other."""

from __future__ import annotations

import os
from collections.abc import Sequence
from pathlib import Path

from prl.suite import SUITE


def _has_module(folder: Path, module: str) -> bool:
    path = folder.joinpath(*module.split("."))
    return (path / "__main__.py").is_file() or path.with_suffix(".py").is_file()


def import_settings(program: Sequence[str]) -> list[str]:
    """The words to put before a cell's program. A module of the same name in the working folder is the user's own."""
    match program:
        case ["python", "-m", module, *_] if _has_module(SUITE, module) and not _has_module(Path(), module):
            paths = os.pathsep.join(filter(None, [str(SUITE), os.environ.get("PYTHONPATH")]))
            # The safe path keeps a user's folder `experiments` from hiding the suite's.
            return ["env", "PYTHONSAFEPATH=1", f"PYTHONPATH={paths}"]
    return []
