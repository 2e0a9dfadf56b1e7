"""The claims of documents D0 and D1 on tabular Q-learning, each judged by the line in experiments/studies/tabular.toml."""

from __future__ import annotations

from dataclasses import replace
from functools import partial

from prl.study.definitions import Experiment
from prl.study.documents import Documents
from prl.report.estimates.measured import Measured
from plots.verdicts.evidence import Evidence, Judged, conclude, evidence_of, no_evidence, share_evidence
from plots.workers.precision import by_placements
from prl.report.records import RecordSet
from plots.render.formats import number, whole
from plots.tabular.runs import Tabular
from plots.verdicts import Kind, Verdict, all_of, by_parts, judge_above, judge_below, not_judged
from plots.verdicts.rules import BESIDE, UNPAIRED, beside
from prl.measuring.estimates import FEWEST
from prl.statistics import Estimate

_PLACEMENTS = {"near": "cores share a cache", "apart": "cores share no cache"}


class Judge:
    """Evidence for one claim as it is gathered; what is judged decides, what is beside it does not."""

    def __init__(self, experiment: Experiment, tabular: Tabular):
        self.parameters = experiment.parameters
        self._experiment = experiment
        self.tabular = tabular
        self.evidence: list[Evidence] = []
        self.verdicts: list[Verdict] = []

    def missing(self, where: str, what: str, cells: list[str]) -> bool:
        """Notes why there are no figures of these cells, if there are none. Oversubscribed runs still give values."""
        why = self.tabular.why_not([cell for cell in cells if not self.tabular.runs(cell)])
        if why:
            self.add(where, what, None, why)
        return bool(why)

    def add(self, where: str, what: str, estimate: Estimate | None, verdict: Verdict, share: bool = False) -> None:
        self.evidence.append((share_evidence if share else evidence_of)(where, what, estimate, verdict))
        if verdict is not BESIDE:
            self.verdicts.append(verdict)

    def of(self, comparison: str, *cells: str, **arguments: float) -> Measured | None:
        return self.tabular.estimates.of(self.tabular.estimates.prefix + comparison, *cells, **arguments)

    def judged(self, documents: Documents, decided_by: str | None = None) -> Judged:
        return conclude(self._experiment, documents, all_of(self.verdicts), self.evidence, decided_by)


def _place(cell: str) -> str:
    """'threads' of speed-pool-shared-threads-2."""
    return cell.split("-")[-2]


def speedups_by_placement(experiment: Experiment, tabular: Tabular) -> dict[str, Measured]:
    """The deciding speedup for each placement of the cores. Empty unless both have enough pairs."""
    speedup = tabular.estimates.of("tabular.speedup", experiment.parameters["decides"], experiment.parameters["serial"])
    found = by_placements(tabular.records, speedup) if speedup and not speedup.faults else {}
    ratios = {_PLACEMENTS[name]: ratio for name, (_, ratio) in found.items() if name in _PLACEMENTS and ratio.n >= FEWEST}
    return ratios if len(ratios) == len(_PLACEMENTS) else {}


def judge_d1_c1(experiment: Experiment, documents: Documents, tabular: Tabular) -> Judged:
    """Judges the deciding speedup. Every ratio to the serial code gets a row."""
    parameters = experiment.parameters
    serial, decided, evidence = parameters["serial"], not_judged("no ratio"), []
    faster = partial(judge_above, line=parameters["line"])
    for cell in parameters["ratios"]:
        form = "synchronous sweeps" if "partition" in cell else "one lock-free table"
        what = f"updates/s over the serial code, 2 workers, {form}"
        decides = cell == parameters["decides"]
        row = tabular.evidence(_place(cell), what, "tabular.speedup", [cell, serial], faster, UNPAIRED)
        evidence.append(row if decides else beside(row))
        decided = row.verdict if decides else decided
    where = _place(parameters["decides"])
    placements = speedups_by_placement(experiment, tabular)
    evidence += [evidence_of(where, f"speedup where {words}", ratio, BESIDE) for words, ratio in placements.items()]
    note = ""
    if placements:
        side = {Kind.CONFIRMED: "lies above", Kind.REFUTED: "lies below"}.get(decided.kind, "includes")
        gains = " and ".join(f"{number(ratio.value)} where {words}" for words, ratio in placements.items())
        note = f"The interval of all pairs {side} {parameters['line']:g}; the speedup is {gains}."
    return replace(conclude(experiment, documents, decided, evidence, where), note=note)


