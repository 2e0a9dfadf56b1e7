"""Measures the speeds that the suite has to reach and says which are: reached, missed, or inconclusive.

    python -m benchmarks.speed_targets [--only NAME,...] [--passes N] [--budget SECONDS] [--build DIR] [--peer-python FILE]

Every group launches its rows in turns and judges ratios by their 95 % interval. While a goal is undecided, its group goes
on within the budget. Raw samples go to OUTPUT/targets_NAME.json, those of --quick to
OUTPUT/quick/. Exit status: 0 whatever the verdicts, 1 if a launch failed, 2 on bad input, 130 after Ctrl-C.
"""

from __future__ import annotations

import argparse
import sys
from collections.abc import Mapping, Sequence
from dataclasses import asdict
from pathlib import Path
from types import ModuleType
from typing import Any

from benchmarks.ending import end_with
from benchmarks.programs import BenchmarkError
from prl.machine_load import LoadWatch
from benchmarks.targets import (
    agreement,
    barrier_limit,
    bridge,
    busy,
    cheap_bridge,
    communication,
    end_to_end,
    evaluated_runs,
    exchanges,
    free_running,
    mpi_overhead,
    peak,
    pipelined,
    second_core,
    small_all_reduce,
    speed,
    split_gradients,
    stepping,
    time_to_learn,
    wait,
    whole_runs,
)
from prl.interleave import Sample, control_rows, control_speeds, interleaved_passes
from prl.measuring.control import control_text
from prl.measuring.decisions import may_stop
from benchmarks.targets.setting import Setting
from benchmarks.targets.target import Target, render_targets
from prl.study.machine.build import Build, BuildError, describe_build
from prl.study.running.freshness import write_json
from prl import core_distance
from prl.core_distance import CoreDistance
from prl.own_files import check_own
from prl.redaction import redacted

ROOT = Path(__file__).resolve().parent.parent
SCHEMA_VERSION = 1
GROUPS: dict[str, ModuleType] = {
    "end_to_end": end_to_end,
    "busy": busy,
    "wait": wait,
    "pipelined": pipelined,
    "free_running": free_running,
    "split_gradients": split_gradients,
    "communication": communication,
    "agreement": agreement,
    "speed": speed,
    "stepping": stepping,
    "time_to_learn": time_to_learn,
    "bridge": bridge,
    "cheap_bridge": cheap_bridge,
    "second_core": second_core,
    "small_all_reduce": small_all_reduce,
    "whole_runs": whole_runs,
    "mpi_overhead": mpi_overhead,
    "exchanges": exchanges,
    "peak": peak,
    "evaluated_runs": evaluated_runs,
    "barrier_limit": barrier_limit,
}


class UsageError(ValueError):
    """One line: what was wrong and what to do."""


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="benchmarks.speed_targets", description=(__doc__ or "").splitlines()[0])
    parser.add_argument("--only", default=",".join(GROUPS), metavar="NAME,...", help=f"some of {', '.join(GROUPS)}")
    parser.add_argument("--passes", type=int, default=5, metavar="N", help="the fewest launches of a row (default: 5)")
    parser.add_argument("--budget", type=float, default=60, metavar="SECONDS", help="seconds per group for undecided goals (default: 60)")
    parser.add_argument("--quick", action="store_true", help="shorter rounds, to see that everything runs")
    parser.add_argument("--build", type=Path, default=ROOT / "build", metavar="DIR", help="default: build")
    parser.add_argument("--peer-python", type=Path, default=ROOT / ".venv-peers/bin/python", metavar="FILE",
                        help="default: .venv-peers/bin/python, made by `make peers`")  # fmt: skip
    parser.add_argument("--output", type=Path, default=ROOT / "results" / "bench", metavar="DIR",
                        help="default: results/bench")  # fmt: skip
    parser.add_argument("--before", type=Path, metavar="FILE", help="an earlier prl, which mpi_overhead also times")
    return parser.parse_args()


def chosen_groups(names: str, passes: int) -> list[str]:
    if passes < 1:
        raise UsageError(f"--passes is {passes}: give at least 1 (an interval needs 2)")
    chosen = [name.strip() for name in names.split(",") if name.strip()]
    for name in chosen or [names]:
        if name not in GROUPS:
            raise UsageError(f"--only '{name}' is unknown: give some of {', '.join(GROUPS)}")
    return chosen


