"""The article's synchronous and asynchronous servers with a Q network, which is what its text speaks of."""

from __future__ import annotations

import numpy as np

from experiments.criteria.quantities import evaluation_returns
from plots.records import Record
from plots.verdicts.evidence import Evidence, no_evidence
from plots.verdicts.rules import BESIDE, Rules

_MERGE_RATES = {"dqn-merge": "1/2", "dqn-whole": "1"}
_QUANTITIES = {"dqn_speedup": "steps/s", "dqn_steps_ratio": "steps to the target", "dqn_drawdown_ratio": "drawdown"}


def drawdown(record: Record) -> float:
    """The mean share by which an evaluation lies below the best one so far. Returns must be positive."""
    returns = np.array(evaluation_returns(record))
    return float(np.mean(1 - returns / np.maximum.accumulate(returns)))


def q_network_evidence(rules: Rules, comparisons: list[str]) -> list[Evidence]:
    if why := rules.why_not(["dqn-merge", "dqn-average"]):
        return [no_evidence("Q network", "asynchronous / synchronous", why)]
    evidence = []
    for cell, rate in _MERGE_RATES.items():
        for comparison in comparisons:
            where = f"Q network, merge rate {rate}"
            what = f"{_QUANTITIES[comparison]}, asynchronous / synchronous"
            evidence.append(rules.evidence(where, what, f"parameter_servers.{comparison}", [cell], BESIDE, BESIDE))
    return evidence
