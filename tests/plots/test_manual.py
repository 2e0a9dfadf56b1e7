"""The manual's measured tables against the stored samples, and the commits that those name."""

import csv
import lzma
import re
import subprocess
from pathlib import Path

import pytest

from benchmarks.compare.groups import read_measured
from benchmarks.targets.target import Target
from experiments.running.freshness import write_json
from plots.pages import manual
from plots.readme import COMPARE_SAMPLES, ROOT, manual_pages
from plots.records.archive import unpacked
from plots.render.formats import interval, number
from plots.render.markdown import render_markdown
from prl.statistics import Estimate


def test_the_manual_has_the_tables_of_the_stored_samples() -> None:
    for page, text in manual_pages().items():
        assert page.read_text() == text, "run python -m plots.readme"


def test_the_stored_timings_give_the_speedups_in_the_manual() -> None:
    with unpacked(COMPARE_SAMPLES) as files:
        measured = read_measured("selection", files)
    page = (ROOT / "docs/other-libraries.md").read_text()
    for line in measured.lines:
        assert line.ratio is not None, f"{line.peer}: {line.remark}"
        assert f"{number(line.ratio.value)} {interval(line.ratio)}" in page
        # A variant that failed might have been the fastest.
        assert not any(variant.failure for variant in measured.taken[line.peer])


def commits_in(path: Path) -> list[str]:
    if path.suffix == ".csv":
        return [row.get("commit", "") for row in csv.DictReader(path.read_text().splitlines())]
    opener = lzma.open if path.suffix == ".xz" else open
    with opener(path, "rt") as file:
        return re.findall(r'"commit": ?"([^"]*)"', file.read(2**22))


def test_every_stored_sample_file_names_its_commit() -> None:
    names = subprocess.check_output(["git", "ls-files", "-co", "--exclude-standard", "results"], cwd=ROOT, text=True)
    untraceable = []
    for name in names.splitlines():
        if name.endswith((".md", ".svg", "verdicts.json")):  # these are made from samples
            continue
        if not any(re.fullmatch("[0-9a-f]{12,40}(-modified)?", commit) for commit in commits_in(ROOT / name)):
            untraceable.append(name)
    assert names and not untraceable


def store_target(folder: Path, group: str, commit: str) -> None:
    document = {
        "schema_version": 1,
        "kind": "speed targets",
        "group": group,
        "build": {"commit": commit},
        "machine": {"cpu": "a CPU", "usable_cores": 2},
        "targets": [Target("a ratio", Estimate(1.5, 1.25, 1.75, 9), None).document()],
    }
    write_json(folder / f"targets_{group}.json", document)


def test_a_table_names_its_whole_commit_and_refuses_a_second_one(tmp_path: Path) -> None:
    store_target(tmp_path, "busy", "0123456789ab-modified")
    text = render_markdown(manual.overheads(tmp_path))
    assert "0123456789ab-modified" in text and "1.50 [1.25, 1.75]" in text
    store_target(tmp_path, "wait", "ba9876543210")
    with pytest.raises(ValueError, match="ba9876543210"):
        manual.overheads(tmp_path)
