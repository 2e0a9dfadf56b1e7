"""The claims of document D0 on REINFORCE, each judged by the line in experiments/studies/reinforce.toml."""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from typing import Any

import numpy as np

from prl.study.definitions import REGIME_NAMES, REGIMES, Experiment
from prl.study.documents import Documents
from prl.study.kinds import DEVIATION, measures
from plots.verdicts.evidence import Evidence, Judged, conclude, evidence_of, no_evidence
from plots.verdicts import judge_effect
from prl.report.records import Record, RecordSet
from plots.render.formats import NOTHING, whole
from plots.reinforce.program import judge_pool
from plots.reinforce.runs import Reinforce, Trainings, time_limit, training_returns
from plots.reinforce.tables import short_of, trainings, why_not_judged
from plots.verdicts import Kind, Verdict, by_parts, decide, judge_above, judge_below, judge_between, not_judged, not_run
from plots.verdicts.rules import BESIDE, NO_PAIRS

_CONTROL = not_judged("control")
_BY_CONSTRUCTION = Verdict(Kind.NOT_COMPARABLE, "four processes with emulated steps gain nearly four by construction")


def bits_evidence(records: RecordSet) -> Evidence:
    """Whether all rows with equal environments and shards ended with the same parameters, whatever they cost."""
    digests: dict[int, set[str]] = {}
    compared = 0
    for name, runs in records.runs.items():
        cell = records.cell(name)
        if cell is not None and name.startswith("reinforce.") and cell["kind"] == "timing":
            compared += len(runs)
            digests.setdefault(cell["shards"], set()).update(record["parameters_digest"] for record in runs.values())
    what = "different final parameters in the timed rows of equal shards"
    if not compared:
        return no_evidence("all modes", what, not_run("no record yet"))
    most = max(len(found) for found in digests.values())
    return Evidence("all modes", what, whole(most - 1), NOTHING, compared, Verdict(Kind.CONFIRMED if most == 1 else Kind.REFUTED))


def judge_d0_c1(experiment: Experiment, table: Experiment, documents: Documents, records: RecordSet) -> Judged:
    parameters, by_regime, evidence = experiment.parameters, {}, []
    in_range = partial(judge_between, low=parameters["low"], high=parameters["high"])
    for regime in REGIMES:
        rows = trainings(table, records, regime)
        why = why_not_judged(table, documents, rows, [parameters["parallel"], parameters["serial"]])
        speedup = rows.speedup(parameters["parallel"], parameters["serial"])
        by_regime[regime] = why or (in_range(speedup) if speedup else NO_PAIRS)
        what = "prl: serial / 4 processes that sample, training seconds"
        evidence.append(evidence_of(REGIME_NAMES[regime], what, speedup, by_regime[regime]))
    if parameters.get("ours_decides"):
        regime, verdict = decide(by_regime, parameters["decides"])
        return conclude(experiment, documents, verdict, [*evidence, bits_evidence(records)], REGIME_NAMES[regime])
    verdict, where, of_program = judge_pool(documents, records, in_range)
    if where == REGIME_NAMES["wait"] and verdict.kind is not Kind.NOT_RUN and not parameters.get("emulation_decides"):
        verdict = _BY_CONSTRUCTION
        of_program[-1] = replace(of_program[-1], verdict=verdict)
    return conclude(experiment, documents, verdict, [*of_program, *_beside(evidence), bits_evidence(records)], where)


def _beside(evidence: list[Evidence]) -> list[Evidence]:
    return [replace(row, verdict=BESIDE) for row in evidence if row.n]


def _half(
    half: dict[str, Any], claim: Experiment, table: Experiment, documents: Documents, records: RecordSet
) -> tuple[Verdict, str, list[Evidence]]:
    """The deciding verdict, where, and the ratio in every setting."""
    line = claim.parameters["line"]
    emulation_decides = claim.parameters.get("emulation_decides", True)
    settings = [("busy", "", 4), ("wait", "", 4), ("as_is", "", 4), ("as_is", "_2", 2)]
    verdicts, evidence = {}, []
    for regime, suffix, workers in settings:
        rows: Trainings = trainings(table, records, regime)
        faster, slower = half[f"faster{suffix}"], half[f"slower{suffix}"]
        why = why_not_judged(table, documents, rows, [faster, slower])
        ratio = rows.speedup(faster, slower)
        where = f"{REGIME_NAMES[regime]}, W = {workers}"
        verdicts[where] = why or (judge_above(ratio, line) if ratio else NO_PAIRS)
        if ratio and regime != "as_is" and not emulation_decides:
            verdicts[where] = BESIDE
        evidence.append(evidence_of(where, f"{half['what']}: training seconds without / with it", ratio, verdicts[where]))
    if half["what"] in claim.parameters["in_program"]:
        verdict, where, of_program = judge_pool(documents, records, partial(judge_above, line=line))
        if where != REGIME_NAMES["as_is"] and not emulation_decides:
            evidence += _beside(of_program)
        elif verdict.kind is not Kind.NOT_RUN:
            return verdict, f"{where}, the repaired listing", [*of_program, *_beside(evidence)]
    where, verdict = decide(verdicts, verdicts)
    return verdict, where, evidence


