"""The headline of trainings whose start-up, speed and length are known."""

import math
import re

import pytest
from plots.verdicts.rules import Rules
from plots.whole_training.headline import opening_sentences
from plots.whole_training.rankings import headline_rankings
from plots.whole_training.tables import headline_table, seeds_at_target
from plots.whole_training.tuned_serial import tuning_sentence

from plots.whole_training.quantities import (
    start_up_seconds,
    steps_taken,
    steps_to_target,
    wall_seconds_to_exit,
    wall_seconds_to_target,
)
from prl.report.estimates.estimates import Estimates
from prl.report.records import RecordSet
from prl.study.planning.study import study_named

SERIAL = "whole_training.pendulum-serial"
THREADS = "whole_training.pendulum-learner-threads-2"
RANKS = "whole_training.pendulum-mpi-all-reduce-2"


def training(speed, steps=1000, launch=0.0, first_round_wait=0.0, evaluation=0.0, last_return=-150):
    total = steps / speed + first_round_wait + evaluation
    returns = [-150] * 4 + [last_return]
    return {
        "command": "prl train --stop-at-return -200",
        "configuration": {"workers": 2},
        "machine": {"usable_cores": 2},
        "steps_per_second": speed,
        "wall_seconds": launch + total,
        "seconds": {"total": total, "evaluate": evaluation},
        "curve": [{"steps": steps * part / 5, "evaluation_return": mean} for part, mean in enumerate(returns, 1)],
    }


def records_of(threads, ranks):
    trainings = {SERIAL: training(100), THREADS: threads, RANKS: ranks}
    cells = {cell: {"workers": 1 if cell == SERIAL else 2} for cell in trainings}
    runs = {cell: dict.fromkeys(range(1, 15), record) for cell, record in trainings.items()}
    return RecordSet({"cells": cells}, {}, runs, {}, None)


@pytest.mark.parametrize(
    ("ranks", "fastest"),
    [
        pytest.param(training(190), {RANKS}, id="faster"),
        pytest.param(training(190, launch=3.0), {THREADS}, id="slow to start"),
        pytest.param(training(120, steps=300), {THREADS}, id="lucky seeds"),
        pytest.param(training(150), {THREADS, RANKS}, id="tied"),
        pytest.param(training(190, last_return=-1500), {THREADS}, id="never learns"),
        pytest.param(training(100) | {"wall_seconds": 5.5}, {THREADS}, id="outlasts its process"),
        pytest.param(training(300), {THREADS}, id="above its bound"),
        pytest.param(training(190) | {"oversubscribed": True}, set(), id="too few cores"),
    ],
)
def test_the_sentence_and_the_table_name_the_same_fastest_modes(ranks, fastest):
    records = records_of(training(150), ranks)
    ranking = headline_rankings(records)[0]
    assert set(ranking.fastest) == fastest
    assert len(re.findall(r"\*\*.*?\*\*", opening_sentences(records)[0])) == len(fastest)
    bold = {row.cells[2] for row in headline_table(records).rows if row.strong}
    assert bold == {ranking.labels[cell] for cell in fastest}


def test_no_mode_is_the_fastest_if_all_are_slower_than_serial():
    assert not headline_rankings(records_of(training(90), training(80)))[0].fastest


def test_with_equal_steps_the_speedup_is_the_ratio_of_wall_times():
    records = records_of(training(200, launch=2.0, evaluation=1.0), training(100))
    assert headline_rankings(records)[0].speedups[THREADS].value == pytest.approx(10 / 8)
    assert Estimates(records).of("whole_training.steady_speedup", THREADS).value == pytest.approx(2)


def test_seeds_that_miss_the_target_are_counted():
    records = records_of(training(150), training(100))
    records.runs[THREADS].update(dict.fromkeys(range(1, 10), training(150, last_return=-201)))
    wall = Estimates(records).of("whole_training.wall_seconds_to_target", THREADS)
    assert (wall.value, wall.n) == (math.inf, 14)
    assert re.findall(r"\d+", seeds_at_target(Rules(records, ""), {"cell": THREADS})) == ["5", "14"]


def test_start_up_includes_a_wait_in_the_first_round_but_no_evaluation():
    assert start_up_seconds(training(100, launch=0.3, first_round_wait=0.5, evaluation=2.0)) == pytest.approx(0.8)


def test_the_steps_to_the_target_leave_out_those_that_only_confirm_it():
    assert (steps_to_target(training(100)), steps_taken(training(100))) == (200, 1000)


def with_times(record, seconds):
    return record | {"curve": [point | {"seconds": at} for point, at in zip(record["curve"], seconds, strict=True)]}


def test_the_time_to_the_target_ends_with_the_first_of_the_five_evaluations():
    record = with_times(training(100, launch=0.5, evaluation=5.0), [4, 6, 8, 9, 10])
    assert wall_seconds_to_target(record) == pytest.approx(0.5 + 4 + 1)
    assert wall_seconds_to_exit(record) == pytest.approx(0.5 + 10 + 5)


def test_the_gain_of_the_best_serial_batch_stands_beside_that_of_the_fastest_mode():
    records = records_of(training(150), training(120))
    assert tuning_sentence(records) == ""
    records.runs[SERIAL] = dict.fromkeys(range(1, 15), with_times(training(100), [2, 4, 6, 8, 10]))
    costs = {"counts": {"environment_steps": 1000}, "seconds": {"collect": 0.5, "learn": 1.5}}
    studied = {"round-native": costs, "batch-16": training(100, steps=2000), "batch-64": training(100, steps=500)}
    for setting, record in studied.items():
        records.runs[f"learning_at_scale.pendulum-{setting}"] = dict.fromkeys(range(1, 9), record)
    assert re.findall(r" ([\d.]*\d)", tuning_sentence(records)) == ["10", "1.5", "2.0", "0.20"]


@pytest.mark.parametrize("study", ["whole_training", "long_training", "workers", "real_workloads"])
def test_all_reduce_between_processes_or_ranks_has_one_setting_in_the_studies_that_rank_modes(study):
    cells = [cell for cell in study_named(study).cells if cell.option("agreement") == "all-reduce"]
    # The mode with MPI messages is there to show the other setting, and its label says so.
    cells = [cell for cell in cells if "-mpi-messages-" not in cell.name]
    assert {cell.option("all-reduce") for cell in cells if cell.option("collect") != "threads"} == {"auto"}


def test_the_gain_of_tuning_is_the_ratio_of_the_measured_times_to_the_target():
    records = records_of(training(150), training(120))
    for name, record in {"preset": training(100, launch=1), "best": training(200, steps=500, launch=1)}.items():
        records.plan["cells"][f"whole_training.tuning-{name}"] = {"workers": 1}
        records.runs[f"whole_training.tuning-{name}"] = dict.fromkeys(range(1, 15), record)
    assert f"{(1 + 2) / (1 + 0.5):.2f} [" in tuning_sentence(records)
