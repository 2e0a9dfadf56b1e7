"""Launches all entrants again and again, A B C, C B A, ..., each in a fresh process. A peer that fails is left out from then
on, and the others go on."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from pathlib import Path

from benchmarks.compare.entrants import OURS, Entrant, Taken, why_it_failed
from prl.interleave import interleaved_passes
from benchmarks.targets.setting import Setting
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
    for samples, failures in interleaved_passes(
        f"compare: {title}", lambda index: [e.row for e in entrants_of(index)], passes, cores, lambda name: taken[name].side != OURS
    ):
        for name, kept in taken.items():
            kept.samples[:] = samples[name]
            if name in failures and not kept.failure:
                kept.failure = why_it_failed(setting, kept.side, failures[name])
                print(f"compare: {name}: {kept.failure}", flush=True)
        yield list(taken.values())
