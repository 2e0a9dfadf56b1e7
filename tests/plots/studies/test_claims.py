"""Verdicts on document D4's claims for launches whose speeds are known, and the quantities that they are made of."""

from __future__ import annotations

from dataclasses import astuple, replace
from typing import Any

import pytest
import synthetic

from prl.study.definitions import load_experiments
from prl.study.documents import load_documents
from prl.report.records import RecordSet
from plots.ppo.claims import judge_c1, judge_c4, judge_c6, judge_c7
from plots.ppo.communication_tables import detail_table, judged_table
from plots.ppo.convergence_tables import direct_table
from plots.ppo.speed_tables import regime_title, speed_rows
from plots.ppo.timing import POLICY_PURPOSES, Timing, phases, rate, share
from plots.verdicts import OVERSUBSCRIBED

EXPERIMENTS, DOCUMENTS = load_experiments(), load_documents()
# The claims about Ray, with our own modes in its place.
EXPERIMENTS |= {name: replace(one, parameters=one.parameters | one.parameters["ours"]) for name, one in EXPERIMENTS.items() if "ours" in one.parameters}


def launch(speed: float, weights: float = 0.0, trajectories: float = 0.0) -> dict[str, Any]:
    """A round of 2,000 steps, and the seconds of it in which weights and trajectories are moved."""
    moved = {"weights": weights, "trajectories": trajectories, "gradients": 0.0, "control": 0.0}
    seconds = 2000 / speed
    return {
        "steps_per_second": speed,
        "seconds": {"rounds": [{"total": seconds, "collect": 0.9 * seconds, "learn": 0.1 * seconds}]},
        "communication": {
            purpose: {"transfer_seconds": taken, "waiting_seconds": 0.0, "bytes": 0, "messages": 0}
            for purpose, taken in moved.items()
        },
    }


def records_of(speeds: dict[str, float], moving: float = 0.0, launches: int = 5) -> RecordSet:
    """Cells by full name, which ends in the number of workers; launches differ by a few percent, those of a pair alike.
    `moving`: seconds of weights."""
    runs = {
        name: {n: launch(speed * (1 + 0.03 * n), moving / (1 + 0.03 * n)) for n in range(1, launches + 1)}
        for name, speed in speeds.items()
    }
    cells = {name: {"workers": int(name.partition("-")[2] or 1), "agreement": "none"} for name in speeds}
    return RecordSet({"cells": cells, "machine": synthetic.MACHINE}, {}, runs, {}, None)


def test_processes_are_held_against_ranks_at_the_documents_number_of_workers() -> None:
    speeds = {"wait.processes-4": 1050.0, "wait.mpi-4": 1000.0, "wait.processes-2": 500.0, "wait.mpi-2": 1000.0}
    judged = judge_c1(EXPERIMENTS["D4.c1"], DOCUMENTS, records_of(speeds))
    assert (judged.verdict.kind.value, judged.decided_by) == ("confirmed", "blocking, 4 workers")
    assert [evidence.verdict.kind.value for evidence in judged.evidence] == ["confirmed", "refuted"]
    judged = judge_c1(EXPERIMENTS["D4.c1"], DOCUMENTS, records_of({**speeds, "wait.processes-4": 1010.0}))
    assert judged.verdict.kind.value == "refuted"


def test_the_share_of_communication_grows_by_the_slope_with_every_doubling() -> None:
    records = records_of({f"wait.mpi-{workers}": 1000.0 for workers in (2, 4, 8, 16)})
    for doublings, runs in enumerate(records.runs.values()):
        runs.update({n: launch(1000.0, 0.1, 0.1 * doublings) for n in runs})  # of 2 s
    judged = judge_c4(EXPERIMENTS["D4.c4"], DOCUMENTS, records)
    assert (judged.verdict.kind.value, judged.evidence[-1].measured) == ("confirmed", "5.0 %")


def test_shares_of_a_round_are_held_against_the_documents_own() -> None:
    records = records_of({"busy.mpi-4": 1000.0, "wait.mpi-4": 1000.0})
    for runs in records.runs.values():
        runs.update({n: launch(1000.0, weights=0.084, trajectories=0.192) for n in runs})
    table = judged_table(EXPERIMENTS["D4.communication"], DOCUMENTS, records)
    assert {row.cells[-1] for row in table.rows if row.cells[0] == "CPU-bound"} == {OVERSUBSCRIBED}
    shown = {row.cells[1]: (*row.cells[4:6], row.cells[-1].kind.value) for row in table.rows if row.cells[0] == "blocking"}
    assert shown == {
        "policy weight synchronisation": ("84.0", "4.2 %", "not comparable"),
        "trajectory transfer": ("192", "9.6 %", "not comparable"),
        "together": ("276", "14 %", "not comparable"),
    }
    (row,) = detail_table(EXPERIMENTS["D4.communication"], records, "wait").rows
    assert row.cells[:6] == ("MPI", "4", "84.0", "192", "0", "14 %")


