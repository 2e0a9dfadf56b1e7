"""Import paths and set-up of all Python tests: python -m pytest tests/FOLDER."""

from __future__ import annotations

import gc
import os
import pickle
import signal
import sys
import tomllib
from functools import cache
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT))
sys.path.insert(0, str(ROOT / "python"))
sys.path.insert(0, str(ROOT / "tests" / "support"))
# The stand-in for the runner starts with `env python3`: this one, without whatever finds others.
os.environ["PATH"] = f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}"
# Inside a Slurm job the tests stay on this host, and plan for it alone.
# In a git hook, GIT_DIR and GIT_INDEX_FILE would redirect the commands for the tests' own repositories to the user's.
for name in list(os.environ):
    if name.startswith(("SLURM", "PMI_", "PMIX_")) or (name.startswith("GIT_") and not name.startswith("GIT_CONFIG_")):
        del os.environ[name]
# With hwloc's display plugin, mpirun hangs beside a TensorBoard.
os.environ["HWLOC_PLUGINS_BLACKLIST"] = "hwloc_gl"
# A job script's value would add a warning to runs with Python environments.
if os.environ.get("OMP_NUM_THREADS", "1") != "1":
    del os.environ["OMP_NUM_THREADS"]
# Many tests run at a time, and would crowd on the fastest cores.
os.environ["PRL_CORES"] = "all"
# They also disturb each other's timings, which would be repeated or marked.
os.environ["PRL_IGNORE_LOAD"] = "1"
os.environ["PRL_ASSUME_QUIET"] = "1"
# A shell's background job ignores SIGINT, and the programs that tests interrupt would inherit that.
if signal.getsignal(signal.SIGINT) == signal.SIG_IGN:
    signal.signal(signal.SIGINT, signal.default_int_handler)

# By default Python looks for garbage after every 700 new objects, which slows imports and the loading of records.
gc.set_threshold(50_000)

_parse_toml = tomllib.loads


@cache
def _pickled_toml(text, **options):
    return pickle.dumps(_parse_toml(text, **options))


# Tests load the same study files over and over, and tomllib is slow. Each caller still gets a copy of its own.
tomllib.loads = lambda text, **options: pickle.loads(_pickled_toml(text, **options))


@pytest.fixture
def warned(monkeypatch):
    """A function that gives the environment host's warnings of this test, by kind."""
    from prl.env_host import warn

    monkeypatch.setattr(warn, "unsent", [])
    monkeypatch.setattr(warn, "_raised", set())
    if torch := sys.modules.get("torch"):
        torch.manual_seed(0)  # or the host would warn of an earlier test's draws
    return lambda: dict(warn.unsent)


@pytest.fixture
def no_drawing(monkeypatch):
    """Figures take most of a report's time, and most tests look at its tables."""
    monkeypatch.setattr("matplotlib.figure.Figure.savefig", lambda *_, **__: None)


@pytest.fixture
def one_torch_thread():
    """PyTorch's threads spin while they wait for each other, which is slow beside other tests."""
    import torch

    threads = torch.get_num_threads()
    torch.set_num_threads(1)
    yield
    torch.set_num_threads(threads)


@pytest.fixture(scope="session")
def python_with_gymnasium():
    from fork_server import forking_python

    with forking_python() as program:
        yield program


@pytest.fixture(scope="session")
def python_with_torch():
    from fork_server import forking_python

    with forking_python("prl.env_host.network.hosting") as program:
        yield program


@pytest.fixture(autouse=True)
def interpreters_start_as_marked(request, monkeypatch):
    mark = request.node.get_closest_marker("preloaded")
    if mark and mark.args[0]:
        program = request.getfixturevalue(f"python_with_{mark.args[0]}")
        monkeypatch.setenv("PRL_PYTHON", str(program))
        if mark.kwargs.get("shared"):
            monkeypatch.setenv("SHARE_INTERPRETER", "1")


def pytest_collection_finish():
    """The imported modules stay until the exit, so no search for garbage needs to visit them."""
    gc.freeze()


def pytest_addoption(parser):
    parser.addoption("--progress-log", metavar="FILE", help="append each failure and each file's CPU seconds to FILE")


def pytest_configure(config):
    if path := config.getoption("--progress-log"):
        from progress_log import ProgressLog

        config.pluginmanager.register(ProgressLog(path, is_xdist_worker=hasattr(config, "workerinput")))
    meaning = "prl's interpreters are forked from one with 'gymnasium' or 'torch', or start anew with None"
    config.addinivalue_line("markers", f"preloaded(library, shared=False): {meaning}")


@pytest.fixture(scope="session")
def reference():
    """The results of the stored default run. They take seconds to load, so tests share them and must not change them."""
    from prl.report.writing import opened

    with opened(ROOT / "results/reference/default") as results:
        yield results
