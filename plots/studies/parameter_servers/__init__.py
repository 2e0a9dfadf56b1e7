"""Parameter servers of tables: document D2's claims on synchronous and asynchronous Q-learning."""

from __future__ import annotations

import math
from dataclasses import replace

from experiments.criteria.definitions import Experiment
from experiments.criteria.documents import Documents
from experiments.planning.study import Study
from plots.verdicts.controls import control_blocks
from plots.verdicts.evidence import Evidence, Judged, conclude, evidence_of, no_evidence, share_evidence
from plots.records import RecordSet
from plots.render.blocks import Block, Heading, Paragraph
from plots.verdicts.rules import Rules, judge_reached
from plots.studies import Stated
from plots.studies.parameter_servers.figures import STEP_SIZES, forms_figure, sizes_figure, synchronous_forms_figure
from plots.studies.parameter_servers.networks import networks_table
from plots.studies.parameter_servers.q_network import q_network_blocks, q_network_evidence, q_network_words
from plots.studies.parameter_servers.tables import coordination_table, server_rows, servers_table, steps_table, undone_table
from plots.studies.tabular.runs import Tabular
from plots.time_to_target import passage_table
from plots.verdicts import Kind, Verdict, all_of, any_of, by_parts, judge_above, judge_below, not_judged, not_run
from prl.statistics import Estimate

_BESIDE = not_judged("beside it")
_SEEDS_AT_LEAST = 3
_TABLES = {"limits": "random table", "lake": "FrozenLake-v1"}
_UNITS = {"changes": "changes of the table", "transitions": "transitions"}
_FORMS = {"shared": "one shared table", "merge": "merged"}


class _Judge:
    """Evidence for one claim as it is gathered; what is judged decides, what is beside it does not."""

    def __init__(self, experiment: Experiment, tabular: Tabular):
        self.parameters = experiment.parameters
        self._experiment = experiment
        self.tabular = tabular
        self.evidence: list[Evidence] = []
        self.verdicts: list[Verdict] = []

    def missing(self, where: str, what: str, cells: list[str]) -> bool:
        """Notes why there are no figures of these cells, if there are none."""
        absent = [cell for cell in cells if not self.tabular.runs(cell)]
        if absent:
            why = self.tabular.why_not(absent) or not_run("no record yet")
            self.evidence.append(no_evidence(where, what, why))
            self.verdicts.append(why)
        return bool(absent)

    def add(self, where: str, what: str, estimate: Estimate, verdict: Verdict, share: bool = False) -> None:
        self.evidence.append((share_evidence if share else evidence_of)(where, what, estimate, verdict))
        if verdict is not _BESIDE:
            self.verdicts.append(verdict)

    def of(self, comparison: str, *cells: str, **arguments: float) -> Estimate | None:
        return self.tabular.estimates.of(f"parameter_servers.{comparison}", *cells, **arguments)

    def judged(self, documents: Documents) -> Judged:
        return conclude(self._experiment, documents, all_of(self.verdicts), self.evidence)


def _above(estimate: Estimate, line: float) -> Verdict:
    return not_judged("never reached") if math.isnan(estimate.value) else judge_above(estimate, line)


def _exceptions(ratios: dict[tuple[str, str], Estimate], line: float) -> str:
    """Says where the asynchronous server won. `ratios` are by setting and unit."""
    wins = []
    for unit in _UNITS.values():
        settings = [where for (where, of), ratio in ratios.items() if of == unit and _above(ratio, line).kind is Kind.REFUTED]
        if settings:
            wins.append(f"The asynchronous server needed fewer {unit} on {' and on '.join(settings)}.")
    return " ".join(wins)


