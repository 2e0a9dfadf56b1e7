"""The fit and the projection of learning_at_scale, on runs that follow their equations."""

from __future__ import annotations

import math

import numpy as np
import pytest
from plots.learning_at_scale.critical_batch import critical_batches, fit_critical_batch, largest_misfit
from plots.learning_at_scale.projection import checks, fastest_workers, projected_seconds
from plots.learning_at_scale.tables import rule_outcome
from plots.pages.section import section_blocks
from plots.render.blocks import Paragraph

from plots.learning_at_scale import figures
from plots.learning_at_scale.results import Results
from prl.report.records import Record, RecordSet
from prl.study.documents import load_documents
from prl.study.planning.study import study_named
from tools.reference import evaluations_only

STUDY = study_named("learning_at_scale")
ROLLOUT = 32
BATCHES = (128, 512, 2048, 8192, 32768)
CRITICAL = 2048
COLLECTING = 160e-6
LEARNING = 10e-6


def steps_at(batch: int) -> float:
    return 10_000 * (1 + batch / CRITICAL)


def run(environments: int, steps: float, seconds: float = 1.0) -> Record:
    """It holds its target from `steps`, and never if that is infinite."""
    sizes = {"environments": environments, "steps_per_round": ROLLOUT * environments, "steps": 10**6}
    point = {"steps": steps, "seconds": seconds, "evaluation_return": float(math.isfinite(steps))}
    return {
        "kind": "train",
        "command": "prl train --stop-at-return 1",
        "configuration": {**sizes, "hyperparameters": {"learning_rate": 0.001}},
        "counts": {"environment_steps": 1, "updates": 1, "rounds": 1},
        "seconds": {"collect": COLLECTING, "learn": LEARNING},
        "wall_seconds": seconds,
        "curve": [point] * 5,
        "parameters_digest": "0",
    }


def results_of(cells: dict[str, list[Record]]) -> Results:
    """From records as the reference stores them."""
    runs = {f"{STUDY.name}.{name}": dict(enumerate(map(evaluations_only, seeds))) for name, seeds in cells.items()}
    return Results(STUDY, RecordSet({}, {}, runs, {}, None))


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


def test_the_projection_has_the_minimum_of_its_equation() -> None:
    cells = {f"pendulum-batch-{batch // ROLLOUT}": [run(batch // ROLLOUT, steps_at(batch))] for batch in BATCHES}
    cells["pendulum-batch-8"] = [run(8, math.inf)]
    cells["pendulum-round-blocking"] = [run(4, math.inf)]
    cells["pendulum-blocking-16"] = [run(64, steps_at(2048), seconds=0.5)]
    results = results_of(cells)
    assert critical_batches(results)["pendulum"].value == pytest.approx(CRITICAL, rel=0.01)
    assert largest_misfit(results, "pendulum", CRITICAL) == pytest.approx(1)
    # (1 + W / 16) (160 / W + 10) is least at W = 16, where 20,000 steps take 20 microseconds each.
    seconds = projected_seconds(results, "pendulum", "blocking")
    assert fastest_workers(seconds) == 16
    assert seconds[16].value == pytest.approx(0.4)
    assert projected_seconds(results, "pendulum", "blocking", serial=True)[16].value == pytest.approx(3.4)
    assert [check.error for check in checks(results, "blocking")] == [pytest.approx(-0.2)]


@pytest.mark.parametrize(
    ("steps", "outcome"),
    [
        ([4096] * 20, "met"),
        ([5000] * 20, "missed"),
        ([1024] * 2 + [math.inf] * 18, "missed"),
        ([2000, 8000] * 10, "undecided"),
        ([1024] * 2, "undecided"),
    ],
)
def test_the_rule_may_cost_four_times_the_steps(steps: list[float], outcome: str) -> None:
    results = results_of({"cheetah-few": [run(8, 1024)] * 20, "cheetah-many": [run(128, count) for count in steps]})
    assert rule_outcome(results, results.of("rounds_ratio", "cheetah", "many", "few")) == outcome


def test_runs_that_all_miss_still_give_a_page() -> None:
    names = [cell.name.partition(".")[2] for cell in STUDY.cells if cell.group.startswith(("pendulum", "cheetah"))]
    results = results_of({name: [run(4, math.inf)] * 2 for name in names})
    assert section_blocks(STUDY, load_documents(), results.records, lambda experiment: Paragraph(experiment.id))


def test_the_figure_has_the_serial_run_at_each_batch_and_keeps_open_intervals(monkeypatch: pytest.MonkeyPatch) -> None:
    drawings = []
    monkeypatch.setattr("matplotlib.figure.Figure.savefig", lambda drawing, *_, **__: drawings.append(drawing))
    cells = {"pendulum-round-blocking": [run(4, math.inf)], "pendulum-batch-4": [run(4, 1000)] * 8}
    cells["pendulum-batch-64"] = [run(64, 1000)] * 5 + [run(64, math.inf)] * 3
    figures.seconds_figure(results_of(cells))
    blocking = drawings[0].axes[1]
    serial, workers = (list(line.get_ydata()) for line in blocking.lines if len(line.get_ydata()))
    assert (serial, workers) == (pytest.approx([0.17, 0.17]), pytest.approx([0.17, 0.02]))
    is_open = {bar.get_xy()[0, 0]: bar.get_xy()[:, 1].max() > blocking.get_ylim()[1] for bar in blocking.patches}
    assert is_open == {1: False, 16: True}


def test_a_thinned_run_keeps_its_seconds_only_if_it_was_timed():
    record = {"kind": "train", "curve": [], "seconds": {"learn": 2.0}}
    assert evaluations_only(record)["seconds"] == {}
    for timing in ({"wall_seconds": 3.0}, {"turns": 4}):
        assert evaluations_only(record | timing)["seconds"]["learn"] == 2.0
