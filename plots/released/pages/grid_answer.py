"""The figure and the table of the speedups to a target that stored steps predict."""

from __future__ import annotations

from dataclasses import replace

from plots.estimates.measured import Measured
from plots.pages.grid import Grid, grid_of, grids_figure
from plots.pages.grid_answer import _rankings, _target_table
from plots.records import RecordSet
from plots.render.blocks import Block, Figure


def target_figure(grid: Grid, records: RecordSet) -> Figure:
    rankings = _rankings(grid, records)
    speedups: dict[str, dict[str, Measured]] = {}
    for mode, by_task in grid.speedups.items():
        for task, speedup in by_task.items():
            if row := rankings[task].rows.get(speedup.subject):
                speedups.setdefault(mode, {})[task] = row.to_target
    return grids_figure("to-target", {"to the target, predicted with stored steps": replace(grid, speedups=speedups)})


def target_blocks(records: RecordSet) -> list[Block]:
    grid = grid_of(records)
    return [target_figure(grid, records), _target_table(grid, records)] if grid else []
