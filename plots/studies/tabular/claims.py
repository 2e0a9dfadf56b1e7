"""The claims of documents D0 and D1 on tabular Q-learning, each judged by the line in experiments/studies/tabular.toml."""

from __future__ import annotations

from dataclasses import replace

from experiments.criteria.definitions import Experiment
from experiments.criteria.documents import Documents
from plots.verdicts.evidence import Evidence, Judged, conclude, evidence_of, no_evidence, share_evidence
from plots.studies.workers.precision import by_placements
from plots.records import RecordSet
from plots.render.formats import inline, interval, number
from plots.studies.tabular.runs import Tabular
from plots.verdicts import Kind, Verdict, all_of, judge_above, judge_below, not_judged
from prl.measuring.estimates import FEWEST

_BESIDE = not_judged("beside it")


def _place(cell: str) -> str:
    """'threads' of speed-pool-shared-threads-2."""
    return cell.split("-")[-2]


def _speedups(experiment: Experiment, tabular: Tabular) -> tuple[Verdict, list[Evidence]]:
    """The deciding verdict, and a row for every ratio to the serial code."""
    parameters = experiment.parameters
    serial, decided, evidence = parameters["serial"], not_judged("no ratio"), []
    for cell in parameters["ratios"]:
        form = "synchronous sweeps" if "partition" in cell else "one lock-free table"
        what = f"updates/s over the serial code, 2 workers, {form}"
        why = tabular.why_not([cell, serial])
        ratio = tabular.estimates.of("tabular.speedup", cell, serial)
        decides = cell == parameters["decides"]
        if ratio is None:
            verdict = why or not_judged("no launches to compare")
            evidence.append(no_evidence(_place(cell), what, verdict))
        else:
            verdict = why or judge_above(ratio, parameters["line"])
            evidence.append(evidence_of(_place(cell), what, ratio, verdict if decides else _BESIDE))
        decided = verdict if decides else decided
    return decided, evidence


def _placement_note(experiment: Experiment, tabular: Tabular) -> str:
    """The deciding speedup for each placement of the cores. Empty unless both have enough pairs."""
    speedup = tabular.estimates.of("tabular.speedup", experiment.parameters["decides"], experiment.parameters["serial"])
    if speedup is None or speedup.faults:
        return ""
    figures = {}
    for placement, (_, ratio) in by_placements(tabular.estimates.records, speedup).items():
        if ratio.n >= FEWEST:
            figures[placement] = f"{inline(number(ratio.value), interval(ratio))} in {ratio.n} pairs"
    if "near" not in figures or "apart" not in figures:
        return ""
    return f"The speedup was {figures['near']} where the cores shared a cache, and {figures['apart']} where they did not."


def judge_d0_c3(experiment: Experiment, documents: Documents, tabular: Tabular) -> Judged:
    cells = experiment.parameters["bits"]
    missing = [cell for cell in cells if not tabular.runs(cell)]
    what = "digests of the final values that differ from the first, serial, 2 and 4 threads, 2 and 3 processes"
    if missing:
        same = tabular.why_not(missing) or not_judged("no records")
        bits = no_evidence("all modes", what, same)
    else:
        digests = {record["values_digest"] for cell in cells for record in tabular.runs(cell).values()}
        same = Verdict(Kind.CONFIRMED if len(digests) == 1 else Kind.REFUTED)
        bits = Evidence("all modes", what, str(len(digests) - 1), "–", len(cells), same)
    speed, evidence = _speedups(experiment, tabular)
    where = _place(experiment.parameters["decides"])
    claim = conclude(experiment, documents, all_of([same, speed]), [bits, *evidence], where)
    return replace(claim, note=_placement_note(experiment, tabular))


def judge_d1_c1(experiment: Experiment, documents: Documents, tabular: Tabular) -> Judged:
    verdict, evidence = _speedups(experiment, tabular)
    claim = conclude(experiment, documents, verdict, evidence, _place(experiment.parameters["decides"]))
    return replace(claim, note=_placement_note(experiment, tabular))


