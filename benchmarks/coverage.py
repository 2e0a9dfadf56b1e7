"""How often the measuring engine's 95 % intervals cover the truth, on this machine's real noise.

    python -m benchmarks.coverage [--record PASSES] [--samples FILE]

A recording times the control's program against itself, where the true speedup is 1, and against two threads with
all-reduce, where the whole recording stands for it. Every stretch of the recording then counts as a
measurement. The stretches overlap, so they are fewer independent trials than they seem.
"""

from __future__ import annotations

import argparse
import json
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from statistics import fmean, median

from benchmarks.ending import end_with
from prl import core_distance
from prl.core_distance import CoreDistance, placements
from prl.interleave import control_rows, launch_interleaved
from prl.measuring.decisions import may_stop
from prl.measuring.estimates import LOOKS, half_width, typical
from prl.report.numbers import Number, fixed
from prl.report.pages import table_text
from prl.report.tables import Row, Table
from prl.statistics import Estimate
from prl.study.machine.build import BuildError, describe_build
from prl.study.running.freshness import RecordError, read_json, write_whole

ROOT = Path(__file__).resolve().parents[1]
# The recording on which the estimator is tested. It is not a measurement of today's program.
KEPT = Path(__file__).with_name("recorded_noise.json")
SIZES = (3, 5, 6, 9, 25, 60)
_KIND = "noise"
_EQUAL = "a program against itself"


def record(prl: Path, passes: int, output: Path) -> None:
    build = describe_build(prl).build
    serial, again = control_rows(prl)
    mode = ("--collect", "threads", "--workers", "2", "--agreement", "all-reduce")
    rows = [again, serial, replace(serial, name="parallel", command=[*serial.command, *mode])]
    cores = CoreDistance(lambda: core_distance.measure(prl.with_name(core_distance.PROGRAM)))
    samples = launch_interleaved("noise", rows, passes, cores)
    speeds = {name: [round(sample["rate"]) for sample in own] for name, own in samples.items()}
    placed = placements([sample["cores"] for sample in samples["parallel"]])
    output.parent.mkdir(parents=True, exist_ok=True)
    document = {"schema_version": 1, "kind": _KIND, "build": build, "speeds": speeds, "placements": placed}
    write_whole(output, json.dumps(document) + "\n")


def recorded_ratios(path: Path) -> dict[str, list[float]]:
    """Each comparison's ratios in the order of time."""
    again, serial, parallel = read_json(path, _KIND)["speeds"].values()
    equal, faster = ([one / other for one, other in zip(own, serial, strict=True)] for own in (again, parallel))
    return {_EQUAL: equal, "two threads against one": faster}


def measurements(ratios: Sequence[float], n: int, spread: bool) -> list[Estimate]:
    """All estimates from n pairs, which are consecutive or spread over half of the recording."""
    step = max(1, len(ratios) // (2 * n)) if spread else 1
    return [typical(ratios[first : first + n * step : step]) for first in range(len(ratios) - (n - 1) * step)]


def stopped_early(ratios: Sequence[float], threshold: float) -> list[Estimate]:
    """All estimates from consecutive pairs under the engine's stopping rule, with a budget up to the last look."""
    found = []
    for first in range(len(ratios) - LOOKS[-1]):
        looks = (typical(ratios[first : first + n]) for n in (*LOOKS, LOOKS[-1] + 1))
        found.append(next(one for one in looks if may_stop(one, threshold) or one.n not in LOOKS))
    return found


def coverage(estimates: Sequence[Estimate], name: str, ratios: Sequence[float]) -> float:
    """The share of intervals that cover the truth: the median for a few pairs, and else the trimmed mean."""
    truth = 1.0 if name == _EQUAL else median(ratios) if estimates[0].n < LOOKS[0] else typical(ratios).value
    return fmean(one.low <= truth <= one.high for one in estimates)


def _share(value: float) -> Number:
    return fixed(value, 1, 100, "%")


def coverage_table(recording: Path) -> Table:
    rows = []
    for name, ratios in recorded_ratios(recording).items():
        for pairs in SIZES:
            spread = measurements(ratios, pairs, spread=True)
            in_a_row = measurements(ratios, pairs, spread=False)
            covered = [_share(coverage(estimates, name, ratios)) for estimates in (spread, in_a_row)]
            rows.append(Row([name, pairs, *covered, _share(median(map(half_width, spread)))]))
        stopped = coverage(stopped_early(ratios, 1.0), name, ratios)
        rows.append(Row([name, "until it may stop", None, _share(stopped), None]))
    columns = ("comparison", "pairs", "covered, spread", "covered, in a row", "half-width, spread")
    return Table("coverage", columns, rows)


def main() -> int:
    parser = argparse.ArgumentParser(prog="benchmarks.coverage", description=__doc__.splitlines()[0])
    parser.add_argument("--record", type=int, metavar="PASSES", help="first record this many passes, two a second")
    parser.add_argument("--samples", type=Path, metavar="FILE", help="[results/bench/noise.json, or the kept ones]")
    parser.add_argument("--build", type=Path, default=ROOT / "build")
    options = parser.parse_args()
    path = options.samples or (KEPT if options.record is None else ROOT / "results" / "bench" / "noise.json")
    if options.record is not None:
        if options.record < 2 * LOOKS[-1]:
            parser.error(f"--record needs at least {2 * LOOKS[-1]} passes")
        record(options.build.resolve() / "prl", options.record, path)
    print(table_text(coverage_table(path)))
    return 0


if __name__ == "__main__":
    end_with("coverage", main, (BuildError, RecordError), "nothing is written")
