"""The workflow of the CI service: that it is YAML and runs what make has."""

from __future__ import annotations

import re
import shlex
import subprocess
from typing import Any

import yaml

from benchmarks.regress.__main__ import parse_arguments, request_of
from benchmarks.regress.revisions import ROOT

WORKFLOW = ROOT / ".github/workflows/pull-request.yml"


def steps() -> list[dict[str, Any]]:
    document = yaml.safe_load(WORKFLOW.read_text())
    # YAML 1.1 reads the key `on` as true.
    assert "pull_request" in document[True]
    return [step for job in document["jobs"].values() for step in job["steps"]]


def commands_of(start: str) -> list[list[str]]:
    """The words of each line of a step that begins so."""
    lines = {line for step in steps() for line in step.get("run", "").splitlines() if line.startswith(start)}
    assert lines
    return [shlex.split(re.sub(r"\$\(.*\)", "VALUE", line)) for line in sorted(lines)]


def test_make_accepts_its_commands_and_they_cover_the_local_checks() -> None:
    commands = commands_of("make ")
    for words in commands:
        dry_run = subprocess.run([*words, "--dry-run"], cwd=ROOT, capture_output=True, text=True)
        assert dry_run.returncode == 0, dry_run.stderr
    job = yaml.safe_load(WORKFLOW.read_text())["jobs"]["check"]
    assert set(job["strategy"]["matrix"]["part"]) == set(re.findall(r"in_part (\w+)", (ROOT / ".ci/run").read_text()))
    assert commands_of(".ci/run") == [[".ci/run", "$PART"]]


def test_the_regression_check_accepts_its_options() -> None:
    for words in commands_of(".venv/bin/python -m benchmarks.regress"):
        request = request_of(parse_arguments(words[3:]))
        assert request.base and request.annotate


def test_nothing_that_a_contributor_wrote_becomes_part_of_a_command() -> None:
    assert not [step["name"] for step in steps() if "${{" in step.get("run", "")]


def test_a_cancelled_job_posts_nothing() -> None:
    posting = [step for step in steps() if "report.md" in step.get("run", "")]
    assert posting and all("!cancelled()" in step["if"] for step in posting)


def test_only_the_regression_check_takes_the_branch_in_place_of_the_merge() -> None:
    jobs = yaml.safe_load(WORKFLOW.read_text())["jobs"]
    assert [name for name, job in jobs.items() if "ref" in job["steps"][0].get("with", {})] == ["regress"]
