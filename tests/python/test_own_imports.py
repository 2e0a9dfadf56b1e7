"""A network and an environment in one interpreter each get the modules beside their own file."""

import sys

import pytest

from prl.env_host.loading import find_callable
from prl.env_host.own_imports import OwnImports, users_modules

ADD_FOLDER = "import os, sys; sys.path.{}os.path.dirname(__file__) + '/more')\n"
# The file with the value, the top of the main file, the statement that imports the value, and the main file's name.
LAYOUTS = {
    "neighbour": ("knobs.py", "", "from knobs import SIDE", "start.py"),
    "by name": ("knobs.py", "import importlib\n", "SIDE = importlib.import_module('knobs').SIDE", "start.py"),
    "package": ("kit/__init__.py", "", "from kit import SIDE", "start.py"),
    "namespace": ("kit/knobs.py", "", "from kit.knobs import SIDE", "start.py"),
    "relative": ("kit/__init__.py", "", "from . import SIDE", "kit/start.py"),
    "inserted": ("more/knobs.py", ADD_FOLDER.format("insert(0, "), "from knobs import SIDE", "start.py"),
    "appended": ("more/knobs.py", ADD_FOLDER.format("append("), "from knobs import SIDE", "start.py"),
}


@pytest.fixture(autouse=True)
def forget_imports(monkeypatch, tmp_path):
    monkeypatch.setattr(sys, "path", list(sys.path))
    yield
    for name, file in users_modules().items():
        if file.startswith(str(tmp_path)):
            del sys.modules[name]
    sys.modules.pop("kit", None)


@pytest.mark.parametrize("eager", [(), ("world",), ("brain",), ("world", "brain")], ids=str)
@pytest.mark.parametrize("layout", LAYOUTS)
def test_each_side_gets_its_own_module_and_imports_it_once(tmp_path, layout, eager):
    file, top, statement, main = LAYOUTS[layout]
    for side in ("world", "brain"):
        (tmp_path / side / file).parent.mkdir(parents=True)
        (tmp_path / side / file).write_text(f"SIDE = [{side!r}]")
        code = f"{top}def side():\n    {statement}\n    return SIDE\n"
        (tmp_path / side / main).write_text(code + "side()" * (side in eager))
    first_path = list(sys.path)
    of_environment = find_callable(f"{tmp_path}/world/{main}:side")
    imports = OwnImports(first_path)
    with imports:
        of_network = imports(find_callable(f"{tmp_path}/brain/{main}:side"))
    brain, world = of_network(), of_environment()
    assert (brain, world) == (["brain"], ["world"])
    assert of_network() is brain and of_environment() is world


def test_files_of_one_folder_share_their_neighbours(tmp_path):
    (tmp_path / "knobs.py").write_text("class Knobs: pass")
    for name in ("world", "brain"):
        (tmp_path / f"{name}.py").write_text("from knobs import Knobs")
    first_path = list(sys.path)
    of_environment = find_callable(f"{tmp_path}/world.py:Knobs")
    with OwnImports(first_path):
        assert find_callable(f"{tmp_path}/brain.py:Knobs") is of_environment
