"""The targets that time whole runs, on samples whose ratios are known."""

import sys
from pathlib import Path

import pytest

from benchmarks.targets import mpi_overhead, small_all_reduce, whole_runs
from benchmarks.targets.setting import Setting
from benchmarks.targets.whole_run_row import whole_run_row
from prl.launcher import BenchmarkError

SETTING = Setting(Path("prl"), Path("benchmarks"), Path("python"), False, 2, Path("earlier"))


def passes_of(*seconds):
    return [{"runs": [{"seconds": of_copy} for of_copy in seconds]}] * 5


def test_two_cores_are_judged_by_the_summed_speeds_of_unrelated_runs():
    taken = {"serial": passes_of(1.0), "two cores": passes_of(0.625), "two unrelated runs": passes_of(1.0, 1.25)}
    samples = {row.name: taken[row.name.split(": ")[1]] for row in whole_runs.rows(SETTING)}
    targets = whole_runs.judge(samples, SETTING)[:3]
    assert [target.estimate.value for target in targets] == pytest.approx([1.6, 1.8, 1.6 / 1.8])
    assert targets[2].verdict() == "missed"


def test_each_build_of_mpi_is_compared_with_its_own_processes():
    seconds = {"now: processes": 0.5, "now: mpi": 0.7, "before: processes": 0.6, "before: mpi": 1.4}
    samples = {row.name: passes_of(seconds[row.name]) for row in mpi_overhead.rows(SETTING)}
    assert [target.estimate.value for target in mpi_overhead.judge(samples, SETTING)] == pytest.approx([0.2, 0.8, 0.25])


def test_a_run_that_fails_gives_no_time():
    row = whole_run_row("pair", [sys.executable, "-c", "raise SystemExit('no such preset')"], "", copies=2)
    with pytest.raises(BenchmarkError, match="pair: no such preset"):
        row.launch()


def test_small_all_reduces_are_compared_with_threads_and_one_barrier_with_three():
    def seconds_of(row):
        if "threads" in row.command:
            return 0.9
        return 1.0 if {"auto", "one-barrier"} & set(row.command) else 1.5

    samples = {row.name: [{"rounds": [{"total": seconds_of(row)}]}] * 5 for row in small_all_reduce.rows(SETTING)}
    targets = small_all_reduce.judge(samples, SETTING)
    assert [target.estimate.value for target in targets if target.line] == pytest.approx([0.9, 0.9])
    assert targets[0].estimate.value == pytest.approx(0.6)
    assert targets[-1].estimate.value == pytest.approx(1.5)