def judge_d0_c3(experiment: Experiment, documents: Documents, tabular: Tabular) -> Judged:
    cells = experiment.parameters["bits"]
    what = "digests of the final values that differ from the first, serial, 2 and 4 threads, 2 and 3 processes"
    if same := tabular.why_not([cell for cell in cells if not tabular.runs(cell)]):
        bits = no_evidence("all modes", what, same)
    else:
        digests = {record["values_digest"] for cell in cells for record in tabular.runs(cell).values()}
        same = Verdict(Kind.CONFIRMED if len(digests) == 1 else Kind.REFUTED)
        bits = Evidence("all modes", what, whole(len(digests) - 1), "–", len(cells), same)
    large_gain = experiment.parameters.get("large_gain")
    if large_gain:
        experiment = replace(experiment, parameters=experiment.parameters | {"line": large_gain})
    speed = judge_d1_c1(experiment, documents, tabular)
    combine = by_parts if large_gain and same.kind is Kind.CONFIRMED else all_of
    claim = replace(speed, verdict=combine([same, speed.verdict]), evidence=(bits, *speed.evidence))
    if claim.verdict.kind is Kind.MIXED:
        return replace(claim, note="The speed is refuted, and only the equality with the serial table is confirmed.")
    return claim


def judge_d1_c2(experiment: Experiment, documents: Documents, tabular: Tabular) -> Judged:
    judge = Judge(experiment, tabular)
    for printed, corrected in zip(judge.parameters["printed"], judge.parameters["corrected"], strict=True):
        where = f"{printed.rpartition('-a')[2]} actions"
        if judge.missing(where, "error of 4 subsets", [printed, corrected]):
            continue
        error = judge.of("relative_error", printed)
        verdict = judge_below(error, judge.parameters["line"])
        judge.add(where, "error of 4 subsets, each with its own maximum", error, verdict, share=True)
        for what, comparison, cell in (
            ("the same by value iteration of the subsets' own equation", "subset_bias", printed),
            ("distance of the run from that solution", "subset_error", printed),
            ("error with the maximum over all actions", "relative_error", corrected),
        ):
            judge.add(where, what, judge.of(comparison, cell), BESIDE, share=True)
    return judge.judged(documents, "both tables")


def judge_d1_c3(experiment: Experiment, documents: Documents, tabular: Tabular) -> Judged:
    parameters = experiment.parameters
    verdicts, evidence = [], []
    for cost, where in parameters["costs"].items():
        single = f"agents-{cost}-1"
        for agents in parameters["agents"]:
            cell = f"agents-{cost}-{agents}"
            decides = agents == parameters["waiting_decides"] if cost == "wait" else agents <= max(2, tabular.usable_cores)
            why = tabular.why_not([cell, single])
            what = f"seconds of 1 agent / of {agents}"
            ratio = tabular.estimates.of("tabular.speedup_to_target", cell, single)
            if ratio is None:
                verdict = why or not_judged("no seed in common")
                evidence.append(no_evidence(where, what, verdict))
            else:
                verdict = why or judge_above(ratio, parameters["line"])
                what += f" ({tabular.reached(single)} and {tabular.reached(cell)} reached it)"
                evidence.append(evidence_of(where, what, ratio, verdict if decides or why else BESIDE))
                steps = tabular.estimates.of("tabular.relative_steps", cell, single)
                evidence.append(evidence_of(where, f"steps of {agents} agents together / of 1", steps, BESIDE))
            if decides:
                verdicts.append(verdict)
    return conclude(experiment, documents, all_of(verdicts), evidence)


def judge_d1_c5(experiment: Experiment, documents: Documents, tabular: Tabular) -> Judged:
    judge = Judge(experiment, tabular)
    parameters = experiment.parameters
    for cell in [*parameters["exact"], *parameters["relative"], parameters["astray"]]:
        if judge.missing(cell.removeprefix("limit-"), "||Q - Q*||", [cell]):
            continue
        where = tabular.seeds(cell)[0]["configuration"]["environment"]
        error = judge.of("absolute_error" if cell in parameters["exact"] else "relative_error", cell)
        if cell in parameters["exact"]:
            judge.add(where, "||Q - Q*||, step size 1, no chance", error, judge_below(error, parameters["exact_line"]))
        elif cell == parameters["astray"]:
            judge.add(where, "||Q - Q*|| of the largest value, step size 1 with chance", error, BESIDE, share=True)
        else:
            verdict = judge_below(error, parameters["relative_line"])
            judge.add(where, "||Q - Q*|| of the largest value, step size 1/n^0.8", error, verdict, share=True)
    return judge.judged(documents, "all tables")


_JUDGES = {
    "D0.c3": judge_d0_c3,
    "D1.c1": judge_d1_c1,
    "D1.c2": judge_d1_c2,
    "D1.c3": judge_d1_c3,
    "D1.c5": judge_d1_c5,
}


def judge_tabular_claims(experiments: dict[str, Experiment], documents: Documents, records: RecordSet) -> list[Judged]:
    return [judge(experiments[name], documents, Tabular(records)) for name, judge in _JUDGES.items()]
