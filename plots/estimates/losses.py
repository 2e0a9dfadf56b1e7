"""A configuration's losses (python/prl/losses.py), read from its estimates."""

from __future__ import annotations

from collections.abc import Mapping

from experiments.criteria.quantities import LOSS_QUANTITIES
from plots.estimates.measured import Measured
from prl.losses import Losses

LOSS_COMPARISONS = ("speedup", *LOSS_QUANTITIES.values())
# The estimates of one configuration, by the ids of their comparisons without the study's name.
ByComparison = Mapping[str, Measured]


def has_losses(estimates: ByComparison) -> bool:
    return all(comparison in estimates for comparison in LOSS_COMPARISONS)


def losses_in(estimates: ByComparison) -> Losses:
    sizes = {loss: estimates[comparison].value for loss, comparison in LOSS_QUANTITIES.items()}
    return Losses(estimates["speedup"].value, sizes)
