"""Which way of parallelising pays for a problem like yours: one `prl train`, in every mode that can run it.

    python -m benchmarks.modes [--workers N,...] [--passes N] [--budget SECONDS] OPTIONS OF prl train
    python -m benchmarks.modes --algorithm a2c --env CartPole-v1 --step-cost wait:1ms

Give your own environment (--env gym:ID or py:FILE:CALLABLE), or one whose steps cost as much (--step-cost). Every mode is
launched in turns with the serial code, and the table's intervals are so wide that all of them hold at once with 95 %. The
fastest mode then gets further pairs, until its speedup is within 5 % or the budget is spent. In a tie, the simplest is named.
It runs as a study of `prl reproduce`, whose file, records and page go to OUTPUT/study.
Raw samples go to OUTPUT/modes.json. Exit status: 0; 1 if the serial code or every parallel mode failed; 2 on bad input; 130
after Ctrl-C.
"""

from __future__ import annotations

import argparse
import re
import shlex
import shutil
import sys
import tempfile
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from statistics import median
from typing import Any

from benchmarks.ending import end_with
from benchmarks.programs import BenchmarkError
from prl.machine_load import LoadWatch
from prl.interleave import control_speeds
from prl.measuring.control import NAMES as CONTROL_NAMES
from prl.measuring.control import OPTIONS as CONTROL_OPTIONS
from prl.measuring.control import control_text
from prl.measuring.decisions import Side, compared
from prl.measuring.placement import by_placement
from prl.measuring.ranking import Standings, ahead_sentence, provisional_sentences, rank
from benchmarks.targets.rows import Sample
from prl.study.machine.build import Build, BuildError, describe_build
from prl.study.planning.omitted_values import tagging
from prl.study.planning.profile import load_profile
from prl.study.planning.study import load_study
from prl.study.planning.task import Task
from prl.study.problem.study_text import Group, options_of, study_text
from prl.study.reproduce import execute
from prl.study.running.freshness import write_json, write_whole
from prl.report.records import load_records
from prl.report.command import write_report
from plots.render.blocks import Row as TableRow
from plots.render.blocks import Table
from plots.render.formats import NOTHING, interval, number, percent, whole
from plots.render.terminal import render_table
from prl.core_distance import placements
from prl.modes import FEWEST_LAUNCHES, FORMS, MODE_OPTIONS, MODES, TABULAR, Mode, mode_of, times_as_fast, value_of, worker_counts
from prl.modes import PLACES as _PLACES
from prl.modes import with_usual_names
from prl.options import given as given_options
from prl.own_files import check_own
from prl.redaction import redacted, rewritten_study
from prl.statistics import Estimate

ROOT = Path(__file__).resolve().parent.parent
SCHEMA_VERSION = 1
_ENVIRONMENTS = 16  # of `prl train`, where --envs is not given
_SERIAL = "the serial code"
_FORM_NAMES = {"synchronous": "threads, processes, MPI", "all-reduce-messages": "messages", "learner-threads": "learner threads"}


class UsageError(ValueError):
    """One line: what was wrong and what to do."""


def _speeds(samples: Sequence[Sample]) -> list[float]:
    return [float(sample["steps_per_second"]) for sample in samples]


@dataclass(frozen=True)
class Measured:
    """`gain`: steps a second over the serial code's, paired by launch."""

    mode: Mode
    samples: list[Sample]
    gain: Estimate

    @property
    def speeds(self) -> list[float]:
        return _speeds(self.samples)

    def share(self, phase: str) -> float:
        """Of worker 0's rounds: `collect`, `learn` or, a part of either, `move`."""
        total = sum(sample["seconds"]["total"] for sample in self.samples)
        return float(sum(sample["seconds"][phase] for sample in self.samples) / total)


