"""The suite's folders hide no user's folders of the same names."""

import subprocess
import sys

import pytest
from program import PRL, ROOT

from prl.study.running.import_path import import_settings

NAMES = ("experiments", "plots", "benchmarks", "examples", "tools", "envs")
IMPORTS = "import " + ", ".join(f"{name}.users_config" for name in NAMES)
WORLD = f"""
{IMPORTS}
import os, subprocess, sys
from own_env import MyEnv

subprocess.run([sys.executable, os.path.join(os.path.dirname(__file__), "simulator.py")], check=True)
"""


@pytest.fixture
def project(tmp_path):
    for name in NAMES:
        (tmp_path / name).mkdir()
        (tmp_path / name / "users_config.py").touch()
    (tmp_path / "world.py").write_text(WORLD)
    (tmp_path / "own_env.py").write_text((ROOT / "examples/my_env.py").read_text())
    (tmp_path / "simulator.py").write_text(IMPORTS)
    return tmp_path


def test_reproduce_loads_an_environment_that_imports_them(project):
    # The file ends the command before its calibration, which takes many seconds.
    (project / "world.py").write_text(WORLD + "open('imported', 'w').close()\nsys.exit()")
    words = "reproduce --env py:world.py:MyEnv --preset fast --envs 2 --steps-per-round 64 --dry-run"
    done = subprocess.run([PRL, *words.split()], cwd=project, capture_output=True, text=True)
    assert (project / "imported").exists(), done.stderr


@pytest.mark.parametrize("packages", [(), ("experiments", "plots", "benchmarks")])
def test_a_training_that_starts_in_the_checkout_finds_them(project, packages):
    for package in packages:
        (project / package / "__init__.py").touch()
    words = f"train --env py:{project}/world.py:MyEnv --hidden 8 --steps-per-round 64 --rounds 1"
    done = subprocess.run([PRL, *words.split()], cwd=ROOT, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr


@pytest.mark.parametrize(
    "words", [["simulator.py"], ["-m", "experiments.users_config"], ["-m", "experiments.programs.model_search", "-h"]]
)
def test_the_users_and_the_suites_programs_start_in_one_study(project, monkeypatch, words):
    (project / "experiments/__init__.py").touch()
    monkeypatch.setenv("PYTHONPATH", str(ROOT / "python"))
    monkeypatch.chdir(project)
    assert subprocess.run([*import_settings(["python", *words]), sys.executable, *words]).returncode == 0


def test_a_network_of_the_suite_is_found_outside_the_checkout(project, monkeypatch):
    monkeypatch.chdir(project)
    settings = import_settings(["--network", "py:examples.my_net:make"])
    assert any(str(ROOT) in setting for setting in settings)
    (project / "examples/my_net.py").touch()
    assert not import_settings(["--network", "py:examples.my_net:make"])
