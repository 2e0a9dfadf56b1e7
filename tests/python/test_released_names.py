"""Every public Python name of every release can still be imported (tests/released/*/python_names.txt)."""

import functools
import importlib

import pytest
from program import ROOT

NEED_A_PEER = ("benchmarks.peers.", "benchmarks.typed.", "benchmarks.advice.environments", "prl.trainers.sb3")
RELEASES = sorted(folder.name for folder in (ROOT / "tests/released").iterdir() if folder.is_dir())


def has(module, name):
    try:
        *path, last = name.split(".")
        owner = functools.reduce(getattr, path, module)
    except AttributeError:
        return False
    return hasattr(owner, last) or last in getattr(owner, "__dataclass_fields__", ())


@pytest.mark.parametrize("release", RELEASES)
def test_the_public_names_of_a_release_are_there(release):
    missing = []
    for line in (ROOT / "tests/released" / release / "python_names.txt").read_text().splitlines():
        module, *names = line.split()
        try:
            imported = importlib.import_module(module)
        except ModuleNotFoundError as error:
            # A peer's module needs the peer, which only `make peers` installs.
            if not module.startswith(NEED_A_PEER) or error.name.startswith(("benchmarks", "prl")):
                missing.append(module)
            continue
        missing += [f"{module}.{name}" for name in names if not has(imported, name)]
    assert missing == []
