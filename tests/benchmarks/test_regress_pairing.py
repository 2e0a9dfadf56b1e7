"""Duets and short turns: with the real programs, and with scripted times."""

import math
import os
from dataclasses import replace
from pathlib import Path

import numpy as np
import pytest
from patience import HANG_SECONDS
from program import PRL

from benchmarks.programs import Benchmark
from benchmarks.regress import decision, interleaving, paired_turns
from benchmarks.regress.__main__ import parse_arguments, request_of
from benchmarks.regress.batches import run_batches
from benchmarks.regress.interleaving import Sides
from benchmarks.regress.pairing import SideFailedError, run_duet, run_in_turns
from benchmarks.regress.report import Outcome, headline

SIDES = ("base", "head")
OPTIONS = ["--benchmark_min_time=0.0001", "--benchmark_repetitions=3"]
SERIAL = "kernel"
PARALLEL = "round/workers:2/manual_time"


def real(program, name):
    return dict.fromkeys(SIDES, Benchmark(PRL.parent / "benchmarks" / program, name))


@pytest.mark.parametrize("name", ["a2c/round/processes/workers:2/manual_time", "a2c/round/mpi/workers:2"])
def test_programs_with_workers_take_turns(name):
    results = run_in_turns(real("training_round", name), OPTIONS, HANG_SECONDS)
    assert [len(results[side]) for side in SIDES] == [3, 3]


def test_a_program_that_cannot_pause_is_noticed():
    assert run_in_turns(real("returns", "returns/gae/16"), OPTIONS, HANG_SECONDS) == {}
    with pytest.raises(SideFailedError):
        run_in_turns(dict.fromkeys(SIDES, Benchmark(Path("/bin/false"), "a")), OPTIONS, HANG_SECONDS)


def test_both_sides_of_a_duet_get_one_cpu_and_a_failure_names_its_side(tmp_path):
    program = tmp_path / "toy"
    program.write_text("#!/bin/sh\ngrep Cpus_allowed_list /proc/self/status >&2\nexit 3\n")
    program.chmod(0o755)
    cpu = max(os.sched_getaffinity(0))
    for side in SIDES:
        with pytest.raises(SideFailedError, match=rf":\s+{cpu} ") as failure:
            run_duet(real("returns", "returns/gae/16") | {side: Benchmark(program, "a")}, OPTIONS, cpu, HANG_SECONDS)
        assert failure.value.side == side


@pytest.fixture
def check(monkeypatch):
    """Checks one row on a machine whose speed changes by a fifth between launches."""
    generator = np.random.default_rng(1)
    monkeypatch.setattr(decision, "_MOST_RESAMPLES", 2000)

    def checked(name, options="", work=1.0, sleep=0.0, scatter=0.005, pauses=True):
        def launch(row, speed):
            is_head = row.program.name == "head"
            cpu = speed * generator.lognormal(0, scatter) * (work if is_head else 1)
            wall = cpu * (1 + sleep if is_head else 1)
            return [{"name": row.name, "cpu_time": cpu, "real_time": wall, "time_unit": "ms"}]

        def alone(rows, *_):
            return {"benchmarks": launch(rows[0], generator.lognormal(0, 0.2))}

        def together(rows, *_):
            speed = generator.lognormal(0, 0.2)
            return {side: launch(row, speed) for side, row in rows.items()}

        monkeypatch.setattr(interleaving, "run_launch", alone)
        monkeypatch.setattr(paired_turns, "run_launch", alone)
        monkeypatch.setattr(paired_turns, "run_duet", together if name == SERIAL else None)
        monkeypatch.setattr(paired_turns, "run_in_turns", together if pauses and name == PARALLEL else lambda *_: {})
        request = request_of(parse_arguments(options.split()))
        sides = Sides(*([Benchmark(Path(side), name)] for side in SIDES))
        batches = run_batches(sides, request.measure, {}, quiet=True)
        return Outcome(batches, request.measure.threshold, (), 0, (), strict=request.strict)

    return checked


@pytest.mark.parametrize("name", [SERIAL, PARALLEL])
@pytest.mark.parametrize(
    ("change", "verdict"),
    [({}, "not slower"), ({"work": 1.05}, "slower"), ({"sleep": 0.05}, "slower"), ({"work": 0.95}, "faster")],
)
def test_five_per_cent_are_seen_through_shared_noise(check, name, change, verdict):
    assert [row.verdict for row in check(name, "--threshold 2", **change).rows] == [verdict]


def test_a_base_without_turns_is_still_compared(check):
    assert check(PARALLEL, work=3, pauses=False).red


def test_an_undecided_row_gets_more_rounds_and_fails_only_a_strict_check(check):
    outcome = check(SERIAL, "--strict", work=1.09, scatter=0.3)
    assert outcome.named("undecided") and len(outcome.batches.first[SERIAL]) > 20
    assert outcome.red and not replace(outcome, strict=False).red


def test_the_slowdown_that_the_report_names_is_found(check):
    outcome = check(SERIAL, "--time-all --rounds 60", scatter=0.03)
    visible = decision.smallest_visible_slowdown(outcome.batches.first[SERIAL], 0.1)
    assert visible == pytest.approx(1.1 * math.exp(1.28 * 0.03 * math.sqrt(2)) - 1, abs=0.025)
    assert f"{math.ceil(100 * visible)} %" in headline(outcome)
    assert check(SERIAL, work=1 + visible, scatter=0.03).red
