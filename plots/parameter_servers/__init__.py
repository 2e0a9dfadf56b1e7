"""Parameter servers of tables: document D2's claims on synchronous and asynchronous Q-learning."""

from __future__ import annotations

import math
from dataclasses import replace
from itertools import product

from prl.study.definitions import Experiment
from prl.study.documents import Documents
from prl.study.planning.study import Study
from plots.verdicts.controls import control_table
from plots.verdicts.evidence import Evidence, Judged, evidence_of, no_evidence
from prl.report.records import RecordSet
from plots.render.blocks import Block
from plots.verdicts.rules import BESIDE, Rules, judge_reached
from plots.parameter_servers.figures import STEP_SIZES, forms_figure, sizes_figure, synchronous_forms_figure
from plots.parameter_servers.tables import gain_table, server_rows
from plots.tabular.claims import Judge
from plots.tabular.runs import Tabular
from plots.verdicts import Kind, Verdict, all_of, any_of, by_parts, judge_above, judge_below, not_judged
from prl.statistics import Estimate

_SEEDS_AT_LEAST = 3
_TABLES = {"limits": "random table", "lake": "FrozenLake-v1"}
_UNITS = {"changes": "changes of the table", "transitions": "transitions"}
_FORMS = {"shared": "one shared table", "merge": "merged"}
_MERGE_RATES = {"dqn-merge": "1/2", "dqn-whole": "1"}
_QUANTITIES = {"dqn_speedup": "steps/s", "dqn_steps_ratio": "steps to the target", "dqn_drawdown_ratio": "drawdown"}


def _above(estimate: Estimate, line: float) -> Verdict:
    return not_judged("never reached") if math.isnan(estimate.value) else judge_above(estimate, line)


def _exceptions(ratios: dict[tuple[str, str], Estimate], line: float) -> str:
    """Says where the asynchronous server won. `ratios` are by setting and unit."""
    wins = []
    for unit in _UNITS.values():
        settings = [where for (where, of), ratio in ratios.items() if of == unit and _above(ratio, line).kind is Kind.REFUTED]
        if settings:
            wins.append(f"fewer {unit} on {' and on '.join(settings)}")
    return f"The asynchronous server needed {', and '.join(wins)}." if wins else ""


def _scope_note(tabular: Tabular) -> str:
    """Names the setting that D2.c2 is judged in, and what the runs beside that setting show."""
    def has_outcome(subject: str, baseline: str, kind: Kind) -> bool:
        ratio = tabular.estimates.of("parameter_servers.speedup", subject, baseline)
        return bool(ratio and not ratio.oversubscribed and judge_above(ratio, 1.0).kind is kind)

    note = "The verdict holds for a merge after every update"
    if all(has_outcome(server, "servers-serial", Kind.REFUTED) for server in ("servers-average-2", "servers-merge-2")):
        note += ", where both servers are slower than a single learner"
    if has_outcome("forms-average", "forms-merge", Kind.CONFIRMED):
        note += "; with 16 updates between merges, the synchronous server is faster"
    return f"{note}."


def judge_faster_per_update(experiment: Experiment, documents: Documents, tabular: Tabular) -> Judged:
    judge = Judge(experiment, tabular)
    part, line = judge.parameters["part"], judge.parameters["line"]
    single_decides = judge.parameters.get("single_learner_decides", False)
    asynchronous = {}
    for where, (serial, average, merge) in judge.parameters["tables"].items():
        for other, name in ((serial, "a single learner"), (merge, "the asynchronous server")):
            if judge.missing(where, f"changes of the table to an error of 5 %, {name} / averaged", [other, average]):
                continue
            for unit, words in _UNITS.items():
                ratio = judge.of(f"{unit}_ratio", other, average, part=part)
                decides = unit == "changes" if single_decides else other == merge
                judge.add(where, f"{words} to an error of 5 %, {name} / averaged", ratio, _above(ratio, line) if decides else BESIDE)
                if other == merge:
                    asynchronous[where, words] = ratio
    table, (serial, average, _) = next(iter(judge.parameters["tables"].items()))
    variants = {
        ("servers-whole-2", average): f"{table} with merge rate 1",
        ("servers-stale-2", average): f"{table} with stale tables",
        ("servers-lake-stale-2", "servers-lake-average-2"): "FrozenLake-v1 with stale tables",
    }
    for (cells, where), (unit, words) in product(variants.items(), _UNITS.items()):
        if ratio := judge.of(f"{unit}_ratio", *cells, part=part):
            judge.add(where, f"{words} to an error of 5 %, the asynchronous server / averaged", ratio, BESIDE)
            asynchronous[where, words] = ratio
    ratio = judge.of("changes_ratio", serial, judge.parameters["more"], part=part)
    if ratio and ratio.value > 0:  # else four workers never got there
        judge.add("4 workers", "changes of the table to an error of 5 %, a single learner / averaged", ratio, BESIDE)
    combine = by_parts if judge.parameters.get("may_be_mixed") and not single_decides else all_of
    return replace(judge.judged(documents), verdict=combine(judge.verdicts), note=_exceptions(asynchronous, line))


