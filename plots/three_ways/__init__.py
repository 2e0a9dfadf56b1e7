"""The three ways to parallelise of document D3 (D3.c1), and what distributed sampling and a parameter server spread (D3.c8)."""

from __future__ import annotations

from dataclasses import replace
from functools import partial

from prl.study.definitions import Experiment
from prl.study.documents import Documents
from prl.study.planning.study import Study
from plots.ppo.timing import learning_share as learning_share
from plots.verdicts.evidence import Judged, conclude, evidence_of
from prl.report.records import RecordSet
from plots.render.blocks import Block
from plots.verdicts.rules import Rules
from plots.three_ways.figures import spread_figure, ways_figure
from plots.verdicts import OVERSUBSCRIBED, Kind, all_of, any_of, judge_above, resting_on


def judge_ways(experiment: Experiment, documents: Documents, rules: Rules) -> Judged:
    p, evidence = experiment.parameters, []
    for way in p["ways"]:
        judge = OVERSUBSCRIBED if rules.oversubscribed(way["cell"]) else partial(judge_above, line=p["line"])
        cells = [way["cell"], p["serial"]]
        evidence.append(rules.evidence(way["label"], "steps/s over the serial code's", "three_ways.speedup", cells, judge))
        evidence.append(rules.held_evidence(way["label"], way["cell"], p))
    return conclude(experiment, documents, all_of(e.verdict for e in evidence), evidence)


def judge_spread(experiment: Experiment, documents: Documents, rules: Rules) -> Judged:
    p, evidence, readings = experiment.parameters, [], {}
    faster = partial(judge_above, line=p["line"])
    for setting in p["settings"]:
        verdicts = readings.setdefault(setting["reading"], [])
        winner, others = setting["winner"], setting["others"]
        if why := rules.why_not([winner, *others]):
            verdicts.append(why)
            evidence.append(evidence_of(setting["label"], p["labels"][winner], None, why))
            continue
        # Beating every rival is beating the fastest, so none has to be chosen.
        for other in others:
            what = f"steps/s: {p['labels'][winner]} / {p['labels'][other]}"
            evidence.append(rules.evidence(setting["label"], what, "three_ways.relative_speed", [winner, other], faster))
            verdicts.append(evidence[-1].verdict)
    outcomes = [all_of(verdicts) for verdicts in readings.values()]
    verdict = any_of(outcomes)
    if verdict.kind is not Kind.CONFIRMED and len(set(outcomes)) == 1:
        verdict = resting_on(outcomes[0], outcomes)
    claim = conclude(experiment, documents, verdict, evidence)
    if verdict.kind is Kind.NOT_RUN:
        return claim
    return replace(claim, note="All-reduce between threads computes the update of the parameter server.")


def special_blocks(study: Study, documents: Documents, records: RecordSet) -> list[Block | None]:
    rules = Rules(records, study.name)
    return [ways_figure(study.experiment("D3.c1"), rules), spread_figure(study.experiment("D3.c8"), rules)]


def judge(study: Study, documents: Documents, records: RecordSet) -> list[Judged]:
    rules = Rules(records, study.name)
    return [
        judge_ways(study.experiment("D3.c1"), documents, rules),
        judge_spread(study.experiment("D3.c8"), documents, rules),
    ]