def judge_d0_c2(experiment: Experiment, table: Experiment, documents: Documents, records: RecordSet) -> Judged:
    halves = [_half(half, experiment, table, documents, records) for half in experiment.parameters["halves"]]
    names = [half["what"] for half in experiment.parameters["halves"]]
    decided = "; ".join(f"{name}: {where}" for name, (_, where, _) in zip(names, halves, strict=True))
    evidence = [one for _, _, found in halves for one in found]
    return conclude(experiment, documents, by_parts(verdict for verdict, _, _ in halves), evidence, decided)


@measures(DEVIATION)
def spread(record: Record, last_share: float) -> float:
    """Standard deviation of the epochs' mean returns over the last part of the training."""
    returns = training_returns(record)
    return float(np.std(returns[-max(2, round(last_share * len(returns))) :], ddof=1))


def _epoch_reaching(runs: list[Record], level: float) -> int:
    """The index of the first epoch in which all runs together reach `level`, or else of the last."""
    curve = np.mean([training_returns(record) for record in runs], axis=0)
    reached = np.flatnonzero(curve >= level)
    return int(reached[0]) if reached.size else len(curve) - 1


def judge_d0_c7(experiment: Experiment, table: Experiment, documents: Documents, records: RecordSet) -> Judged:
    """The first pair that the records' release had decides."""
    parameters, reinforce = experiment.parameters, Reinforce(records)
    pairs = [pair for pair in parameters["pairs"] if reinforce.exists(pair[0])] or parameters["pairs"]
    verdicts, places, evidence = [], [], [bits_evidence(records)]
    for pair in pairs:
        limit = time_limit(pair[0])
        places.append(where := f"{pair[0].rpartition('-n')[2]} environments, episodes of at most {limit} steps")
        if why := reinforce.why_not(pair):
            verdicts.append(why)
            evidence.append(no_evidence(where, "return and spread against 1 environment", verdicts[-1]))
            continue
        runs = [run for name in pair for run in reinforce.runs(name).values()]
        index = _epoch_reaching(runs, (parameters["at_share_of_limit"] or np.inf) * limit)
        what = f"return in epoch {index + 1}"
        gain = reinforce.estimates.of("reinforce.return_difference", *pair, index=index)
        ratio = reinforce.estimates.of("reinforce.spread_ratio", *pair, last_share=parameters["last_share"])
        assert gain is not None and ratio is not None
        # The epoch follows from the records, so no declaration can name it.
        gain = replace(reinforce.estimates.derived("reinforce.return_difference_near_limit", gain, pair), faults=gain.faults)
        short = short_of(reinforce, pair[0], documents)
        of_gain = judge_effect(gain, parameters["line"], parameters["confirms_above"])
        parts = [short or of_gain, short or judge_below(ratio, parameters["ratio_line"])]
        verdicts.append(by_parts(parts))
        shown = parts if pair is pairs[0] else [BESIDE, BESIDE]
        if parameters.get("not_comparable") or parameters.get("cannot_hold"):
            shown = [_CONTROL, _CONTROL]
        evidence.append(evidence_of(where, f"{what}, less that of 1 environment", gain, shown[0]))
        evidence.append(evidence_of(where, "spread over the last epochs / that of 1 environment", ratio, shown[1]))
    claim = conclude(experiment, documents, verdicts[0], evidence, places[0])
    if parameters.get("cannot_hold") and claim.verdict.kind is not Kind.NOT_RUN:
        return replace(claim, verdict=Verdict(Kind.REFUTED), note=parameters["cannot_hold"])
    return claim


_JUDGES = {"D0.c1": judge_d0_c1, "D0.c2": judge_d0_c2, "D0.c7": judge_d0_c7}


def judge_reinforce_claims(experiments: dict[str, Experiment], documents: Documents, records: RecordSet) -> list[Judged]:
    table = experiments["D0.reinforce"]
    return [judge(experiments[name], table, documents, records) for name, judge in _JUDGES.items()]
