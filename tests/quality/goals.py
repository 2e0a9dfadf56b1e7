"""`power goals`: whether the check finds planted faults, stays silent on harmless changes, and how long it takes.

Four trees are built of one commit: the base, one with every fault behind a switch, one with a harmless change to core/,
and one with a change of docs. Each trial leaves a record, and is not run again while that is there.
"""

from __future__ import annotations

import os
import time
from collections.abc import Callable, Sequence
from dataclasses import replace
from fnmatch import fnmatchcase
from pathlib import Path
from statistics import median
from typing import Any

from benchmarks.regress.__main__ import keep_mpi_local, parse_arguments, request_of
from benchmarks.regress.building import FOLDER, STEADY_LOOPS, BuildSetting, Side, build_side
from benchmarks.regress.check import compare_built, describe
from benchmarks.regress.counts import cost_findings
from benchmarks.regress.quick_set import GATED_PROGRAMS, TIMED_ROWS
from benchmarks.regress.record import Check, read_record, write_record
from benchmarks.regress.report import headline
from benchmarks.regress.revisions import Revision, check_out, git
from benchmarks.regress.selection import Selection, rows_of, select_rows
from benchmarks.regress.untimed import add_instructions, add_learning
from benchmarks.regress.verdicts import FAILED, SLOWER, UNDECIDED
from prl.launcher import BenchmarkError
from tests.quality.planted import LEARNING_FAULT, PLANTS, change_core, change_docs, plant_all, switched_on

PARTS = {
    "threads": "threaded collector",
    "collector": "process collector",
    "pipeline": "pipeline's collecting stage",
    "shared_all_reduce": "all-reduce of processes",
    "mpi_all_reduce": "all-reduce of MPI ranks",
    "mpi": "MPI transport",
    "server": "parameter server",
    "gossip": "gossip",
    "sac": "SAC's gradient",
    "gae": "GAE",
    "sleep": "V-trace, by sleeping",
    "bridge": "Python bridge",
    "stall_sleep": "V-trace, by a sleep every 100 ms",
    "stall_spin": "V-trace, by a busy wait every 100 ms",
    "stall_threads_sleep": "threaded collector, by a sleep every 100 ms",
    "stall_threads_spin": "threaded collector, by a busy wait every 100 ms",
}
_HARMLESS = tuple(f"harmless_{number}" for number in range(1, 6))
TRIALS = ("instructions", "learning", "docs", *PARTS, *_HARMLESS)
_HARMLESS_HEADER = (
    "| harmless change | whole checks | false alarms | undecided rows | failed rows | median time | longest time |",
    "| --- | ---: | ---: | ---: | ---: | ---: | ---: |",
)
_INSTRUCTIONS_PERCENT = 3
_PROGRAMS = ("prl", STEADY_LOOPS, *GATED_PROGRAMS)
_CHANGES: dict[str, Callable[[Path], None]] = {"planted": plant_all, "harmless": change_core, "docs": change_docs}


def _tree_of(trial: str) -> str:
    if trial in _HARMLESS:
        return "harmless"
    return "docs" if trial == "docs" else "planted"


def _build(title: str, commit: str) -> Side:
    source = FOLDER / f"goals-{title}"
    stamp = source / "build" / "built-from"
    recipe = f"{commit} {_PROGRAMS} {Path(__file__).with_name('planted.py').read_text(encoding='utf-8')}"
    if not stamp.exists() or stamp.read_text(encoding="utf-8") != recipe:
        print(f"power: building {source}", flush=True)
        stamp.unlink(missing_ok=True)
        check_out(commit, source)
        if title in _CHANGES:
            _CHANGES[title](source)
            # The commit is on no branch. It gives the programs another commit than the base's, as in real use.
            git("add", "--update", root=source)
            identity = ("-c", "user.name=power", "-c", "user.email=power@example.invalid")
            tree = git("write-tree", root=source)
            check_out(git(*identity, "commit-tree", "-p", commit, "-m", title, tree), source)
        build_side(Side(source.name, commit, source, source / "build"), BuildSetting(), _PROGRAMS)
        stamp.write_text(recipe, encoding="utf-8")
    return Side(source.name, git("rev-parse", "HEAD", root=source), source, source / "build")


def _check(base: Side, head: Side, only_row: str | None = None) -> Check:
    started = time.monotonic()
    request = request_of(parse_arguments([]))
    selection = select_rows(rows_of(head), base, None, _PROGRAMS)
    if only_row:
        request = replace(request, counts=False, measure=replace(request.measure, judged_together=len(TIMED_ROWS)))
        selection = Selection(selection.sides.only([only_row]), ())
    outcome, check = compare_built(request, Revision(base.commit, "unchanged"), base, head, selection)
    print(f"power: {headline(outcome)}", flush=True)
    check.regressions += [row.name for row in outcome.counts if row.red]
    check.counts = {}  # Several hundred equal counts would be most of the stored sample.
    check.seconds = time.monotonic() - started
    return check


