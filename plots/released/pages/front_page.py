"""The README's figure and table of the study long_training."""

from __future__ import annotations

import math
from dataclasses import replace

from plots.estimates.measured import Measured
from plots.pages.standard.groups import Group
from plots.pages.standard.stopwatch import returns_figure
from plots.pages.standard.tables import estimate_column, held_seeds
from plots.render.blocks import Figure, Row, Table, figures_table
from plots.render.cells import unreached_cell
from plots.render.formats import number, percent, whole, with_interval


def _speedup(speedup: Measured) -> str:
    """Formats a speedup, or says 'inconclusive' if its interval reaches from 0 to infinity."""
    if speedup.low == 0 and math.isinf(speedup.high):
        return "inconclusive"
    return with_interval(speedup)


_COLUMNS = (
    estimate_column("seconds", "launch_seconds", lambda seconds: unreached_cell(seconds) or number(seconds.value)),
    estimate_column("speedup", "launch_speedup", _speedup),
    estimate_column("steps", "held_steps", lambda steps: unreached_cell(steps) or whole(steps.value)),
    estimate_column("seeds that got there", "held_share", held_seeds),
    estimate_column("time communicating", "transfer_share", lambda share: percent(share.value)),
    estimate_column("time waiting", "waiting_share", lambda share: percent(share.value)),
)
# The lines of threads, processes and MPI would lie on each other.
_DRAWN = ("serial", "threads", "all-reduce", "auto", "Stable-Baselines3")


def stopwatch_figure(group: Group) -> Figure:
    cells = tuple(cell for cell in group.cells if cell.name.partition(f"{group.name}-")[2].startswith(_DRAWN))
    return returns_figure([replace(group, cells=cells)])


def stopwatch_table(group: Group) -> Table:
    rows = []
    for cell in group.cells:
        if not cell.is_command:
            texts = [text(cell) for _, text in _COLUMNS]
            label = f"{cell.label} (o)" if cell.oversubscribed else cell.label
            rows.append(Row((label, texts[0] if cell.runs else "not run", *texts[1:])))
    return figures_table("stopwatch", group.title, ("mode", *(heading for heading, _ in _COLUMNS)), rows)