def parse_arguments(words: Sequence[str] | None = None) -> tuple[argparse.Namespace, list[str]]:
    """The script's own, and those of `prl train`."""
    parser = argparse.ArgumentParser(prog="benchmarks.modes", description=(__doc__ or "").splitlines()[0],
                                     epilog="All other options are those of `prl train`.", allow_abbrev=False)  # fmt: skip
    parser.add_argument("--workers", metavar="N,...",
                        help="default: one per core, and a count that divides the environments; if steps block, "
                             "also one per environment")  # fmt: skip
    parser.add_argument("--passes", type=int, default=5, metavar="N", help="launches of each mode (default: 5)")
    parser.add_argument("--budget", type=float, default=30, metavar="SECONDS", help="seconds for further timings of the fastest mode (default: 30)")
    parser.add_argument("--build", type=Path, default=ROOT / "build", metavar="DIR", help="default: build")
    parser.add_argument("--output", type=Path, default=ROOT / "results" / "modes", metavar="DIR",
                        help="default: results/modes")  # fmt: skip
    arguments, problem = parser.parse_known_args(words)
    if arguments.passes < 1:
        raise UsageError(f"--passes is {arguments.passes}: give at least 1 (an interval needs {FEWEST_LAUNCHES})")
    for word in problem:
        if word.partition("=")[0] in MODE_OPTIONS:
            raise UsageError(f"{word.partition('=')[0]} is what the modes differ in: leave it out")
    if (rule := value_of("--algorithm", problem)) in TABULAR:
        raise UsageError(f"--algorithm {rule} learns a table, which has other modes: give an algorithm with a network, like a2c")
    return arguments, problem


def numbers_of_workers(given: str | None, problem: Sequence[str], cores: int) -> list[int]:
    if given is not None:
        try:
            return worker_counts(given)
        except ValueError as error:
            raise UsageError(str(error)) from None
    given_environments = value_of("--envs", problem) or ""
    environments = int(given_environments) if given_environments.isdecimal() else _ENVIRONMENTS
    most = max(2, min(cores, environments))
    # Workers that learn or run freely need equal parts.
    counts = [most, max(count for count in range(1, most + 1) if environments % count == 0)]
    if any("wait:" in word for word in problem):
        counts.append(environments)
    return sorted({count for count in counts if count > 1})


def modes(workers: Sequence[int]) -> list[Mode]:
    rows = [row for row in MODES if row.place in _PLACES]
    parallel = [mode_of(max(1, count - row.spares_a_core), row.place, row.form) for count in workers for row in rows]
    return [Mode(_SERIAL, "--collect serial"), *dict.fromkeys(parallel)]


def length_of_run(problem: Sequence[str]) -> list[str]:
    """Where the problem doesn't say how many rounds are run."""
    given = {word.partition("=")[0] for word in problem}
    counted = [] if given & {"--rounds", "--steps"} else ["--rounds", "3"]
    return counted + ([] if "--warmup-rounds" in given else ["--warmup-rounds", "1"])


def _sample(record: dict[str, Any]) -> Sample:
    moved = sum(purpose["transfer_seconds"] for purpose in record["communication"].values())
    phases = {phase: sum(counted[phase] for counted in record["seconds"]["rounds"]) for phase in ("total", "collect", "learn")}
    return {
        "steps_per_second": record["steps_per_second"],
        "seconds": {**phases, "move": moved},
        "oversubscribed": record["oversubscribed"],
        **({"cores": record["cores"]} if "cores" in record else {}),
    }


def _cell_name(label: str) -> str:
    return re.sub(r"\W+", "-", label)


def _study(chosen: Sequence[Mode], problem: Sequence[str], passes: int, budget_seconds: float | None) -> str:
    cells = {_cell_name(mode.label): options_of(mode.options.split()) for mode in chosen}
    options = {"seed": given_options(problem).get("--seed", 1), **options_of([*problem, *length_of_run(problem)])}
    keys = {"prefix": "modes.", "replicates": passes, "shows": ["speedup", "communication"], "options": options}
    serial = _cell_name(_SERIAL)
    if budget_seconds and budget_seconds > 0:
        question = {"fastest": [name for name in cells if name != serial], "against": serial}
        keys |= {"budget": min(budget_seconds, sys.float_info.max), "questions": [question]}
    groups = [Group("speed", "Every mode, in turns with the serial code.", keys, cells)]
    if budget_seconds is not None:
        keys = {"prefix": "modes.", "replicates": passes, "control": True, "options": options_of(CONTROL_OPTIONS.split())}
        groups.append(Group("control", "One program against itself.", keys, {_cell_name(name): {} for name in CONTROL_NAMES}))
    return study_text({"title": "Parallel modes", "directory": str(Path.cwd())}, [], groups)


