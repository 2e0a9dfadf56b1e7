"""Every figure of the documents' tables beside its measurement and verdict, from the studies' `document_figures`."""

from __future__ import annotations

from collections.abc import Iterable

from prl.study.definitions import Experiment
from prl.study.documents import Documents
from prl.study.planning.study import Study
from prl.report.estimates.declared import built_in_studies
from prl.report.records import RecordSet
from plots.render.blocks import Row, Table
from plots import own_function


def figure_rows(
    studies: Iterable[Study], experiments: dict[str, Experiment], documents: Documents, records: RecordSet
) -> list[Row]:
    """A figure that stands in two tables gets one row."""
    by_figure: dict[object, Row] = {}
    for document_figures in filter(None, (own_function(study, "document_figures") for study in studies)):
        for row in document_figures(experiments, documents, records):
            by_figure.setdefault(row.cells[1], row)
    return list(by_figure.values())


def summary_table(experiments: dict[str, Experiment], documents: Documents, records: RecordSet) -> Table:
    rows = figure_rows(built_in_studies().values(), experiments, documents, records)
    columns = ("table", "figure", "document", "measured", "95 % interval", "n", "verdict", "decided by")
    return Table("summary", "Document and measurement", columns, tuple(rows), frozenset({2, 3, 4, 5}))
