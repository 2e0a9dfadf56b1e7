"""The three ways to parallelise of document D3 (D3.c1), and what distributed sampling and a parameter server spread (D3.c8)."""

from __future__ import annotations

import math
from dataclasses import replace
from typing import Any

import numpy as np

from experiments.criteria.definitions import Experiment
from experiments.criteria.documents import Documents
from experiments.planning.study import Study
from plots.verdicts.evidence import Judged, conclude, evidence_of
from plots.records import Record, RecordSet
from plots.render.blocks import Block, Heading, Paragraph, Row, Table
from plots.render.formats import NOTHING, censored, censored_interval, interval, number, percent
from plots.verdicts.rules import Rules, judge_reached, steps_per_second
from plots.studies import Stated
from plots.studies.three_ways.figures import spread_figure, ways_figure
from plots.verdicts import OVERSUBSCRIBED, Kind, Verdict, all_of, any_of, judge_above, not_run, resting_on
from prl.statistics import Estimate

_SEEDS_AT_LEAST = 3


def learning_share(record: Record) -> float:
    """Of the seconds of all counted rounds, those in which the learner learns."""
    rounds = record["seconds"]["rounds"]
    return float(np.sum([one["learn"] for one in rounds]) / np.sum([one["total"] for one in rounds]))


def judge_passages(values: list[float]) -> Verdict:
    """Confirmed when every seed gets there, refuted when none does."""
    reached = sum(map(math.isfinite, values))
    return judge_reached(reached, len(values), _SEEDS_AT_LEAST)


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


def _table(identity: str, title: str, columns: tuple[str, ...], rows: list[Row]) -> Table:
    return Table(identity, title, columns, tuple(rows), frozenset(range(1, len(columns))))


def ways_table(experiment: Experiment, rules: Rules) -> Table:
    p, rows = experiment.parameters, []
    speeds = ("steps/s", "over serial", "95 % interval")
    passages = ("held 475", "steps to it", "95 % interval", "seconds to it", "end solved", "final return")
    columns = ("way", *speeds, *passages, "n")
    serial: dict[str, Any] = {"cell": p["serial"], "label": "serial code"}
    for way in (serial, *p["ways"]):
        cell = way["cell"]
        if why := rules.why_not([cell, p["serial"]]):
            rows.append(Row((way["label"], *[NOTHING] * (len(columns) - 2), str(why)), measured=False))
            continue
        speed = rules.estimate(cell, steps_per_second)
        if cell == p["serial"]:
            rows.append(Row((way["label"], number(speed.value), *[NOTHING] * 8, str(speed.n))))
            continue
        ratio, passage = rules.estimates.of("three_ways.speedup", cell, p["serial"]), rules.passage(cell, p["threshold_return"])
        over = (NOTHING, NOTHING) if ratio is None else (number(ratio.value), interval(ratio))
        passed = (
            f"{passage.reached}/{passage.n}",
            censored(passage.steps.value, passage.steps_budget),
            censored_interval(passage.steps, passage.steps_budget),
            censored(passage.seconds.value, passage.seconds_budget),
            f"{passage.held}/{passage.n}",
            number(rules.final(cell).value),
        )
        rows.append(Row((way["label"], number(speed.value), *over, *passed, str(passage.n))))
    return _table("D3.ways", "V-trace on CartPole-v1 in three ways, 2 workers whose steps block for 25 us", columns, rows)


def spread_table(experiment: Experiment, rules: Rules) -> Table:
    p, rows = experiment.parameters, []
    columns = ("setting", "way", "steps/s", "95 % interval", "learning", "oversubscribed", "n")
    for setting in p["settings"]:
        for cell in sorted([setting["winner"], *setting["others"]]):
            known = (setting["label"], p["labels"][cell])
            if why := rules.why_not([cell]):
                rows.append(Row((*known, *[NOTHING] * (len(columns) - 3), str(why)), measured=False))
                continue
            speed, share = rules.estimate(cell, steps_per_second), rules.estimate(cell, learning_share)
            over = "yes" if rules.oversubscribed(cell) else "no"
            rows.append(Row((*known, number(speed.value), interval(speed), percent(share.value), over, str(speed.n))))
    title = "Distributed sampling and a parameter server (run as all-reduce) on the same two cores; 'learning': share of a round"
    return Table("D3.spread", title, columns, tuple(rows), frozenset(range(2, len(columns))))


def blocks(study: Study, documents: Documents, records: RecordSet, stated: Stated) -> list[Block]:
    rules = Rules(records, study.name)
    ways, spread = study.experiment("D3.c1"), study.experiment("D3.c8")
    learned, shared = ways_figure(ways, rules), spread_figure(spread, rules)
    return [
        Heading(3, "D3.c1: three ways"),
        stated(ways),
        ways_table(ways, rules),
        *([learned] if learned else []),
        Heading(3, "D3.c8: distributed sampling beside a parameter server"),
        stated(spread),
        spread_table(spread, rules),
        Paragraph(
            "Rollout workers need no core while their steps block; workers that compute gradients need one each. Own networks "
            "change what is learned: the studies of gossip and of less communication have their time to target."
        ),
        *([shared] if shared else []),
    ]


def judge(study: Study, documents: Documents, records: RecordSet) -> list[Judged]:
    rules = Rules(records, study.name)
    return [
        judge_ways(study.experiment("D3.c1"), documents, rules),
        judge_spread(study.experiment("D3.c8"), documents, rules),
    ]
