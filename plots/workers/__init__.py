"""Speedup by parallel mode and worker count, and the summary of which mode is faster in which situation."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from prl.study.documents import Documents
from prl.study.planning.quick import has_large_network
from prl.study.planning.study import Study
from prl.study.planning.table import Values
from prl.report.estimates.measured import Measured
from plots.pages.grid_answer import target_estimates
from prl.report.records import RecordSet
from plots.render.blocks import Block, Figure, Heading
from plots.workers.precision import precision_blocks
from plots.workers.what_pays import NAME, what_pays_blocks
from plots.verdicts.rules import Rules

run_section = precision_blocks


def _modes_of(rules: Rules, group: str) -> Iterator[Values]:
    """The rows come from the plan, since they depend on the machine that ran it."""
    prefix = f"workers.{group}-"
    cells = [cell for name, cell in rules.records.plan["cells"].items() if name.startswith(prefix)]
    for cell in sorted(cells, key=lambda cell: (cell["workers"], cell["agreement"] != "none", cell["collect"])):
        mode = cell["collect"].replace("mpi", "MPI") + ("" if cell["agreement"] == "none" else ", all-reduce")
        if cell.get("only_with_gpu"):
            mode += ", GPU learner"
        yield {"cell": cell["name"].partition(".")[2], "name": cell["name"].removeprefix(prefix), "mode": mode}


def network_rows(rules: Rules, parameters: Values) -> Iterator[Values]:
    return _modes_of(rules, "transformer")


def large_network_rows(rules: Rules, parameters: Values) -> Iterator[Values]:
    """Only the plan of a machine with a GPU has these rows."""
    cells = [cell for name, cell in rules.records.plan["cells"].items() if has_large_network(name)]
    for cell in sorted(cells, key=lambda cell: (cell["title"], not cell["name"].endswith("-serial"), cell["name"])):
        name = cell["name"].partition(".")[2]
        mode = f"GPU, {cell['workers']} threads" if "device" in cell["options"] else name.partition("-")[2]
        yield {"cell": name, "group": cell["group"], "training": cell["title"], "mode": mode}


def sweep_rows(rules: Rules, parameters: Values) -> Iterator[Values]:
    for group, workload in parameters["workloads"].items():
        for row in _modes_of(rules, group):
            yield {**row, "group": group, "workload": workload}


def derived_estimates(study: Study, records: RecordSet) -> list[Measured]:
    return target_estimates(records)


def special_blocks(study: Study, documents: Documents, records: RecordSet) -> list[Block]:
    return what_pays_blocks(records)


def overview_section(records: RecordSet, figures: Mapping[str, Figure]) -> list[Block]:
    return [Heading(2, "What is faster in which situation"), figures[NAME]] if NAME in figures else []
