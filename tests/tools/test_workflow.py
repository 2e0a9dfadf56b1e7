"""The workflow of the CI service: that it is YAML and runs what make has."""

from __future__ import annotations

import re
from typing import Any

import yaml

from benchmarks.regress.revisions import ROOT

WORKFLOW = ROOT / ".github/workflows/pull-request.yml"


def steps() -> list[dict[str, Any]]:
    document = yaml.safe_load(WORKFLOW.read_text())
    # YAML 1.1 reads the key `on` as true.
    assert "pull_request" in document[True]
    return [step for job in document["jobs"].values() for step in job["steps"]]


def test_it_tests_reproduces_and_compares() -> None:
    commands = "\n".join(step.get("run", "") for step in steps())
    targets = re.findall(r"^make (\w+)", commands, re.MULTILINE)
    assert targets
    assert "python -m benchmarks.regress --base" in commands
    assert "make reproduce PROFILE=smoke" in commands
    assert "make reproduce PROFILE=quick" in commands
    known = (ROOT / "Makefile").read_text()
    assert all(re.search(rf"^{target}:", known, re.MULTILINE) for target in targets)


def test_nothing_that_a_contributor_wrote_becomes_part_of_a_command() -> None:
    assert not [step["name"] for step in steps() if "${{" in step.get("run", "")]