def judge_faster_per_update(experiment: Experiment, documents: Documents, tabular: Tabular) -> Judged:
    judge = _Judge(experiment, tabular)
    part, line = judge.parameters["part"], judge.parameters["line"]
    single_decides = judge.parameters.get("single_learner_decides", False)
    asynchronous = {}
    for where, (serial, average, merge) in judge.parameters["tables"].items():
        for other, name in ((serial, "a single learner"), (merge, "the asynchronous server")):
            if judge.missing(where, f"changes of the table to 5 %, {name} / averaged", [other, average]):
                continue
            for unit, words in _UNITS.items():
                ratio = judge.of(f"{unit}_ratio", other, average, part=part)
                decides = unit == "changes" if single_decides else other == merge
                judge.add(where, f"{words} to 5 %, {name} / averaged", ratio, _above(ratio, line) if decides else _BESIDE)
                if other == merge:
                    asynchronous[where, words] = ratio
    table, (serial, average, _) = next(iter(judge.parameters["tables"].items()))
    for unit, words in _UNITS.items():
        if ratio := judge.of(f"{unit}_ratio", "servers-whole-2", average, part=part):
            where = f"{table} with merge rate 1"
            judge.add(where, f"{words} to 5 %, the asynchronous server / averaged", ratio, _BESIDE)
            asynchronous[where, words] = ratio
    ratio = judge.of("changes_ratio", serial, judge.parameters["more"], part=part)
    if ratio and ratio.value > 0:  # else four workers never got there
        judge.add("4 workers", "changes of the table to 5 %, a single learner / averaged", ratio, _BESIDE)
    combine = by_parts if judge.parameters.get("may_be_mixed") and not single_decides else all_of
    return replace(judge.judged(documents), verdict=combine(judge.verdicts), note=_exceptions(asynchronous, line))


def judge_asynchronous(experiment: Experiment, documents: Documents, tabular: Tabular) -> Judged:
    judge = _Judge(experiment, tabular)
    part, line = judge.parameters["part"], judge.parameters["line"]
    average, merge = judge.parameters["synchronous"], judge.parameters["asynchronous"]
    if judge.missing("2 workers", "asynchronous / synchronous", [average, merge]):
        return judge.judged(documents)
    rows = [(merge, average, "merged / averaged"), (*judge.parameters["lake"], "merged / averaged, FrozenLake-v1")]
    rows += [(other, average, f"{other.split('-')[1]} / averaged") for other in judge.parameters["others"]]
    any_setting = judge.parameters["any_setting"]
    effects: dict[str, list[Verdict]] = {"oscillation": [], "transitions to 5 %": []}
    for other, base, what in rows:
        if not (tabular.runs(other) and tabular.runs(base)):
            continue
        decides = (other, base) == (merge, average)
        rate = judge.of("speedup", other, base)
        if rate is not None:
            verdict = (tabular.why_not([other, base]) or judge_above(rate, line)) if decides else _BESIDE
            judge.add("updates/s", what, rate, verdict)
        counts = decides or (any_setting and other in judge.parameters["fair"])
        among = 1 + len(judge.parameters["fair"]) if counts and judge.parameters["corrected"] else 1
        joint = "joint_" if among > 1 else ""
        swing = judge.of(f"{joint}oscillation_ratio", other, base)
        slower = judge.of(f"{joint}transitions_ratio", other, base, part=part)
        for (effect, verdicts), estimate in zip(effects.items(), (swing, slower), strict=True):
            verdict = any_of([_above(estimate, line)]) if any_setting else _above(estimate, line)
            verdicts += [verdict] if counts else []
            judge.evidence.append(evidence_of(effect, what + f", interval of {100 - 5 / among:g} %" * (among > 1), estimate, verdict if counts else _BESIDE))
        judge.add("error at the end", what, judge.of("error_ratio", other, base), _BESIDE)
    judge.verdicts += map(any_of if any_setting else all_of, effects.values())
    return judge.judged(documents)


def judge_convergence(experiment: Experiment, documents: Documents, tabular: Tabular) -> Judged:
    judge = _Judge(experiment, tabular)
    for cell in [*judge.parameters["falling"], *judge.parameters["broken"]]:
        group, form, size = cell.split("-")
        where = f"{_TABLES[group]}, {_FORMS[form]}, step size {STEP_SIZES[size][0]}"
        broken = cell in judge.parameters["broken"]
        if broken and not tabular.runs(cell):
            continue
        if judge.missing(where, "slope", [cell]):
            continue
        fit, error = judge.of("slope", cell), judge.of("error", cell)
        judge.add(where, "slope", fit, _BESIDE if broken else judge_below(fit, judge.parameters["slope"]))
        arrives = cell in judge.parameters["arriving"]
        verdict = judge_below(error, judge.parameters["part"]) if arrives else _BESIDE
        judge.add(where, "error at the end, of the largest value", error, verdict, share=True)
    return judge.judged(documents)


def judge_forms(experiment: Experiment, documents: Documents, tabular: Tabular) -> Judged:
    judge = _Judge(experiment, tabular)
    for where, cell in judge.parameters["forms"].items():
        if judge.missing(where, "seeds that get to 5 %", [cell]):
            continue
        share = judge.of("reached", cell, part=judge.parameters["part"])
        reached = round(share.value * share.n)
        verdict = judge_reached(reached, share.n, _SEEDS_AT_LEAST)
        judge.add(where, f"seeds that get to 5 % ({reached}/{share.n})", share, verdict, share=True)
        judge.add(where, "M updates/s", judge.of("updates_per_second", cell).scaled(1e-6), _BESIDE)
    return judge.judged(documents)