def _run_study(
    folder: Path, chosen: Sequence[Mode], build: Build, problem: Sequence[str], passes: int, budget_seconds: float | None
) -> tuple[dict[str, list[Sample]], dict[str, str]]:
    folder.mkdir(exist_ok=True)
    path = folder / "modes.toml"
    try:
        path.write_text(_study(chosen, problem, passes, budget_seconds), encoding="utf-8")
        study = load_study(path, outside=True)
    except ValueError as error:
        raise BenchmarkError(str(error).removeprefix(f"{path}: ")) from None
    execute(Task(load_profile("default"), build, folder, Path(), studies=(study,)))
    records = load_records(folder / "records")
    samples: dict[str, list[Sample]] = {}
    refused = {}
    for label in (*(mode.label for mode in chosen), *CONTROL_NAMES):
        cell = f"modes.{_cell_name(label)}"
        if cell in records.missing:
            refused[label] = records.missing[cell]
        for _, record in sorted(records.runs.get(cell, {}).items()):
            sample = {"rate": record["steps_per_second"]} if label in CONTROL_NAMES else _sample(record)
            samples.setdefault(label, []).append(sample)
    if _SERIAL in refused:
        raise BenchmarkError(f"{_SERIAL}: {refused[_SERIAL]}")
    return samples, refused


def judge(chosen: Sequence[Mode], samples: dict[str, list[Sample]]) -> list[Measured]:
    """The fastest first."""
    serial = _speeds(samples[_SERIAL])
    taken = [(mode, samples[mode.label]) for mode in chosen if mode.label in samples]
    made = [Measured(mode, own, times_as_fast(_speeds(own), serial, len(taken))) for mode, own in taken]
    return sorted(made, key=lambda measured: -measured.gain.value)


def table(measured: Sequence[Measured], passes: int) -> Table:
    rows = []
    for one in measured:
        serial = one.mode.label == _SERIAL
        gain = ("1", NOTHING) if serial else (number(one.gain.value), interval(one.gain))
        shares = [percent(one.share(phase)) for phase in ("collect", "learn", "move")]
        speed = whole(median(one.speeds))
        rows.append(TableRow((with_usual_names(one.mode.label), speed, *gain, *shares), strong=serial))
    columns = ("mode", "steps/s", "times serial", "95 % interval", "collects", "learns", "moves data")
    title = f"Steps/s of this run, at least {passes} launches each; how worker 0 spends its rounds, where collecting includes waiting for others"
    return Table("modes", title, columns, tuple(rows), frozenset(range(1, 7)))


def _standings(measured: Sequence[Measured]) -> Standings[str]:
    by_label = {one.mode.label: one for one in measured}

    def ratio(first: str, second: str, rivals: int) -> Estimate | None:
        if first in by_label and second in by_label:
            return times_as_fast(by_label[first].speeds, by_label[second].speeds, rivals + 1)
        # Without the serial code's samples, each mode's gain stands for them.
        return by_label[first].gain if first in by_label else None

    return rank({label: given_options(one.mode.options.split()) for label, one in by_label.items()}, _SERIAL, ratio)


