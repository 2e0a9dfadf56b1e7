"""The document's claims c1 to c7, each judged in every regime where it can be, then by the regime that decides."""

from __future__ import annotations

import math
from collections.abc import Callable
from dataclasses import replace
from functools import partial
from typing import Any

from prl.study.definitions import REGIME_NAMES, REGIMES, Experiment
from prl.study.documents import Documents
from plots.verdicts.evidence import Evidence, Judged, conclude, evidence_of, no_evidence, share_evidence
from plots.ppo.learning import Learning, judge_effect
from prl.report.records import RecordSet
from plots.render.cells import unreached_cell
from plots.render.formats import interval, number, percent, whole
from plots.ppo.programs import mode_name
from plots.ppo.side_by_side import WITHOUT_DESIGN, has_design, out_of_reach
from plots.ppo.timing import Timing, learning_share, round_seconds
from plots.verdicts import Kind, Verdict, all_of, any_of, by_parts, decide, judge_above, judge_below, not_run
from plots.verdicts.rules import BESIDE, NO_PAIRS, beside
from prl.statistics import Estimate

_FORMS = {
    mode_name("torch-loop"): "parallel PPO steps all environments in one process",
    mode_name("torch-parallel"): "parallel PPO has a process for each environment",
}


def _missing(timing: Timing, cells: list[str]) -> Verdict | None:
    """Why these cells give no verdict, if they don't."""
    for cell in cells:
        if not timing.exists(cell):
            return not_run(f"{cell} is not run in this regime")
        if not timing.launches(cell):
            break
    return timing.why_not_timed(cells)


def _timings(experiment: Experiment, records: RecordSet, cell: str) -> list[Timing]:
    """Of the regimes that have the cell or may decide."""
    timings = (Timing(records, regime) for regime in REGIMES)
    return [timing for timing in timings if timing.exists(cell) or timing.regime in experiment.parameters["decides"]]


def _overall(experiment: Experiment, documents: Documents, evidence: list[Evidence]) -> Judged:
    """The evidence of a regime is the parts of its verdict."""
    parts = {regime: [row.verdict for row in evidence if row.where == REGIME_NAMES[regime]] for regime in REGIMES}
    by_regime = {regime: found[0] if len(found) == 1 else by_parts(found) for regime, found in parts.items() if found}
    regime, verdict = decide(by_regime, experiment.parameters["decides"])
    return conclude(experiment, documents, verdict, evidence, REGIME_NAMES.get(regime, ""))


def _by_either_form(verdicts: list[Verdict]) -> Verdict:
    return any_of(verdicts) if len({verdict.kind for verdict in verdicts}) > 1 else all_of(verdicts)


def _against_distributed(
    experiment: Experiment,
    records: RecordSet,
    settings: list[dict[str, Any]],
    judge: Callable[[Estimate], Verdict],
    combine: Callable[[list[Verdict]], Verdict],
) -> tuple[dict[str, Verdict], list[Evidence]]:
    """Judges every form of the parallel program, so that none is chosen by its data. The verdicts are by regime and workers."""
    verdicts, evidence = {}, []
    for timing in (Timing(records, regime) for regime in REGIMES):
        for setting in settings:
            where, forms = REGIME_NAMES[timing.regime], setting["parallel"]
            parts = []
            for form in [forms] if isinstance(forms, str) else forms:
                cells = [form, setting["distributed"]]
                if not all(timing.exists(cell) for cell in cells):
                    continue
                ratio = timing.estimates.of("ppo.parallel_over_distributed", *cells)
                parts.append(_missing(timing, cells) or (judge(ratio) if ratio else NO_PAIRS))
                what = f"{' / '.join(map(mode_name, cells))}, {setting['workers']} workers"
                row = evidence_of(where, what, ratio, parts[-1])
                evidence.append(row if timing.regime in experiment.parameters["decides"] else beside(row))
            judged = [part for part in parts if part.kind not in (Kind.NOT_RUN, Kind.NOT_JUDGED)]
            if parts and timing.regime in experiment.parameters["decides"]:
                verdicts[f"{where}, {setting['workers']} workers"] = combine(judged) if judged else parts[0]
    return verdicts, evidence


def _by_each_form(claim: Judged, pairs: list[dict[str, Any]]) -> Judged:
    """Gives each form of the parallel program the verdict of its first judged row. Native cost comes first."""
    judged = [row for row in claim.evidence if row.verdict.kind not in (Kind.NOT_RUN, Kind.NOT_JUDGED)]
    forms: dict[str, Evidence] = {}
    for form in map(mode_name, pairs[0]["parallel"]):
        if rows := [row for row in judged if row.what.startswith(form)]:
            forms[form] = rows[0]
    if not forms:
        return claim
    verdicts = [row.verdict for row in forms.values()]
    undecided = [verdict for verdict in verdicts if verdict.kind is Kind.INCONCLUSIVE]
    outcomes = ", and ".join(f"{row.verdict.kind.value} if {_FORMS.get(form, form)}" for form, row in forms.items())
    where = "; ".join(dict.fromkeys(row.where for row in forms.values()))
    note = f"The claim is {outcomes}."
    if len(forms) < len(_FORMS):
        note += " This run cannot judge the document's other form of it."
    return replace(claim, verdict=by_parts(undecided or verdicts), decided_by=where, note=note)


