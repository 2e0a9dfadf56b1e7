"""Schedules: what a pipeline saves (D0.c5), who waits for a slow worker (D2.c4, D3.c6), nobody (D4.f1), and work taken from
one (D4.f3)."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import numpy as np

from experiments.criteria.definitions import Experiment
from experiments.criteria.documents import Documents
from experiments.planning.study import Study
from plots.estimates.pairing import pairs_of
from plots.verdicts.evidence import Evidence, Judged, conclude, evidence_of, no_evidence, share_evidence
from plots.records import Record, RecordSet
from plots.render.blocks import Block
from plots.render.formats import NOTHING, censored, censored_interval, number, whole
from plots.verdicts.rules import Rules
from plots.studies.schedules.figures import phase_seconds, phases_figure, stragglers_figure
from plots.verdicts import (
    BEATS_BOUND,
    OVERSUBSCRIBED,
    Kind,
    Verdict,
    all_of,
    any_of,
    beats_bound,
    by_parts,
    judge_above,
    judge_below,
    not_judged,
    not_run,
)
from prl.statistics import Estimate

_BESIDE = not_judged("beside it")


def longer_phase(record: Record, with_last_round: bool = False) -> float:
    return max(phase_seconds(record, phase, with_last_round) for phase in ("collect", "learn"))


def round_seconds(record: Record) -> float:
    return phase_seconds(record, "total")


def overlap_share(record: Record) -> float:
    """The share of a round in which the workers collect while the learner learns."""
    return phase_seconds(record, "overlap") / round_seconds(record)


def pipeline_bound(synchronous: Record) -> float:
    """The speedup of a pipeline that costs nothing: the synchronous round over its longer phase."""
    return round_seconds(synchronous) / longer_phase(synchronous)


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
            return self.why or not_run("no launches to compare")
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
        return no_evidence(label, what, pair.why or not_run("no launches to compare"))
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
            beside.append(evidence_of(row["label"], "speedup over the synchronous round", speedup, _BESIDE))
    return conclude(experiment, documents, all_of(row.verdict for row in deciding), deciding + beside)


def _slowed(rules: Rules, cells: dict[str, Any]) -> tuple[Estimate | None, Verdict]:
    """Speed with a burden over the speed without, and why there is none."""
    ratio = rules.estimates.of("schedules.relative_speed", cells["slow"], cells["even"])
    return ratio, rules.why_not([cells["slow"], cells["even"]]) or not_run("no launches to compare")


def judge_held_back(experiment: Experiment, documents: Documents, rules: Rules) -> Judged:
    parameters, evidence = experiment.parameters, []
    where, what = experiment.decides, "steps/s relative to no slow worker"
    ratio, why = _slowed(rules, parameters)
    if ratio is None:
        return conclude(experiment, documents, why, [no_evidence(where, what, why)])
    held_back = judge_below(ratio, parameters["line"])
    evidence.append(evidence_of(where, what, ratio, held_back))
    lags = rules.staleness(parameters["slow"])
    newest = Verdict(Kind.CONFIRMED if lags.largest == 0 else Kind.REFUTED)
    evidence.append(Evidence(where, "largest lag of what was learned from", whole(lags.largest), NOTHING, ratio.n, newest))
    for entry in parameters["beside"]:
        own, reason = _slowed(rules, entry)
        if own is None:
            evidence.append(no_evidence(entry["label"], what, reason))
        else:
            evidence.append(evidence_of(entry["label"], what, own, _BESIDE))
    return conclude(experiment, documents, by_parts([held_back, newest]), evidence)


def judge_slowest(experiment: Experiment, documents: Documents, rules: Rules) -> Judged:
    parameters = experiment.parameters
    verdicts, evidence = [], []
    share = (parameters["workers"] - 1 + 1 / parameters["slowness"]) / parameters["workers"]
    what = f"steps/s with a worker {parameters['slowness']} times slower"
    forms = (("synchronous", 1.0, f"{what}, relative to none"), ("asynchronous", share, f"{what}, over what all can take"))
    for form, scale, name in forms:
        ratio, why = _slowed(rules, parameters[form])
        if ratio is None:
            verdicts.append(why)
            evidence.append(no_evidence(form, name, why))
            continue
        ratio = ratio.scaled(1 / scale)
        if form == "synchronous":
            judged = judge_below(ratio, parameters["slowed_line"])
        else:
            judged = judge_above(ratio, parameters["kept_line"])
        verdicts.append(judged)
        evidence.append(evidence_of(form, name, ratio, judged))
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
    return conclude(experiment, documents, by_parts(verdicts), evidence)


def judge_asynchronous(experiment: Experiment, documents: Documents, rules: Rules) -> Judged:
    parameters, evidence = experiment.parameters, []
    cells = {form: parameters[form] for form in ("synchronous", "asynchronous")}
    measured = not_judged("measured; no claim")
    verdict = rules.why_not(list(cells.values())) or measured
    what = "PPO, asynchronous over synchronous"
    ratio = rules.estimates.of("schedules.speedup", cells["asynchronous"], cells["synchronous"])
    if verdict is not measured or ratio is None:
        return conclude(experiment, documents, verdict, [no_evidence(what, "steps/s", verdict)])
    evidence.append(evidence_of(what, "steps/s", ratio, measured))
    for form, cell in cells.items():
        passage, lags = rules.passage(cell, parameters["threshold_return"]), rules.staleness(cell)
        held = rules.estimates.of("schedules.held", cell, target=parameters["threshold_return"])
        evidence.append(share_evidence(form, f"seeds that hold -200 ({passage.reached}/{passage.n})", held, measured))
        needed = rules.estimates.of("schedules.steps_to_target", cell, target=parameters["threshold_return"])
        steps = censored(needed.value, passage.steps_budget)
        spread = censored_interval(needed, passage.steps_budget)
        evidence.append(Evidence(form, "steps to -200", steps, spread, passage.n, measured))
        evidence.append(Evidence(form, "mean lag, versions", number(lags.mean), NOTHING, passage.n, measured))
    return conclude(experiment, documents, verdict, evidence)


def judge_balancing(experiment: Experiment, documents: Documents, rules: Rules) -> Judged:
    evidence, what = [], "steps/s over fixed ranges, one of 4 workers 8 times slower"
    fixed = experiment.parameters["fixed"]
    measured = not_judged("measured; no claim")
    verdict = rules.why_not([fixed]) or measured
    for entry in experiment.parameters["adaptive"]:
        ratio = rules.estimates.of("schedules.speedup", entry["cell"], fixed)
        if ratio is None:
            why = rules.why_not([entry["cell"], fixed]) or not_run("no launches to compare")
            evidence.append(no_evidence(entry["label"], what, why))
        else:
            evidence.append(evidence_of(entry["label"], what, ratio, measured))
    return conclude(experiment, documents, verdict, evidence)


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
