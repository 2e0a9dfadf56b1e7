"""Steps to a threshold and final returns, censoring above all."""

from __future__ import annotations

import math
from typing import Any

import pytest

from prl.study.definitions import load_experiments
from prl.study.documents import load_documents
from plots.ppo.learning import Crossing, Learning, evaluations, judge_effect, steps_to
from prl.report.records.method import Method
from prl.report.records import RecordSet
from plots.ppo.claims import judge_c3
from plots.ppo.convergence_tables import composed_seconds, judge_row
from prl.statistics import Estimate


def run(returns: list[float | None], final: float = -200.0, episodes: int = 100) -> dict[str, Any]:
    """A record with an evaluation every 2048 steps; None: a round without one."""
    curve = [{"steps": 2048 * (i + 1), "evaluation_return": value} for i, value in enumerate(returns)]
    for point in curve:
        if point["evaluation_return"] is None:
            del point["evaluation_return"]
    return {
        "curve": curve,
        "counts": {"environment_steps": 2048 * len(returns)},
        "final_evaluation": {"mean": final, "episodes": episodes},
    }


def learning(*records: dict[str, Any]) -> Learning:
    plan = {"cells": {}, "machine": {"usable_cores": 2}}
    return Learning(RecordSet(plan, {}, {"learning.x": dict(enumerate(records, 1))}, {}, None, method=Method(in_a_row=1)))


def test_first_evaluation_that_reaches_it_counts() -> None:
    assert steps_to(run([-900.0, -199.0, -300.0, -150.0]), -200.0) == 4096
    assert steps_to(run([-900.0, -200.0]), -200.0) == 4096  # reaching is enough
    assert steps_to(run([-900.0, -201.0]), -200.0) == math.inf


def test_rounds_without_evaluation_are_no_points() -> None:
    assert evaluations(run([None, -900.0, None, -100.0])) == [(4096, -900.0), (8192, -100.0)]


def test_seed_that_never_gets_there_is_counted_not_dropped() -> None:
    crossing = learning(run([-900.0, -100.0]), run([-900.0, -900.0]), run([-900.0, -900.0])).crossing("learning.x", -200.0)
    assert (crossing.reached, crossing.steps.n, crossing.budget) == (1, 3, 4096)
    assert crossing.steps.value == math.inf  # most seeds never do, so the median one does not
    runs = [run([-100.0, -100.0])] * 2 + [run([-900.0, -100.0]), run([-900.0, -900.0])] + [run([-900.0, -900.0])]
    crossing = learning(*runs).crossing("learning.x", -200.0)
    assert (crossing.reached, crossing.steps.value) == (3, 4096.0)
    assert crossing.steps.high == math.inf
    few = learning(*runs[1:4]).crossing("learning.x", -200.0).steps
    assert few.value == 4096.0 and math.isnan(few.low) and math.isnan(few.high)  # no spread to make an interval of


def test_the_budget_is_what_all_seeds_have() -> None:
    assert learning(run([-900.0] * 3), run([-900.0] * 2)).crossing("learning.x", -200.0).budget == 4096


def test_restricted_steps_count_the_budget() -> None:
    seeds = learning(run([-100.0, -100.0]), run([-900.0, -900.0]))
    assert seeds.restricted_steps("learning.x", -200.0) == [2048.0, 4096.0]


def test_final_return_is_the_interquartile_mean_over_seeds() -> None:
    seeds = learning(*(run([-100.0], final) for final in (-1000.0, -200.0, -190.0, -180.0, 0.0)))
    assert seeds.final_return("learning.x").value == pytest.approx(-190.0)
    assert seeds.final_return("learning.x").n == 5  # seeds, not episodes
    assert seeds.final_episodes("learning.x") == 500


def test_curve_has_the_evaluations_that_all_seeds_have() -> None:
    curve = learning(run([-4.0, -2.0, -1.0]), run([-2.0, -2.0])).curve("learning.x")
    assert curve is not None
    assert list(curve.steps) == [2048, 4096]
    assert list(curve.value) == [-3.0, -2.0]


@pytest.mark.parametrize(
    ("returns", "final", "verdict"),
    [
        ([-900.0, -100.0, -100.0], -150.0, "confirmed"),
        ([-900.0, -900.0, -100.0], -150.0, "mixed"),
        ([-900.0, -900.0, -900.0, -900.0], -150.0, "mixed"),
        ([-900.0, -100.0, -100.0], -250.0, "mixed"),
    ],
)
def test_more_environments_have_to_need_fewer_steps_and_to_end_higher(
    returns: list[float | None], final: float, verdict: str
) -> None:
    """Than one, which is there at the third evaluation and ends at -200."""
    cells = {f"learning.d4-n{count}": {"environments": count} for count in (1, 4, 16)}
    single = {seed: run([-900.0, -900.0, -100.0, -100.0], -200.0) for seed in range(1, 6)}
    runs = {"learning.d4-n1": single, "learning.d4-n4": {seed: run(returns, final) for seed in range(1, 6)}}
    records = RecordSet({"cells": cells}, {}, runs, {}, None, method=Method(in_a_row=1))
    assert judge_c3(load_experiments()["D4.c3"], load_documents(), records).verdict.kind.value == verdict


def test_steps_and_returns_are_held_against_the_documents_own() -> None:
    """Which are 24,200 and -119.8."""
    row = {"cell": "learning.x", "document": ["parallel PPO", 4]}
    for late, final, verdicts in ((11, -119.8, ["matched", "matched"]), (15, -150.0, ["not reached", "not reached"])):
        seeds = learning(*[run([-900.0] * late + [-199.0], final)] * 5)
        judged = judge_row(load_experiments()["D4.convergence"], load_documents(), seeds, row)
        assert [verdict.kind.value for verdict in judged] == verdicts


def test_seconds_are_composed_of_steps_and_speed() -> None:
    there, never = (Crossing(Estimate(steps, steps, steps, 5), 5, 10_000) for steps in (5000.0, math.inf))
    assert (composed_seconds(there, 2000.0), composed_seconds(never, 2000.0)) == ("2.50 s", "> 5.00 s")


@pytest.mark.parametrize(("low", "high", "verdict"), [(1, 3, "confirmed"), (1, 9, "confirmed"), (-1, 3, "refuted"), (-1, 9, "inconclusive")])
def test_an_effect_is_refuted_only_if_none_shows_and_the_reported_one_is_excluded(low: float, high: float, verdict: str) -> None:
    assert judge_effect(Estimate(2.0, low, high, 30), reported=5.0).kind.value == verdict


def test_steps_that_one_seed_could_have_given_are_not_comparable() -> None:
    row = {"cell": "learning.x", "document": ["parallel PPO", 4]}
    seeds = learning(*(run([-900.0] * late + [-199.0]) for late in [10, *[15] * 29]))
    assert judge_row(load_experiments()["D4.convergence"], load_documents(), seeds, row)[0].kind.value == "not comparable"


@pytest.mark.parametrize(("quickest", "verdict"), [(11, "not comparable"), (12, "not reached")])
def test_steps_between_two_evaluations_of_the_quickest_seed_are_not_comparable(quickest: int, verdict: str) -> None:
    """The reported 24,200 lie between the evaluations at 22,528 and 24,576 steps."""
    row = {"cell": "learning.x", "document": ["parallel PPO", 4]}
    seeds = learning(*(run([-900.0] * late + [-199.0]) for late in [quickest, *[15] * 29]))
    assert judge_row(load_experiments()["D4.convergence"], load_documents(), seeds, row)[0].kind.value == verdict
