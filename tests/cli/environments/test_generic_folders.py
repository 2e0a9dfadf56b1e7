"""The suite's folders hide no user's folders of the same names."""

import subprocess
from types import SimpleNamespace

import pytest
from program import PRL, ROOT

from prl.study.planning.runs import Run
from prl.study.running.execution import Execution

NAMES = ("experiments", "plots", "benchmarks", "examples", "tools", "envs")
IMPORTS = "import " + ", ".join(f"{name}.users_config" for name in NAMES)
WORLD = f"""
{IMPORTS}
import os, subprocess, sys
from examples.my_env import MyEnv

subprocess.run([sys.executable, os.path.join(os.path.dirname(__file__), "simulator.py")], check=True)
"""


@pytest.fixture
def project(tmp_path):
    for name in NAMES:
        (tmp_path / name).mkdir()
        (tmp_path / name / "users_config.py").touch()
    (tmp_path / "plots/__init__.py").touch()
    (tmp_path / "world.py").write_text(WORLD)
    (tmp_path / "simulator.py").write_text(IMPORTS)
    return tmp_path


def test_reproduce_loads_an_environment_that_imports_them(project):
    # The file ends the command before its calibration, which takes many seconds.
    (project / "world.py").write_text(WORLD + "open('imported', 'w').close()\nsys.exit()")
    words = "reproduce --env py:world.py:MyEnv --preset fast --envs 2 --steps-per-round 64 --dry-run"
    done = subprocess.run([PRL, *words.split()], cwd=project, capture_output=True, text=True)
    assert (project / "imported").exists(), done.stderr


def test_a_training_that_starts_in_the_checkout_finds_them(project):
    words = f"train --env py:{project}/world.py:MyEnv --hidden 8 --steps-per-round 64 --rounds 1"
    done = subprocess.run([PRL, *words.split()], cwd=ROOT, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr


@pytest.mark.parametrize(
    "words", [["simulator.py"], ["-m", "experiments.users_config"], ["-m", "experiments.reference_folder"]]
)
def test_the_users_and_the_suites_programs_start_in_one_study(project, monkeypatch, words):
    monkeypatch.setenv("PYTHONPATH", str(ROOT))
    monkeypatch.setenv("PYTHONSAFEPATH", "1")
    monkeypatch.chdir(project)
    execution = Execution(SimpleNamespace(program=PRL), project)
    run = Run(None, 1, (), "record.json", 0, ("python", *words))
    assert subprocess.run(execution.command(run)).returncode == 0
    assert execution._arguments(run)[0] == "--prl"
