"""Which of a group's configurations is fastest, or reaches the target soonest, as far as the runs can tell."""

from __future__ import annotations

from dataclasses import dataclass

from prl.measuring.decisions import Side, side_of
from prl.measuring.estimates import FEWEST
from prl.measuring.ranking import provisional_sentences
from prl.report.estimates.fastest import Fastest, fastest
from prl.report.estimates.measured import Measured
from prl.report.standard.groups import Cell, Group


def is_provisional(speedup: Measured) -> bool:
    return bool(provisional_sentences(speedup.n))


def doubt_of_steps(group: Group) -> str:
    """The caveat that keeps steps and steps/s from ranking the group's rows, or ''."""
    if group.has_stopwatch:
        return ""  # Whole trainings are ranked by their seconds alone.
    cells = [*group.measured, *group.baselines]
    if any(cell.lacks_unit for cell in cells):
        return "unknown unit"
    return "partly logged" if group.timed and any(cell.is_partly_reported for cell in cells) else ""


def obstacle(speedup: Measured) -> str:
    """What keeps a speedup from naming a winner, or ''."""
    if speedup.faults:
        return speedup.mark
    if speedup.oversubscribed and speedup.quantity != "steps_to_target":
        return "oversubscribed"
    return "few runs" if speedup.n < FEWEST else ""


def unbeaten_names(result: Fastest) -> list[str]:
    """The winner, or else the tied configurations if the baseline is beaten. The simplest comes first."""
    if obstacle(result.speedup):
        return []
    return [result.winner] if result.winner else sorted(result.named, key=lambda name: name != result.simplest)


@dataclass(frozen=True)
class Race:
    """The ranking of the configurations that share a baseline."""

    group: Group
    result: Fastest

    @property
    def obstacle(self) -> str:
        return obstacle(self.result.speedup)

    @property
    def baseline(self) -> Cell:
        return self.group.known[self.result.speedup.baseline]

    @property
    def unbeaten(self) -> list[Cell]:
        return [self.group.known[name] for name in unbeaten_names(self.result)]

    @property
    def only_rival(self) -> Cell | None:
        """The configuration that the winner beat, if it had no other rival."""
        beaten = list(self.result.beaten)
        return self.group.known.get(beaten[0]) if len(beaten) == 1 else None

    @property
    def quoted(self) -> Cell:
        """The configuration whose figure the answer gives: the one to use, or else the baseline's best rival."""
        chosen = [cell for cell in self.unbeaten[:1] if cell is not self.baseline]
        return chosen[0] if chosen else self.group.known[self.result.speedup.subject]

    @property
    def is_provisional(self) -> bool:
        """Whether only a few pairs have put a rival before the baseline."""
        return bool(self.unbeaten) and self.unbeaten[0] is not self.baseline and is_provisional(self.result.speedup)

    @property
    def ahead(self) -> Cell | None:
        """A rival that won every pair against the baseline, without beating it clearly."""
        return None if self.obstacle else self.group.known.get(self.result.ahead)

    @property
    def unranked(self) -> Cell | None:
        """The configuration with the table's highest speedup, if that was left out of the ranking or was beaten."""
        rivals = [cell for cell in self.group.having("speedup") if cell.baseline == self.baseline.name]
        highest = max(rivals, key=lambda cell: cell.estimates["speedup"].value, default=None)
        if highest is None or highest.name == self.result.speedup.subject:
            return None
        return highest if highest.estimates["speedup"].value > self.result.speedup.value else None


def races_of(group: Group, goal: str) -> list[Race]:
    """One for each baseline. `goal` is 'fastest' for steps/s, or 'soonest' for reaching the target."""
    entries = [entry for entry in group.declared if entry.id.startswith(f"{group.study.name}.{goal}_")]
    if doubt_of_steps(group):
        entries = [entry for entry in entries if entry.quantity == "seconds_to_target"]
    results = (fastest(group.study.estimator, entry.id) for entry in entries)
    return [Race(group, result) for result in results if result]


def holding(group: Group) -> list[Cell]:
    """The configurations of which some seed held the target."""
    return [cell for cell in group.having("held_share") if cell.estimates["held_share"].value]


def differing(group: Group, comparison: str) -> list[Cell]:
    """The configurations whose difference from their baseline is clearly not 0."""
    sound = [cell for cell in group.having(comparison) if not cell.estimates[comparison].faults]
    return [cell for cell in sound if side_of(cell.estimates[comparison], 0, 0) in (Side.ABOVE, Side.BELOW)]
