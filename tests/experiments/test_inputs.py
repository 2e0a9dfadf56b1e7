"""Whatever a run reads changes its record's name, although its study lists no sources."""

import sys
from pathlib import Path

import pytest
import synthetic

from prl.study.costs.calibration import StepCosts
from prl.study.machine.build import Build
from prl.study.planning.profile import load_profile
from prl.study.planning.study import stored_study

FILES = {
    "mine.py": "import rewards\ndef make():\n    from world import physics",
    "rewards.py": "import mine, simulator",
    "world/__init__.py": "",
    "world/physics.py": "from .constants import GRAVITY",
    "world/constants.py": "GRAVITY = 9.8",
    "world/unused.py": "",
    "far away/env.py": "import neighbour",
    "far away/neighbour.py": "this is no Python",
    "run.toml": 'env = "py:mine.py:make"\ninitial_policy = "1.policy"\nenv_arg = { output = "map.txt" }',
    "loop.toml": 'config = "loop.toml"',
    "1.policy": "",
    "map.txt": "",
}


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for name, text in FILES.items():
        Path(name).parent.mkdir(exist_ok=True)
        Path(name).write_text(text)


def record_of(options):
    group = {"title": "mine", "replicates": 1, "seconds": 1, "cells": {"serial": options}}
    study = stored_study("mine", {"groups": {"speed": group}})
    build = Build(Path("prl"), synthetic.BUILD, synthetic.MACHINE, ())
    return study.stages(load_profile("smoke"), build, StepCosts())[0].runs[0].record


CODE = {"mine.py", "rewards.py", "world/__init__.py", "world/physics.py", "world/constants.py"}


@pytest.mark.parametrize(
    ("options", "read"),
    [
        ({"env": "py:mine.py:make"}, CODE),
        ({"env": "py:mine:make"}, CODE),
        ({"env": "gym:mine:Mine-v0"}, CODE),
        ({"program": ["python", "-m", "mine"]}, CODE),
        ({"env": "py:far away/env.py:make"}, {"far away/env.py", "far away/neighbour.py"}),
        ({"network": "py:mine.py:make", "network-arg": {"map": "map.txt"}}, CODE | {"map.txt"}),
        (
            {"env": "py:far away/env.py:make", "network": "py:mine:make"},
            CODE | {"far away/env.py", "far away/neighbour.py"},
        ),
        ({"config": "run.toml"}, CODE | {"run.toml", "1.policy", "map.txt"}),
        ({"config": "loop.toml"}, {"loop.toml"}),
        ({"initial-policy": "{replicate}.policy", "env-arg": "map=map.txt"}, {"1.policy", "map.txt"}),
        ({"save-policy": "1.policy", "env": "py:missing.py:make", "python": "./missing"}, set()),
    ],
)
def test_exactly_the_files_that_a_run_reads_count(options, read):
    before = record_of(options)
    for name, text in FILES.items():
        Path(name).write_text(text + "\n")
        assert (record_of(options) != before) == (name in read), name
        Path(name).write_text(text)


def test_the_versions_of_imported_packages_and_of_what_they_require_count(tmp_path, monkeypatch):
    def record_after_upgrade(upgraded):
        site = tmp_path / upgraded / "site-packages"
        for name, requires in (("simulator", "Solver>=1"), ("solver", "linter; extra == 'dev'"), ("linter", "other")):
            package = site / f"{name}-{2 if name == upgraded else 1}.dist-info"
            package.mkdir(parents=True)
            (package / "RECORD").write_text(f"{name}/__init__.py,,")
            (package / "METADATA").write_text(f"Requires-Dist: {requires}")
        monkeypatch.setenv("PYTHONPATH", str(site))
        return record_of({"env": "py:mine.py:make"})

    before = record_after_upgrade("nothing")
    assert before not in map(record_after_upgrade, ("simulator", "solver"))
    assert record_after_upgrade("linter") == before


def test_the_hosting_python_counts_for_python_environments_alone(tmp_path, monkeypatch):
    bare = tmp_path / "python"
    bare.write_text(f'#!/bin/sh\nexec "{sys.executable}" -S "$@"')
    bare.chmod(0o755)
    hosted = record_of({"env": "gym:CartPole-v1"})
    built_in = record_of({"env": "CartPole-v1"})
    monkeypatch.setenv("PRL_PYTHON", str(bare))
    assert record_of({"env": "gym:CartPole-v1"}) != hosted
    assert record_of({"env": "CartPole-v1"}) == built_in
