"""Document D3's two architectures, a central parameter server and gossip: disagreement and return over bytes."""

from __future__ import annotations

import math
from dataclasses import replace
from typing import Any

import numpy as np

from experiments.criteria.definitions import Experiment
from experiments.criteria.documents import Documents
from experiments.planning.study import Study
from plots.verdicts.controls import GAIN, LOSS, NO_GAIN, control_blocks, outcome_of
from plots.verdicts.evidence import Evidence, Judged, conclude, evidence_of, no_evidence
from plots.records import RecordSet
from plots.render.blocks import Block, Heading, Paragraph, Row, Table
from plots.render.formats import NOTHING, censored, interval, number, size
from plots.figures.interval_figure import interval_figure, labelled_estimates
from plots.verdicts.rules import Rules
from plots.studies import Stated
from plots.studies.gossip.figures import bytes_figure, mixing_figure, seconds_figure
from plots.studies.gossip.mixing import mixing_table
from plots.studies.gossip.pairs import pairs_table
from plots.studies.gossip.traffic import GOSSIPS, Traffic, disagreement_over_run, includes_normaliser
from plots.time_to_target import passage_table
from plots.verdicts import NOT_RECORDED, Kind, Verdict, all_of, judge_below, not_judged, not_run
from prl.statistics import bootstrap, median

_BESIDE = not_judged("beside it")
_WITH_NORMALISER = "The disagreement in these records includes the normaliser's statistics, so it is left out."
_TABLE_COLUMNS = (
    "agreement", "held 475", "steps", "bytes until then", "bytes in all", "most by one worker", "disagreement", "final return",
    "95 % interval",
)  # fmt: skip


def _traffic_row(experiment: Experiment, rules: Rules, row: dict[str, Any]) -> Row:
    cell, label, threshold = row["cell"], row["label"], experiment.parameters["threshold_return"]
    if why := rules.why_not([cell]):
        return Row((label, *[NOTHING] * (len(_TABLE_COLUMNS) - 1), why), measured=False)
    passage, traffic = rules.passage(cell, threshold), [Traffic(record, row["messages"]) for record in rules.seeds(cell)]
    until = bootstrap([[one.bytes_to(threshold, rules.method.in_a_row) for one in traffic]], median).value
    in_all, apart = mean_of([one.total for one in traffic]), [disagreement_over_run(one.record) for one in traffic]
    final = rules.final(cell)
    figures = (
        f"{passage.reached}/{passage.n}",
        censored(passage.steps.value, passage.steps_budget),
        size(until) if math.isfinite(until) else f"> {size(in_all)}",
        size(in_all),
        size(mean_of([one.busiest for one in traffic])),
        NOTHING if row["messages"] not in GOSSIPS else number(mean_of(apart)),
        number(final.value),
        interval(final),
    )
    return Row((label, *figures))


def mean_of(values: list[float]) -> float:
    return float(np.mean(values))


def traffic_table(claim: Experiment, rules: Rules) -> Table:
    rows = [_traffic_row(claim, rules, row) for row in claim.parameters["rows"]]
    columns = _TABLE_COLUMNS
    if not all(row.measured for row in rows):
        rows = [Row((*row.cells, ""), row.measured) if row.measured else row for row in rows]
        columns = (*columns, "verdict")
    title = "A2C on CartPole-v1, 4 workers that agree after every update: medians and means over seeds"
    return Table("D3.gossip", title, columns, tuple(rows), frozenset(range(1, 9)))


def _with_normaliser(rules: Rules, cells: list[str]) -> bool:
    return any(includes_normaliser(record) for cell in cells for record in rules.seeds(cell))