@pytest.mark.parametrize(("moving", "verdict"), [(0.3, "confirmed"), (0.2, "refuted")])
def test_communication_has_to_explain_half_of_what_is_lost(moving: float, verdict: str) -> None:
    # A round of 8 s takes 1 s with 16 workers, not 0.5 s.
    records = records_of({"wait.serial": 250.0, "wait.mpi-16": 2000.0}, moving)
    judged = judge_c6(EXPERIMENTS["D4.c6"], DOCUMENTS, records)
    assert judged.verdict.kind.value == verdict
    assert judged.evidence[-1].measured == f"{200 * moving:.0f} %"


@pytest.mark.parametrize(
    ("many", "few", "verdict"),
    [(1.1, 0.9, "confirmed"), (1.0, 0.9, "mixed"), (1.1, 0.99, "mixed"), (1.0, 0.99, "refuted")],
)
def test_ranks_have_to_win_with_many_workers_and_to_lose_with_few(many: float, few: float, verdict: str) -> None:
    """Against the faster one of processes and threads."""
    speeds = {"wait.mpi-16": 4000.0 * many, "wait.processes-16": 3000.0, "wait.threads-16": 4000.0}
    speeds |= {"wait.mpi-4": 1000.0 * few, "wait.processes-4": 1000.0, "wait.threads-4": 800.0}
    assert judge_c7(EXPERIMENTS["D4.c7"], DOCUMENTS, records_of(speeds)).verdict.kind.value == verdict


@pytest.mark.parametrize(("speedup", "flagged"), [(2.9, False), (3.1, False), (3.5, True)])
def test_an_emulated_speedup_shows_its_amdahl_bound_and_no_verdict(speedup: float, flagged: bool) -> None:
    records = records_of({"wait.serial": 245.0, "wait.mpi-4": 245.0 * speedup})
    rows = [row for row in speed_rows(EXPERIMENTS["D4.speed"], DOCUMENTS, records, "wait") if row.speed]
    assert [row.verdict.kind.value for row in rows] == ["not judged", "not judged"]
    assert "3.08" in rows[1].verdict.reason and ("beats" in rows[1].verdict.reason) == flagged  # 4 / (1 + 0.1 * 3)


def test_seconds_that_were_measured_directly_stand_over_composed_ones() -> None:
    runs = {"wait.mpi-4": {1: launch(1000.0)}, "direct.mpi-4": {1: launch(800.0) | {"counts": {"environment_steps": 2000}}}}
    records = RecordSet({"machine": synthetic.MACHINE, "cells": {}}, {"step_cost_seconds": 0.00403}, runs, {}, None)
    table = direct_table(records)
    assert table is not None and table.rows[0].cells == ("mpi-4", "2,000", "2.00 s", "2.50 s", "1.25", "1")
    assert regime_title(records, "wait") == "blocking steps of 4.03 ms"


def test_shares_and_phases_are_those_of_a_mean_round() -> None:
    rounds = [{"total": 1.0, "collect": 0.6, "learn": 0.4}, {"total": 3.0, "collect": 1.4, "learn": 1.6}]
    moved = {"weights": (0.2, 0.0), "trajectories": (0.4, 0.2), "gradients": (0.6, 0.4), "control": (0.0, 0.0)}
    communication = {purpose: {"transfer_seconds": t, "waiting_seconds": w} for purpose, (t, w) in moved.items()}
    record = {"seconds": {"rounds": rounds}, "communication": communication}
    assert share(record, POLICY_PURPOSES) == pytest.approx((0.1 + 0.2) / 2.0)
    # Collecting lasts 1 s, of which weights and trajectories take 0.4; so does learning, of which gradients take 0.5.
    assert astuple(phases(record)) == pytest.approx((0.6, 0.6, 0.3, 0.5))


def test_launches_are_paired_by_their_number_and_a_single_one_is_held_against_all() -> None:
    records = records_of({"wait.serial": 1000.0, "wait.mpi-4": 3000.0, "wait.mpi-8": 5000.0}, launches=4)
    del records.runs["wait.mpi-4"][1]
    ratio = Timing(records, "wait").rate_ratio("mpi-4", "serial")
    assert ratio is not None and (ratio.n, ratio.low, ratio.high) == (3, pytest.approx(3.0), pytest.approx(3.0))
    records.runs["wait.mpi-8"] = {4: launch(1075.0 * 5)}
    single = Timing(records, "wait").rate_ratio("mpi-8", "serial")
    assert single is not None and (single.n, single.value) == (1, pytest.approx(5.0))
    assert Timing(records, "wait").mean("serial", rate) == pytest.approx(1075.0)


def test_workers_that_want_a_core_each_are_oversubscribed_beyond_the_cores() -> None:
    cells = {
        **{f"{regime}.mpi-{n}": {"workers": n, "agreement": "none"} for regime in ("busy", "wait") for n in (2, 4)},
        "wait.mpi-4-split": {"workers": 4, "agreement": "all-reduce"},
    }
    records = RecordSet({"cells": cells, "machine": synthetic.MACHINE}, {}, {}, {}, None)
    found = [name for name in cells if Timing(records, name.partition(".")[0]).oversubscribed(name.partition(".")[2])]
    assert found == ["busy.mpi-4", "wait.mpi-4-split"]