_JUDGES = {
    "D2.c1": judge_faster_per_update,
    "D2.c2": judge_asynchronous,
    "D2.c3": judge_convergence,
    "D2.c5": judge_forms,
}
_WITH_Q_NETWORK = {"D2.c1": ["dqn_steps_ratio"], "D2.c2": ["dqn_speedup", "dqn_steps_ratio", "dqn_drawdown_ratio"]}


def judge(study: Study, documents: Documents, records: RecordSet) -> list[Judged]:
    tabular = Tabular(records, study.name)
    rules = Rules(records, study.name)
    claims = {name: judge_claim(study.experiment(name), documents, tabular) for name, judge_claim in _JUDGES.items()}
    for name, comparisons in _WITH_Q_NETWORK.items():
        claim = claims[name]
        evidence = (*claim.evidence, *q_network_evidence(rules, comparisons))
        note = f"{claim.note} {q_network_words(rules, comparisons)}".strip()
        claims[name] = replace(claim, evidence=evidence, note=note)
    return list(claims.values())


def blocks(study: Study, documents: Documents, records: RecordSet, stated: Stated) -> list[Block]:
    tabular = Tabular(records, study.name)
    rules = Rules(records, study.name)
    forms, synchronous, sizes = forms_figure(tabular), synchronous_forms_figure(tabular), sizes_figure(tabular)
    names = [cell.name.partition(".")[2] for cell in study.cells if cell.group == "networks"]
    networks = [{"cell": name, "label": ", ".join(name.split("-")[1:])} for name in names]
    coordination = study.experiment("parameter_servers.coordination")
    return [
        Paragraph(
            "'Changes' counts the updates of the server's table. A synchronous update uses one transition from every "
            "worker, and an asynchronous merge uses one worker's. On average, a synchronous update moves a value as "
            "far as a single learner's does, so averaging reduces noise but not bias. 'Oscillation' is the standard "
            "deviation of log10 error about its trend. 'Lag' counts the other workers' merges since a worker last "
            "received the table. With more workers than cores, counts of updates are valid, but seconds are not."
        ),
        *(stated(study.experiment(name)) for name in ("D2.c1", "D2.c2")),
        servers_table(tabular, "servers", "D2.servers", "Servers of tables, synchronised after every update"),
        *([forms] if forms else []),
        Paragraph(
            "A worker that merges its whole table also sends stale values for the entries that it did not update. "
            "That undoes part of what other workers have learned about those entries. Sending only the updated "
            "entries avoids this."
        ),
        undone_table(tabular),
        *control_blocks(rules, "parameter_servers.table_gain", server_rows(tabular), "a single learner"),
        *q_network_blocks(rules),
        Heading(3, "D2.c5: the synchronous forms"),
        stated(study.experiment("D2.c5")),
        servers_table(tabular, "forms", "D2.forms", "Forms of a server, 16 updates of a worker between synchronisations"),
        *([synchronous] if synchronous else []),
        Heading(3, "D2.c3: step sizes"),
        stated(study.experiment("D2.c3")),
        Paragraph(
            "In theory the noise of 1/n^w falls as updates^(-w/2), and for w = 1 the bias as updates^-(1 - gamma), here "
            "updates^-0.1. A merge that lags by l others pulls back what they have merged, which slows all by 1 + eta l "
            "(`parallel/agree/server/merging_server.hpp`)."
        ),
        steps_table(tabular),
        *([sizes] if sizes else []),
        Heading(3, "D2.c4, tables: what coordination costs"),
        stated(coordination),
        coordination_table(coordination, tabular),
        Heading(3, "The asynchronous server with A2C"),
        Paragraph(
            "Here the asynchronous server holds a neural network. It lies either in shared memory, or on MPI ranks "
            "that each serve a range of the parameters. The column 'at the server' is the share of the run that "
            "worker 0 spends there. The serving ranks have no cores of their own, and a worker waits while it is "
            "served."
        ),
        networks_table(tabular),
        passage_table("D2.networks_target", "Time until 475 is held", rules, networks, 475.0),
        *control_blocks(rules, "parameter_servers.a2c_gain", networks, "one worker alone"),
    ]