def judge_c1(experiment: Experiment, documents: Documents, records: RecordSet) -> Judged:
    parameters = experiment.parameters
    faster = partial(judge_above, line=parameters["line"])
    verdicts, evidence = _against_distributed(experiment, records, parameters["pairs"], faster, _by_either_form)
    counts = parameters["workers"] if isinstance(parameters["workers"], list) else [parameters["workers"]]
    where, verdict = decide(verdicts, [f"{REGIME_NAMES[r]}, {n} workers" for r in parameters["decides"] for n in counts])
    claim = conclude(experiment, documents, verdict if where else NO_PAIRS, evidence, where)
    return _by_each_form(claim, parameters["pairs"]) if parameters.get("forms_apart") else claim


def judge_c2(experiment: Experiment, documents: Documents, records: RecordSet) -> Judged:
    parameters, evidence = experiment.parameters, []
    at_8, at_16, serial = parameters["at_8"], parameters["at_16"], parameters["serial"]
    line = parameters["speedup_at_8"] * (1 - parameters["tolerance"])
    for timing in _timings(experiment, records, at_8):
        where, missing = REGIME_NAMES[timing.regime], _missing(timing, [at_8, at_16, serial])
        speedup, ratio = timing.speedup(at_8), timing.estimates.of("ppo.speedup_from_8_to_16", at_16, at_8)
        if speedup is None or ratio is None:
            evidence.append(no_evidence(where, "speedup at 8 and 16 workers", missing or NO_PAIRS))
            continue
        # In the efficiency at 16 workers over that at 8, the serial rate cancels.
        change = ratio.scaled(timing.workers(at_8) / timing.workers(at_16))
        unreachable = out_of_reach(timing, at_8, serial, line) if parameters["must_be_reachable"] else None
        parts = [missing or unreachable or judge_above(speedup, line), missing or judge_below(change, 1.0)]
        evidence.append(evidence_of(where, f"speedup of 8 {mode_name(at_8)} (threshold {number(line, 2)})", speedup, parts[0]))
        evidence.append(evidence_of(where, f"efficiency of 16 / of 8 {mode_name(at_8)} (threshold 1)", change, parts[1]))
    claim = _overall(experiment, documents, evidence)
    if claim.verdict.kind is not Kind.NOT_COMPARABLE:
        return claim
    growth = [row for row in evidence if row.where == claim.decided_by][-1]
    return replace(claim, note=f"The sub-linear growth alone is {growth.verdict.kind.value}.")


def judge_c3(experiment: Experiment, documents: Documents, records: RecordSet) -> Judged:
    parameters, learning = experiment.parameters, Learning(records)
    if not records.cell(parameters["single"]):
        parameters = parameters | parameters["earlier_records"]
    single, threshold = parameters["single"], parameters["threshold_return"]
    comparison = parameters.get("steps_comparison", "ppo.steps_difference")
    verdicts: dict[str, Verdict] = {}
    evidence = []
    note = ""
    for cell in parameters["parallel"]:
        where = f"{records.plan['cells'][cell]['environments']} environments"
        if why := learning.why_not([cell, single]):
            verdicts[cell] = why
            evidence.append(no_evidence(where, "steps and return against 1 environment", verdicts[cell]))
            continue
        steps = learning.estimates.of(comparison, cell, single, target=threshold)
        final = learning.estimates.of("ppo.return_difference", cell, single)
        assert steps is not None and final is not None
        parts = [judge_effect(steps.scaled(-1), parameters["reported_saving"]), judge_effect(final, parameters["reported_gain"])]
        if cell == parameters["decides"] and parts[0].kind is Kind.REFUTED:
            note = f"A mean saving of the reported {whole(parameters['reported_saving'])} steps is excluded"
            note += f", and the gain in return is {parts[1].kind.value}."
        reached = " and ".join(learning.held_cell(name, threshold) for name in (cell, single))
        what = f"steps to -200, difference ({reached} held it)"
        evidence.append(Evidence(where, what, unreached_cell(steps) or whole(steps.value), interval(steps, 1), steps.n, parts[0]))
        evidence.append(evidence_of(where, "final return, difference", final, parts[1]))
        verdicts[cell] = by_parts(parts)
    decides = parameters["decides"]
    where = f"{records.plan['cells'][decides]['environments']} environments"
    return replace(conclude(experiment, documents, verdicts[decides], evidence, where), note=note)


