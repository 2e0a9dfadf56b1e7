"""Intervals of timings against their coverage, and targets that are held against those that are touched."""

import math

import numpy as np
import pytest
from plots.ppo.learning import HELD, Learning
from plots.verdicts import Kind, Verdict, any_of, judge_figure
from plots.verdicts.rules import Rules
from prl.report.records.method import Method
from scipy import optimize, stats

from prl.report.records import RecordSet
from prl.statistics import Estimate

DRAWS = 4000
BIMODAL_MEDIAN = optimize.brentq(lambda x: 0.8 * stats.norm.cdf(x, 1, 0.03) + 0.2 - 0.5, 0.8, 1.2)


def speeds(shape, n, seed):
    generator = np.random.default_rng(seed)
    if shape == "lognormal":
        return generator.lognormal(0, 0.5, (DRAWS, n))
    slow = generator.random((DRAWS, n)) < (0.2 if shape == "bimodal" else 0)
    return generator.normal(1, 0.03, (DRAWS, n)) * np.where(slow, 0.5, 1)


def coverage(estimates, truth):
    return np.mean([one.low <= truth <= one.high for one in estimates])


@pytest.mark.parametrize("n", [5, 9, 10])
@pytest.mark.parametrize(("shape", "truth"), [("normal", 1), ("lognormal", 1), ("bimodal", BIMODAL_MEDIAN)])
def test_intervals_of_speeds_and_speedups_cover_92_percent(shape, truth, n):
    assert 0.92 <= coverage(map(Method().estimate, speeds(shape, n, 1)), truth) <= 0.99
    assert 0.92 <= coverage(map(Method().ratio, 3 * speeds(shape, n, 2), speeds(shape, n, 3)), 3) <= 0.99


def test_a_mean_of_five_bimodal_launches_would_not():
    assert coverage(map(Method(medians=False).estimate, speeds("bimodal", 5, 1)[:300]), 0.9) < 0.8


def test_nine_launches_tolerate_a_slow_one():
    assert Method().estimate([104, 108, 50, 105, 102, 107, 101, 106, 103]) == Estimate(104, 101, 107, 9)


@pytest.mark.parametrize(("returns", "steps"), [("1011110111110", 8), ("0001111", math.inf), ("11111", 1)])
def test_a_target_is_reached_where_five_evaluations_in_a_row_begin(returns, steps):
    curve = [{"steps": i, "seconds": i / 2, "evaluation_return": int(one)} for i, one in enumerate(returns, 1)]
    run = {"curve": curve, "counts": {"environment_steps": len(curve)}, "final_evaluation": {"mean": 0}}
    records = RecordSet({}, {}, {"rules.x": {1: run}}, {}, None)
    passage = Rules(records).passage("x", 1)
    assert (passage.steps.value, passage.seconds.value) == (steps, steps / 2)
    assert Learning(records).crossing("rules.x", 1, HELD).steps.value == steps
    touch = next(point["steps"] for point in run["curve"] if point["evaluation_return"] >= 1)
    assert (
        [Learning(records).crossing("rules.x", 1).steps.value]
        == Learning(records).restricted_steps("rules.x", 1)
        == [touch]
    )


@pytest.mark.parametrize(
    ("low", "high", "figure", "higher_is_better", "verdict"),
    [
        (95, 105, 100, True, "matched"),
        (115, 120, 100, True, "exceeded"),
        (115, math.inf, 100, False, "not reached"),
        (70, 80, 100, False, "exceeded"),
        (-150, -140, -100, True, "not reached"),
        (-80, -70, -100, True, "exceeded"),
        (105, 120, 100, True, "inconclusive"),
    ],
)
def test_a_figure_says_on_which_side_it_lies(low, high, figure, higher_is_better, verdict):
    assert judge_figure(Estimate(low, low, high, 5), figure, 0.1, higher_is_better).kind.value == verdict


def test_a_claim_with_may_is_never_refuted():
    assert any_of([Verdict(Kind.REFUTED), Verdict(Kind.CONFIRMED)]).kind is Kind.CONFIRMED
    assert any_of([Verdict(Kind.REFUTED)] * 2).kind is Kind.INCONCLUSIVE
