"""The grid's section of a report. What stored steps predict stands on no page, and goes only to the released files."""

from __future__ import annotations

from dataclasses import replace

from experiments.freeze import amendment_entries
from experiments.planning.quick import GRID_STUDY
from plots.estimates.measured import Measured
from plots.estimates.to_target import Ranking, ranking_of
from plots.pages.grid import Grid, controls_table, grid_caveats, grid_of, grid_table, grids_figure
from plots.pages.grid_losses import grid_loss_blocks
from plots.pages.grid_speeds import speed_blocks
from plots.pages.standard.table_data import data_table, estimate_fields
from plots.records import RecordSet
from plots.render.blocks import Block, Bullets, Details, FilesOnly, Heading, Row, Table, figures_table
from plots.render.formats import with_interval
from plots.render.text import literal

GRID_TITLE = "The same parallel modes on four tasks"


def _rankings(grid: Grid, records: RecordSet) -> dict[str, Ranking]:
    rankings = {}
    for task, serial in grid.serial_speeds.items():
        speedups = [by_task[task] for by_task in grid.speedups.values() if task in by_task]
        rankings[task] = ranking_of(records, serial.subject, speedups)
    return rankings


def target_estimates(records: RecordSet) -> list[Measured]:
    """The estimates that rest on stored steps, for estimates.json."""
    grid = grid_of(records)
    estimates = []
    for ranking in _rankings(grid, records).values() if grid else ():
        for row in ranking.rows.values():
            if row.factor:
                estimates += [row.factor, row.to_target]
    return estimates


def answer_blocks(records: RecordSet) -> list[Block]:
    """The table of steps/s with its notes. The list is empty for records without the grid."""
    grid = grid_of(records)
    return speed_blocks(grid, records) if grid else []


def _rank(ranking: Ranking, cell: str) -> str:
    if cell not in ranking.rows:
        return "not ranked"
    if not ranking.winner:
        return "too few timings"
    if cell == ranking.winner:
        return "recommended"
    return "tied" if cell in ranking.tied else "beaten"


def _target_table(grid: Grid, records: RecordSet) -> Table:
    rows = []
    data = []
    for task, ranking in _rankings(grid, records).items():
        for mode, by_task in grid.speedups.items():
            if task not in by_task:
                continue
            speedup = by_task[task]
            ranked = ranking.rows.get(speedup.subject)
            if ranked:
                rows.append(Row((literal(f"{task}: {grid.label(mode)}"), with_interval(ranked.to_target))))
            fields: dict[str, object] = {"task": task, "mode": mode, "rank": _rank(ranking, speedup.subject)}
            fields |= estimate_fields("speedup_to_target", ranked.to_target if ranked else None)
            fields |= estimate_fields("speedup", speedup)
            data.append(fields | estimate_fields("stored_steps_factor", ranked.factor if ranked else None))
    title = "Speedup to the target, predicted with stored steps"
    table = figures_table("to_target", title, ("task and parallel mode", "speedup to the target"), rows)
    return replace(table, data=data_table(data))


def grid_appendix(grid: Grid, records: RecordSet) -> list[Block]:
    """The grid's amendments, and the table that only its files have."""
    entries = [entry for entry in amendment_entries() if f"{GRID_STUDY}.grid" in entry.get("of", ())]
    changes = Bullets(tuple(f"{entry['earlier']} {entry['reason']}" for entry in entries))
    return [
        Details("Amendments: what was changed in the grid after data was seen", (changes,)),
        FilesOnly("", (_target_table(grid, records),)),
    ]


def grid_page(records: RecordSet) -> list[Block]:
    """All results of the grid, for the profiles that have several pages. The list is empty without the grid."""
    grid = grid_of(records)
    if grid is None:
        return []
    speedups = grid_table(grid, "grid", f"Speedup over the serial run with {grid.workers} workers")
    return [
        Heading(1, GRID_TITLE),
        *speed_blocks(grid, records),
        Heading(2, "The speedups and their intervals"),
        grids_figure("grid", {"this run": grid}),
        Details("The speedups as a table", (speedups,)),
        *controls_table(grid, records),
        *grid_caveats(grid, records),
        *grid_loss_blocks(grid, records),
        *grid_appendix(grid, records),
    ]
