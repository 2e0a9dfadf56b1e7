"""The check's outcome as a table: for a terminal, and as Markdown for a pull request."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from benchmarks.regress.batches import Batches
from benchmarks.regress.counts import CountRow
from benchmarks.regress.decision import Comparison
from benchmarks.table import time_text
from plots.render.blocks import Paragraph, Row, Table
from plots.render.formats import NOTHING, number
from plots.render.markdown import render_markdown
from prl.statistics import Estimate
from prl.text_table import text_table

SLOWER = "slower"
UNCONFIRMED = "slower once, not again"
FASTER = "faster"
_ORDER = {SLOWER: 0, UNCONFIRMED: 1, FASTER: 2, "": 3}


@dataclass(frozen=True)
class Outcome:
    """Everything that a report says. `notes` stand above the tables, one line each."""

    batches: Batches | None
    threshold: float
    counts: Sequence[CountRow]
    counted: int
    notes: Sequence[str]

    @property
    def red(self) -> bool:
        return bool(self.slower) or any(row.red for row in self.counts)

    @property
    def slower(self) -> list[str]:
        return self.batches.regressions if self.batches else []


def change_text(ratio: Estimate) -> str:
    """A ratio as a change in per cent."""
    return f"{100 * (ratio.value - 1):+.1f} %"


def interval_text(ratio: Estimate) -> str:
    return f"[{100 * (ratio.low - 1):+.1f}, {100 * (ratio.high - 1):+.1f}]"


def verdict_of(name: str, comparison: Comparison, batches: Batches, threshold: float) -> str:
    if name in batches.regressions:
        return SLOWER
    if comparison.slower_than(threshold):
        return UNCONFIRMED
    return FASTER if comparison.faster_than(threshold) else ""


def _times(batches: Batches, threshold: float) -> list[tuple[str, ...]]:
    rows = []
    for name, comparison in batches.comparisons.items():
        again = batches.again.get(name)
        rows.append(
            (
                name,
                time_text(comparison.base_seconds),
                time_text(comparison.head_seconds),
                change_text(comparison.ratio),
                interval_text(comparison.ratio),
                f"{change_text(again.ratio)} {interval_text(again.ratio)}" if again else "",
                verdict_of(name, comparison, batches, threshold),
            )
        )
    return sorted(rows, key=lambda row: _ORDER[row[-1]])


_TIME_HEADER = ("benchmark", "base", "head", "change", "interval (%)", "again", "")
_COUNT_HEADER = ("count", "base", "head", "")


def _count(value: float | None) -> str:
    if value is None:
        return NOTHING
    return f"{value:,.0f}" if value == int(value) else number(value, 4)


def _counts(rows: Sequence[CountRow]) -> list[tuple[str, ...]]:
    return [(r.name, _count(r.base), _count(r.head), f"{r.remark}{' (regression)' if r.red else ''}") for r in rows]


def summary(outcome: Outcome) -> str:
    """One line: what there is to know."""
    parts = []
    if outcome.batches:
        slower = outcome.slower
        limit = f"{100 * outcome.threshold:g} %"
        parts.append(
            f"slower by more than {limit}: {', '.join(slower)}" if slower else f"nothing was found to be slower by more than {limit}"
        )
    if outcome.counted:
        red = [row.name for row in outcome.counts if row.red]
        parts.append(f"counts changed: {', '.join(red)}" if red else f"{outcome.counted} counts as they should be")
    return f"{'REGRESSION' if outcome.red else 'no regression'}: {'; '.join(parts)}"


def as_text(outcome: Outcome) -> str:
    blocks = []
    if outcome.batches:
        blocks.append(text_table([_TIME_HEADER, *_times(outcome.batches, outcome.threshold)], range(1, 6)))
    if outcome.counts:
        blocks.append(text_table([_COUNT_HEADER, *_counts(outcome.counts)], range(1, 3)))
    return "\n\n".join([*blocks, "\n".join([*outcome.notes, summary(outcome)])])


def _table(title: str, header: Sequence[str], rows: Sequence[Sequence[str]], right: range) -> Table:
    made = tuple(Row(tuple(row), strong=SLOWER == row[-1] or "regression" in row[-1]) for row in rows)
    return Table("make regress", title, tuple(header), made, frozenset(right))


def as_markdown(outcome: Outcome) -> str:
    blocks: list[Paragraph | Table] = [Paragraph(f"**{summary(outcome)}**")]
    if outcome.batches:
        blocks.append(
            _table("Time of an iteration", _TIME_HEADER, _times(outcome.batches, outcome.threshold), range(1, 6))
        )
    if outcome.counts:
        blocks.append(_table("Counts that differ", _COUNT_HEADER, _counts(outcome.counts), range(1, 3)))
    blocks += [Paragraph(note) for note in outcome.notes]
    return render_markdown(blocks)
