"""Speedup by parallel mode and worker count, and the summary of which mode is faster in which situation."""

from __future__ import annotations

from experiments.criteria.documents import Documents
from experiments.planning.study import Study
from plots.estimates.pairing import pairs_of
from plots.mode_tables import declared_speedup
from plots.pages.standard.page import released_tables, standard_blocks
from plots.records import RecordSet
from plots.render.blocks import Block, Row, Table
from plots.render.formats import NOTHING, whole
from plots.studies import Stated
from plots.studies.workers.what_pays import what_pays_blocks
from plots.verdicts.evidence import Judged
from plots.verdicts.rules import Rules, steps_per_second


def sweep_table(study: Study, records: RecordSet) -> Table:
    """The rows come from the plan, since they depend on the machine that ran it."""
    rules, rows = Rules(records, study.name), []
    for group, workload in study.experiment("workers.sweep").parameters["workloads"].items():
        cells = [cell for name, cell in records.plan["cells"].items() if name.startswith(f"{study.name}.{group}-")]
        for cell in sorted(cells, key=lambda cell: (cell["workers"], cell["agreement"] != "none", cell["collect"])):
            name, serial = cell["name"].partition(".")[2], f"{group}-serial"
            mode = cell["collect"].replace("mpi", "MPI") + ("" if cell["agreement"] == "none" else ", all-reduce")
            known = (workload, mode + (" (oversubscribed)" if rules.oversubscribed(name) else ""), str(cell["workers"]))
            if why := rules.why_not([name, serial]):
                rows.append(Row((*known, *[NOTHING] * 3, str(why)), measured=False))
                continue
            speed = whole(rules.estimate(name, steps_per_second).value)
            pairs = pairs_of(rules.runs(name), rules.runs(serial))
            rows.append(Row((*known, speed, *declared_speedup(rules, name, serial), str(len(pairs)))))
    columns = ("environment", "parallel mode", "workers", "steps/s", "speedup", "95 % interval", "n")
    title = "Speedup over the serial run in the first rounds of training"
    return Table("workers.sweep", title, columns, tuple(rows), frozenset(range(2, 7)))


def blocks(study: Study, documents: Documents, records: RecordSet, stated: Stated) -> list[Block]:
    sweep = [stated(study.experiment("workers.sweep")), released_tables(sweep_table(study, records))]
    return [*standard_blocks(study, records, what_pays_blocks(records)), *sweep]


def judge(study: Study, documents: Documents, records: RecordSet) -> list[Judged]:
    return []
