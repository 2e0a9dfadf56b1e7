"""The fit and the projection of learning_at_scale, on runs that follow their equations."""

import math

import numpy as np
import pytest
from prl.suite.plots.learning_at_scale import fit_critical_batch, projected_seconds
from study_runs import row_of, with_runs

from prl.records import Record
from tools.reference import evaluations_only

ROLLOUT = 32
BATCHES = (128, 512, 2048, 8192, 32768)
CRITICAL = 2048
COLLECTING = 160e-6
LEARNING = 10e-6


def steps_at(batch: int) -> float:
    return 10_000 * (1 + batch / CRITICAL)


def run(environments: int, steps: float, seconds: float = 1.0, workers: int = 1) -> Record:
    """It holds its target from `steps`, and never if that is infinite."""
    sizes = {"environments": environments, "steps_per_round": ROLLOUT * environments, "steps": 10**6}
    point = {"steps": steps, "seconds": seconds, "evaluation_return": float(math.isfinite(steps))}
    return {
        "kind": "train",
        "command": "prl train --stop-at-return 1",
        "configuration": {**sizes, "workers": workers, "hyperparameters": {"learning_rate": 0.001}},
        "counts": {"environment_steps": 1, "updates": 1, "rounds": 1},
        "seconds": {"collect": COLLECTING, "learn": LEARNING},
        "wall_seconds": seconds,
        "curve": [point] * 5,
        "parameters_digest": "0",
    }


def study_of(cells):
    """The records are shortened as the stored ones are."""
    runs = {f"learning_at_scale.{name}": list(map(evaluations_only, seeds)) for name, seeds in cells.items()}
    return with_runs("learning_at_scale", runs)


def test_the_interval_covers_the_critical_batch_size() -> None:
    random = np.random.default_rng(1)
    covered = 0
    for _ in range(10):
        fit = fit_critical_batch({batch: steps_at(batch) * random.lognormal(0, 0.3, 20) for batch in BATCHES})
        assert fit.high < 2.5 * fit.low
        covered += fit.low <= CRITICAL <= fit.high
    assert covered >= 8


def test_a_size_beyond_the_measured_ones_is_not_invented() -> None:
    assert fit_critical_batch({batch: [1000] for batch in BATCHES}).value == math.inf
    assert fit_critical_batch({batch: [batch] for batch in BATCHES}).value == 0
    assert fit_critical_batch({128: [1], 512: [2], 2048: [math.inf]}) is None


def test_the_projection_has_the_minimum_of_its_equation():
    cells = {f"pendulum-batch-{batch // ROLLOUT}": [run(batch // ROLLOUT, steps_at(batch))] for batch in BATCHES}
    cells["pendulum-batch-8"] = [run(8, math.inf)]
    cells["pendulum-round-blocking"] = [run(4, math.inf)]
    cells["pendulum-blocking-16"] = [run(64, steps_at(2048), seconds=0.5, workers=16)]
    study = study_of(cells)
    _, critical, misfit, _, _, best_workers, _ = study.item("best_workers").rows[0].cells
    assert [critical.value, misfit.value] == pytest.approx([CRITICAL, 1], rel=0.01)
    # (1 + W / 16) (160 / W + 10) is least at W = 16, where 20,000 steps take 20 microseconds each.
    assert best_workers == 16
    assert projected_seconds(study, "pendulum", "blocking", serial=True)[16].value == pytest.approx(3.4)
    check = row_of(study.item("projection"), 16)
    assert [check["projected seconds"].value, check["error"].value] == pytest.approx([0.4, -0.2])


@pytest.mark.parametrize(
    ("steps", "outcome"),
    [([1100] * 20, "agrees"), ([1500] * 20, "disagrees"), ([500, 2000] * 10, "undecided"), ([1100] * 2, "undecided")],
)
def test_a_paper_is_judged_by_the_whole_interval(steps, outcome):
    cells = {"pendulum-batch-16": [run(16, 1000)] * 20, "pendulum-batch-256": [run(256, count) for count in steps]}
    assert row_of(study_of(cells).item("papers"))[outcome] == "PPO, Pendulum"


def test_runs_that_all_miss_still_give_tables_and_figures():
    cells = {f"pendulum-batch-{envs}": [run(envs, math.inf)] * 2 for envs in (4, 16, 64)}
    study = study_of(cells | {"pendulum-round-native": [run(4, math.inf)] * 2})
    assert study.item("best_workers").rows[0].cells[1:] == [None] * 6
    assert study.item("seconds").files() and study.item("rounds").files()


def test_a_thinned_run_keeps_its_seconds_only_if_it_was_timed():
    record = {"kind": "train", "curve": [], "seconds": {"learn": 2.0}}
    assert evaluations_only(record)["seconds"] == {}
    for timing in ({"wall_seconds": 3.0}, {"turns": 4}):
        assert evaluations_only(record | timing)["seconds"]["learn"] == 2.0
