"""The README's figure and its short tables, which are excerpts of the stored results."""

from __future__ import annotations

import math
from dataclasses import replace
from pathlib import Path

from plots.estimates.measured import Measured
from plots.pages import manual
from plots.pages.standard.groups import Group, groups_of
from plots.pages.standard.stopwatch import returns_figure
from plots.pages.standard.tables import estimate_column, held_seeds
from plots.render.blocks import Figure, Row, Table, figures_table
from plots.render.cells import unreached_cell
from plots.render.formats import number, percent, whole, with_interval
from plots.verdicts.material import gather


def _speedup(speedup: Measured) -> str:
    """An interval from 0 to infinity says nothing, and its middle would pass for a result."""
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
_KNOWN_LIBRARIES = ("Stable-Baselines3", "CleanRL")
_ONLY_IN_THE_REPORT = ("steps/s,", "ms,", "final return,", "verdict", "reason")
_SOURCES = {"PyTorch": "PyTorch and Ray, run here", "Ray": "PyTorch and Ray, run here", "prl": "prl, run here"}
_TITLES = {
    "speedup": "Speedup over one process",
    "convergence": "Convergence: environment steps until the return stays above -200",
    "communication": "Communication: per cent of a training iteration of distributed PPO, with 8 workers",
}


def first_training(stopwatch: Path) -> Group:
    """The first group of a stored run of the stopwatch."""
    run = gather(stopwatch / "records")
    (study,) = run.only
    return groups_of(run.records, study)[0]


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


def document_table(table: Table) -> Table:
    """A source document's table, whose title says what was measured and whose headings say by whom."""
    short = table.without(*_ONLY_IN_THE_REPORT)
    if table.id not in _TITLES:
        return short
    sources = [column.rpartition(", ")[2] for column in short.columns]
    return replace(short, title=_TITLES[table.id], columns=tuple(_SOURCES.get(source, source) for source in sources))


def libraries_table(samples: Path) -> Table:
    """Trainings on one core: PPO beside the best-known libraries, and the one with the smallest lead."""
    table = manual.libraries(samples)[0]
    if not isinstance(table, Table):
        raise ValueError(f"{samples} has no samples of other libraries")
    leads = {speedup.id: speedup.value for speedup in manual.library_speedups(samples)}
    trainings = {}
    for row in table.rows:
        work, library = map(str, row.cells[:2])
        if work.startswith(("PPO", "SAC")) and work.endswith(", 1 core"):
            trainings[f"{library.partition(',')[0]}: {work}"] = row
    shown = {name for name in trainings if name.startswith(_KNOWN_LIBRARIES) and ": PPO" in name}
    shown.add(min(trainings, key=leads.__getitem__))
    rows = tuple(trainings[name] for name in sorted(shown, key=leads.__getitem__, reverse=True))
    return replace(table, rows=rows).without("pairs", "prl's mode")
