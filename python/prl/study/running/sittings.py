"""Finds the finished runs that must be repeated, so that both runs of a speedup's pair come from one sitting.

A sitting is one call of `prl reproduce`. A pass is one replicate of the cells that are compared with each other.

Each old record stays until its repeat has finished. A run that fails causes no repeats, and repeats that --budget or
--only exclude wait for a later call. Groups with `shared_launch` and the built-in studies keep their finished runs.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from pathlib import Path

from prl.study.planning.configuration import STOPWATCH
from prl.study.planning.placeholders import fill
from prl.study.planning.runs import Run, Stage
from prl.study.running.freshness import read_measurement


def compared_cells(stages: Sequence[Stage]) -> list[set[str]]:
    """A set for each timed group that shows speedups. Groups that share a baseline share a set."""
    sets: list[set[str]] = []
    for stage in stages:
        cells = [run.cell for run in stage.runs]
        if stage.shared_launch or not any(cell.timed and {"speedup", STOPWATCH} & {*cell.shows} for cell in cells):
            continue
        names = {cell.name for cell in cells}
        names |= {fill(cell.baseline, {"workers": cell.workers}) for cell in cells if cell.baseline}
        linked = [other for other in sets if other & names]
        sets = [other for other in sets if other not in linked]
        sets.append(names.union(*linked))
    return sets


def to_repeat(runs: Iterable[Run], folder: Path, sitting: str, joined: bool = False) -> dict[Run, float]:
    """The runs of a pass to repeat, oldest first, with their seconds. `joined`: this sitting adds a run to it."""
    finished = [run for run in runs if (folder / run.record).is_file()]
    records = {run: read_measurement(folder / run.record, run.record_kind) for run in finished}
    sittings = {run: record.get("sitting", "") for run, record in records.items()}
    if len(set(sittings.values())) == 1 and not joined:
        return {}
    earlier = sorted((run for run in finished if sittings[run] != sitting), key=sittings.__getitem__)
    return {run: records[run].get("wall_seconds", run.estimate_seconds) for run in earlier}


def expected_repeats(stages: Sequence[Stage], due: set[str], folder: Path) -> dict[Run, float]:
    """The finished runs that will be repeated if all due runs succeed, with their seconds."""
    repeats: dict[Run, float] = {}
    for cells in compared_cells(stages):
        runs = [run for stage in stages for run in stage.runs if run.cell.name in cells]
        for replicate in {run.replicate for run in runs}:
            whole = [run for run in runs if run.replicate == replicate]
            finished = [run for run in whole if run.record not in due]
            repeats |= to_repeat(finished, folder, "next", joined=finished != whole)
    return repeats
