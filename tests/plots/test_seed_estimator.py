"""The paired estimator of modes that learn differently, against SciPy's t interval."""

import math

import numpy as np
import pytest
from given_results import records_of
from scipy import stats

from prl.report.estimates.estimates import Estimates
from prl.study.planning.comparison import declarations_of

EVALUATIONS = 20
SERIAL = [3, 5, 8, 4, 6, 9]


def run_that_holds_from(first):
    """An evaluation follows every 100 steps and every 2 seconds. With `first` as None, the run misses the target."""
    numbers = range(1, first + 5 if first else EVALUATIONS + 1)
    curve = [{"steps": 100 * number, "evaluation_return": float(number >= (first or math.inf))} for number in numbers]
    return {
        "kind": "train",
        "curve": curve,
        "counts": {"environment_steps": curve[-1]["steps"]},
        "started_at": 0,
        "seconds": {"evaluated_at": [2 * number for number in numbers]},
    }


def declared(quantity):
    entry = {"id": "ratio", "quantity": quantity, "arguments": {"target": 1, "in_a_row": 5}}
    entry |= {"subjects": "mode", "baseline": "serial", "estimator": "paired_geometric_mean"}
    return declarations_of("mine", entry)[0]


def ratio(quantity, firsts):
    runs = {"mode": map(run_that_holds_from, firsts), "serial": map(run_that_holds_from, SERIAL)}
    return Estimates(records_of(runs)).measure(declared(quantity), "mine.mode", "mine.serial")


@pytest.mark.parametrize("quantity", ["restricted_steps_to_target", "restricted_seconds_from_launch"])
def test_a_miss_counts_with_its_whole_run_and_leaves_the_interval_finite(quantity):
    firsts = [4, None, 7, 6, None, 10]
    logarithms = np.log([first or EVALUATIONS for first in firsts]) - np.log(SERIAL)
    low, high = np.exp(stats.ttest_1samp(logarithms, 0).confidence_interval())
    estimate = ratio(quantity, firsts)
    assert (estimate.value, estimate.low, estimate.high) == pytest.approx((np.exp(logarithms.mean()), low, high))
    assert not estimate.unreached


@pytest.mark.parametrize("quantity", ["restricted_steps_to_target", "restricted_seconds_from_launch"])
def test_the_ratio_is_withheld_if_half_of_the_seeds_miss(quantity):
    assert ratio(quantity, [4, None, 7, None, None, 10]).unreached == ("subject",)


def test_a_quantity_that_a_miss_makes_infinite_is_refused():
    with pytest.raises(ValueError, match="restricted_steps_to_target"):
        declared("steps_to_target")
