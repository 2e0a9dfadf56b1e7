"""The check's outcome as a table: for a terminal, and as Markdown for a pull request."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, replace
from statistics import median

from benchmarks.regress.batches import Batches
from benchmarks.regress.counts import CountRow
from benchmarks.regress.decision import Comparison, smallest_visible_slowdown
from benchmarks.regress.intended import Intention, reason_for
from benchmarks.regress.verdicts import (
    ACCEPTED,
    FAILED,
    FASTER,
    GONE,
    NEW,
    NOT_RUN,
    NOT_SLOWER,
    SAME_CODE,
    SAME_DIGEST,
    SLOWER,
    UNDECIDED,
    Finding,
)
from benchmarks.table import time_text
from plots.render.blocks import Paragraph, Row, Table
from plots.render.formats import NOTHING, number
from plots.render.markdown import render_markdown
from prl.statistics import Estimate
from prl.text_table import text_table

UNCONFIRMED = "slower once, not again"
_ALWAYS_COUNTED = (SLOWER, FASTER, UNDECIDED, NEW, GONE, FAILED)
_UNREMARKABLE = (NOT_SLOWER, SAME_CODE, SAME_DIGEST)
_ORDER = (SLOWER, FAILED, ACCEPTED, UNCONFIRMED, UNDECIDED, GONE, FASTER, NEW, NOT_RUN, *_UNREMARKABLE)


@dataclass(frozen=True)
class Outcome:
    """Everything that a report says. `notes` stand above the tables, one line each."""

    batches: Batches | None
    threshold: float
    counts: Sequence[CountRow]
    counted: int
    notes: Sequence[str]
    findings: Sequence[Finding] = ()  # of all rows but those that were timed
    intended: Sequence[Intention] = ()
    strict: bool = False  # whether an undecided row is red

    @property
    def rows(self) -> list[Finding]:
        """The final verdict on every row, the worst first."""
        rows = []
        for row in [*_timed_findings(self.batches or Batches({}, {}), self.threshold), *self.findings]:
            rows.append(self._with_acceptance(row) if row.verdict in (SLOWER, UNDECIDED) else row)
        return sorted(rows, key=lambda row: _ORDER.index(row.verdict))

    def _with_acceptance(self, row: Finding) -> Finding:
        entries = [entry for entry in self.intended if entry.kind == ACCEPTED and entry.covers(row.name)]
        # An entry without a limit must not hide what another entry's limit refuses.
        entries = [entry for entry in entries if entry.at_most is not None] or entries
        if reason := reason_for(row.name, ACCEPTED, (entry for entry in entries if entry.allows(row.ratio))):
            return replace(row, verdict=ACCEPTED, detail=f"{row.detail}: {reason}")
        return replace(row, detail=f"{row.detail}, above the accepted {entries[-1].at_most:g} %") if entries else row

    def named(self, verdict: str) -> list[str]:
        return [row.name for row in self.rows if row.verdict == verdict]

    @property
    def red(self) -> bool:
        return self.has_regression or (self.strict and bool(self.named(UNDECIDED)))

    @property
    def has_regression(self) -> bool:
        return bool(self.slower) or any(row.red for row in self.counts)

    @property
    def slower(self) -> list[str]:
        return self.named(SLOWER)


def change_text(ratio: Estimate) -> str:
    """A ratio as a change in per cent."""
    return f"{100 * (ratio.value - 1):+.1f} %"


def interval_text(ratio: Estimate) -> str:
    if math.isnan(ratio.low):
        return ""
    return f"[{100 * (ratio.low - 1):+.1f}, {100 * (ratio.high - 1):+.1f}]"


def verdict_of(name: str, comparison: Comparison, batches: Batches, threshold: float) -> str:
    if name in batches.regressions:
        return SLOWER
    if comparison.slower_than(threshold):
        return UNCONFIRMED
    if name not in batches.cleared and comparison.ratio.high > 1 + threshold:
        return UNDECIDED
    return FASTER if comparison.faster_than(threshold) else ""


def _timed_findings(batches: Batches, threshold: float) -> list[Finding]:
    findings = list(batches.unpaired)
    for name, comparison in batches.comparisons.items():
        verdict = verdict_of(name, comparison, batches, threshold) or NOT_SLOWER
        if verdict == UNCONFIRMED:
            again = batches.again.get(name)
            verdict = UNDECIDED if again is None or again.ratio.high > 1 + threshold else NOT_SLOWER
        findings.append(Finding(name, verdict, change_text(comparison.ratio), comparison.ratio.value))
    return findings


def _times(batches: Batches, threshold: float, accepted: Sequence[str]) -> list[tuple[str, ...]]:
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
                ACCEPTED if name in accepted else verdict_of(name, comparison, batches, threshold) or NOT_SLOWER,
            )
        )
    return sorted(rows, key=lambda row: _ORDER.index(row[-1]))


_TIME_HEADER = ("benchmark", "base", "head", "change", "interval (%)", "change in second batch", "verdict")
_COUNT_HEADER = ("count", "base", "head", "verdict")


def _count(value: float | None) -> str:
    if value is None:
        return NOTHING
    return f"{value:,.0f}" if value == int(value) else number(value, 4)


def _counts(rows: Sequence[CountRow]) -> list[tuple[str, ...]]:
    return [(r.name, _count(r.base), _count(r.head), f"{r.remark}{' (regression)' if r.red else ''}") for r in rows]


def _status(outcome: Outcome) -> str:
    if outcome.has_regression:
        return "REGRESSION"
    if outcome.named(FAILED):
        return "FAILED"
    if outcome.red:
        return "UNDECIDED, which fails a strict check"
    return UNDECIDED if outcome.named(UNDECIDED) else "no regression"


def _sensitivity(outcome: Outcome) -> str:
    """A sentence on the smallest slowdown that the timings could have shown, or '' without pairs of timings."""
    timed = outcome.batches.first.values() if outcome.batches else ()
    visible = [smallest_visible_slowdown(pairs, outcome.threshold) for pairs in timed if pairs and len(pairs[0]) == 2]
    if not visible:
        return ""
    sentence = f". The timings could have shown a slowdown of about {math.ceil(100 * median(visible))} %"
    if len(visible) > 1:
        sentence += f" in a typical row, and {math.ceil(100 * max(visible))} % in the noisiest"
    return f"{sentence}. That includes the threshold of {100 * outcome.threshold:g} %."


def headline(outcome: Outcome) -> str:
    """The report's first line: how many rows got each verdict, and how sensitive the timings were."""
    rows = Counter(row.verdict for row in outcome.rows)
    rows["with a changed count"] = sum(row.red for row in outcome.counts)
    always = ", ".join(f"{rows[verdict]} {verdict}" for verdict in _ALWAYS_COUNTED)
    others = ", ".join(f"{count} {verdict}" for verdict, count in rows.items() if count and verdict not in _ALWAYS_COUNTED)
    return f"{_status(outcome)}: {always}" + (f"; {others}" if others else "") + _sensitivity(outcome)