def judge_c4(experiment: Experiment, documents: Documents, records: RecordSet) -> Judged:
    cells = experiment.parameters["cells"]
    few, many = cells[0], cells[-1]
    evidence = []
    for timing in _timings(experiment, records, many):
        where, missing = REGIME_NAMES[timing.regime], _missing(timing, [few, many])
        slope = None
        if timing.exists(few) and timing.exists(many):
            doublings = math.log2(timing.workers(many) / timing.workers(few))
            slope = timing.estimates.of("ppo.share_growth", many, few, doublings=doublings)
        if slope is None:
            evidence.append(no_evidence(where, "slope of the share", missing or NO_PAIRS))
            continue
        verdict = missing or judge_above(slope, 0.0)
        shares = {cell: timing.estimates.of("ppo.transfer_share", cell) for cell in cells}
        listed = ", ".join(f"{percent(share.value)} with {timing.workers(cell)}" for cell, share in shares.items() if share)
        what = f"rise in communication's share for each doubling of the {mode_name(many)}; the share is {listed}"
        evidence.append(share_evidence(where, what, slope, verdict))
    return _overall(experiment, documents, evidence)


def _learned_on_gpu(timing: Timing, cell: str) -> bool:
    return all("gpu" in run for run in timing.launches(cell).values())


def judge_c6(experiment: Experiment, documents: Documents, records: RecordSet) -> Judged:
    parameters = experiment.parameters
    cell, serial = parameters["cell"], parameters["serial"]
    evidence = []
    for timing in _timings(experiment, records, cell):
        where, missing = REGIME_NAMES[timing.regime], _missing(timing, [cell, serial])
        workers = timing.workers(cell) if timing.exists(cell) else 0
        loss = timing.estimates.of("ppo.loss_seconds", cell, serial, workers=workers)
        explained = timing.estimates.of("ppo.loss_explained", cell, serial, workers=workers)
        if loss is None or explained is None:
            evidence.append(no_evidence(where, "loss explained by communication", missing or NO_PAIRS))
            continue
        verdict = missing or judge_above(explained, parameters["line"])
        if verdict.kind is Kind.REFUTED and parameters.get("refuting_needs_gpu") and not _learned_on_gpu(timing, cell):
            verdict = Verdict(Kind.NOT_COMPARABLE, "the document lists a GPU, and learning on a CPU adds to the lost time")
        learned = timing.typical(cell, lambda run: round_seconds(run) * learning_share(run)) * (1 - 1 / workers)
        what = (
            f"communication's part of the time that {workers} {mode_name(cell)} lose against ideal scaling; "
            f"a round loses {number(1e3 * loss.value)} ms, and serial learning explains {number(1e3 * learned)} ms"
        )
        evidence.append(share_evidence(where, what, explained, verdict))
    return _overall(experiment, documents, evidence)


def judge_c7(experiment: Experiment, documents: Documents, records: RecordSet) -> Judged:
    parameters = experiment.parameters
    slower = partial(judge_below, line=1 / parameters["line"])
    faster = partial(judge_above, line=parameters["line"])
    halves = (
        _against_distributed(experiment, records, [parameters["many"]], slower, all_of),
        _against_distributed(experiment, records, [parameters["few"], *parameters.get("fewer", ())], faster, _by_either_form),
    )
    places, parts = zip(*(decide(verdicts, verdicts) if verdicts else ("", NO_PAIRS) for verdicts, _ in halves), strict=True)
    unjudged = [part for part in parts if part.kind in (Kind.NOT_RUN, Kind.NOT_JUDGED)]
    evidence = [row for _, rows in halves for row in rows]
    return conclude(experiment, documents, unjudged[0] if unjudged else by_parts(parts), evidence, "; ".join(filter(None, places)))


_JUDGES = {
    "D4.c1": judge_c1,
    "D4.c2": judge_c2,
    "D4.c3": judge_c3,
    "D4.c4": judge_c4,
    "D4.c6": judge_c6,
    "D4.c7": judge_c7,
}


def _with_ours(experiment: Experiment, documents: Documents, records: RecordSet) -> Judged:
    """A claim about Ray is judged on our reconstruction. The same figures of ours stand beside, unjudged."""
    judge, parameters = _JUDGES[experiment.id], experiment.parameters
    if "ours" not in parameters:
        return judge(experiment, documents, records)
    ours = judge(replace(experiment, parameters=parameters | parameters["ours"]), documents, records)
    if parameters.get("ours_decides"):
        return ours
    beside = tuple(replace(one, verdict=BESIDE) for one in ours.evidence if one.n)
    if beside and not has_design(records):
        return replace(ours, verdict=WITHOUT_DESIGN, evidence=beside, note="")
    claim = judge(experiment, documents, records)
    return replace(claim, evidence=claim.evidence + beside)


def judge_claims(experiments: dict[str, Experiment], documents: Documents, records: RecordSet) -> list[Judged]:
    return [_with_ours(experiments[name], documents, records) for name in _JUDGES]
