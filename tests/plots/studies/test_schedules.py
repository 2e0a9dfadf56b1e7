"""What is said of schedules, for records whose phases, speeds and lags are known."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
import synthetic

from prl.study.documents import load_documents
from prl.study.planning.study import load_studies
from prl.report.records import RecordSet
from plots import schedules as section

STUDY = next(study for study in load_studies() if study.name == "schedules")
# The others have 1,000 steps a second. Free-running, an eighth of one worker's quarter is left: 781 at best.
SPEEDS = {"stragglers-lock-step-slow-4": 300.0, "stragglers-lock-step-slow-8": 150.0, "stragglers-free-slow-8": 760.0}
STEPS = {"convergence-free-even": 6000}  # until 475, of the others 4,000


def record(speed: float, steps: int, round_seconds: float, lag: int, oversubscribed: bool) -> dict[str, Any]:
    curve = [{"steps": s, "seconds": s / speed, "evaluation_return": 500.0 if s >= steps else 9.0} for s in range(4000, 18000, 2000)]
    return {
        "steps_per_second": speed,
        "seconds": {"rounds": [{"collect": 1.0, "learn": 0.8, "total": round_seconds, "overlap": min(0.8, 1.8 - round_seconds)}]},
        "curve": curve,
        "counts": {"environment_steps": 16000},
        "staleness": [{"lag": 0, "segments": 9}, {"lag": lag, "segments": 1}],
        "oversubscribed": oversubscribed,
        "final_evaluation": {"mean": 480.0},
    }


def verdicts(
    speeds: dict[str, float] | None = None,
    steps: dict[str, int] | None = None,
    rounds: dict[str, float] | None = None,
    late: str = "",
    oversubscribed: str = "",
    **parameters: Any,
) -> dict[str, str]:
    """`rounds`: seconds of pipelined ones that are not 1.02; `late`: the cell that learns from older parameters."""
    runs: dict[str, dict[int, dict[str, Any]]] = {}
    for cell in STUDY.cells:
        name = cell.name.removeprefix("schedules.")
        speed, reached = ({**SPEEDS, **(speeds or {})}.get(name, 1000.0), {**STEPS, **(steps or {})}.get(name, 4000))
        seconds = (rounds or {}).get(name, 1.02) if name.endswith("pipelined") else 1.8
        runs[cell.name] = {
            n: record(speed * (1 + 0.02 * n), reached, seconds, int(name == late), name == oversubscribed) for n in range(1, 6)
        }
    records = RecordSet({"machine": synthetic.MACHINE, "cells": {}}, {}, runs, {}, None)
    study = replace(STUDY, experiments=tuple(replace(e, parameters=e.parameters | parameters) for e in STUDY.experiments))
    return {judged.id: judged.verdict.kind.value for judged in section.judge(study, load_documents(), records)}


@pytest.mark.parametrize(("seconds", "verdict"), [(0.8, "confirmed"), (1.1, "confirmed"), (1.8, "refuted")])
def test_the_overlap_decides_whatever_the_synchronous_launch_took(seconds: float, verdict: str) -> None:
    assert verdicts(rounds={"phases-busy-threads-pipelined": seconds})["D0.c5"] == verdict


def test_the_earlier_criterion_compares_a_pipelined_round_with_the_longer_phase() -> None:
    assert verdicts()["D0.c5"] == "confirmed"
    assert verdicts(rounds={"phases-busy-threads-pipelined": 1.1}, overlap_line=0)["D0.c5"] == "refuted"
    assert verdicts(rounds={"phases-busy-threads-pipelined": 0.99}, overlap_line=0)["D0.c5"] == "confirmed"
    assert verdicts(rounds={"phases-busy-threads-pipelined": 0.8}, overlap_line=0)["D0.c5"] == "inconclusive"  # it beats its bound
    assert verdicts(oversubscribed="phases-busy-threads-pipelined")["D0.c5"] == "not judged"


def test_lock_step_learns_from_the_newest_parameters_whatever_a_slow_worker_does() -> None:
    assert verdicts()["D2.c4"] == "confirmed"
    assert verdicts({"stragglers-lock-step-slow-4": 600.0})["D2.c4"] == "confirmed"
    assert verdicts(late="stragglers-lock-step-even")["D2.c4"] == "refuted"


@pytest.mark.parametrize(
    ("speeds", "steps", "verdict"),
    [
        ({}, {}, "confirmed"),
        ({"stragglers-lock-step-slow-8": 300.0}, {}, "mixed"),
        ({"stragglers-free-slow-8": 680.0}, {}, "mixed"),  # 0.87 of what all can take
        ({}, {"convergence-lock-step-small": 8000}, "confirmed"),  # fewer steps are an effect too
        ({}, {"convergence-lock-step-small": 6000}, "inconclusive"),  # the batch size explains it all
        ({}, {"convergence-free-even": 1 << 30}, "confirmed"),  # the whole run counts
    ],
)
def test_who_waits_is_slowed_and_who_does_not_pays_in_steps(
    speeds: dict[str, float], steps: dict[str, int], verdict: str
) -> None:
    assert verdicts(speeds, steps)["D3.c6"] == verdict