def summary(outcome: Outcome) -> str:
    """One line that names the rows to look at."""
    parts = []
    slower = []
    if outcome.batches:
        slower = [name for name in outcome.slower if name in outcome.batches.regressions]
        limit = f"{100 * outcome.threshold:g} %"
        if slower:
            parts.append(f"slower by more than {limit}: {', '.join(slower)}")
        elif not outcome.batches.comparisons:
            parts.append(f"nothing was timed, so it is unknown whether head is slower by more than {limit}")
        elif not (outcome.slower or outcome.batches.regressions or outcome.named(UNDECIDED)):
            parts.append(f"nothing was found to be slower by more than {limit}")
    elif outcome.findings:
        parts.append("nothing was timed")
    if undecided := outcome.named(UNDECIDED):
        parts.append(f"a regression is neither shown nor excluded in {', '.join(undecided)}")
    if costlier := [name for name in outcome.slower if name not in slower]:
        parts.append(f"worse than the base: {', '.join(costlier)}")
    parts += [f"{verdict}: {', '.join(outcome.named(verdict))}" for verdict in (FAILED, ACCEPTED) if outcome.named(verdict)]
    if outcome.counted:
        red = [row.name for row in outcome.counts if row.red]
        parts.append(f"counts changed: {', '.join(red)}" if red else f"{outcome.counted} counts as they should be")
    return f"{_status(outcome)}: {'; '.join(parts) or 'nothing was timed'}"


def _other_rows(outcome: Outcome) -> list[tuple[str, ...]]:
    timed = outcome.batches.comparisons if outcome.batches else {}
    rows: list[tuple[str, ...]] = []
    for row in outcome.rows:
        learned_otherwise = row.name.startswith("learning/") and row.verdict == NOT_SLOWER
        remarkable = row.name not in timed and row.verdict not in _UNREMARKABLE
        if remarkable or learned_otherwise or row.verdict == ACCEPTED:
            rows.append((row.name, row.verdict, row.detail))
    return rows


def _tables(outcome: Outcome) -> list[tuple[str, Sequence[str], list[tuple[str, ...]], range]]:
    """Title, header, rows and the columns of numbers, of each table that has rows."""
    times = _times(outcome.batches, outcome.threshold, outcome.named(ACCEPTED)) if outcome.batches else []
    tables = (
        ("Time of an iteration", _TIME_HEADER, times, range(1, 6)),
        ("Counts that differ", _COUNT_HEADER, _counts(outcome.counts), range(1, 3)),
        ("Other findings", ("row", "verdict", "why"), _other_rows(outcome), range(0)),
    )
    return [(title, header, rows, right) for title, header, rows, right in tables if rows]


def as_text(outcome: Outcome) -> str:
    blocks = [text_table([header, *rows], right) for _, header, rows, right in _tables(outcome)]
    return "\n\n".join([*blocks, "\n".join([*outcome.notes, summary(outcome)])])


def _table(title: str, header: Sequence[str], rows: Sequence[Sequence[str]], right: range) -> Table:
    made = tuple(Row(tuple(row), strong=SLOWER in row or FAILED in row or row[-1].endswith("(regression)")) for row in rows)
    return Table("make regress", title, tuple(header), made, frozenset(right))


def as_markdown(outcome: Outcome) -> str:
    blocks: list[Paragraph | Table] = [Paragraph(f"**{headline(outcome)}**"), Paragraph(summary(outcome))]
    blocks += [_table(*table) for table in _tables(outcome)]
    blocks += [Paragraph(note) for note in outcome.notes]
    return render_markdown(blocks)