def judge_d1_c2(experiment: Experiment, documents: Documents, tabular: Tabular) -> Judged:
    parameters = experiment.parameters
    verdicts, evidence = [], []
    for printed, corrected in zip(parameters["printed"], parameters["corrected"], strict=True):
        where = f"{printed.rpartition('-a')[2]} actions"
        # Only values are judged, so threads without a core of their own do no harm.
        absent = [cell for cell in (printed, corrected) if not tabular.runs(cell)]
        if absent:
            verdicts.append(tabular.why_not(absent) or not_judged("no records"))
            evidence.append(no_evidence(where, "error of 4 subsets", verdicts[-1]))
            continue
        error = tabular.estimates.of("tabular.relative_error", printed)
        verdicts.append(judge_below(error, parameters["line"]))
        evidence.append(share_evidence(where, "error of 4 subsets, each with its own maximum", error, verdicts[-1]))
        predicted = tabular.estimates.of("tabular.subset_bias", printed)
        evidence.append(share_evidence(where, "the same by value iteration of the subsets' own equation", predicted, _BESIDE))
        own = tabular.estimates.of("tabular.subset_error", printed)
        evidence.append(share_evidence(where, "distance of the run from that solution", own, _BESIDE))
        repaired = tabular.estimates.of("tabular.relative_error", corrected)
        evidence.append(share_evidence(where, "error with the maximum over all actions", repaired, _BESIDE))
    return conclude(experiment, documents, all_of(verdicts), evidence, "both tables")


def judge_d1_c3(experiment: Experiment, documents: Documents, tabular: Tabular) -> Judged:
    parameters = experiment.parameters
    verdicts, evidence = [], []
    for cost, where in parameters["costs"].items():
        single = f"agents-{cost}-1"
        for agents in parameters["agents"]:
            cell = f"agents-{cost}-{agents}"
            decides = agents == parameters["waiting_decides"] if cost == "wait" else agents <= tabular.usable_cores
            why = tabular.why_not([cell, single])
            what = f"seconds of 1 agent / of {agents}"
            ratio = tabular.estimates.of("tabular.speedup_to_target", cell, single)
            if ratio is None:
                verdict = why or not_judged("no seed in common")
                evidence.append(no_evidence(where, what, verdict))
            else:
                verdict = why or judge_above(ratio, parameters["line"])
                what += f" ({tabular.reached(single)} and {tabular.reached(cell)} reached it)"
                evidence.append(evidence_of(where, what, ratio, verdict if decides or why else _BESIDE))
                steps = tabular.estimates.of("tabular.relative_steps", cell, single)
                evidence.append(evidence_of(where, f"steps of {agents} agents together / of 1", steps, _BESIDE))
            if decides:
                verdicts.append(verdict)
    return conclude(experiment, documents, all_of(verdicts), evidence)


def judge_d1_c5(experiment: Experiment, documents: Documents, tabular: Tabular) -> Judged:
    parameters = experiment.parameters
    verdicts, evidence = [], []
    for cell in [*parameters["exact"], *parameters["relative"], parameters["astray"]]:
        runs = tabular.runs(cell)
        why = tabular.why_not([cell])
        if not runs:
            verdicts.append(why or not_judged("no records"))
            evidence.append(no_evidence(cell.removeprefix("limit-"), "||Q - Q*||", verdicts[-1]))
            continue
        where = next(iter(runs.values()))["configuration"]["environment"]
        if cell in parameters["exact"]:
            error = tabular.estimates.of("tabular.absolute_error", cell)
            verdicts.append(judge_below(error, parameters["exact_line"]))
            evidence.append(evidence_of(where, "||Q - Q*||, step size 1, no chance", error, verdicts[-1]))
            continue
        error = tabular.estimates.of("tabular.relative_error", cell)
        if cell == parameters["astray"]:
            evidence.append(share_evidence(where, "||Q - Q*|| of the largest value, step size 1 with chance", error, _BESIDE))
            continue
        verdicts.append(judge_below(error, parameters["relative_line"]))
        evidence.append(share_evidence(where, "||Q - Q*|| of the largest value, step size 1/n^0.8", error, verdicts[-1]))
    return conclude(experiment, documents, all_of(verdicts), evidence, "all tables")


_JUDGES = {
    "D0.c3": judge_d0_c3,
    "D1.c1": judge_d1_c1,
    "D1.c2": judge_d1_c2,
    "D1.c3": judge_d1_c3,
    "D1.c5": judge_d1_c5,
}


def judge_tabular_claims(experiments: dict[str, Experiment], documents: Documents, records: RecordSet) -> list[Judged]:
    return [judge(experiments[name], documents, Tabular(records)) for name, judge in _JUDGES.items()]
