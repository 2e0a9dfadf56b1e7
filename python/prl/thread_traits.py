"""What the threads' times in a record's `accounting` say about a run.

A packed run keeps these traits in place of its threads, so more cores take no more room.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from statistics import fmean

from prl.records import Record

LEARNER = "learner"
ACTORS = "actors"
# The parts of a thread's time that make each kind of work.
_WORK = {
    "steps": ("environments", "resets"),
    "inference": ("inference",),
    "learning": ("gradients", "optimiser", "other"),
}


@dataclass(frozen=True)
class ThreadTraits:
    waiting_side: str  # LEARNER or ACTORS, whose threads wait longer on average; empty unless the run has both
    actors_wait_much: bool
    has_straggler: bool
    mostly_steps: bool
    slowest_worker: int | None = None  # Earlier releases did not pack it.
    hand_over_share: float = 0.0


def work_seconds(record: Record) -> dict[str, float]:
    """The seconds that all threads together spent on steps, on inference and on learning."""
    threads = record["accounting"]["threads"]
    return {kind: sum(thread[part] for thread in threads for part in parts) for kind, parts in _WORK.items()}


def _waiting_side(learner_waits: Sequence[float], actor_waits: Sequence[float]) -> str:
    if not learner_waits or not actor_waits:
        return ""
    return LEARNER if fmean(learner_waits) > fmean(actor_waits) else ACTORS


def _stepping_seconds(accounting: Record) -> list[float]:
    actors = [thread for thread in accounting["threads"] if thread["role"] in ("actor", "both")]
    return [thread["environments"] + thread["resets"] for thread in actors]


def _has_straggler(accounting: Record) -> bool:
    """Whether the workers' totals explain most of the uneven work. Longer rollouts would not average that out."""
    totals = _stepping_seconds(accounting)
    idle_seconds = len(totals) * max(totals, default=0.0) - sum(totals)
    uneven_seconds = accounting["shares"]["uneven"] * accounting["ideal_speedup"] * accounting["window_seconds"]
    return bool(2 * idle_seconds > uneven_seconds)


def _slowest_worker(record: Record) -> int | None:
    """The workers' own times are preferred, because the order of a pool's threads differs between runs."""
    workers = (record.get("seconds") or {}).get("workers", ())
    seconds = [worker["collect"] for worker in workers] or _stepping_seconds(record["accounting"])
    return seconds.index(max(seconds)) if seconds else None


def traits_of(record: Record) -> ThreadTraits:
    """The traits of a record that has `accounting`, whether it is packed or not."""
    accounting = record["accounting"]
    if "traits" in accounting:
        return ThreadTraits(**accounting["traits"])
    learner_waits = [thread["waiting"] for thread in accounting["threads"] if thread["role"] == "learner"]
    actor_waits = [thread["waiting"] for thread in accounting["threads"] if thread["role"] == "actor"]
    work = work_seconds(record)
    return ThreadTraits(
        waiting_side=_waiting_side(learner_waits, actor_waits),
        # Two actors never wait longer than an idle learner, so half of its time counts as much.
        actors_wait_much=2 * sum(actor_waits) > sum(learner_waits),
        has_straggler=_has_straggler(accounting),
        mostly_steps=work["steps"] > 2 * (work["inference"] + work["learning"]),
        slowest_worker=_slowest_worker(record),
        hand_over_share=accounting.get("hand_over_share", 0.0),
    )
