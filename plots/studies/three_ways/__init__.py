"""The three ways to parallelise of document D3 (D3.c1), and what distributed sampling and a parameter server spread (D3.c8)."""

from __future__ import annotations

from dataclasses import replace

import numpy as np

from experiments.criteria.definitions import Experiment
from experiments.criteria.documents import Documents
from experiments.planning.study import Study
from plots.verdicts.evidence import Judged, conclude, evidence_of
from plots.records import Record, RecordSet
from plots.render.blocks import Block
from plots.verdicts.rules import Rules
from plots.studies.three_ways.figures import spread_figure, ways_figure
from plots.verdicts import OVERSUBSCRIBED, Kind, Verdict, all_of, any_of, judge_above, not_run, resting_on
from prl.statistics import Estimate


def learning_share(record: Record) -> float:
    """Of the seconds of all counted rounds, those in which the learner learns."""
    rounds = record["seconds"]["rounds"]
    return float(np.sum([one["learn"] for one in rounds]) / np.sum([one["total"] for one in rounds]))


def _speed(rules: Rules, comparison: str, subject: str, baseline: str, line: float) -> tuple[Estimate | None, Verdict]:
    if why := rules.why_not([subject, baseline]):
        return None, why
    ratio = rules.estimates.of(comparison, subject, baseline)
    return ratio, judge_above(ratio, line) if ratio is not None else not_run("no launches to compare")


def judge_ways(experiment: Experiment, documents: Documents, rules: Rules) -> Judged:
    p, evidence = experiment.parameters, []
    for way in p["ways"]:
        ratio, verdict = _speed(rules, "three_ways.speedup", way["cell"], p["serial"], p["line"])
        if ratio is not None and rules.oversubscribed(way["cell"]):
            verdict = OVERSUBSCRIBED
        evidence.append(evidence_of(way["label"], "steps/s over the serial code's", ratio, verdict))
        evidence.append(rules.held_evidence(way["label"], way["cell"], p))
    return conclude(experiment, documents, all_of(e.verdict for e in evidence), evidence)


def judge_spread(experiment: Experiment, documents: Documents, rules: Rules) -> Judged:
    p, evidence, readings = experiment.parameters, [], {}
    for setting in p["settings"]:
        verdicts = readings.setdefault(setting["reading"], [])
        winner, others = setting["winner"], setting["others"]
        if why := rules.why_not([winner, *others]):
            verdicts.append(why)
            evidence.append(evidence_of(setting["label"], p["labels"][winner], None, why))
            continue
        # Beating every rival is beating the fastest, so none has to be chosen.
        for other in others:
            ratio, verdict = _speed(rules, "three_ways.relative_speed", winner, other, p["line"])
            what = f"steps/s: {p['labels'][winner]} / {p['labels'][other]}"
            evidence.append(evidence_of(setting["label"], what, ratio, verdict))
            verdicts.append(verdict)
    outcomes = [all_of(verdicts) for verdicts in readings.values()]
    verdict = any_of(outcomes)
    if verdict.kind is not Kind.CONFIRMED and len(set(outcomes)) == 1:
        verdict = resting_on(outcomes[0], outcomes)
    claim = conclude(experiment, documents, verdict, evidence)
    if verdict.kind is Kind.NOT_RUN:
        return claim
    return replace(claim, note="All-reduce between threads stands in for the parameter server.")


def special_blocks(study: Study, documents: Documents, records: RecordSet) -> list[Block | None]:
    rules = Rules(records, study.name)
    return [ways_figure(study.experiment("D3.c1"), rules), spread_figure(study.experiment("D3.c8"), rules)]


def judge(study: Study, documents: Documents, records: RecordSet) -> list[Judged]:
    rules = Rules(records, study.name)
    return [
        judge_ways(study.experiment("D3.c1"), documents, rules),
        judge_spread(study.experiment("D3.c8"), documents, rules),
    ]
