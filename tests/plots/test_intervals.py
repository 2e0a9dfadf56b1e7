"""An interval has the width that its measurement earned, uses pairs that took turns, and stays within the runs."""

import math

import numpy as np
import pytest
from given_results import records_of
from scipy import optimize, stats

from prl.measuring.estimates import ERROR, independent_values, speedup
from prl.report.estimates.checks import OUT_OF_TURN
from prl.report.estimates.estimates import Estimates
from prl.report.estimates.pairing import typical_timing
from prl.statistics import Estimate
from prl.study.planning.comparison import declarations_of

SPEEDUP = {"id": "speedup", "quantity": "steps_per_second", "subjects": "fast", "baseline": "serial"}


def measured(entry, runs, **plan):
    (declaration,) = declarations_of("mine", entry)
    return Estimates(records_of(runs, **plan)).rows(declaration)[0]


def timed(speeds, start=0.0):
    return [{"steps_per_second": speed, "started_at": start + 10 * index} for index, speed in enumerate(speeds)]


@pytest.mark.parametrize(
    ("pairs", "ending", "error"),
    [
        (52, None, 0.05),
        (52, {"pairs": 52, "tested_pairs": 52, "ended": "unanswered"}, 0.0425),
        (52, {"pairs": 52, "tested_pairs": 52, "ended": "answered"}, 0.0025),
        (16, {"pairs": 16, "tested_pairs": 13, "ended": "answered"}, 0.0025),
        (52, {"pairs": 13, "tested_pairs": 13, "ended": "answered"}, 0.0475),
    ],
)
def test_the_ending_and_not_the_size_sets_the_width(pairs, ending, error):
    speeds = np.random.default_rng(3).lognormal(0.4, 0.2, pairs)
    assert independent_values(speeds) == pairs
    endings = [{"cell": "mine.fast", "against": "mine.serial", **ending}] if ending else []
    found = measured(SPEEDUP, {"fast": timed(speeds, 1), "serial": timed([1.0] * pairs)}, endings=endings)
    logarithms = np.log(speeds)
    kept = pairs - 2 * (pairs // 10)
    deviation = stats.mstats.winsorize(logarithms, (0.1, 0.1)).std(ddof=1)
    reach = stats.t.ppf(1 - error / 2, kept - 1) * deviation * math.sqrt(pairs) / kept
    assert math.log(found.high) == pytest.approx(stats.trim_mean(logarithms, 0.1) + reach)


@pytest.mark.parametrize(("in_turn", "pairs", "faults"), [(6, 6, ()), (2, 14, (OUT_OF_TURN,))])
def test_runs_that_did_not_take_turns_are_no_pair(in_turn, pairs, faults):
    fast = timed([2.0] * in_turn, 1) + timed([1.0] * (14 - in_turn), 2000)
    found = measured(SPEEDUP, {"fast": fast, "serial": timed([1.0] * 14)})
    assert (found.n, found.faults, found.value == 2) == (pairs, faults, not faults)


DRAWS = 2000
BIMODAL_MEDIAN = optimize.brentq(lambda x: 0.8 * stats.norm.cdf(x, 1, 0.03) + 0.2 - 0.5, 0.8, 1.2)


def drawn_speeds(shape, n, seed):
    generator = np.random.default_rng(seed)
    if shape == "lognormal":
        return generator.lognormal(0, 0.5, (DRAWS, n))
    slow = generator.random((DRAWS, n)) < (0.2 if shape == "bimodal" else 0)
    return generator.normal(1, 0.03, (DRAWS, n)) * np.where(slow, 0.5, 1)


def coverage(estimates, truth):
    return np.mean([estimate.low <= truth <= estimate.high for estimate in estimates])


@pytest.mark.parametrize("n", [5, 9, 10])
@pytest.mark.parametrize(("shape", "truth"), [("normal", 1), ("lognormal", 1), ("bimodal", BIMODAL_MEDIAN)])
def test_intervals_of_speeds_and_speedups_cover_92_percent(shape, truth, n):
    assert 0.92 <= coverage(map(typical_timing, drawn_speeds(shape, n, 1)), truth) <= 0.99
    pairs = zip(3 * drawn_speeds(shape, n, 2), drawn_speeds(shape, n, 3), strict=True)
    assert 0.92 <= coverage((speedup(fast, slow, error=ERROR) for fast, slow in pairs), 3) <= 0.99


def test_nine_launches_tolerate_a_slow_one():
    assert typical_timing([104, 108, 50, 105, 102, 107, 101, 106, 103]) == Estimate(104, 101, 107, 9)


@pytest.mark.parametrize(("returns", "steps"), [("1011110111110", 8), ("0001111", math.inf), ("11111", 1)])
def test_a_target_is_reached_where_five_evaluations_in_a_row_begin(returns, steps):
    curve = [{"steps": at, "evaluation_return": int(value)} for at, value in enumerate(returns, 1)]
    entry = {"id": "held", "quantity": "steps_to_target", "estimator": "median", "subjects": "a"}
    assert measured(entry | {"arguments": {"target": 1}}, {"a": [{"curve": curve}]}).value == steps


def learning(held_from):
    curve = [
        {"steps": steps, "seconds": steps / 100, "evaluation_return": float(steps >= held_from)}
        for steps in range(128, 1281, 128)
    ]
    return {"curve": curve, "counts": {"environment_steps": 1280}}


@pytest.mark.parametrize(
    ("quantity", "estimator", "ends"),
    [
        ("steps_to_target", "median", (128, math.inf)),
        ("seconds_to_target", "median", (1.28, math.inf)),
        ("restricted_steps_to_target", "mean", (128, 1280)),
    ],
)
def test_two_seeds_say_nothing_beyond_their_runs(quantity, estimator, ends):
    entry = {"id": "held", "quantity": quantity, "estimator": estimator, "subjects": "a", "arguments": {"target": 1}}
    found = measured(entry, {"a": [learning(128), learning(384)]})
    assert (found.low, found.high) == ends


def test_seconds_are_known_only_up_to_the_end_of_a_seed_that_missed():
    entry = {"id": "held", "quantity": "seconds_to_target", "estimator": "censored_median", "subjects": "a"}
    missed = learning(math.inf)
    for point in missed["curve"]:
        point["seconds"] /= 4
    found = measured(entry | {"arguments": {"target": 1}}, {"a": [learning(128), learning(640), missed]})
    assert (found.value, found.limit) == (math.inf, 3.2)
