"""The manual's measured tables against the stored samples, and the commits that those name."""

import csv
import lzma
import re
import subprocess
from pathlib import Path

import pytest
from history import skip_without_commit
from plots.pages import manual
from plots.pages.grid import grid_of
from plots.pages.mode_limits import mode_limit_tables, speedup_limit
from plots.render.formats import interval, number
from plots.render.markdown import render_markdown

from benchmarks.compare.groups import read_measured
from benchmarks.targets import bridge, peak, whole_runs
from benchmarks.targets.setting import Setting
from benchmarks.targets.target import Target
from prl.report.records import load_records
from prl.report.records.archive import unpacked
from prl.statistics import Estimate
from prl.study.running.freshness import write_json
from tools.readme import COMPARE_SAMPLES, ROOT, manual_pages


def test_the_manual_has_the_tables_of_the_stored_samples() -> None:
    for page, text in manual_pages().items():
        assert page.read_text() == text, "run python -m tools.readme"


def test_the_stored_timings_give_the_speedups_in_the_manual() -> None:
    with unpacked(COMPARE_SAMPLES) as files:
        measured = read_measured("selection", files)
    page = (ROOT / "docs/other-libraries.md").read_text()
    levels = dict(re.findall(r"(§+) ([\d.]+ %)", page))
    page = re.sub(r"\](§+)", lambda mark: f"] ({levels[mark[1]]})", page)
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
    skip_without_commit()
    names = subprocess.check_output(["git", "ls-files", "-co", "--exclude-standard", "results"], cwd=ROOT, text=True)
    untraceable = []
    for name in names.splitlines():
        if name.endswith((".md", ".svg", "verdicts.json")):  # these are made from samples
            continue
        if (ROOT / name).is_symlink():  # an earlier name of the reference run
            continue
        if not any(re.fullmatch("[0-9a-f]{12,40}(-modified)?", commit) for commit in commits_in(ROOT / name)):
            untraceable.append(name)
    assert names and not untraceable


def store_target(folder: Path, group: str, commit: str, targets: list[Target] | None = None) -> None:
    targets = targets or [Target("a ratio", Estimate(1.5, 1.25, 1.75, 9), None)]
    document = {
        "schema_version": 1,
        "kind": "speed targets",
        "group": group,
        "build": {"commit": commit},
        "machine": {"cpu": "a CPU", "usable_cores": 2},
        "targets": [target.document() for target in targets],
    }
    write_json(folder / f"targets_{group}.json", document)


def test_a_table_names_its_whole_commit_and_refuses_a_second_one(tmp_path: Path) -> None:
    store_target(tmp_path, "busy", "0123456789ab-modified")
    text = render_markdown(manual.overheads(tmp_path))
    assert "0123456789ab-modified" in text and "1.50 [1.25, 1.75]" in text
    store_target(tmp_path, "wait", "ba9876543210")
    with pytest.raises(ValueError, match="ba9876543210"):
        manual.overheads(tmp_path)


def test_the_groups_shares_are_shown_without_goals_and_marked_above_their_limit(tmp_path: Path) -> None:
    setting = Setting(Path("prl"), Path("benchmarks"), Path("python"), False, 2)
    runs = {row.name: [{"runs": [{"seconds": 1.0}] * row.copies}] * 6 for row in whole_runs.rows(setting)}
    store_target(tmp_path, "whole_runs", "0123456789ab", whole_runs.judge(runs, setting))

    collected = {"steps_per_round": 700, "rounds": [{"collect": 1.0}]}
    samples = {"CartPole-v1, 8": [collected] * 6, "CartPole-v1, 8, bare": [{"steps": 1000, "seconds": 1.0}] * 6}
    store_target(tmp_path, "cheap_bridge", "0123456789ab", [bridge.shares(samples)["CartPole-v1, 8"]])

    second = {"real_time": 1.0, "time_unit": "s"}
    results = [
        {"name": "limit/multiply_add/real_time/threads:1", "flops/s": 100.0, **second},
        {"name": "ppo/update/sb3/flat/threads:1", "work_flops": 60.0, **second},
        {"name": "sac/update/zoo", "work_flops": 90.0, **second},
        {"name": "image/gradient/batch:256", "work_flops": 120.0, **second},
    ]
    store_target(tmp_path, "peak", "0123456789ab", peak.judge({"all": [{"results": results}] * 6}, setting))

    blocks = manual.overheads(tmp_path)
    shares = [row.cells[2] for row in blocks[0].rows]
    assert [int(share.split()[0]) for share in shares] == [70, 60, 90, 120, 50, 50]
    assert ["above" in share for share in shares] == [False, False, False, True, False, False]
    assert "missed" not in render_markdown(blocks)


@pytest.mark.parametrize(
    "mode, collection_share, cores, limit",
    [
        ({}, 0.8, 4, 2.5),
        ({}, 0.8, 2, 1 / 0.6),
        ({"agreement": "all-reduce"}, 0.1, 8, 4.0),
        ({"agreement": "all-reduce"}, 0.1, 2, 2.0),
        ({"learner_threads": 2}, 0.4, 4, 2.5),
        ({"schedule": "pipelined"}, 0.5, 8, 2.0),
        ({"schedule": "async"}, 0.9, 8, 4 / 0.9),
        ({"schedule": "async"}, 0.9, 4, 4.0),
    ],
)
def test_the_limit_of_four_workers(mode, collection_share, cores, limit) -> None:
    configuration = {"workers": 4, "agreement": "none", "learner_threads": 1, "schedule": "lock-step"} | mode
    assert speedup_limit(configuration, collection_share, cores) == pytest.approx(limit)


def test_every_mode_of_the_stored_grid_has_its_speedup_over_its_limit() -> None:
    records = load_records(ROOT / "tests/stored/5e01ed61/quick.tar.xz")
    grid = grid_of(records)
    _, table = mode_limit_tables(records)
    shares = {row.cells[0]: row.cells[1:] for row in table.rows}
    assert list(shares) == [grid.label(mode) for mode in grid.speedups]
    for index, task in enumerate(grid.serial_speeds):
        # The serial run's rounds give its share of learning independently of its totals.
        rollouts = grid.speedups["threads"][task]
        rounds = [entry for run in records.runs[rollouts.baseline].values() for entry in run["seconds"]["rounds"]]
        learning = sum(entry["learn"] for entry in rounds) / sum(entry["total"] for entry in rounds)
        for mode, limit in {"threads": 2 / (1 + learning), "threads-all-reduce": 2}.items():
            shown = float(shares[grid.label(mode)][index].split()[0])
            assert shown == pytest.approx(100 * grid.speedups[mode][task].value / limit, rel=0.03)