def blocks(study: Study, documents: Documents, records: RecordSet, stated: Stated) -> list[Block]:
    rules = Rules(records, family=study.name)
    table, mixing, claim = (study.experiment(name) for name in ("D3.gossip", "gossip.mixing", "D3.c2"))
    pairs, target = study.experiment("gossip.pairs"), claim.parameters["threshold_return"]
    left_out = _with_normaliser(rules, [row["cell"] for row in claim.parameters["rows"]])
    gains, *about_gains = control_blocks(rules, "gossip.gain", claim.parameters["rows"], "the same workers when they never synchronise")
    gain = "speedup in steps to the target over workers that never synchronise"
    found: list[Block | None] = [
        Paragraph(
            "The column **disagreement** is the root mean square distance of the workers' weights from their average. "
            "It is averaged over a run's evaluations."
        ),
        *([Paragraph(_WITH_NORMALISER)] if left_out else []),
        stated(table),
        traffic_table(claim, rules),
        Paragraph(
            "Workers that average parameters each **clip the gradient** of their own 20 steps, where all-reduce clips the mean "
            "of all 80. The full profile also runs them without clipping. The row that never "
            "synchronises is also evaluated as the average of its four copies, which start from the same parameters."
        ),
        passage_table("gossip.target", "Time until 475 is held", rules, claim.parameters["rows"], target),
        *interval_figure("gossip-gain", gain, labelled_estimates(gains), mark=1),
        gains,
        *about_gains,
        bytes_figure(claim, rules),
        Paragraph(
            "With P workers and S bytes of parameters, one synchronisation through a server moves 2 S (P - 1) bytes, "
            "and the server sends half of them. All-reduce moves the same total, spread evenly. A ring and "
            "asynchronous pairs (AD-PSGD) move 2 P S, and random pairs move P S. The exponential graph moves P "
            "log2(P) (S + 8). The one-peer and random-peer graphs move P (S + 8)."
        ),
        Heading(3, "How fast gossip mixes, without learning"),
        stated(mixing),
        mixing_table(mixing, rules),
        mixing_figure(mixing, rules),
        Heading(3, "Gossip with a slow worker"),
        Paragraph(
            "In **asynchronous gossip**, all copies of the parameters lie in shared memory. A worker applies its "
            "update, averages its copy with another worker's, and continues without waiting. This is meant for a slow "
            "worker, which synchronous gossip waits for in every round."
        ),
        stated(pairs),
        pairs_table(pairs, rules),
        passage_table("gossip.slow_target", "Time until 475 is held", rules, pairs.parameters["rows"], target),
        seconds_figure(pairs, rules),
    ]
    return [block for block in found if block is not None]


def _together(rules: Rules, claim: Experiment) -> tuple[Verdict, Evidence]:
    parameters, what = claim.parameters, "disagreement relative to independent workers"
    cells = [parameters["gossip"], parameters["apart"]]
    if why := rules.why_not(cells):
        return why, no_evidence("gossip, ring", what, why)
    if _with_normaliser(rules, cells):
        why = not_run("not recorded for the weights alone")
        return Verdict(Kind.INCONCLUSIVE, f"disagreement {NOT_RECORDED}"), no_evidence("gossip, ring", what, why)
    ratio = rules.estimates.of("gossip.disagreement_ratio", *cells)
    verdict = judge_below(ratio, parameters["ratio_line"])
    return verdict, evidence_of("gossip, ring", what, ratio, verdict)


def _speeds(rules: Rules, claim: Experiment) -> list[Evidence]:
    evidence = []
    for row in claim.parameters["speeds"]:
        what, cells = "steps/s, ratio", [row["cell"], row["other"]]
        ratio = rules.estimates.of("gossip.speedup", *cells)
        if ratio is None:
            why = rules.why_not(cells) or not_judged("no launches to compare")
            evidence.append(no_evidence(row["label"], what, why))
        else:
            evidence.append(evidence_of(row["label"], what, ratio, _BESIDE))
    return evidence


def _control_note(rules: Rules, claim: Experiment) -> str:
    """Workers may learn the task without any synchronisation, which the criterion does not ask."""
    words = {GAIN: "learned sooner", NO_GAIN: "showed no gain", LOSS: "learned later"}
    findings = []
    for key, name in (("server", "the server"), ("gossip", "gossip")):
        gain = rules.estimates.of("gossip.gain", claim.parameters[key], claim.parameters["apart"])
        if gain and outcome_of(gain) in words:
            findings.append(f"{name} {words[outcome_of(gain)]}")
    return f"Compared with workers that never synchronise, {' and '.join(findings)}." if findings else ""


def judge(study: Study, documents: Documents, records: RecordSet) -> list[Judged]:
    rules, claim = Rules(records, family=study.name), study.experiment("D3.c2")
    parameters, verdicts, evidence = claim.parameters, [], []
    for row in parameters["rows"]:
        one = rules.held_evidence(row["label"], row["cell"], parameters)
        if row["cell"] in (parameters["server"], parameters["gossip"]):
            verdicts.append(one.verdict)
        elif one.n > 0:
            one = Evidence(one.where, one.what, one.measured, one.bounds, one.n, _BESIDE)
        evidence.append(one)
    verdict, one = _together(rules, claim)
    judged = conclude(claim, documents, all_of([*verdicts, verdict]), [*evidence, one, *_speeds(rules, claim)])
    return [replace(judged, note=_control_note(rules, claim))]