def _run_trial(trial: str, base: Side, head: Side, percent: int) -> Check:
    if trial in PARTS:
        with switched_on(trial, percent):
            return _check(base, head, PLANTS[trial].named)
    if _tree_of(trial) != "planted":
        return _check(base, head)
    check = Check(describe(base), describe(head), {}, counts={"base": {}, "head": {}})
    sides = {"base": base, "head": head}
    if trial == "instructions":
        with switched_on("gae", _INSTRUCTIONS_PERCENT):
            add_instructions(check, sides, BuildSetting())
        check.findings += cost_findings(check.counts["base"], check.counts["head"])
    else:
        with switched_on("learning", 1):
            add_learning(check, sides)
    return check


def _found(record: dict[str, Any], row: str) -> str:
    for finding in record["findings"]:
        if fnmatchcase(row, finding["name"]):
            verdict = "found" if finding["verdict"] == SLOWER else f"missed ({finding['verdict']})"
            return f"{verdict} | {finding['detail']}"
    return f"missed | there is no row {row}"


def _unharmed(title: str, records: Sequence[dict[str, Any]]) -> str:
    alarms = sum(bool(record["regressions"]) for record in records)
    verdicts = [finding["verdict"] for record in records for finding in record["findings"]]
    seconds = [record["seconds"] for record in records]
    rows = f"{verdicts.count(UNDECIDED)} | {verdicts.count(FAILED)}"
    return f"| {title} | {len(records)} | {alarms} | {rows} | {median(seconds):.0f} s | {max(seconds):.0f} s |"


def goal_tables(records: dict[str, dict[str, Any]], percent: int) -> list[str]:
    """Markdown tables of the trials that have a record, as lines."""
    faults = {trial: (f"{part}: {percent} % slower", PLANTS[trial].named) for trial, part in PARTS.items()}
    faults["instructions"] = (f"GAE: {_INSTRUCTIONS_PERCENT} % more work", "instructions: returns/gae (Valgrind)")
    faults["learning"] = ("PPO learns from every second round only", LEARNING_FAULT.named)
    lines = ["| planted fault | result | change that the check measured |", "| --- | --- | --- |"]
    for trial, (title, row) in faults.items():
        if trial in records:
            lines.append(f"| {title} | {_found(records[trial], row)} |")
    if parts := [trial for trial in PARTS if trial in records]:
        found = sum(PLANTS[trial].named in records[trial]["regressions"] for trial in parts)
        lines += [
            "",
            f"The check found {found} of {len(parts)} slower parts. Each of those trials timed only the row in which "
            "the part dominates, with the interval corrected as for all rows.",
        ]
    harmless = []
    for title, trials in (("an input check in `core/`", _HARMLESS), ("a line of docs", ("docs",))):
        if done := [records[trial] for trial in trials if trial in records]:
            harmless.append(_unharmed(title, done))
    if harmless:
        lines += ["", *_HARMLESS_HEADER, *harmless]
    if busy := [trial for trial, record in records.items() if record["load"].get("busy")]:
        lines += ["", f"The machine was busy during these trials: {', '.join(busy)}."]
    return lines


def measure_goals(commit: str, output: Path, patterns: Sequence[str], percent: int, build_only: bool) -> list[str]:
    """Runs the matching trials that have no record in `output` yet, and returns the tables. Raises BenchmarkError."""
    # Workers also wait out each other's planted delays, which from 100 % on would grow without end.
    if not 0 < percent < 100:
        raise BenchmarkError(f"--percent is {percent}: give 1 to 99")
    for pattern in patterns:
        if not any(fnmatchcase(trial, pattern) for trial in TRIALS):
            raise BenchmarkError(f"--only '{pattern}' matches none of the trials {', '.join(TRIALS)}")
    folder = output / f"goals-{commit[:8]}"
    paths = {trial: folder / (f"{trial}_{percent}.json" if trial in PARTS else f"{trial}.json") for trial in TRIALS}
    wanted = [trial for trial in TRIALS if any(fnmatchcase(trial, pattern) for pattern in patterns)]
    due = [trial for trial in wanted if not paths[trial].exists()]
    titles = dict.fromkeys(title for trial in due for title in ("base", _tree_of(trial)))
    trees = {title: _build(title, commit) for title in titles}
    if build_only:
        return [f"power: built for {len(due)} trials of {commit[:12]}"]
    keep_mpi_local()
    folder.mkdir(parents=True, exist_ok=True)
    for number, trial in enumerate(due, 1):
        print(f"power: trial {number} of {len(due)}: {trial}", flush=True)
        write_record(paths[trial], _run_trial(trial, trees["base"], trees[_tree_of(trial)], percent))
    records = {trial: read_record(path) for trial, path in paths.items() if path.exists()}
    return [f"\nCommit {commit[:8]}; the samples are in {os.path.relpath(folder)}.\n", *goal_tables(records, percent)]