def judge_asynchronous(experiment: Experiment, documents: Documents, tabular: Tabular) -> Judged:
    judge = Judge(experiment, tabular)
    part, line = judge.parameters["part"], judge.parameters["line"]
    average, merge = judge.parameters["synchronous"], judge.parameters["asynchronous"]
    if judge.missing("2 workers", "asynchronous / synchronous", [average, merge]):
        return judge.judged(documents)
    rows = [(merge, average, "random MDP", "merged"), (*judge.parameters["lake"], "FrozenLake-v1", "merged")]
    rows += [(other, average, "random MDP", other.split("-")[1]) for other in judge.parameters["others"]]
    any_setting = judge.parameters["any_setting"]
    effects: dict[str, list[Verdict]] = {"oscillation": [], "transitions to 5 %": []}
    for other, base, where, form in rows:
        if not (tabular.runs(other) and tabular.runs(base)):
            continue
        decides = (other, base) == (merge, average)
        rate = judge.of("speedup", other, base)
        if rate is not None:
            verdict = (tabular.why_not([other, base]) or judge_above(rate, line)) if decides else BESIDE
            judge.add(where, f"updates/s, {form} / averaged", rate, verdict)
        counts = decides or (any_setting and other in judge.parameters["fair"])
        among = 1 + len(judge.parameters["fair"]) if counts and judge.parameters["corrected"] else 1
        joint = "joint_" if among > 1 else ""
        swing = judge.of(f"{joint}oscillation_ratio", other, base)
        slower = judge.of(f"{joint}transitions_ratio", other, base, part=part)
        for (effect, verdicts), estimate in zip(effects.items(), (swing, slower), strict=True):
            verdict = any_of([_above(estimate, line)]) if any_setting else _above(estimate, line)
            verdicts += [verdict] if counts else []
            what = f"{effect}, {form} / averaged" + (f", interval of {100 - 5 / among:g} %" if among > 1 else "")
            judge.evidence.append(evidence_of(where, what, estimate, verdict if counts else BESIDE))
        judge.add(where, f"error at the end, {form} / averaged", judge.of("error_ratio", other, base), BESIDE)
    judge.verdicts += map(any_of if any_setting else all_of, effects.values())
    return replace(judge.judged(documents), note=_scope_note(tabular))


def judge_convergence(experiment: Experiment, documents: Documents, tabular: Tabular) -> Judged:
    judge = Judge(experiment, tabular)
    for cell in [*judge.parameters["falling"], *judge.parameters["broken"]]:
        group, form, size = cell.split("-")
        where = f"{_TABLES[group]}, {_FORMS[form]}, step size {STEP_SIZES[size][0]}"
        broken = cell in judge.parameters["broken"]
        if broken and not tabular.runs(cell):
            continue
        if judge.missing(where, "slope of log error over log updates", [cell]):
            continue
        fit, error = judge.of("slope", cell), judge.of("error", cell)
        judge.add(where, "slope of log error over log updates", fit, BESIDE if broken else judge_below(fit, judge.parameters["slope"]))
        arrives = cell in judge.parameters["arriving"]
        verdict = judge_below(error, judge.parameters["part"]) if arrives else BESIDE
        judge.add(where, "error at the end, of the largest value", error, verdict, share=True)
    return judge.judged(documents)


def judge_forms(experiment: Experiment, documents: Documents, tabular: Tabular) -> Judged:
    judge = Judge(experiment, tabular)
    for where, cell in judge.parameters["forms"].items():
        if judge.missing(where, "seeds that get to an error of 5 %", [cell]):
            continue
        share = judge.of("reached", cell, part=judge.parameters["part"])
        reached = round(share.value * share.n)
        verdict = judge_reached(reached, share.n, _SEEDS_AT_LEAST)
        judge.add(where, f"seeds that get to an error of 5 % ({reached}/{share.n})", share, verdict, share=True)
        judge.add(where, "M updates/s", judge.of("updates_per_second", cell).scaled(1e-6), BESIDE)
    return judge.judged(documents)


def q_network_evidence(rules: Rules, comparisons: list[str]) -> list[Evidence]:
    if why := rules.why_not(["dqn-merge", "dqn-average"]):
        return [no_evidence("Q network", "asynchronous / synchronous", why)]
    evidence = []
    for cell, rate in _MERGE_RATES.items():
        for comparison in comparisons:
            where = f"Q network, merge rate {rate}"
            what = f"{_QUANTITIES[comparison]}, asynchronous / synchronous"
            evidence.append(rules.evidence(where, what, f"parameter_servers.{comparison}", [cell], BESIDE, BESIDE))
    return evidence


def judge(study: Study, documents: Documents, records: RecordSet) -> list[Judged]:
    tabular = Tabular(records, study.name)

    def with_q_network(claim: Judged, *comparisons: str) -> Judged:
        beside = q_network_evidence(Rules(records, study.name), list(comparisons))
        return replace(claim, evidence=(*claim.evidence, *beside))

    convergence = judge_faster_per_update(study.experiment("D2.c1"), documents, tabular)
    speed = judge_asynchronous(study.experiment("D2.c2"), documents, tabular)
    return [
        with_q_network(convergence, "dqn_steps_ratio"),
        with_q_network(speed, "dqn_speedup", "dqn_steps_ratio", "dqn_drawdown_ratio"),
        judge_convergence(study.experiment("D2.c3"), documents, tabular),
        judge_forms(study.experiment("D2.c5"), documents, tabular),
    ]


def special_blocks(study: Study, documents: Documents, records: RecordSet) -> list[Block | None]:
    tabular = Tabular(records, study.name)
    rules = Rules(records, study.name)
    return [
        forms_figure(tabular),
        synchronous_forms_figure(tabular),
        sizes_figure(tabular),
        control_table(rules, "parameter_servers.table_gain", server_rows(tabular), "a single learner"),
        gain_table(rules, "dqn_gain", "D2.q_network"),
        gain_table(rules, "a2c_gain", "D2.networks_target"),
    ]
