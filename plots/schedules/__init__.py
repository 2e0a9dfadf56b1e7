"""Schedules: what a pipeline saves (D0.c5), who waits for a slow worker (D3.c6), nobody (D4.f1), and work taken from
one (D4.f3)."""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from typing import Any

import numpy as np

from prl.study.definitions import Experiment
from prl.study.documents import Documents
from prl.study.kinds import SECONDS, TIME_RATIO, TIME_SHARE, measures
from prl.study.planning.study import Study
from prl.report.estimates.pairing import pairs_of
from plots.verdicts.evidence import Evidence, Judged, conclude, evidence_of, no_evidence, share_evidence
from prl.report.records import Record, RecordSet
from plots.render.blocks import Block
from plots.render.formats import NOTHING, censored, censored_interval, number, whole
from plots.verdicts.rules import BESIDE, NO_CLAIM, NO_PAIRS, Criterion, Rules, steps_taken
from plots.schedules.figures import phase_seconds, phases_figure, stragglers_figure
from plots.verdicts import BEATS_BOUND, OVERSUBSCRIBED, Kind, Verdict, all_of, any_of, beats_bound, by_parts, judge_above, judge_below
from prl.statistics import Estimate


def longer_phase(record: Record, with_last_round: bool = False) -> float:
    return max(phase_seconds(record, phase, with_last_round) for phase in ("collect", "learn"))


@measures(SECONDS)
def round_seconds(record: Record) -> float:
    return phase_seconds(record, "total")


@measures(TIME_SHARE)
def overlap_share(record: Record) -> float:
    """The share of a round in which the workers collect while the learner learns."""
    return phase_seconds(record, "overlap") / round_seconds(record)


@measures(TIME_RATIO)
def pipeline_bound(synchronous: Record) -> float:
    """The speedup of a pipeline that costs nothing: the synchronous round over its longer phase."""
    return round_seconds(synchronous) / longer_phase(synchronous)


@measures(TIME_RATIO)
def round_over_longer_phase(pipelined: Record, synchronous: Record, with_last_round: bool) -> float:
    return phase_seconds(pipelined, "total", with_last_round) / longer_phase(synchronous, with_last_round)


class Pair:
    """The same cell in lock-step and pipelined, launches side by side."""

    def __init__(self, rules: Rules, cells: str, with_last_round: bool = False):
        self._estimates = rules.estimates
        self._last = with_last_round
        self.names = [f"{cells}-lock-step", f"{cells}-pipelined"]
        self.why = rules.why_not(self.names)
        self.oversubscribed = any(rules.oversubscribed(name) for name in self.names)
        pairs = pairs_of(*map(rules.runs, self.names))
        self.lock_step = [run for run, _ in pairs]
        self.pipelined = [run for _, run in pairs]

    def overlap(self) -> Estimate:
        return self._estimates.of("schedules.overlap", self.names[1])

    def over_longer_phase(self) -> Estimate:
        return self._estimates.of("schedules.round_over_longer_phase", self.names[1], self.names[0], with_last_round=self._last)

    def over_lock_step(self) -> Estimate:
        return self._estimates.of("schedules.round_speedup", self.names[1], self.names[0])

    def allowed(self) -> float:
        return float(np.median([pipeline_bound(run) for run in self.lock_step]))

    def verdict(self, line: float) -> Verdict:
        if self.why or not self.lock_step:
            return self.why or NO_PAIRS
        if self.oversubscribed:
            return OVERSUBSCRIBED
        # The bound is that of the synchronous launch. A pipelined launch beats it where its learner happened to be faster.
        ratio = self.over_longer_phase()
        over_bound = Estimate(1 / ratio.value, 1 / ratio.high, 1 / ratio.low, ratio.n)
        return BEATS_BOUND if beats_bound(over_bound) else judge_below(ratio, line)


def _pipeline_evidence(label: str, pair: Pair, parameters: dict[str, Any]) -> Evidence:
    """What decides a row. The earlier criteria compared the round with the longer synchronous phase."""
    what = "share of a pipelined round in which both stages run"
    if pair.why or not pair.lock_step:
        return no_evidence(label, what, pair.why or NO_PAIRS)
    if not parameters["overlap_line"] or parameters.get("with_last_round"):
        verdict = pair.verdict(parameters["line"])
        return evidence_of(label, "pipelined round over the longer phase", pair.over_longer_phase(), verdict)
    overlap = pair.overlap()
    verdict = OVERSUBSCRIBED if pair.oversubscribed else judge_above(overlap, parameters["overlap_line"])
    return share_evidence(label, what, overlap, verdict)


def pipeline_verdict(rules: Rules, row: dict[str, Any]) -> Verdict:
    return _pipeline_evidence(row["label"], Pair(rules, row["cells"], row.get("with_last_round", False)), row).verdict


def special_blocks(study: Study, documents: Documents, records: RecordSet) -> list[Block | None]:
    rules = Rules(records, study.name)
    return [phases_figure(study.experiment("D0.c5"), rules), stragglers_figure(study.experiment("D3.c6"), rules)]


def judge_pipeline(experiment: Experiment, documents: Documents, rules: Rules) -> Judged:
    deciding = []
    beside = []
    for row in experiment.parameters["rows"]:
        pair = Pair(rules, row["cells"], experiment.parameters.get("with_last_round", False))
        deciding.append(_pipeline_evidence(row["label"], pair, experiment.parameters))
        if speedup := pair.over_lock_step():
            beside.append(evidence_of(row["label"], "speedup over the synchronous round", speedup, BESIDE))
    return conclude(experiment, documents, all_of(row.verdict for row in deciding), deciding + beside)


