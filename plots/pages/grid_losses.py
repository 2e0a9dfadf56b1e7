"""The overheads that keep each speedup of the quick profile below the ideal."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from prl.study.quantities import LOSS_QUANTITIES
from prl.study.planning.quick import GRID_STUDY
from prl.report.estimates.estimates import Estimates
from prl.report.estimates.losses import LOSS_COMPARISONS, ByComparison, agreed_loss, has_losses, losses_in
from prl.report.estimates.measured import Measured
from prl.report.figures.loss_bars import loss_figure
from plots.pages.grid import Grid, csv_label
from plots.pages.grid_amdahl import amdahl_limits
from plots.pages.standard import losses
from plots.pages.standard.groups import Cell, groups_of
from plots.pages.standard.table_data import COMPARISONS_BY_TABLE, data_table, estimate_fields
from plots.pages.standard.tables import Column, estimate_column
from prl.report.records import RecordSet
from plots.render.blocks import Block, Details, Figure, Heading, Paragraph, Row, Table
from plots.render.formats import hundredths_with_interval, percent
from plots.render.text import literal
from prl.losses import CAUSE_NAMES, LOSS_NAMES, largest_cause

_Cells = dict[tuple[str, str], Cell]  # by task and mode

LOSSES_TITLE = "Why the speedups are below the ideal"
_REMAINDER = (
    "Slower work is the ideal speedup minus the measured speedup and the other overheads. Its interval is "
    "estimated separately, from each pair of runs, and is widened where necessary to include the value shown."
)


def loss_estimates(records: RecordSet, speedup: Measured) -> ByComparison:
    study = records.study_of(speedup.subject)
    estimates = {}
    for comparison in LOSS_COMPARISONS:
        if estimate := Estimates(records).of(f"{study}.{comparison}", speedup.subject, speedup.baseline):
            estimates[comparison] = estimate
    return estimates


def main_loss(records: RecordSet, speedup: Measured) -> str:
    """Returns the name of a speedup's largest overhead, or '' if the pairs of timings disagree about it."""
    estimates = loss_estimates(records, speedup)
    if not agreed_loss(records, estimates):
        return ""
    return CAUSE_NAMES[largest_cause(losses_in(estimates), list(records.runs[speedup.subject].values()))]


def largest_losses(records: RecordSet, speedup: Measured) -> str:
    """Returns a text with a speedup's largest overheads and their sizes, or '' if its records have none."""
    estimates = loss_estimates(records, speedup)
    if not has_losses(estimates):
        return ""
    runs = list(records.runs[speedup.subject].values())
    return losses.with_sizes(losses_in(estimates), runs, bool(agreed_loss(records, estimates)))


def _table(name: str, title: str, cells: _Cells, columns: Sequence[Column]) -> Table:
    rows = []
    data = []
    for (task, mode), cell in cells.items():
        rows.append(Row((literal(f"{task}: {mode}"), *(text(cell) for _, text in columns))))
        fields: dict[str, object] = {"task": task, "mode": csv_label(mode), "workers": cell.workers}
        for comparison in COMPARISONS_BY_TABLE[name]:
            fields |= estimate_fields(comparison, cell.estimates.get(comparison))
        data.append(fields | losses.diagnosis(cell))
    headings = ("task and parallel mode", *(heading for heading, _ in columns))
    table = Table(name, title, headings, tuple(rows), frozenset(range(1, len(headings))))
    return replace(losses.with_text_columns(table), data=data_table(data))


def _sizes_table(cells: _Cells) -> Table:
    columns = [column for column in losses.SIZE_COLUMNS if column[0] not in LOSS_NAMES.values()]
    for loss, comparison in LOSS_QUANTITIES.items():
        columns.append(estimate_column(LOSS_NAMES[loss], comparison, hundredths_with_interval))
    table = _table("loss_sizes", "Each speedup and its overheads, which add up to the ideal", cells, columns)
    return replace(table, with_intervals=frozenset(map(table.columns.index, LOSS_NAMES.values())))


def _cells(grid: Grid, records: RecordSet) -> _Cells:
    known = {cell.name: cell for group in groups_of(records, GRID_STUDY) for cell in group.with_losses}
    cells: _Cells = {}
    for task in grid.serial_speeds:
        for mode, by_task in grid.speedups.items():
            if task in by_task and (cell := known.get(by_task[task].subject)):
                cells[task, grid.label(mode)] = cell
    return cells


def grid_loss_figure(grid: Grid, records: RecordSet) -> Figure | None:
    """Draws the overheads of each task and mode. Returns None if the records have no `accounting`."""
    limits = amdahl_limits(grid, records)
    panels: dict[str, dict[str, ByComparison]] = {}
    for (task, mode), cell in _cells(grid, records).items():
        share = limits[task].collection_share.value
        title = f"{task}\n{percent(share)} collection"
        panels.setdefault(title, {})[mode] = cell.estimates
    if not panels:
        return None
    cores = "1 core" if records.usable_cores == 1 else f"{records.usable_cores} cores"
    pairs = min(bar["speedup"].n for bars in panels.values() for bar in bars.values())
    basis = f"{grid.workers} workers on {cores}, without added delays"
    setting = (
        f"There are at least {pairs} timings for each bar. "
        "The percentage is the share of the serial run's time that goes to collecting experience."
    )
    if any("SAC" in task for task in panels):
        setting += " SAC has 64x64 networks and batches of 64."
    return loss_figure("losses", panels, "the serial run", setting, basis)


def grid_loss_blocks(grid: Grid, records: RecordSet) -> list[Block]:
    figure = grid_loss_figure(grid, records)
    if figure is None:
        return []
    cells = _cells(grid, records)
    largest = _table("losses", "The largest overhead of each task and mode", cells, losses.LARGEST_COLUMNS)
    return [
        Heading(2, LOSSES_TITLE),
        figure,
        Paragraph(losses.METHOD),
        Details("The largest overheads", (largest,)),
        Details("The sizes of all overheads", (_sizes_table(cells), Paragraph(_REMAINDER))),
    ]