def conclusion(measured: Sequence[Measured], problem: Sequence[str]) -> list[str]:
    """Which mode is the fastest, which can't be told from it, and how it is run."""
    if all(one.mode.label == _SERIAL for one in measured):
        return ["no parallel mode could be run: the reasons stand above"]
    parallel = {one.mode.label: one for one in measured if one.mode.label != _SERIAL}
    serial = [sample for one in measured if one.mode.label == _SERIAL for sample in one.samples]
    standings = _standings(measured)
    if standings.winner is None:
        return ["so few launches can't tell which mode is faster than the serial code: give --passes 5 or more"]
    pays = standings.winner != _SERIAL
    label = standings.winner if pays else standings.ahead or next(iter(parallel))
    best = parallel[label]
    figure = f"{number(best.gain.value)} {interval(best.gain)} times the serial code in {best.gain.n} pairs"
    level = [f"as fast, as far as these launches show: {'; '.join(standings.tied)}"] if standings.tied else []
    if not pays:
        # A row's own interval can say "faster" where the ranking does not.
        side = Side.UNDECIDED if compared(best.gain) is Side.ABOVE else compared(best.gain)
        promising = f"the most promising: {label}, {figure}: {side.value}"
        if standings.ahead:
            level.insert(0, f"{ahead_sentence(label)} Raise --passes.")
        return ["no mode is clearly faster than the serial code", promising, *level]
    is_outrun = any(parallel[other].gain.value > best.gain.value for other in standings.tied)
    said = [f"{'the simplest of the fastest' if is_outrun else 'the fastest'}: {label}, {figure}"]
    said += provisional_sentences(best.gain.n)
    looks = [sample["cores"] for sample in (*best.samples, *serial) if "cores" in sample]
    for name, (share, own) in by_placement(best.speeds, _speeds(serial), placements(looks)).items():
        said.append(f"with the cores {name}, for {percent(share)} of the time: {number(own.value)} in {own.n} pairs")
    return [*said, *level, f"build/prl train {shlex.join(problem)} {best.mode.options}"]


def document_of(build: Build, problem: Sequence[str], samples: dict[str, list[Sample]], refused: dict[str, str]) -> dict[str, Any]:
    return {
        "schema_version": SCHEMA_VERSION,
        "kind": "modes",
        "problem": list(problem),
        "build": build.build,
        "machine": build.machine,
        "samples": samples,
        "not_run": refused,
    }


def main() -> int:
    arguments, problem = parse_arguments()
    program = (arguments.build / "prl").resolve()
    build, watch = describe_build(program), LoadWatch()
    chosen = modes(numbers_of_workers(arguments.workers, problem, build.physical_cores))
    print(f"modes: {len(chosen)} modes, {arguments.passes} launches each; a line follows every launch", flush=True)
    budget = arguments.budget if arguments.passes >= FEWEST_LAUNCHES else 0.0
    kept = arguments.output / "study"
    for name in ("modes.json", "study/report.html", "study/estimates.json", "study/records/calibration.json"):
        check_own(arguments.output / name)
    for name in ("modes.toml", "report.md", "records/plan.json"):
        check_own(kept / name, kept / "records/plan.json")
    try:
        # Each call measures anew, and one that fails or is stopped leaves the earlier results.
        with tempfile.TemporaryDirectory() as folder:
            samples, refused = _run_study(Path(folder, "study"), chosen, build, problem, arguments.passes, budget)
            study = Path(folder, "study", "modes.toml")
            write_whole(study, rewritten_study(study.read_text(encoding="utf-8"), tagging()))
            shutil.copytree(Path(folder, "study"), kept, dirs_exist_ok=True)
    except BenchmarkError as error:
        print(f"modes: {error}", file=sys.stderr)
        return 1
    control = control_speeds(samples)
    write_json(arguments.output / "modes.json", redacted(document_of(build, problem, samples, refused)) | {"control": control})
    measured = judge(chosen, samples)
    print(f"\n{render_table(table(measured, arguments.passes))}\n")
    for form in dict.fromkeys([*FORMS, *(row.form for row in MODES)]):
        print(f"modes: {_FORM_NAMES.get(form.workers, form.workers)}: {form.meaning}")
    serial_runs = load_records(kept / "records").runs[f"modes.{_cell_name(_SERIAL)}"].values()
    if not all(run.get("module", {}).get("exact", True) for run in serial_runs):
        print("modes: this module's rounding depends on the mode, so none of them is exact")
    for label, reason in refused.items():
        print(f"modes: not run: {with_usual_names(label)}: {reason}")
    for line in [*conclusion(measured, problem), control_text(*control), watch.load().text(), f"samples in {arguments.output / 'modes.json'}"]:
        print(f"modes: {with_usual_names(line)}")
    write_report(kept / "records", kept)
    print(f"modes: tables and figures in {kept / 'report.html'}")
    return 0 if len(measured) > 1 else 1


if __name__ == "__main__":
    end_with("modes", main, (UsageError, BuildError), "nothing is written")
