"""Gives a user's program in a study the user's imports, while the suite's programs keep the suite's."""

from __future__ import annotations

import os
from collections.abc import Sequence
from pathlib import Path

from prl.suite_path import PACKAGES, SUITE, remove_suite_from


def _with_suite() -> list[str]:
    """With -P, Python finds the suite only on PYTHONPATH, which `prl reproduce` sets and `make reproduce` does not."""
    paths = list(filter(None, os.environ.get("PYTHONPATH", "").split(os.pathsep)))
    if any(Path(path).resolve() == SUITE for path in paths):
        return []
    return ["env", f"PYTHONPATH={os.pathsep.join([str(SUITE), *paths])}"]


def import_settings(program: Sequence[str]) -> list[str]:
    """The words to put before a cell's program. It may import the suite, unless that would hide the user's modules."""
    modules = [SUITE / word.replace(".", "/") for word in program if word.partition(".")[0] in PACKAGES]
    if not program or any(module.is_dir() or module.with_suffix(".py").is_file() for module in modules):
        return _with_suite() if "-P" in program else []
    variables = dict(os.environ)
    remove_suite_from(variables)
    paths = list(filter(None, variables.get("PYTHONPATH", "").split(os.pathsep)))
    folders = [Path(), *map(Path, paths), *(Path(word).parent for word in program if word.endswith(".py"))]
    of_user = [folder / name for folder in folders if folder.resolve() != SUITE for name in PACKAGES]
    if any(any(folder.rglob("*.py")) for folder in of_user):
        return ["env", "-u", "PYTHONSAFEPATH", f"PYTHONPATH={os.pathsep.join(paths)}"]
    return ["env", "-u", "PYTHONSAFEPATH"] if "PYTHONSAFEPATH" in os.environ else []
