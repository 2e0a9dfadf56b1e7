"""The report's section on the grid, which times the same parallel modes on four tasks.

Speedups that are predicted from stored steps to a target go only into the exported files.
"""

from __future__ import annotations

from dataclasses import replace

from experiments.freeze import amendment_entries
from prl.study.planning.quick import GRID_STUDY, STOPWATCH_STUDY, is_quick
from prl.report.estimates.measured import Measured
from prl.report.estimates.to_target import Ranking, ranking_of
from plots.pages.grid import BASIC_MODES, Grid, controls_table, grid_caveats, grid_of, grid_table, grids_figure
from plots.pages.grid_losses import grid_loss_blocks
from plots.pages.grid_speeds import speed_blocks
from plots.pages.grid_summary import communication_table, convergence_table, short_answer, steps_tables
from plots.pages.not_run import without_empty_rows
from plots.pages.scaling_curve import curve_answer
from plots.pages.standard.table_data import data_table, estimate_fields
from plots.pages.stopwatch import STOPWATCH
from prl.report.records import RecordSet
from plots.render.blocks import Block, Bullets, Details, FilesOnly, Heading, Paragraph, Row, Table, figures_table
from plots.render.formats import with_interval
from plots.render.text import literal

GRID_TITLE = "The same parallel modes on four tasks"
NO_GRID = Paragraph("The five modes were not measured side by side in this run. The quick profile measures them.")
_WHAT_COUNTS = "The shares are those of worker 0, without the time that it waits for others."
_THREADS = "The gradients that all-reduce threads exchange in their shared memory are not counted."


def _rankings(grid: Grid, records: RecordSet) -> dict[str, Ranking]:
    rankings = {}
    for task, serial in grid.serial_speeds.items():
        speedups = [by_task[task] for by_task in grid.speedups.values() if task in by_task]
        rankings[task] = ranking_of(records, serial.subject, speedups)
    return rankings


def target_estimates(records: RecordSet) -> list[Measured]:
    """The estimates that are predicted from stored steps to a target, for estimates.json."""
    grid = grid_of(records)
    estimates = []
    for ranking in _rankings(grid, records).values() if grid else ():
        for row in ranking.rows.values():
            if row.factor:
                estimates += [row.factor, row.to_target]
    return estimates


def answer_blocks(records: RecordSet, brief: bool = False) -> list[Block]:
    """The short answer and the three tables with their notes. The list is empty for records without the grid.

    The `brief` form leaves the folded notes and the communication of the variants to the grid's own page.
    """
    grid = grid_of(records)
    if grid is None:
        return []
    return [
        short_answer(grid, records),
        *(block for block in speed_blocks(grid, records) if not (brief and isinstance(block, Details))),
        Heading(2, "Convergence"),
        convergence_table(grid, records),
        *steps_tables(grid, records),
        STOPWATCH,
        Heading(2, "Communication"),
        communication_table(grid, records, BASIC_MODES if brief else grid.modes),
        Paragraph(_WHAT_COUNTS if brief else f"{_WHAT_COUNTS} {_THREADS}"),
    ]


def screen_blocks(records: RecordSet) -> list[Block]:
    """The terminal's form of answer_blocks(), without intervals, notes or the communication of the modes' variants."""
    records = records.as_measured(GRID_STUDY)
    grid = grid_of(records)
    if grid is None:
        return [NO_GRID]
    sentences = [*short_answer(grid, records).items, *(paragraph.text for paragraph in curve_answer(records))]
    return [
        Paragraph(" ".join(sentences)),
        *(block for block in speed_blocks(grid, records, has_intervals=False) if not isinstance(block, Heading)),
        *without_empty_rows([convergence_table(grid, records), communication_table(grid, records, BASIC_MODES)]),
    ]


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
    """The grid's amendments, and the table of predicted speedups, which is saved but not shown.

    A quick run with the stopwatch was planned after all those amendments, so none of them was chosen with its data.
    """
    files = FilesOnly("", (_target_table(grid, records),))
    if is_quick(records.plan) and any(name.startswith(f"{STOPWATCH_STUDY}.") for name in records.plan["cells"]):
        return [files]
    entries = [entry for entry in amendment_entries() if f"{GRID_STUDY}.grid" in entry.get("of", ())]
    changes = Bullets(tuple(f"{entry['earlier']} {entry['reason']}" for entry in entries))
    return [Details("Amendments: what was changed in the grid after data was seen", (changes,)), files]


def grid_page(records: RecordSet) -> list[Block]:
    """All results of the grid, for the profiles that have several pages. The list is empty without the grid."""
    grid = grid_of(records)
    if grid is None:
        return []
    speedups = grid_table(grid, "grid", f"Speedup over the serial run with {grid.workers} workers", with_serial=False)
    return [
        Heading(1, GRID_TITLE),
        *answer_blocks(records),
        Heading(2, "The speedups and their intervals"),
        grids_figure("grid", {"this run": grid}),
        Details("The speedups as a table", (speedups,)),
        *controls_table(grid, records),
        *grid_caveats(grid, records),
        *grid_loss_blocks(grid, records),
        *grid_appendix(grid, records),
    ]
