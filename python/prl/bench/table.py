"""The table of a program's benchmarks: time, speedup, rate, share of the limit and main overhead."""

from __future__ import annotations

from collections.abc import Sequence

from prl.bench.results import NOT_RUN, Result, busy_programs, has_failed, rate_units, short_name, wall_seconds, was_not_run
from prl.report.estimates.measured import as_disturbed
from prl.report.numbers import Number, duration, number, percent
from prl.report.tables import Cell, Row, Table, layout_of

_COLUMNS = (
    *("benchmark", "shortest time", "speedup", "efficiency", "spread", "best rate"),
    *("share of the limit", "time communicating", "main overhead", "remark"),
)
_OVERHEADS = ("serial", "uneven", "transfer", "synchronisation")
_LEAST_OVERHEAD = 0.005
_PREFIXES = ((1e9, "G"), (1e6, "M"), (1e3, "k"))
_GAP = 2  # between the columns of a terminal's table


def rate(value: float, unit: str = "") -> Number:
    """With the decimal prefix that suits it, as in 1.09 G steps/s."""
    for factor, prefix in _PREFIXES:
        if value >= factor:
            return number(value, scale=1 / factor, unit=f"{prefix} {unit}".strip())
    return number(value, unit=unit)


def _rates(result: Result) -> Cell:
    rates = [rate(result[unit], unit) for unit in rate_units(result)]
    return rates[0] if len(rates) == 1 else ", ".join(map(str, rates))


def _main_overhead(result: Result) -> str:
    """With its share of all threads' time. It is empty for a row that loses nothing, such as a serial one."""
    shares = {overhead: result.get(f"share_{overhead}", 0.0) for overhead in _OVERHEADS}
    largest = max(shares, key=shares.__getitem__)
    return f"{largest} {percent(shares[largest])}" if shares[largest] >= _LEAST_OVERHEAD else ""


def _row(result: Result) -> Row:
    name = short_name(result["name"])
    if has_failed(result):
        # The error itself follows all tables.
        return Row([name, "failed", *[None] * (len(_COLUMNS) - 2)])
    seconds = wall_seconds(result)
    programs = busy_programs([result])
    return Row(
        [
            name,
            duration(as_disturbed(seconds, programs) if programs else seconds),
            result.get("estimate", result.get("speedup")),
            percent(result.get("efficiency")),
            percent(result.get("spread")),
            _rates(result),
            percent(result.get("share_of_limit")),
            percent(result.get("communication")),
            _main_overhead(result),
            result.get("label", ""),
        ]
    )


def benchmark_table(program: str, summary: Sequence[Result]) -> Table:
    """The rows that this machine could run, without the columns that are empty. `summary` comes from summarise()."""
    rows = [_row(result) for result in summary if not was_not_run(result)]
    return Table(program, _COLUMNS, rows).without_empty_columns()


def not_run(summary: Sequence[Result]) -> dict[str, list[str]]:
    """The names of the rows that this machine cannot run, by their reason."""
    names: dict[str, list[str]] = {}
    for result in filter(was_not_run, summary):
        reason = result["error_message"].removeprefix(NOT_RUN)
        names.setdefault(reason, []).append(short_name(result["name"]))
    return names


def _width(table: Table) -> int:
    """The width of the table in a terminal, where only its headings may wrap."""
    layout = layout_of(table)
    widths = []
    for heading, *cells in zip(layout.headings, *layout.rows, strict=True):
        widths.append(max(len(str(text)) for text in (*str(heading).split(), *cells)))
    return sum(widths) + _GAP * (len(widths) - 1)


def fitted(table: Table, width: int) -> list[Table]:
    """The table in parts that fit this width. Each part repeats the first column."""
    others = list(table.columns[1:])

    def part(headings: Sequence[str]) -> Table:
        return table.without(*(heading for heading in others if heading not in headings))

    parts: list[list[str]] = []
    for heading in others:
        if parts and _width(part([*parts[-1], heading])) <= width:
            parts[-1].append(heading)
        else:
            parts.append([heading])
    return list(map(part, parts))
