"""The workflow of the CI service: that it is YAML and runs what make has. Skipped where no Python here has a YAML
parser."""

from __future__ import annotations

import json
import re
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

from benchmarks.regress.revisions import ROOT

WORKFLOW = ROOT / ".github/workflows/pull-request.yml"
_TO_JSON = "import json, sys, yaml; json.dump(yaml.safe_load(sys.stdin), sys.stdout)"


def parsed(path: Path) -> dict[str, Any]:
    """By the first Python with PyYAML, which the project itself does not need."""
    for python in (sys.executable, "python3", "/usr/bin/python3"):
        try:
            has_yaml = subprocess.run([python, "-c", "import yaml"], capture_output=True).returncode == 0
        except FileNotFoundError:
            continue
        if has_yaml:
            answer = subprocess.run([python, "-c", _TO_JSON], input=path.read_text(), capture_output=True, text=True)
            assert answer.returncode == 0, answer.stderr
            document: dict[str, Any] = json.loads(answer.stdout)
            return document
    pytest.skip("no Python here has PyYAML")


def steps() -> list[dict[str, Any]]:
    document = parsed(WORKFLOW)
    # YAML 1.1 reads the key `on` as true.
    assert "pull_request" in document["true"]
    return [step for job in document["jobs"].values() for step in job["steps"]]


def test_it_tests_reproduces_and_compares() -> None:
    commands = "\n".join(step.get("run", "") for step in steps())
    targets = re.findall(r"^make (\w+)", commands, re.MULTILINE)
    assert {"test", "lint", "reproduce"} <= set(targets)
    assert "python -m benchmarks.regress --base" in commands
    assert "make reproduce PROFILE=smoke" in commands
    known = (ROOT / "Makefile").read_text()
    assert all(re.search(rf"^{target}:", known, re.MULTILINE) for target in targets)


def test_nothing_that_a_contributor_wrote_becomes_part_of_a_command() -> None:
    assert not [step["name"] for step in steps() if "${{" in step.get("run", "")]
