"""A source document's table in its own rows and columns, with what was measured here beside each figure."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace

from prl.report.estimates.measured import faults_of
from plots.pages.verdict_table import reason_cell
from plots.render.blocks import Block, Row, Table
from plots.render.cells import WithBounds, says_nothing, unreached_cell
from plots.render.formats import NOTHING, with_interval
from plots.verdicts import Kind, Verdict
from plots.verdicts.evidence import Judged
from prl.statistics import Estimate

Cells = dict[str, str | Verdict]  # one row's cells, by column heading


@dataclass(frozen=True)
class Answered:
    """A table, and one sentence that gives its answer."""

    heading: str
    answer: str
    table: Table
    # The verdict on each of the document's figures, by its quantity and its row.
    figures: dict[tuple[str, str], Verdict] = field(default_factory=dict)
    notes: tuple[Block, ...] = ()  # shown after the table
    drawing: str = ""  # the name of the study's figure that goes with it
    omits: tuple[str, ...] = ()  # prefixes of the columns that the overview page omits and the CSV file keeps
    finding: str = ""  # a sentence that says what the table shows
    limit: str = ""  # the main limit of that finding
    regime: str = ""  # the kind of step cost in its timings
    fitted: tuple[str, ...] = ()  # each row's speedup by Amdahl's law, fitted to the document's own figures
    with_real_steps: tuple[str, ...] = ()  # a further row for the README's form of the table, without emulated steps

    def with_fit(self, table: Table) -> Table:
        """A form of the table for a page, with the fitted speedups beside the reported ones."""
        if not self.fitted:
            return table
        last = len(table.columns)
        rows = tuple(replace(row, cells=(*row.cells, fit)) for row, fit in zip(table.rows, self.fitted, strict=True))
        columns = (*table.columns, "speedup, Amdahl's law fitted to the reported")
        wider = replace(table, columns=columns, rows=rows, numeric=table.numeric | {last}, data=table.data or table)
        order = list(range(last))
        order.insert(table.columns.index("speedup, reported") + 1, last)
        return wider.with_columns(order)


def brief(verdict: Verdict) -> Verdict:
    """Drops the reason from a verdict of 'not run'. That reason can be long, and the study's page has it."""
    return Verdict(Kind.NOT_RUN) if verdict.kind is Kind.NOT_RUN else verdict


def verdict_cells(verdict: Verdict, clause: str = "") -> Cells:
    """The verdict and its reason. A `clause` takes the place of the verdict's own reason."""
    explained = Judged("", "", replace(verdict, reason=clause or verdict.reason), "", ())
    return {"verdict": replace(brief(verdict), words=verdict.kind.value), "reason": reason_cell(explained)}


def document_table(name: str, title: str, rows: Sequence[Cells], texts: int = 1) -> Table:
    """Builds a table whose first `texts` columns are labels. Another program's column is left out if it is empty."""
    ours = [heading for heading in rows[0] if "prl" in heading]
    kept = [key for key in rows[0] if key in (*ours, "reason") or any(row[key] != NOTHING for row in rows)]
    measured = [heading for heading in rows[0] if "prl" in heading or "Ray" in heading]
    filled = [Row(tuple(row[key] for key in kept), any(row[key] != NOTHING for key in measured)) for row in rows]
    inline = [index for index, key in enumerate(kept) if any(isinstance(row[key], WithBounds) for row in rows)]
    numeric = range(texts, kept.index("verdict"))
    return Table(name, title, tuple(kept), tuple(filled), frozenset(numeric), frozenset(inline))


def sound(estimate: Estimate | None) -> Estimate | None:
    """The estimate if a sentence may quote it, or None if it fails a check, missed its target or says nothing."""
    is_unusable = estimate is None or faults_of(estimate) or unreached_cell(estimate) or says_nothing(estimate)
    return None if is_unusable else estimate


def answer_sentence(
    reported: str, results: Mapping[str, Estimate | None], show: Callable[[Estimate], str] = with_interval
) -> str:
    """A sentence that begins with `reported` and lists the valid results, each after the words in its key."""
    parts = [f"{words} {show(estimate)}" for words, estimate in results.items() if estimate and sound(estimate)]
    return f"{reported} {' and '.join(parts) or 'there is no valid measurement'}."
