"""The article's synchronous and asynchronous servers with a Q network, which is what its text speaks of."""

from __future__ import annotations

import numpy as np

from plots.records import Record
from plots.render.blocks import Block, Heading, Paragraph
from plots.time_to_target import passage_table
from plots.verdicts import REPLICATES_AT_LEAST, Kind, judge_above, not_judged
from plots.verdicts.controls import control_blocks
from plots.verdicts.evidence import Evidence, evidence_of, no_evidence
from plots.verdicts.rules import Rules, evaluated

_GAIN = "parameter_servers.dqn_gain"
_SYNCHRONOUS = "dqn-average"
_ASYNCHRONOUS = "dqn-merge"
_MERGE_RATES = {_ASYNCHRONOUS: "1/2", "dqn-whole": "1"}
_ROWS = (
    {"cell": _SYNCHRONOUS, "label": "the synchronous server"},
    *({"cell": cell, "label": f"the asynchronous server, merge rate {rate}"} for cell, rate in _MERGE_RATES.items()),
    {"cell": "dqn-alone", "label": "one worker alone"},
)
# By comparison: its quantity, and what a ratio above 1, below 1 and neither says of the asynchronous server.
_EFFECTS = {
    "dqn_speedup": ("steps/s", "ran faster", "ran slower", "showed no difference in speed"),
    "dqn_steps_ratio": (
        "steps to the target",
        "needed more steps",
        "needed fewer steps",
        "showed no difference in steps to the target",
    ),
    "dqn_drawdown_ratio": ("drawdown", "was less stable", "was more stable", "showed no difference in stability"),
}


def drawdown(record: Record) -> float:
    """The mean share by which an evaluation lies below the best one so far. Returns must be positive."""
    returns = np.array([point["evaluation_return"] for point in evaluated(record)])
    return float(np.mean(1 - returns / np.maximum.accumulate(returns)))


def q_network_evidence(rules: Rules, comparisons: list[str]) -> list[Evidence]:
    if why := rules.why_not([_ASYNCHRONOUS, _SYNCHRONOUS]):
        return [no_evidence("Q network", "asynchronous / synchronous", why)]
    evidence = []
    for cell, rate in _MERGE_RATES.items():
        for comparison in comparisons:
            ratio = rules.estimates.of(f"parameter_servers.{comparison}", cell)
            what = f"{_EFFECTS[comparison][0]}, asynchronous / synchronous"
            verdict = rules.why_not([cell]) or not_judged("beside it")
            evidence.append(evidence_of(f"Q network, merge rate {rate}", what, ratio, verdict))
    return evidence


def q_network_words(rules: Rules, comparisons: list[str]) -> str:
    """Empty where the records tell nothing."""
    findings = []
    for comparison in comparisons:
        ratio = rules.estimates.of(f"parameter_servers.{comparison}", _ASYNCHRONOUS)
        if ratio is None or ratio.faults or ratio.n < REPLICATES_AT_LEAST:
            continue
        if ratio.oversubscribed and ratio.quantity == "steps_per_second":
            continue
        _, above, below, neither = _EFFECTS[comparison]
        findings.append({Kind.CONFIRMED: above, Kind.REFUTED: below}.get(judge_above(ratio, 1.0).kind, neither))
    if not findings:
        return ""
    listed = " and ".join(filter(None, [", ".join(findings[:-1]), findings[-1]]))
    return f"With a Q network and merge rate {_MERGE_RATES[_ASYNCHRONOUS]}, the asynchronous server {listed}."


def q_network_blocks(rules: Rules) -> list[Block]:
    target = rules.estimates.declared(_GAIN)[0].arguments["target"]
    blocks: list[Block] = [Heading(3, "The two methods with a Q network")]
    if rules.runs(_SYNCHRONOUS):
        setting = (
            "As in the article, each of two workers makes a one-step TD update of its own copy, with the target from "
            "the server's parameters, and then synchronises. Unlike the article's equation, an update is an Adam step "
            "on a batch from the worker's replay buffer. Such targets are not delayed, which makes learning unsteady, "
            f"so the target return is {target:g} and not the 475 that solves the task. Stability is measured by the "
            "drawdown, which is the mean share by which an evaluation lies below the best one so far."
        )
        blocks.append(Paragraph(setting))
    title = f"A Q network on CartPole-v1: time until a return of {target:g} is held"
    blocks.append(passage_table("D2.q_network", title, rules, _ROWS, target))
    if words := q_network_words(rules, list(_EFFECTS)):
        blocks.append(Paragraph(f"{words} The ratios to the synchronous server are in the evidence for D2.c2."))
    return [*blocks, *control_blocks(rules, _GAIN, _ROWS, "one worker alone")]
