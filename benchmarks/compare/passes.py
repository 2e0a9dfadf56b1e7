"""Launches all entrants again and again, A B C, C B A, ..., each in a fresh process. A peer that fails is left out from then
on, and the others go on."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path

from benchmarks.compare.entrants import OURS, Entrant, Taken, why_it_failed
from benchmarks.programs import BenchmarkError
from benchmarks.targets.interleave import launch_with_cores_in_place, order_of_pass
from benchmarks.targets.setting import Setting
from experiments.progress import clock
from prl.core_distance import CoreDistance


def launch_all(
    title: str, entrants_of: Callable[[int], Sequence[Entrant]], passes: int, setting: Setting, cores: CoreDistance
) -> Iterator[list[Taken]]:
    """Yields all that was taken so far after each pass. `entrants_of`: the entrants of a pass, from 0; the same ones each
    time, whose commands may have other seeds. Raises BenchmarkError if the suite itself fails."""
    first = entrants_of(0)
    taken = {
        entrant.row.name: Taken(entrant.work, entrant.side, entrant.variant, [Path(program).name, *options])
        for entrant in first
        for program, *options in [entrant.row.command]
    }
    started = time.monotonic()
    for index in range(passes):
        for entrant in order_of_pass(entrants_of(index), index):
            kept = taken[entrant.row.name]
            if kept.failure:
                continue
            try:
                kept.samples.append(launch_with_cores_in_place(entrant.row, cores))
            except BenchmarkError as error:
                if entrant.side == OURS:
                    raise
                kept.failure = why_it_failed(setting, entrant.side, str(error).removeprefix(f"{entrant.row.name}: "))
                print(f"compare: {entrant.row.name}: {kept.failure}", flush=True)
        print(f"compare: {title}: pass {index + 1} of {passes}; {clock(time.monotonic() - started)} gone", flush=True)
        yield list(taken.values())
