"""The measuring engine, on subjects whose speeds are known and on recorded noise."""

import math
import random

import numpy as np
import pytest
from scipy import signal, stats

from benchmarks import coverage
from prl.measuring.control import control_text
from prl.measuring.decisions import Side, compared, may_stop
from prl.measuring.estimates import LOOKS, fastest_over_fastest, independent_values, speedup, typical
from prl.measuring.series import Series, Speedup, in_turns, spread


def autoregressive(shape, correlation, seed):
    return signal.lfilter([1], [1, -correlation], np.random.default_rng(seed).normal(0, 0.15, shape))


def covered(estimates, truth):
    return np.mean([one.low <= truth <= one.high for one in estimates])


def test_the_trimmed_mean_has_the_interval_of_scipy():
    values = np.random.default_rng(3).lognormal(0, 0.3, 30)
    values = np.array([np.sort(values)[i // 2 if i % 2 else -1 - i // 2] for i in range(30)])
    assert independent_values(values) == 30
    ours = typical(list(values))
    theirs = stats.mstats.trimmed_mean_ci(np.log(values), (0.1, 0.1), alpha=0.045)
    assert ours.value == pytest.approx(math.exp(stats.trim_mean(np.log(values), 0.1)))
    assert [ours.low, ours.high] == pytest.approx(np.exp(theirs))


def test_intervals_allow_for_correlated_neighbours():
    noise = autoregressive((600, 80), 0.6, 1)
    assert covered([typical(list(np.exp(row))) for row in noise], 1) > 0.92
    assert np.mean(stats.ttest_1samp(noise, 0, axis=1).pvalue > 0.05) < 0.75


@pytest.mark.parametrize("n", [6, 9, 25, 60])
def test_intervals_cover_the_truth_on_recorded_noise(n):
    for name, ratios in coverage.recorded_ratios(coverage.KEPT).items():
        estimates = coverage.measurements(ratios, n, spread=True)
        assert coverage.coverage(estimates, name, ratios) > 0.93, name


def test_an_interval_that_covers_less_says_so():
    assert [typical([1.0, 3, 2, 5, 4, 6][:n]).caveat for n in (3, 5, 6)] == [" (rough)", " (94 % interval)", ""]
    assert typical([1.0, 3, math.inf, 5, 4]).confidence == 1 - 2 / 2**5


def test_stopping_early_does_not_invent_a_difference():
    wrong = peeking = 0
    for row in np.exp(autoregressive((300, 110), 0.0, 2)):
        looks = [typical(list(row[:n])) for n in (*LOOKS, 110)]
        last = next((one for one in looks if may_stop(one, 1.0)), looks[-1])
        wrong += not last.low <= 1 <= last.high
        means, n = np.cumsum(np.log(row)), np.arange(1, 111)
        peeking += (abs(means) / np.sqrt(n) > 1.96 * 0.15).any()
    assert wrong / 300 < 0.065 and peeking / 300 > 0.25


@pytest.mark.parametrize(
    ("ratio", "noise", "side"),
    [(1.3, 0.1, Side.ABOVE), (0.7, 0.1, Side.BELOW), (1.02, 0.01, Side.WITHIN), (1.0, 0.5, Side.UNDECIDED)],
)
def test_a_ratio_is_faster_slower_equal_or_undecided(ratio, noise, side):
    assert compared(typical([ratio * (1 + noise * (-1) ** i * (i % 4) / 4) for i in range(9)])) is side


def test_the_fastest_of_equal_modes_is_not_flattered():
    chosen, held_out = [], []
    for speeds in np.exp(autoregressive((300, 7, 10), 0.0, 4)):
        modes = dict(enumerate(map(list, speeds[1:])))
        held_out.append(fastest_over_fastest(modes, {"serial": list(speeds[0])})[2].value)
        chosen.append(max(speedup(own, speeds[0]).value for own in modes.values()))
    assert abs(np.mean(np.log(held_out))) < 0.02 and np.mean(np.log(chosen)) > 0.06


def test_time_goes_to_the_open_rows_and_the_budget_ends_them():
    speeds = {"serial": (1, 0), "steady": (2, 0.01), "noisy": (2, 0.5), "clear": (3, 0.2), "unasked": (1, 0.5)}
    chance = random.Random(1)
    questions = [Speedup([name], ["serial"], float, 5) for name in ("steady", "noisy")]
    questions.append(Speedup(["clear"], ["serial"], float, 5, threshold=1.0))

    def take(name, _):
        return speeds[name][0] * chance.lognormvariate(0, speeds[name][1])

    series = Series(take, dict.fromkeys(speeds, 5), questions, 100, dict.fromkeys(speeds, 1.0))
    list(spread(series))
    counts = {name: len(own) for name, own in series.samples.items()}
    assert counts == {"serial": 47, "steady": 13, "noisy": 47, "clear": 13, "unasked": 5}


def test_only_the_winner_goes_on_and_a_failed_mode_is_left_out():
    speeds = {"serial": 1.0, "slow": 1.5, "fast": 2.0, "broken": None}
    question = Speedup(["slow", "fast", "broken"], ["serial"], float, 4)
    series = Series(lambda name, _: speeds[name], dict.fromkeys(speeds, 4), [question], 99)
    list(spread(series))
    assert [len(own) for own in series.samples.values()] == [4 + 13, 4, 4 + 13, 0]


def test_passes_alternate_and_each_series_is_spread_over_the_whole_run():
    order = []
    in_turns("abc", 3, lambda name, _: order.append(name) or 1)
    assert "".join(order) == "abccbaabc"
    few, many = (Series(lambda *_: 1, {"a": passes}) for passes in (4, 40))
    places = [at / 44 for at, one in enumerate(spread(few, many)) if one is few]
    assert [math.floor(4 * place) for place in places] == [0, 1, 2, 3]


def test_the_control_names_what_it_can_resolve_and_warns_if_it_differs_from_itself():
    equal, biased = (control_text([100.0] * 6, [by + x for x in (92, 104, 99, 101, 97, 103)]) for by in (0, 20))
    assert " 9 %" in equal and "distrust" not in equal and "distrust" in biased
