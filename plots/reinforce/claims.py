"""The claims of document D0 on REINFORCE, each judged by the line in experiments/studies/reinforce.toml."""

from __future__ import annotations

import numpy as np

from prl.report.records import Record
from prl.study.kinds import DEVIATION, measures

from .runs import training_returns


@measures(DEVIATION)
def spread(record: Record, last_share: float) -> float:
    """Standard deviation of the epochs' mean returns over the last part of the training."""
    returns = training_returns(record)
    return float(np.std(returns[-max(2, round(last_share * len(returns))) :], ddof=1))
