"""Keeps the suite's folders, such as `experiments` and `plots`, from hiding a user's folders of the same names.

The suite's own programs need its root on PYTHONPATH, and a checkout is often the working folder. Python prefers a
package with __init__.py to a folder without, wherever the two lie on the path, so no order of the path would do.
"""

from __future__ import annotations

import os
import sys
from collections.abc import MutableMapping, Sequence
from importlib.machinery import ModuleSpec, PathFinder
from pathlib import Path
from types import ModuleType

_PACKAGE = Path(__file__).resolve().parent
# The checkout, or its image in a wheel.
SUITE = _PACKAGE / "_native" / "lib" if (_PACKAGE / "_native").is_dir() else _PACKAGE.parents[1]
PACKAGES = ("benchmarks", "experiments", "plots")
# A checkout has no `prl` on the PATH, and an installed package has no build folder.
PROGRAM_AS_TYPED = "build/prl" if (SUITE / "Makefile").is_file() else "prl"


def _without_suite(folders: Sequence[str]) -> list[str]:
    return [folder for folder in folders if Path(folder).resolve() != SUITE]


def remove_suite_from(variables: MutableMapping[str, str]) -> None:
    """Takes the suite's import settings out of the environment variables that a user's program will get."""
    folders = list(filter(None, variables.get("PYTHONPATH", "").split(os.pathsep)))
    kept = _without_suite(folders)
    if kept == folders:
        return
    variables.pop("PYTHONSAFEPATH", None)
    del variables["PYTHONPATH"]
    if kept:
        variables["PYTHONPATH"] = os.pathsep.join(kept)


class _SuiteLast:
    """Finds a top-level name in the suite's root only if the user has nothing of that name."""

    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> ModuleSpec | None:
        if path is not None or (of_suite := PathFinder.find_spec(name, [str(SUITE)])) is None:
            return None
        # Any other module or package in a checkout is the user's, and keeps its place on the path.
        is_users = of_suite.origin is not None and name not in PACKAGES
        found = PathFinder.find_spec(name, sys.path if is_users else _without_suite(sys.path))
        if found is not None and found.origin is None:
            # Folders without __init__.py add up, so the suite's examples stay importable beside the user's.
            found.submodule_search_locations = [*(found.submodule_search_locations or ()), str(SUITE / name)]
        # Editable installations have finders of their own.
        for finder in sys.meta_path[sys.meta_path.index(PathFinder) + 1 :]:
            found = found or finder.find_spec(name, None)
        return found or of_suite


def prefer_users_modules() -> None:
    """Prepares an interpreter, and those that it starts, for a user's code."""
    folders = _without_suite(sys.path)
    if not (SUITE / "experiments" / "studies").is_dir() or (folders == sys.path and Path.cwd() != SUITE):
        return
    remove_suite_from(os.environ)
    sys.path[:] = folders
    sys.meta_path.insert(sys.meta_path.index(PathFinder), _SuiteLast())
