"""Each speedup in the quick profile's grid as a share of the most that its parallel mode could gain.

The serial run collects for the share c of its time. With W rollout workers, L threads that learn and C cores, the two
stages take at least

  collection = c / min(W, C)        learning = (1 - c) / min(L, C)

of that time. Where they take turns, the limit is Amdahl's law (Amdahl, AFIPS 1967): 1 / (collection + learning). Where
they overlap, it is 1 / max(collection, learning, 1 / C).
"""

from __future__ import annotations

from plots.pages.grid import grid_of
from plots.pages.grid_amdahl import amdahl_limits
from prl.report.records import Record, RecordSet
from plots.render.blocks import Row, Table, figures_table
from plots.render.formats import NOTHING, inline, number, percent, percent_interval
from plots.render.text import literal
from prl.statistics import Estimate

_COLLECTION = "share of collection in the serial run's time"


def speedup_limit(configuration: Record, collection_share: float, cores: int) -> float:
    """The highest possible speedup of a record's `configuration` over a serial run of the same work."""
    workers = configuration["workers"]
    learners = workers if configuration["agreement"] == "all-reduce" else configuration["learner_threads"]
    collection = collection_share / min(workers, cores)
    learning = (1 - collection_share) / min(learners, cores)
    if configuration["schedule"] == "lock-step":
        return float(1 / (collection + learning))
    return float(1 / max(collection, learning, 1 / cores))


def share_text(share: Estimate) -> str:
    text = inline(percent(share.value), percent_interval(share))
    return f"{text} (above the limit)" if round(share.value, 2) > 1 else text


def _kind_of_mode(configuration: Record) -> str:
    """A label that is shared by all parallel modes with the same speedup limit."""
    if configuration["schedule"] != "lock-step":
        return "a pipeline with one worker" if configuration["workers"] == 1 else "pipelined and asynchronous threads"
    if configuration["agreement"] == "all-reduce":
        return "all-reduce"
    return "learner threads" if configuration["learner_threads"] > 1 else "rollout workers"


def _table(name: str, title: str, heading: str, tasks: list[str], cells: dict[str, dict[str, str]]) -> Table:
    rows = [Row((label, *(by_task.get(task, NOTHING) for task in tasks))) for label, by_task in cells.items()]
    return figures_table(name, title, (heading, *map(literal, tasks)), rows)


def mode_limit_tables(records: RecordSet) -> list[Table]:
    """A table of the limits and one of the shares, or none if the records have no grid."""
    grid = grid_of(records)
    if grid is None:
        return []
    serial_phases = amdahl_limits(grid, records)
    limits: dict[str, dict[str, str]] = {_COLLECTION: {}}
    shares: dict[str, dict[str, str]] = {}
    for mode, by_task in grid.speedups.items():
        for task, speedup in by_task.items():
            configuration = next(iter(records.runs[speedup.subject].values()))["configuration"]
            if configuration.get("device", "cpu") != "cpu":
                # The cores set no limit to a learner on a GPU.
                continue
            collection_share = serial_phases[task].collection_share.value
            limit = speedup_limit(configuration, collection_share, records.usable_cores)
            limits[_COLLECTION][task] = percent(collection_share)
            limits.setdefault(f"limit of {_kind_of_mode(configuration)}", {})[task] = number(limit)
            shares.setdefault(grid.label(mode), {})[task] = share_text(speedup.scaled(1 / limit))
    tasks = list(grid.serial_speeds)
    setting = f"{grid.workers} workers on {records.usable_cores} cores"
    return [
        _table("mode_limits", f"The highest speedup that {setting} could reach", "quantity", tasks, limits),
        _table("mode_shares", "Each mode's measured speedup as a share of its limit", "parallel mode", tasks, shares),
    ]
