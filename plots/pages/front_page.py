"""The README's short tables, which are excerpts of the stored results."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

from plots.pages import manual
from plots.pages.standard.groups import Group, groups_of
from plots.render.blocks import Table
from plots.verdicts.material import gather

_KNOWN_LIBRARIES = ("Stable-Baselines3", "CleanRL")
_ONLY_IN_THE_REPORT = ("steps/s,", "ms,", "final return,", "verdict", "reason")
_SOURCES = {"PyTorch": "PyTorch and Ray, run here", "Ray": "PyTorch and Ray, run here", "prl": "prl, run here"}
_TITLES = {
    "speedup": "Speedup over one process",
    "convergence": "Convergence: environment steps until the return stays above -200",
    "communication": "Communication: per cent of a training iteration of distributed PPO, with 8 workers",
}


def first_training(stopwatch: Path) -> Group:
    """The first group of a stored run of the study `stopwatch`."""
    run = gather(stopwatch / "records")
    (study,) = run.only
    return groups_of(run.records, study)[0]


def document_table(table: Table) -> Table:
    """A source document's table, whose title says what was measured and whose headings say by whom."""
    short = table.without(*_ONLY_IN_THE_REPORT)
    if table.id not in _TITLES:
        return short
    sources = [column.rpartition(", ")[2] for column in short.columns]
    return replace(short, title=_TITLES[table.id], columns=tuple(_SOURCES.get(source, source) for source in sources))


def libraries_table(samples: Path) -> Table:
    """The table of trainings on one core: PPO in the best-known libraries, and the row where prl leads least."""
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
