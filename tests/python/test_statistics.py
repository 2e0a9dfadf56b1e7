"""Estimates and their intervals against hand calculation and against the coverage that they promise."""

from __future__ import annotations

import math

import numpy as np
import pytest
from scipy.special import stdtrit

from prl import statistics
from prl.statistics import bootstrap, interquartile_mean, mean, median, ratio_of_means, tail_probability


def test_interquartile_mean_by_hand() -> None:
    # Eight values: the two lowest and the two highest go, 3, 4, 5, 6 remain.
    assert interquartile_mean(np.array([[100.0, 3, 4, 5, 6, -50, 0, 7]]))[0] == 4.5
    # Five values: a quarter of five is one whole value on each side.
    assert interquartile_mean(np.array([[1.0, 2, 3, 10, 1000]]))[0] == 5.0
    # Ten values: two on each side.
    assert interquartile_mean(np.array([[0.0, 0, 1, 2, 3, 4, 5, 9, 99, 99]]))[0] == 4.0


def test_median_keeps_the_place_of_runs_that_never_got_there() -> None:
    assert median(np.array([[10.0, math.inf, 20.0]]))[0] == 20.0
    assert median(np.array([[10.0, math.inf, math.inf]]))[0] == math.inf


def test_tails_are_those_of_a_t_interval_on_normal_data() -> None:
    # On normal data the percentile interval is mean +- z(alpha') sqrt((n-1)/n) s/sqrt(n); it must equal t s/sqrt(n).
    for n, t in ((5, 2.776445), (10, 2.262157)):
        z = t * math.sqrt(n / (n - 1))
        assert tail_probability(n) == pytest.approx(0.5 * math.erfc(z / math.sqrt(2)), rel=1e-5)


@pytest.mark.parametrize(
    ("draw", "truth", "n", "at_least"),
    [
        ("normal", 0.0, 2, 0.93),
        ("normal", 0.0, 3, 0.93),
        ("normal", 0.0, 4, 0.93),
        ("normal", 0.0, 5, 0.93),
        ("normal", 0.0, 10, 0.91),
        ("exponential", 1.0, 10, 0.86),  # skewed: every symmetric-minded interval covers less
        ("uniform", 0.5, 5, 0.90),
    ],
)
def test_interval_of_the_mean_covers_the_truth(
    monkeypatch: pytest.MonkeyPatch, draw: str, truth: float, n: int, at_least: float
) -> None:
    monkeypatch.setattr(statistics, "_RESAMPLES", 2000)
    generator = np.random.default_rng(7)
    covered = 0
    for _ in range(500):
        estimate = bootstrap([getattr(generator, draw)(size=n)], mean)
        covered += estimate.low <= truth <= estimate.high
    assert at_least <= covered / 500 <= 0.99


def test_few_replicates_have_a_t_interval() -> None:
    # Mean 0, standard deviation 1, t = 4.303.
    few = bootstrap([[-1.0, 0.0, 1.0]], mean)
    assert few.high == pytest.approx(4.302653 / math.sqrt(3), rel=0.02)
    assert few.low == -few.high


def test_a_tail_that_no_resample_lies_in_has_a_t_interval() -> None:
    # Mean 0; t = 5.1 with 9 degrees of freedom, where 10,000 resamples reach 3.7 standard errors.
    values = [-1.5, -1.0, -0.75, -0.5, -0.25, 0.25, 0.5, 0.75, 1.0, 1.5]
    far = bootstrap([values], mean, 3e-4)
    deviation = float(np.std(values, ddof=1))
    assert far.high == pytest.approx(stdtrit(9, 1 - 3e-4) * deviation / math.sqrt(10), rel=0.03)


def test_few_ratios_have_an_interval_above_0() -> None:
    ratio = bootstrap([[(1.0, 1.0), (2.0, 1.0), (4.0, 1.0)]], ratio_of_means, positive=True)
    assert ratio.low > 0
    assert ratio.high / ratio.value == pytest.approx(ratio.value / ratio.low)


def test_plain_percentiles_would_cover_too_little(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(statistics, "_RESAMPLES", 2000)
    monkeypatch.setattr(statistics, "tail_probability", lambda n, tail: 0.025)
    generator = np.random.default_rng(7)
    estimates = [bootstrap([generator.normal(size=6)], mean) for _ in range(500)]
    assert sum(e.low <= 0 <= e.high for e in estimates) / 500 < 0.90


def test_estimate_repeats_and_carries_its_number_of_replicates() -> None:
    samples = [3.0, 1.0, 2.0, 5.0]
    assert bootstrap([samples], mean) == bootstrap([samples], mean)
    estimate = bootstrap([samples], mean)
    assert (estimate.value, estimate.n) == (2.75, 4)
    assert estimate.low < 2.75 < estimate.high


def test_the_smaller_of_two_groups_says_how_many_replicates_there_are() -> None:
    assert bootstrap([[1.0, 2.0, 3.0, 4.0, 5.0], [1.0, 2.0]], lambda ours, theirs: mean(ours) - mean(theirs)).n == 2


def test_one_replicate_has_no_interval() -> None:
    estimate = bootstrap([[4.0]], mean)
    assert (estimate.value, estimate.n) == (4.0, 1)
    assert math.isnan(estimate.low) and math.isnan(estimate.high)


def test_interval_may_end_at_infinity_but_is_never_nan() -> None:
    estimate = bootstrap([[10.0, 20.0, 30.0, math.inf, math.inf]], median)
    assert estimate.value == 30.0
    assert estimate.high == math.inf
    assert not math.isnan(estimate.low)


def test_pairs_cancel_what_both_share() -> None:
    # A machine that drifts by a factor of two between launches: each launch's ratio is 3 exactly.
    serial = [100.0, 150.0, 200.0, 120.0, 180.0]
    ratio = bootstrap([[(3 * value, value) for value in serial]], ratio_of_means)
    assert ratio.value == pytest.approx(3.0)
    assert ratio.low == pytest.approx(3.0) and ratio.high == pytest.approx(3.0)


def test_a_wrapped_median_has_the_interval_of_a_median() -> None:
    slow_launch = [1.0, 1.1, 1.2, 1.3, 9.0]
    assert bootstrap([slow_launch], lambda own: median(own)) == bootstrap([slow_launch], median)
    for centre in (median, interquartile_mean):
        difference = bootstrap([slow_launch, [0.1, 0.2, 0.3, 0.4, 0.5]], lambda a, b, of=centre: of(a) - of(b))
        assert difference.low > 0
    with_a_mean = bootstrap([slow_launch, slow_launch], lambda a, b: median(a) - mean(b))
    assert with_a_mean.high - with_a_mean.value == pytest.approx(with_a_mean.value - with_a_mean.low)


def test_a_difference_of_five_medians_covers_the_truth(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(statistics, "_RESAMPLES", 4000)
    generator = np.random.default_rng(7)
    estimates = [bootstrap(generator.lognormal(size=(2, 5)), lambda a, b: median(a) - median(b)) for _ in range(200)]
    assert sum(one.low <= 0 <= one.high for one in estimates) / 200 >= 0.95
