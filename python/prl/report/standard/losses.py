"""Why a configuration's speedup is below the ideal (prl/losses.py)."""

from __future__ import annotations

from prl.losses import CAUSE_NAMES, LOSS_NAMES, actors_wait_for_each_other, largest_cause, remedy, waiting_side
from prl.report.estimates.losses import agreed_loss, has_losses, losses_in
from prl.report.standard.groups import Cell, Group
from prl.thread_traits import ACTORS, LEARNER

_WAITING = {LEARNER: "the learner, for the actors", ACTORS: "the actors, for the learner"}


def ideal(cell: Cell) -> int | None:
    return losses_in(cell.estimates).ideal if has_losses(cell.estimates) else None


def _is_timed_quietly(cell: Cell) -> bool:
    return has_losses(cell.estimates) and not cell.estimates["speedup"].is_disturbed


def largest(group: Group, cell: Cell) -> dict[str, float]:
    """The largest overhead with its size, and the second one too unless the paired runs agree on the first."""
    if not _is_timed_quietly(cell):
        return {}
    losses = losses_in(cell.estimates)
    first, second, *_ = sorted(losses.sizes, key=losses.sizes.__getitem__, reverse=True)
    found = {CAUSE_NAMES[largest_cause(losses, list(cell.runs.values()))]: losses.sizes[first]}
    if not agreed_loss(group.records, cell.estimates):
        found[LOSS_NAMES[second]] = losses.sizes[second]
    return found


def who_waits(cell: Cell) -> str:
    if not _is_timed_quietly(cell):
        return ""
    runs = list(cell.runs.values())
    if actors_wait_for_each_other(runs):
        return "all, for the slowest actor"
    return _WAITING.get(waiting_side(runs), "")


def remedy_for(cell: Cell) -> str:
    """The options that reduce the largest overhead, or ''."""
    if not _is_timed_quietly(cell):
        return ""
    runs = list(cell.runs.values())
    return remedy(largest_cause(losses_in(cell.estimates), runs), runs)


def limited(group: Group, preferred: Cell | None = None) -> Cell | None:
    """The row whose overhead the answer names: the `preferred` one, or else that with the highest sound speedup."""
    sound = [cell for cell in group.with_losses if not (cell.oversubscribed or cell.estimates["speedup"].faults)]
    cell = (
        preferred if preferred in sound else max(sound, key=lambda cell: cell.estimates["speedup"].value, default=None)
    )
    return cell if cell and cell.estimates["speedup"].value < losses_in(cell.estimates).ideal else None
