"""The claims of document D0 on REINFORCE, each judged by the line in experiments/studies/reinforce.toml."""

from __future__ import annotations

from typing import Any

import numpy as np
from numpy.typing import NDArray

from experiments.criteria.definitions import REGIME_NAMES, REGIMES, Experiment
from experiments.criteria.documents import Documents
from plots.evidence import Evidence, Judged, conclude, evidence_of, no_evidence
from plots.records import Record, RecordSet
from plots.rules import final_return
from plots.studies.reinforce.runs import Reinforce, Trainings, time_limit, training_returns
from plots.studies.reinforce.tables import short_of, trainings, why_not_judged
from plots.verdicts import Kind, Verdict, by_parts, decide, judge_above, judge_below, judge_between, not_judged, not_run
from prl.statistics import bootstrap, mean

_BESIDE = not_judged("beside it")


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
    return Evidence("all modes", what, str(most - 1), "–", compared, Verdict(Kind.CONFIRMED if most == 1 else Kind.REFUTED))


def judge_d0_c1(experiment: Experiment, table: Experiment, documents: Documents, records: RecordSet) -> Judged:
    parameters, by_regime, evidence = experiment.parameters, {}, []
    for regime in REGIMES:
        rows = trainings(table, records, regime)
        why = why_not_judged(table, documents, rows, [parameters["parallel"], parameters["serial"]])
        speedup = rows.speedup(parameters["parallel"], parameters["serial"])
        verdict = why or (
            judge_between(speedup, parameters["low"], parameters["high"]) if speedup else not_run("no launches to compare")
        )
        by_regime[regime] = verdict
        what = "serial / 4 processes that sample, training seconds"
        evidence.append(evidence_of(REGIME_NAMES[regime], what, speedup, verdict))
    regime, verdict = decide(by_regime, parameters["decides"])
    evidence.append(bits_evidence(records))
    return conclude(experiment, documents, verdict, evidence, REGIME_NAMES[regime])


def _half(
    half: dict[str, Any], line: float, table: Experiment, documents: Documents, records: RecordSet
) -> tuple[Verdict, str, list[Evidence]]:
    """The deciding verdict, where, and the ratio in every setting."""
    settings = [("busy", "", 4), ("wait", "", 4), ("as_is", "", 4), ("as_is", "_2", 2)]
    verdicts, evidence = {}, []
    for regime, suffix, workers in settings:
        rows: Trainings = trainings(table, records, regime)
        faster, slower = half[f"faster{suffix}"], half[f"slower{suffix}"]
        why = why_not_judged(table, documents, rows, [faster, slower])
        ratio = rows.speedup(faster, slower)
        where = f"{REGIME_NAMES[regime]}, W = {workers}"
        verdicts[where] = why or (judge_above(ratio, line) if ratio else not_run("no launches to compare"))
        evidence.append(evidence_of(where, f"{half['what']}: training seconds without / with it", ratio, verdicts[where]))
    where, verdict = decide(verdicts, verdicts)
    return verdict, where, evidence


def judge_d0_c2(experiment: Experiment, table: Experiment, documents: Documents, records: RecordSet) -> Judged:
    line = experiment.parameters["line"]
    halves = [_half(half, line, table, documents, records) for half in experiment.parameters["halves"]]
    names = [half["what"] for half in experiment.parameters["halves"]]
    decided = "; ".join(f"{name}: {where}" for name, (_, where, _) in zip(names, halves, strict=True))
    evidence = [one for _, _, found in halves for one in found]
    return conclude(experiment, documents, by_parts(verdict for verdict, _, _ in halves), evidence, decided)


def spread(record: Record, last_share: float) -> float:
    """Standard deviation of the epochs' mean returns over the last part of the training."""
    returns = training_returns(record)
    return float(np.std(returns[-max(2, round(last_share * len(returns))) :], ddof=1))


def _difference(ours: NDArray[np.float64], theirs: NDArray[np.float64]) -> NDArray[np.float64]:
    return mean(ours) - mean(theirs)


def _ratio(ours: NDArray[np.float64], theirs: NDArray[np.float64]) -> NDArray[np.float64]:
    return mean(ours) / mean(theirs)


def _returns_at(groups: list[list[Record]], level: float) -> tuple[str, list[list[float]]]:
    """In the first epoch in which all runs together reach `level`, or else in the last."""
    curves = [np.array([training_returns(record) for record in group]) for group in groups]
    reached = np.flatnonzero(np.concatenate(curves).mean(0) >= level)
    epoch = int(reached[0]) if reached.size else curves[0].shape[1] - 1
    return f"return in epoch {epoch + 1}", [curve[:, epoch].tolist() for curve in curves]


def judge_d0_c7(experiment: Experiment, table: Experiment, documents: Documents, records: RecordSet) -> Judged:
    """The first pair that the records' release had decides."""
    parameters, reinforce = experiment.parameters, Reinforce(records)
    pairs = [pair for pair in parameters["pairs"] if reinforce.exists(pair[0])] or parameters["pairs"]
    verdicts, places, evidence = [], [], [bits_evidence(records)]
    for pair in pairs:
        limit = time_limit(pair[0])
        places.append(where := f"{pair[0].rpartition('-n')[2]} environments, episodes of at most {limit} steps")
        if missing := [name for name in pair if not reinforce.runs(name)]:
            verdicts.append(not_run(reinforce.why_missing(missing[0])))
            evidence.append(no_evidence(where, "return and spread against 1 environment", verdicts[-1]))
            continue
        what, returns = "final return", [reinforce.values(name, final_return) for name in pair]
        if share := parameters["at_share_of_limit"]:
            what, returns = _returns_at([list(reinforce.runs(name).values()) for name in pair], share * limit)
        spreads = [reinforce.values(name, lambda record: spread(record, parameters["last_share"])) for name in pair]
        gain, ratio = bootstrap(returns, _difference), bootstrap(spreads, _ratio, positive=True)
        short = short_of(reinforce, pair[0], documents)
        parts = [short or judge_above(gain, parameters["line"]), short or judge_below(ratio, parameters["ratio_line"])]
        verdicts.append(by_parts(parts))
        shown = parts if pair is pairs[0] else [_BESIDE, _BESIDE]
        evidence.append(evidence_of(where, f"{what}, less that of 1 environment", gain, shown[0]))
        evidence.append(evidence_of(where, "spread over the last epochs / that of 1 environment", ratio, shown[1]))
    return conclude(experiment, documents, verdicts[0], evidence, places[0])


_JUDGES = {"D0.c1": judge_d0_c1, "D0.c2": judge_d0_c2, "D0.c7": judge_d0_c7}


def judge_reinforce_claims(experiments: dict[str, Experiment], documents: Documents, records: RecordSet) -> list[Judged]:
    table = experiments["D0.reinforce"]
    return [judge(experiments[name], table, documents, records) for name, judge in _JUDGES.items()]
