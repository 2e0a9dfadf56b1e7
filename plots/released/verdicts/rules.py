"""Evidence and statistics from plain counts and arrays."""

from __future__ import annotations

from typing import Any

import numpy as np
from numpy.typing import NDArray

from plots.estimates.estimates import share_of_seeds as share_of_seeds
from plots.verdicts.evidence import Evidence
from plots.verdicts.rules import judged_share


def seeds_evidence(where: str, what: str, reached: int, seeds: int, parameters: dict[str, Any]) -> Evidence:
    """The evidence of judged_share(), made from counts."""
    return judged_share(where, what, share_of_seeds(reached, seeds), parameters)


def paired_difference(samples: NDArray[np.float64]) -> NDArray[np.float64]:
    """The difference between the means of the two paired values on the last axis, for each resample."""
    means = samples.mean(axis=1)
    return np.asarray(means[:, 0] - means[:, 1])
