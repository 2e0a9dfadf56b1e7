"""SAC, TRPO and multi-agent PPO by parallel mode, which the PPO report leaves to future work."""

from __future__ import annotations

from functools import partial

from experiments.criteria.documents import Documents
from experiments.planning.study import Study
from plots import mode_tables as tables
from plots.pages.standard.page import released_tables, standard_blocks
from plots.records import RecordSet
from plots.render.blocks import Block, Heading, Table
from plots.render.formats import number, whole
from plots.studies import Stated
from plots.studies.real_workloads.quantities import round_milliseconds
from plots.verdicts import not_judged
from plots.verdicts.evidence import Judged, conclude, evidence_of
from plots.verdicts.rules import Rules

_SPEEDUP = "future_work.speedup"


def _synchronisations(rules: Rules, cell: str, serial: str) -> list[str]:
    reductions = rules.estimate(cell, lambda record: record["counts"]["updates"] / record["counts"]["rounds"])
    learning = (rules.estimate(name, partial(round_milliseconds, "learn")) for name in (serial, cell))
    return [
        whole(reductions.value),
        *(number(milliseconds.value) for milliseconds in learning),
        *tables.communication(rules, cell)[2:],
        *tables.declared_speedup(rules, cell, serial),
    ]


def _learning(target: float, rules: Rules, cell: str, serial: str) -> list[str]:
    return [*tables.declared_speedup(rules, cell, serial), *tables.convergence(target, rules, cell)]


def blocks(study: Study, documents: Documents, records: RecordSet, stated: Stated) -> list[Block]:
    rules, experiment = Rules(records, study.name), study.experiment("future.modes")
    planned = {cell.name.partition(".")[2] for cell in study.cells}
    repeated: list[Table] = []
    targets = {cell.group: cell.target_return for cell in study.cells if cell.target_return is not None}
    for group, target in targets.items():
        labels = {f"{group}-{mode}": label for mode, label in experiment.parameters["modes"].items()}
        cells = [cell for cell in labels if cell in planned]
        repeated += [
            tables.mode_table(
                rules,
                f"future.{group}",
                f"{group.upper()}: speedup, and steps and seconds until a return of {target:g} is held",
                f"parallel mode|speedup|95 % interval|{tables.CONVERGENCE}",
                [([labels[cell]], [cell, f"{group}-serial"]) for cell in cells],
                partial(_learning, target),
            ),
            tables.mode_table(
                rules,
                f"future.{group}-bytes",
                f"{group.upper()}: bytes a round between workers, and shares of worker 0's time",
                f"parallel mode|{tables.COMMUNICATION}",
                [([labels[cell]], [cell]) for cell in cells if not cell.endswith("serial")],
                tables.communication,
            ),
        ]
    cost = study.experiment("future.synchronisations")
    special = [
        Heading(3, "What TRPO's extra all-reduces cost"),
        stated(cost),
        tables.mode_table(
            rules,
            cost.id,
            "All-reduce between 2 MPI ranks, for each round",
            "algorithm|all-reduces|serial learning, ms|learning, ms|gradients|transfer|waiting|speedup|95 % interval",
            [([name], cells) for name, cells in cost.parameters["rows"].items()],
            _synchronisations,
        ),
    ]
    return [*standard_blocks(study, records, special), stated(experiment), released_tables(*repeated)]


def judge(study: Study, documents: Documents, records: RecordSet) -> list[Judged]:
    rules, judged = Rules(records, study.name), []
    for experiment in map(study.experiment, ("D4.f4", "D4.f5")):
        pairs = {
            name: [f"{group}-all-reduce", f"{group}-serial"] for name, group in experiment.parameters["groups"].items()
        }
        absent = rules.why_not([cell for pair in pairs.values() for cell in pair])
        verdict = absent or not_judged("measured; the document claims nothing")
        evidence = [
            evidence_of(name, "speedup of all-reduce on 2 ranks", rules.estimates.of(_SPEEDUP, *pair), verdict)
            for name, pair in pairs.items()
        ]
        judged.append(conclude(experiment, documents, verdict, evidence))
    return judged
