"""Which of a user's commands to use: by the time to the target, or else by steps/s if that time does not contradict."""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass
from enum import Enum, auto
from statistics import median

from prl.records import return_key
from prl.report.standard.groups import Cell, Group
from prl.report.standard.mode_advice import command_for
from prl.report.standard.races import Race, doubt_of_steps, races_of
from prl.shell_text import pasteable
from prl.study.run_traits import typical_steps

_CLEAR_REVERSAL = 1.05


class Outcome(Enum):
    BY_TARGET = auto()
    BY_STEPS = auto()
    TIE = auto()  # no configuration clearly beat the baseline
    # The others recommend nothing.
    DOUBTFUL_STEPS = auto()
    NO_RIVAL = auto()
    UNDECIDED = auto()
    FASTER_LATER = auto()  # the `rival` was faster in the second half of its runs
    SOONER_AT_TARGET = auto()  # the `rival` has a shorter median time to the target
    REVERSED = auto()  # the start-up reverses the order, and the logs cover too little to trust their own


@dataclass(frozen=True)
class Reversal:
    """Another configuration is ahead once the start-up counts."""

    first: Cell
    steps: int | None  # the goal, or None for the target
    seconds: float
    seconds_of_best: float


@dataclass(frozen=True)
class CommandAdvice:
    outcome: Outcome
    race: Race | None = None
    best: Cell | None = None
    tied: Sequence[Cell] = ()
    rival: Cell | None = None
    reversal: Reversal | None = None

    @property
    def chosen(self) -> Cell | None:
        return self.best if self.outcome in (Outcome.BY_TARGET, Outcome.BY_STEPS) else None

    @property
    def command(self) -> str:
        if not self.race or not self.chosen:
            return ""
        return pasteable(command_for(self.race.group, self.chosen), expands_home=self.chosen.is_command)


def _held_seconds(cell: Cell) -> float:
    return cell.estimates["held_seconds"].value if "held_seconds" in cell.estimates else math.inf


def _late_speed(cell: Cell) -> float:
    return cell.late_speed or cell.estimates["throughput"].value


def _rivals(group: Group, cell: Cell) -> list[Cell]:
    """This configuration, and those whose times to its target can be ranked against it."""
    rivals = [other for other in group.having("throughput") if other.target == cell.target and not other.oversubscribed]
    if "last_return" in cell.estimates:
        rivals = [other for other in rivals if return_key(other.record) == return_key(cell.record)]
    return [cell, *rivals]


def _reversal(group: Group, best: Cell, by_steps: bool) -> Reversal | None:
    rivals = _rivals(group, best)
    steps = round(min(typical_steps(cell.runs) for cell in rivals))
    seconds = {}
    for cell in rivals:
        training = steps / cell.estimates["throughput"].value if by_steps else _held_seconds(cell)
        seconds[cell] = training + median(run.get("seconds", {}).get("start_up", 0) for run in cell.runs.values())
    first = min(rivals, key=seconds.__getitem__)
    if seconds[best] <= _CLEAR_REVERSAL * seconds[first]:
        return None
    return Reversal(first, steps if by_steps else None, seconds[first], seconds[best])


def _of_winners(group: Group, race: Race) -> CommandAdvice:
    best, *tied = race.unbeaten
    by_steps = race.result.speedup.quantity == "steps_per_second"
    if by_steps:
        if not group.mixes_returns:
            best, *tied = sorted(race.unbeaten, key=_held_seconds)
        later = max(_rivals(group, best), key=_late_speed)
        if later not in race.unbeaten and (later.late_speed or best.late_speed):
            return CommandAdvice(Outcome.FASTER_LATER, race, best, rival=later)
        soonest = min(_rivals(group, best), key=_held_seconds)
        if soonest is not best:
            return CommandAdvice(Outcome.SOONER_AT_TARGET, race, best, rival=soonest)
    reversal = _reversal(group, best, by_steps)
    if reversal and best.is_partly_reported:
        return CommandAdvice(Outcome.REVERSED, race, best, reversal=reversal)
    return CommandAdvice(Outcome.BY_STEPS if by_steps else Outcome.BY_TARGET, race, best, tied, reversal=reversal)


def command_advice(group: Group) -> CommandAdvice | None:
    """None unless the group times a command beside another configuration."""
    if not group.commands or not group.timed or len(group.cells) < 2 or group.has_stopwatch:
        return None
    races = [*races_of(group, "soonest")[:1], *races_of(group, "fastest")[:1]]
    if decided := [race for race in races if race.unbeaten]:
        return _of_winners(group, decided[0])
    if doubt_of_steps(group):
        return CommandAdvice(Outcome.DOUBTFUL_STEPS, races[0] if races else None)
    if not races:
        return CommandAdvice(Outcome.NO_RIVAL)
    return CommandAdvice(Outcome.UNDECIDED if races[-1].obstacle else Outcome.TIE, races[-1])
