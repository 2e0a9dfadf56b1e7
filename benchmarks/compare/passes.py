"""Gives all entrants to the measuring engine. A peer that fails is left out from then on, and the others go on."""

from __future__ import annotations

from collections.abc import Callable, Generator, Mapping, Sequence
from pathlib import Path

from benchmarks.compare.entrants import OURS, PEERS, Entrant, Taken, why_it_failed
from benchmarks.compare.fastest import rate
from benchmarks.compare.lines import NONE_HELD_OUT
from benchmarks.compare.setting import Setting
from prl.core_distance import CoreDistance
from prl.interleave import Row, Sample, interleaved_passes
from prl.measuring.series import Question, Speedup

CONTROL = "control"  # as an entrant's work and side


def _all_variants_until_precise(ours: Sequence[str], theirs: Sequence[str]) -> Question[str, Sample]:
    """Every variant stays in every pass, since a few noisy passes can favour the slower one."""
    speedup = Speedup(ours, theirs, rate, NONE_HELD_OUT)

    def question(samples: Mapping[str, Sequence[Sample]]) -> list[str]:
        working = [name for name in (*ours, *theirs) if name in samples]
        has_begun = all(samples[name] for name in working)
        return working if not has_begun or speedup(samples) else []

    return question


def _questions(entrants: Sequence[Entrant]) -> list[Question[str, Sample]]:
    """One for each work of ours that a peer does in timed rounds."""
    questions = []
    for work in dict.fromkeys(one.work for one in entrants if one.side == OURS):
        ours = [one.row.name for one in entrants if (one.work, one.side) == (work, OURS)]
        peers = [one for one in entrants if one.side != OURS and one.work in (work, work.removeprefix("gym:"))]
        if theirs := [one.row.name for one in peers if "--rounds" in one.row.command]:
            questions.append(_all_variants_until_precise(ours, theirs))
    return questions


def launch_all(
    title: str,
    entrants_of: Callable[[int], Sequence[Entrant]],
    passes: int,
    setting: Setting,
    cores: CoreDistance,
    budget_seconds: float = 0.0,
    control: Sequence[Row] = (),
) -> Generator[list[Taken], None, None]:
    """Yields all that was taken so far after each pass. `entrants_of`: the entrants of a pass, from 0; the same ones each
    time, whose commands may have other seeds. Raises BenchmarkError if the suite itself fails."""
    first = entrants_of(0)
    taken = {
        entrant.row.name: Taken(entrant.work, entrant.side, entrant.variant, [Path(program).name, *options])
        for entrant in (*first, *(Entrant(CONTROL, CONTROL, row.name, row) for row in control))
        for program, *options in [entrant.row.command]
    }
    for samples, failures in interleaved_passes(
        f"compare: {title}",
        lambda index: [*(entrant.row for entrant in entrants_of(index)), *control],
        passes,
        cores,
        lambda name: taken[name].side != OURS,
        _questions(first),
        budget_seconds,
        setting.seconds_to_wait,
    ):
        for name, kept in taken.items():
            kept.samples[:] = samples[name]
            if name in failures and not kept.failure:
                kept.failure = why_it_failed(setting, kept.side, failures[name]) if kept.side in PEERS else failures[name]
                print(f"compare: {name}: {kept.failure}", flush=True)
        yield list(taken.values())
