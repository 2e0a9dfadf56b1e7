"""Puts the suite on the path of its own programs, such as `python -m experiments.subjects.d4`, and of no other."""

from __future__ import annotations

import os
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from itertools import pairwise
from pathlib import Path
from unittest import mock

from prl.suite import SUITE


def _has_module(folder: Path, module: str) -> bool:
    path = folder.joinpath(*module.split("."))
    return (path / "__main__.py").is_file() or path.with_name(f"{path.name}.py").is_file()


def _variables(words: Sequence[str]) -> dict[str, str]:
    """The variables for a command that names a module of the suite. One in the working folder is the user's own."""
    modules = [word for before, word in pairwise(words) if before == "-m"]
    modules += [word.split(":")[1] for word in words if word.startswith("py:")]
    modules = [module for module in modules if all(map(str.isidentifier, module.split(".")))]
    if not any(_has_module(SUITE, module) and not _has_module(Path(), module) for module in modules):
        return {}
    paths = os.pathsep.join(filter(None, [str(SUITE), os.environ.get("PYTHONPATH")]))
    # The safe path keeps a user's package `experiments` in the working folder from hiding the suite's.
    return {"PYTHONPATH": paths, "PYTHONSAFEPATH": "1"}


def import_settings(words: Sequence[str]) -> list[str]:
    """The words to put before a command."""
    settings = [f"{name}={value}" for name, value in _variables(words).items()]
    return ["env", *settings] if settings else []


@contextmanager
def importing(words: Sequence[str]) -> Iterator[None]:
    """Sets the same variables for all that this process starts meanwhile."""
    with mock.patch.dict(os.environ, _variables(words)):
        yield
