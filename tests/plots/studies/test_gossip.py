"""Gossip's theory against its matrices, and its bytes against their closed forms."""

import math
from typing import Any

import numpy as np
import pytest
from study_runs import row_of, with_runs

from prl.study.planning.study import study_named
from prl.suite.plots import gossip


def matrix(graph: str, members: int) -> np.ndarray:
    """Uniform weights over oneself and those that give."""
    neighbours = {
        "ring": lambda i: {i, (i + 1) % members, (i - 1) % members},
        "hypercube": lambda i: {i} | {i ^ 1 << k for k in range(round(math.log2(members)))},
        "exponential": lambda i: {i} | {(i - (1 << k)) % members for k in range(round(math.log2(members)))},
    }[graph]
    rows = [[1 / len(neighbours(i)) if j in neighbours(i) else 0.0 for j in range(members)] for i in range(members)]
    return np.array(rows)


@pytest.mark.parametrize("graph", ["ring", "hypercube", "exponential"])
@pytest.mark.parametrize("members", [4, 8, 16])
def test_second_eigenvalues_are_those_of_the_matrices(graph: str, members: int) -> None:
    moduli = sorted(np.abs(np.linalg.eigvals(matrix(graph, members))))
    assert gossip.expected_factor(graph, members) == pytest.approx(moduli[-2])


def test_the_measured_factors_are_those_of_the_curves():
    parameters = study_named("gossip").parameters
    curve = [3 * 0.7**rounds for rounds in range(41)]
    trials = [
        {"graph": graph, "members": members, "disagreement": curve}
        for graph in parameters["graphs"]
        for members in parameters["members"]
    ]
    study = with_runs("gossip", {"gossip.mixing-graphs": [{"runs": trials}] * 3})
    graphs = ("ring", "random pairs", "one-peer exponential")
    measured = [row_of(study.item("mixing"), graph, 8)["measured"].value for graph in graphs]
    assert measured == pytest.approx([0.7, 0.7**2, 0.7**3])
    assert study.by_id("mixing.ring-8:mixing-graphs").value == pytest.approx(0.7)
    assert study.item("mixing_curves").files()


def learning_record(agreement: str, apart: float, reaches: bool = True) -> dict[str, Any]:
    """Ten evaluations 10 rounds apart, of 4 workers with 1,000 parameters; a gossip's on a ring."""
    curve = []
    for at in range(1, 11):
        point = {"steps": 800.0 * at, "seconds": 0.1 * at, "evaluation_return": 480.0 if reaches and at >= 5 else 100.0}
        if agreement == "gossip":
            point |= {"disagreement": apart / at, "weights_bytes_of_all_workers": 10 * at * 2 * 4 * 4000}
        curve.append(point)
    sent = {"server": 3, "gossip": 2, "all-reduce": 0}[agreement] * 100 * 4000
    gradients = 100 * 2 * 3000 if agreement == "all-reduce" else 0
    return {
        "configuration": {"workers": 4, "agreement": agreement, "schedule": "lock-step", "hyperparameters": {}},
        "counts": {"environment_steps": 8000, "parameters": 1000, "updates": 100},
        "communication": {"weights": {"bytes": sent}, "gradients": {"bytes": gradients}},
        "curve": curve,
        "final_evaluation": {"mean": 480.0},
        "steps_per_second": 1e5,
        "staleness": [{"lag": 0, "segments": 300}, {"lag": 2, "segments": 100}],
        "oversubscribed": True,
    }


@pytest.mark.parametrize(
    ("agreement", "total", "busiest"),
    [("server", 2 * 3 * 4000, 3 * 4000), ("all-reduce", 2 * 3 * 4000, 2 * 3000), ("gossip", 2 * 4 * 4000, 2 * 4000)],
)
def test_the_bytes_of_an_update_are_the_closed_forms(agreement, total, busiest):
    run = learning_record(agreement, 1.0)
    assert (gossip.all_bytes(run), gossip.busiest_bytes(run)) == (100 * total, 100 * busiest)
    assert gossip.bytes_to_target(run, 475, 1) == pytest.approx(50 * total)
    assert gossip.bytes_to_target(learning_record(agreement, 1.0, reaches=False), 475, 1) == math.inf


def test_the_disagreement_is_of_the_weights_before_the_last_round():
    run = learning_record("gossip", 9.0)
    assert gossip.disagreement_over_run(run) == pytest.approx(sum(1 / at for at in range(1, 10)))
    run["configuration"]["hyperparameters"] = {"normalise_observations": True}
    assert math.isnan(gossip.disagreement_over_run(run))
    assert math.isfinite(gossip.disagreement_over_run(run | {"disagreement_of": "weights"}))


def test_the_late_lag_is_weighted_by_rollouts():
    assert gossip.late_lag(learning_record("gossip", 1.0)) == 2
    assert math.isnan(gossip.late_lag({"staleness": [{"lag": 0, "segments": 9}]}))
