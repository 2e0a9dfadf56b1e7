"""Replaces the disturbed turns of a run by the same turns of a second launch.

A training cannot go back, but a second launch of its seed does the same rounds in each turn. All other turns stay those
that the run took beside its baseline. So every row still does all of its work, and every round's time is measured.
"""

from __future__ import annotations

from prl.measuring.copies import Copies
from prl.measuring.turn_taking import Launch
from prl.records import Record

_PHASES = ("collect", "learn", "overlap")


def _spans_by_copy(launch: Launch) -> list[list[tuple[float, float]]]:
    program = launch.program
    return program.spans_by_copy if isinstance(program, Copies) else [program.spans]


def _replace_rounds(record: Record, again: Record, rounds: slice) -> None:
    seconds = record["seconds"]
    old, new = seconds["rounds"][rounds], again["seconds"]["rounds"][rounds]
    for phase in _PHASES:
        seconds[phase] += sum(entry[phase] for entry in new) - sum(entry[phase] for entry in old)
    first_total = sum(entry["total"] for entry in seconds["rounds"])
    seconds["rounds"][rounds] = new
    total = sum(entry["total"] for entry in seconds["rounds"])
    # A worker reports only its sum, so it keeps its share of the rounds' time.
    for worker in seconds.get("workers", ()):
        worker["collect"] *= total / first_total
    record["steps_per_second"] = record["counts"]["environment_steps"] / total


def has_same_turns(launch: Launch, record: Record, again: Launch, record_again: Record) -> bool:
    """An asynchronous run may stop at another round, and a tabular one does not list its rounds."""
    rounds = [len(one["seconds"].get("rounds", ())) for one in (record, record_again)]
    return launch.turns == again.turns and rounds[0] == rounds[1] > 0


def replace_disturbed_turns(launch: Launch, record: Record, again: Launch, record_again: Record, rounds: int) -> None:
    """Changes `launch` and `record` where `again` has lost less time. A turn has so many `rounds`."""
    for index, timing in launch.timings.items():
        if again.timings[index].lost_seconds >= timing.lost_seconds:
            continue
        launch.timings[index] = again.timings[index]
        for spans, spans_again in zip(_spans_by_copy(launch), _spans_by_copy(again), strict=True):
            # The start stays, because the record's evaluations are dated by the first launch's clock.
            spans[index] = spans[index][0], spans_again[index][1]
        # The first span is the start-up, and the last one the exit.
        if 1 <= index <= launch.turns:
            _replace_rounds(record, record_again, slice((index - 1) * rounds, index * rounds))
