"""What can make figures misleading: the seeds, lengths, resets, step times and warnings of the runs."""

from __future__ import annotations

import re
from collections.abc import Mapping
from statistics import median

from prl.records import Record
from prl.study.quantities import SAME_WORK
from prl.study.running.unsound import disturbed_by

Runs = Mapping[int, Record]  # by replicate

# With a mean this far above the median, a third of the environments' time goes to the slow steps' excess.
_UNEVEN_MEAN = 1.5
# Rare slow steps move the mean less, but each of them holds up all synchronous workers.
_UNEVEN_MEAN_WITH_TAIL = 1.2
_LONG_TAIL = 5.0
# Interrupts alone give the cheapest steps a high mean and a long tail.
_SHORTEST_MEAN_SECONDS = 5e-6
_SHORTEST_TAIL_SECONDS = 1e-4
_NUMBER = re.compile(r"-?\b\d[\d.,e+-]*")


def seeds_of(runs: Runs) -> set[int]:
    return {run.get("configuration", {}).get("seed", replicate) for replicate, run in runs.items()}


def _training_steps(record: Record) -> int:
    """All that the run learned from. Only the curve counts the warm-up."""
    on_curve = [point.get("steps", 0) for point in record.get("curve", ())[-1:]]
    return int(max([record.get("counts", {}).get("environment_steps", 0), *on_curve]))


def typical_steps(runs: Runs) -> float:
    return median(map(_training_steps, runs.values()))


def differ_in_length(first: Runs, second: Runs) -> bool:
    """Whole rounds make equal lengths differ a little, which does not count."""
    shorter, longer = sorted(map(typical_steps, (first, second)))
    return longer > SAME_WORK * shorter


def _lacks_resets(record: Record) -> bool:
    """Whether the timed rounds hold less than a long run's share of resets, where a reset may take time."""
    configuration = record.get("configuration", {})
    resets = record.get("accounting", {}).get("resets", record.get("counts", {}).get("episodes"))
    is_in_python = record.get("simulator", "").startswith("Python")
    if resets is None or not (is_in_python or configuration.get("reset_cost", "none") != "none"):
        return False
    # Environments that start together reset together, so a timing must outlast the first episode of each.
    needed = 1 if configuration.get("stagger_resets") else configuration.get("environments", 1)
    return bool(resets < needed)


def lack_resets(runs: Runs) -> bool:
    """Whether at least half of the runs do."""
    return 2 * sum(map(_lacks_resets, runs.values())) >= len(runs)


def are_uneven(step_seconds: Record | None) -> bool:
    """`step_seconds` is the distribution of step times in a record or a profile."""
    if not step_seconds or not step_seconds.get("median"):
        return False
    has_long_tail = step_seconds.get("p99", 0.0) > max(_LONG_TAIL * step_seconds["median"], _SHORTEST_TAIL_SECONDS)
    limit = _UNEVEN_MEAN_WITH_TAIL if has_long_tail else _UNEVEN_MEAN
    return bool(step_seconds["mean"] > max(limit * step_seconds["median"], _SHORTEST_MEAN_SECONDS))


def _has_uneven_steps(record: Record) -> bool:
    """A step also takes long when its thread loses the core, which says nothing about the environment."""
    step_seconds = record.get("accounting", {}).get("step_seconds")
    if not are_uneven(step_seconds) or record.get("oversubscribed"):
        return False
    if "other_load" in record:
        return not disturbed_by(record)
    # The load of a short run is unknown, and a few interruptions can double its mean.
    return bool(step_seconds["p99"] > step_seconds["mean"])


def uneven_step_seconds(runs: Runs) -> Record:
    """The step times of one run with uneven ones. It is empty unless most runs have such."""
    uneven = [run["accounting"]["step_seconds"] for run in runs.values() if _has_uneven_steps(run)]
    return dict(uneven[0]) if 2 * len(uneven) > len(runs) else {}


def distinct_warnings(runs_by_cell: Mapping[str, Runs]) -> dict[str, list[str]]:
    """The cells that gave each warning. The first wording stands for all that differ from it only in their numbers.

    The warning of oversubscription is left out, because tables mark those rows.
    """
    wordings: dict[str, str] = {}
    cells: dict[str, list[str]] = {}
    for cell, runs in runs_by_cell.items():
        for warning in (str(warning) for run in runs.values() for warning in run.get("warnings") or ()):
            if not warning.endswith("no verdict on scaling"):
                wording = wordings.setdefault(_NUMBER.sub("0", warning), warning)
                cells.setdefault(wording, []).append(cell)
    return {wording: list(dict.fromkeys(names)) for wording, names in cells.items()}
