"""Document D3's two architectures, a central parameter server and gossip (D3.c2)."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from functools import partial

from prl.study.definitions import Experiment
from prl.study.documents import Documents
from prl.study.planning.study import Study
from prl.report.figures.interval_figure import interval_figure, labelled_estimates
from plots.pages.mode_names import with_usual_names
from prl.report.records import RecordSet
from plots.render.blocks import Block
from plots.gossip.figures import bytes_figure, mixing_figure, seconds_figure
from plots.gossip.mixing import mixing_table
from plots.gossip.pairs import pairs_table
from plots.gossip.traffic import includes_normaliser
from plots.verdicts import NOT_RECORDED, Kind, Verdict, all_of, judge_below, not_run
from plots.verdicts.controls import control_table
from plots.verdicts.evidence import Evidence, Judged, conclude, no_evidence
from plots.verdicts.rules import BESIDE, UNPAIRED, Rules, held_rows
from prl.statistics import Estimate


def special_blocks(study: Study, documents: Documents, records: RecordSet) -> Iterator[Block | None]:
    rules = Rules(records, study.name)
    claim, mixing, pairs = map(study.experiment, ("D3.c2", "gossip.mixing", "gossip.pairs"))
    control = "workers that never synchronise"
    gains = control_table(rules, "gossip.gain", claim.parameters["rows"], control)
    gain = f"speedup in steps to the target over {control}\n(95 % intervals, widened to hold for all rows at once)"
    rows = [(with_usual_names(label, claim.id), estimate) for label, estimate in labelled_estimates(gains)]
    for figure in interval_figure("gossip-gain", gain, rows, mark=1):
        yield replace(figure, caption="A speedup above 1 means fewer steps.", description="Speedup by strategy.")
    yield from (gains, bytes_figure(claim, rules))
    yield from (mixing_table(mixing, rules), mixing_figure(mixing, rules))
    yield from (pairs_table(pairs, rules), seconds_figure(pairs, rules))


def derived_estimates(study: Study, records: RecordSet) -> list[Estimate]:
    table = mixing_table(study.experiment("gossip.mixing"), Rules(records, study.name))
    return [estimate for _, estimate in labelled_estimates(table)]


def _together(rules: Rules, claim: Experiment) -> tuple[Verdict, Evidence]:
    parameters, what = claim.parameters, "disagreement relative to independent workers"
    cells = [parameters["gossip"], parameters["apart"]]
    if not rules.why_not(cells) and any(includes_normaliser(record) for cell in cells for record in rules.seeds(cell)):
        why = not_run("not recorded for the weights alone")
        return Verdict(Kind.INCONCLUSIVE, f"disagreement {NOT_RECORDED}"), no_evidence("gossip, ring", what, why)
    smaller = partial(judge_below, line=parameters["ratio_line"])
    evidence = rules.evidence("gossip, ring", what, "gossip.disagreement_ratio", cells, smaller)
    return evidence.verdict, evidence


def judge(study: Study, documents: Documents, records: RecordSet) -> list[Judged]:
    rules, claim = Rules(records, family=study.name), study.experiment("D3.c2")
    parameters = claim.parameters
    verdicts, evidence = held_rows(rules, parameters, [parameters["server"], parameters["gossip"]])
    together, disagreement = _together(rules, claim)
    evidence.append(disagreement)
    for row in parameters["speeds"]:
        cells = [row["cell"], row["other"]]
        evidence.append(rules.evidence(row["label"], "steps/s, ratio", "gossip.speedup", cells, BESIDE, UNPAIRED))
    return [conclude(claim, documents, all_of([*verdicts, together]), evidence)]
