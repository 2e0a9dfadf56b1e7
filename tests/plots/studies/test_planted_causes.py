"""The predictions of the study planted_causes, against simulated rounds."""

import numpy as np
import pytest
from prl.suite.plots.planted_causes import outcomes, predicted_share

PLAIN = {"workers": 4, "agreement": "none", "slow_worker": None, "step_cost": "wait:200us", "reset_cost": "none"}


def predicted(baseline=None, **settings):
    return predicted_share({"configuration": PLAIN | settings}, baseline)


def idle_share(seconds):
    """`seconds` has a row for each round and a column for each worker."""
    return 1 - np.mean(seconds) / np.max(seconds, axis=1).mean()


def test_a_slow_worker():
    assert predicted(slow_worker=3, slow_factor=4.0) == pytest.approx(idle_share([[1, 1, 1, 4]]))


def test_heavy_tails():
    steps = 1 + np.random.default_rng(1).pareto(2, size=(400_000, 4))
    assert predicted(step_cost="wait:2ms:pareto:2") == pytest.approx(idle_share(steps), abs=0.005)


def test_resets_in_different_rounds():
    rounds = np.full((8, 4), 25 * 200e-6)
    rounds[::2] += 0.03 * np.eye(4)
    assert predicted(reset_cost="wait:30ms") == pytest.approx(idle_share(rounds))


def test_a_single_learner():
    serial = {"seconds": {"collect": 8.0, "learn": 2.0}}
    assert predicted(serial, step_cost="none") == pytest.approx(3 * 2 / (4 * (8 / 4 + 2)))


def test_a_link_that_takes_as_long_as_the_work():
    subject = {"configuration": PLAIN | {"workers": 2}, "link": {"bits_per_second": 1e8}}
    subject["counts"] = {"updates": 10, "parameters": 312_500, "environment_steps": 200}
    assert predicted_share(subject, {"steps_per_second": 100}) == pytest.approx(0.5)


def test_a_prediction_counts_only_within_the_tolerance(reference, monkeypatch):
    study = reference.studies["planted_causes"]
    expected, met = outcomes(study)
    assert len(expected) == 7 and met == [True] * 5
    monkeypatch.setitem(study.parameters, "tolerance", 0)
    assert outcomes(study) == (expected, [False] * 5)