def check_programs(setting: Setting, groups: list[str]) -> None:
    needed: list[tuple[Path, str]] = []
    if "split_gradients" in groups:
        needed.append((setting.benchmark_programs / "limits/message_passing", "`make build`"))
    if {"agreement", "exchanges"} & set(groups):
        needed.append((setting.benchmark_programs / "agreement", "`make build`"))
    if "agreement" in groups:
        needed.append((setting.benchmark_programs / "parameter_server", "`make build`"))
    if "speed" in groups:
        needed += [(setting.benchmark_programs / name, "`make build`") for name in speed.LIMITS | speed.ON_ONE_CORE | speed.ON_TWO_CORES]
    if "peak" in groups:
        needed += [(setting.benchmark_programs / name, "`make build`") for name in peak.PROGRAMS]
    if "barrier_limit" in groups:
        needed.append((setting.benchmark_programs / barrier_limit.PROGRAM, "`make build`"))
    if "end_to_end" in groups:
        needed.append((setting.peer_python, "`make peers`, or name another with --peer-python"))
    if setting.prl_before is not None:
        needed.append((setting.prl_before, "`make build` in the earlier checkout, or omit --before"))
    for program, remedy in needed:
        if not program.is_file():
            raise UsageError(f"{program} is missing: run {remedy}")


def measure(name: str, setting: Setting, passes: int, build: Build, output: Path, budget_seconds: float = 0.0) -> list[Target]:
    """Runs one group and writes its samples, before they are judged as well. Raises BenchmarkError."""
    group = GROUPS[name]
    rows = group.rows(setting)
    program = setting.prl.with_name(core_distance.PROGRAM)
    cores = CoreDistance(lambda: core_distance.measure(program))

    def undecided(so_far: Mapping[str, Sequence[Sample]]) -> list[str]:
        own = {row.name: so_far[row.name] for row in rows}
        early = len(own[rows[0].name]) < passes
        return list(own) if early or not all(may_stop(t.estimate, t.line) for t in group.judge(own, setting) if t.estimate and t.line) else []

    every = [*rows, *control_rows(setting.prl)]
    *_, (samples, _) = interleaved_passes(f"targets: {group.TITLE}", lambda _: every, passes, cores, questions=[undecided], budget_seconds=budget_seconds)
    control = control_speeds(samples)
    print(f"targets: {control_text(*control)}")
    document: dict[str, Any] = {
        "schema_version": SCHEMA_VERSION,
        "kind": "speed targets",
        "group": name,
        "quick": setting.quick,
        "build": build.build,
        "machine": build.machine,
        "commands": {row.name: list(row.command) for row in rows},
        "samples": samples,
        "control": control,
        "setting": {key: str(value) for key, value in asdict(setting).items()},
    }
    file = output / f"targets_{name}.json"
    write_json(file, redacted(document))
    targets: list[Target] = group.judge(samples, setting)
    write_json(file, redacted(document | {"targets": [target.document() for target in targets]}))
    return targets


def main() -> int:
    arguments = parse_arguments()
    groups = chosen_groups(arguments.only, arguments.passes)
    build = arguments.build.resolve()
    # Not resolved: a virtual environment's python is a link, and is found by its place.
    peer = arguments.peer_python.absolute()
    prl = build / "prl"
    described = describe_build(prl)
    before = arguments.before.absolute() if arguments.before else None
    setting = Setting(prl, build / "benchmarks", peer, arguments.quick, described.usable_cores, before)
    output = arguments.output / "quick" if arguments.quick else arguments.output
    check_programs(setting, groups)
    for name in groups:
        check_own(output / f"targets_{name}.json")
    output.mkdir(parents=True, exist_ok=True)
    targets: list[Target] = []
    failures = []
    watch = LoadWatch()
    for name in groups:
        try:
            targets += measure(name, setting, arguments.passes, described, output, 0.0 if setting.quick else arguments.budget)
        except BenchmarkError as error:
            failures.append(f"{name}: {error}")
    if targets:
        print(f"\n{render_targets(targets)}\n\ntargets: {watch.load().text()}\ntargets: samples in {output}")
    if setting.quick:
        print("targets: --quick: rounds too short to judge by")
    for failure in failures:
        print(f"targets: failed: {failure}", file=sys.stderr)
    return 1 if failures else 0


if __name__ == "__main__":
    end_with("targets", main, (UsageError, BuildError), "groups that were finished are written")