def _slowed(rules: Rules, where: str, what: str, cells: dict[str, Any], judge: Criterion) -> Evidence:
    """Speed with a burden over the speed without."""
    return rules.evidence(where, what, "schedules.relative_speed", [cells["slow"], cells["even"]], judge)


def judge_held_back(experiment: Experiment, documents: Documents, rules: Rules) -> Judged:
    """Synchronous updates use global information if nothing that they learn from has a policy lag."""
    cell, what = experiment.parameters["cell"], "largest lag of what was learned from"
    if why := rules.why_not([cell]):
        return conclude(experiment, documents, why, [no_evidence("synchronous", what, why)])
    lag = rules.staleness(cell).largest
    newest = Verdict(Kind.CONFIRMED if lag == 0 else Kind.REFUTED)
    row = Evidence("synchronous", what, whole(lag), NOTHING, len(rules.runs(cell)), newest)
    return conclude(experiment, documents, newest, [row])


def judge_slowest(experiment: Experiment, documents: Documents, rules: Rules) -> Judged:
    parameters = experiment.parameters
    share = (parameters["workers"] - 1 + 1 / parameters["slowness"]) / parameters["workers"]
    what = f"steps/s with a worker {parameters['slowness']} times slower"
    is_slowed = partial(judge_below, line=parameters["slowed_line"])
    evidence = [_slowed(rules, "synchronous", f"{what}, relative to none", parameters["synchronous"], is_slowed)]
    cells = [parameters["asynchronous"][key] for key in ("slow", "even")]
    ratio = rules.estimates.of("schedules.relative_speed", *cells)
    kept = ratio.scaled(1 / share) if ratio else None
    verdict = judge_above(kept, parameters["kept_line"]) if kept else rules.why_not(cells) or NO_PAIRS
    evidence.append(evidence_of("asynchronous", f"{what}, over what all can take", kept, verdict))
    verdicts = [row.verdict for row in evidence]
    settings, what, effects = parameters["convergence"], "steps to 475, asynchronous over synchronous", []
    for cells in settings:
        why = rules.why_not([cells["synchronous"], cells["asynchronous"]])
        cost = rules.estimates.of(
            "schedules.asynchronous_steps", cells["asynchronous"], cells["synchronous"], target=parameters["threshold_return"]
        )
        effect = why or judge_above(cost, parameters["cost_line"])
        if parameters["either_direction"] and effect.kind in (Kind.CONFIRMED, Kind.REFUTED):
            effect = replace(effect, kind=Kind.CONFIRMED, reason="more steps" if effect.kind is Kind.CONFIRMED else "fewer steps")
        effects.append(effect)
        evidence.append(evidence_of(cells["label"], what, cost, effect))
    verdicts.append((any_of if parameters["either_direction"] else all_of)(effects))
    what = "steps/s with a worker 4 times slower, relative to none"
    evidence += [_slowed(rules, entry["label"], what, entry, BESIDE) for entry in parameters["beside"]]
    return conclude(experiment, documents, by_parts(verdicts), evidence)


def judge_asynchronous(experiment: Experiment, documents: Documents, rules: Rules) -> Judged:
    parameters, target = experiment.parameters, experiment.parameters["threshold_return"]
    cells = [parameters["asynchronous"], parameters["synchronous"]]
    speed = rules.evidence("PPO, asynchronous over synchronous", "steps/s", "schedules.speedup", cells, NO_CLAIM, NO_CLAIM)
    evidence = [speed]
    for form in ("synchronous", "asynchronous") if speed.n else ():
        cell = parameters[form]
        held, needed = (rules.estimates.of(f"schedules.{name}", cell, target=target) for name in ("held", "steps_to_target"))
        evidence.append(share_evidence(form, f"seeds that hold -200 ({round(held.value * held.n)}/{held.n})", held, NO_CLAIM))
        budget = min(rules.values(cell, steps_taken))
        steps, spread = censored(needed.value, budget), censored_interval(needed, budget)
        evidence.append(Evidence(form, "steps to -200", steps, spread, held.n, NO_CLAIM))
        evidence.append(Evidence(form, "mean lag, versions", number(rules.staleness(cell).mean), NOTHING, held.n, NO_CLAIM))
    return conclude(experiment, documents, speed.verdict, evidence)


def judge_balancing(experiment: Experiment, documents: Documents, rules: Rules) -> Judged:
    evidence, what = [], "steps/s over fixed ranges, one of 4 workers 8 times slower"
    fixed = experiment.parameters["fixed"]
    for entry in experiment.parameters["adaptive"]:
        evidence.append(rules.evidence(entry["label"], what, "schedules.speedup", [entry["cell"], fixed], NO_CLAIM))
    return conclude(experiment, documents, rules.why_not([fixed]) or NO_CLAIM, evidence)


_JUDGES = {
    "D0.c5": judge_pipeline,
    "D2.c4": judge_held_back,
    "D3.c6": judge_slowest,
    "D4.f1": judge_asynchronous,
    "D4.f3": judge_balancing,
}


def judge(study: Study, documents: Documents, records: RecordSet) -> list[Judged]:
    rules = Rules(records, study.name)
    return [own(study.experiment(name), documents, rules) for name, own in _JUDGES.items()]
