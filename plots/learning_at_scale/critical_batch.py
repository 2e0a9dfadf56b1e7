"""The critical batch size C (McCandlish et al., arXiv 1812.06162). With B steps in a round, a run needs

    S(B) = S_min (1 + B / C)

steps to its target. At B = C it takes twice the fewest steps, and twice the fewest rounds.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

import numpy as np
from numpy.typing import NDArray

from plots.learning_at_scale.results import Results, batch_of
from prl.statistics import Estimate, bootstrap, median

_FEWEST_BATCHES = 3
_CANDIDATES = 1000
_RESAMPLES = 2000
# A size that lies this many times outside the measured ones cannot be told from zero or infinity.
_REACH = 16


def fit_critical_batch(steps_by_batch: Mapping[int, Sequence[float]]) -> Estimate | None:
    """Fits C by least squares to the logarithms of the seeds' medians, without batches whose median seed misses."""
    if sum(np.isfinite(np.median(steps)) for steps in steps_by_batch.values()) < _FEWEST_BATCHES:
        return None
    batches = np.array(list(steps_by_batch))
    candidates = np.geomspace(batches.min() / _REACH, batches.max() * _REACH, _CANDIDATES)
    growth = np.log1p(batches[:, None] / candidates)
    answers = np.array([0, *candidates[1:-1], np.inf])

    def best_fit(*groups: NDArray[np.float64]) -> NDArray[np.float64]:
        medians = np.stack([median(group) for group in groups], axis=1)
        reached = np.isfinite(medians)
        logs = np.log(np.where(reached, medians, 1.0))
        # The mean residual is log S_min, so the error is the residuals' sum of squares about their mean.
        sums = logs.sum(axis=1, keepdims=True) - reached @ growth
        squares = (logs**2).sum(axis=1, keepdims=True) - 2 * logs @ growth + reached @ growth**2
        errors = squares - sums**2 / np.maximum(1, reached.sum(axis=1, keepdims=True))
        return np.asarray(answers[errors.argmin(axis=1)])

    return bootstrap(list(steps_by_batch.values()), best_fit, resamples=_RESAMPLES, positive=True)


def largest_misfit(results: Results, task: str, critical: float) -> float:
    """The factor between the fitted steps and the median that lies farthest from them."""
    residuals = []
    for environments, steps in results.curve("steps", task, "batch").items():
        batch = batch_of(results.first_run(task, f"batch-{environments}"))
        growth = 1 + batch / critical if critical else batch
        if np.isfinite(steps.value):
            residuals.append(np.log(steps.value / growth))
    return float(np.exp(np.abs(np.array(residuals) - np.mean(residuals)).max()))


def critical_batches(results: Results) -> dict[str, Estimate]:
    """Each task's critical batch size, in steps per round."""
    found: dict[str, Estimate] = {}
    for task in results.tasks_with("batch"):
        settings = results.sweep(task, "batch").values()
        steps = {batch_of(results.first_run(task, name)): results.steps_by_seed(task, name) for name in settings}
        if fitted := fit_critical_batch(steps):
            cells = [f"{task}-{name}" for name in settings]
            found[task] = results.estimates.derived(f"{results.study.name}.critical_batch", fitted, cells)
    return found
