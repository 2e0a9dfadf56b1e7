"""The parallel mode to use for a user's problem, from timings that took turns with a serial run."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Any

from prl.input_file import parse_toml
from prl.measuring.decisions import PRECISION
from prl.measuring.ranking import TOO_FEW_PAIRS, complexity
from prl.modes import FIVE_MODES, GPU_LEARNER_LABEL
from prl.report.estimates.measured import Measured
from prl.report.estimates.to_target import Ranking, ranking_of
from prl.report.standard.commands import options_of_run, train_command
from prl.report.standard.groups import Cell, Group
from prl.report.standard.races import races_of
from prl.study.planning.placeholders import PLACEHOLDER
from prl.study.problem.modes import MOSTLY
from prl.study.problem.request import is_of_a_problem
from prl.study.running.stored_steps import TIMING_OPTIONS

# Short timings override these options, so the recommended command takes them from the study's own options.
_OF_A_TIMING = (*TIMING_OPTIONS, "learning-starts", "evaluate-every", "final-episodes")
_OF_A_SHORT_ROUND = ("steps-per-round", "batch")
_NEAR_THE_BEST = 0.9


def study_options(group: Group) -> dict[str, Any]:
    return dict(parse_toml(group.study.file.source, "a study in plan.json").get("options", {}))


def command_for(group: Group, cell: Cell) -> str:
    """The command that trains in this mode, or '' if options alone would not repeat the run."""
    if cell.is_command:
        return str(cell.record["command"]).replace("'{output}'", "out").replace("{output}", "out")
    if group.study.definition(cell.name).get("program") or cell.hosts > 1:
        return ""
    if group.commands:
        return train_command(options_of_run(group.records, cell.name))
    given = study_options(group)
    restored = list(_OF_A_TIMING)
    # `--env` may have shortened the whole group's rounds. A cell's own size of a round stays.
    if is_of_a_problem(group.study.file.source) or cell.record.get("blocking_share"):
        baseline = group.baseline_of(cell)
        restored += [name for name in _OF_A_SHORT_ROUND if cell.settings.get(name) == baseline.settings.get(name)]
    timing_only = [name for name in restored if name not in given or name == "seed"]
    options = options_of_run(group.records, cell.name, without=timing_only)
    for name in options.keys() & restored:
        if not PLACEHOLDER.search(str(given[name])):
            options[name] = given[name]
    # A user's runs start in the user's folder, which has no build.
    return train_command(options)


@dataclass(frozen=True)
class ModeAdvice:
    group: Group
    ranking: Ranking
    # The group of whole trainings in which the mode with the most steps/s was clearly later, and the winner there.
    overruled: tuple[Group, Cell] | None = None

    def reason_unranked(self, cell: Cell) -> str | None:
        """While no mode has enough timings for a ranking, few timings exclude none."""
        reason = self.ranking.excluded.get(cell.name)
        return None if reason == TOO_FEW_PAIRS and not self.ranking.winner else reason

    def _speedup_of(self, cell: Cell) -> Measured:
        row = self.ranking.rows[cell.name]
        return row.speedup if row.by_speed else row.to_target

    @cached_property
    def _speeds(self) -> dict[Cell, float]:
        """Of the serial run and of each ranked mode, as a share of the highest."""
        rivals = [self.group.known[name] for name in self.ranking.rows]
        speedups = {self.group.known[self.ranking.baseline]: 1.0}
        speedups |= {cell: self._speedup_of(cell).value for cell in rivals if not self.reason_unranked(cell)}
        return {cell: speedup / max(speedups.values()) for cell, speedup in speedups.items()}

    @property
    def _leaders(self) -> list[Cell]:
        """The modes that no other beats, the simplest first."""
        if not self.ranking.winner:
            return sorted(self._speeds, key=lambda cell: complexity(cell.configuration))
        return [self.group.known[name] for name in (self.ranking.winner, *self.ranking.tied)]

    @cached_property
    def fastest(self) -> Cell:
        """The simplest leader that looks about as fast as any mode. Scattered timings tie modes that lie far apart."""
        near = [cell for cell in self._leaders if self._speeds[cell] >= 1 / (1 + PRECISION)]
        return near[0] if near else max(self._speeds, key=self._speeds.__getitem__)

    @property
    def smallest(self) -> Cell:
        """The mode with the fewest threads that comes within 10 % of the highest speed. `auto` has no fixed number."""
        near = [cell for cell, speed in self._speeds.items() if speed >= _NEAR_THE_BEST]
        return min(near, key=lambda cell: (cell.is_auto, cell.threads, cell is not self.fastest, -self._speeds[cell]))

    @property
    def curve(self) -> list[Cell]:
        """The ranked rollout workers of the place that has the most counts, if that has several."""
        by_label: dict[str, list[Cell]] = {}
        for cell in self._speeds:
            if cell.label in (*FIVE_MODES.values(), GPU_LEARNER_LABEL) and cell.workers > 1:
                by_label.setdefault(cell.label, []).append(cell)
        longest: list[Cell] = max(by_label.values(), key=len, default=[])
        return sorted(longest, key=lambda cell: cell.workers) if len(longest) > 1 else []

    @property
    def chosen(self) -> Cell:
        return self.overruled[1] if self.overruled else self.fastest

    @property
    def command(self) -> str:
        return command_for(self.overruled[0] if self.overruled else self.group, self.chosen)

    @property
    def tied(self) -> list[Cell]:
        """The other parallel modes that no mode beats."""
        others = [cell for cell in self._leaders if cell.name not in (self.fastest.name, self.ranking.baseline)]
        return others if self.ranking.winner else []

    @property
    def has_rivals(self) -> bool:
        """Whether several parallel modes were ranked."""
        return len(self.ranking.rows.keys() - self.ranking.excluded.keys() - {self.ranking.baseline}) > 1

    @property
    def speedup(self) -> Measured:
        return self._speedup_of(self.fastest)

    @property
    def waiting(self) -> str:
        """'mostly' or 'partly' if the steps wait, and so more workers than cores won. Otherwise ''."""
        share = self.fastest.record.get("blocking_share")
        if not share or self.fastest.workers <= self.group.records.usable_cores:
            return ""
        return "mostly" if share > MOSTLY else "partly"

    @property
    def unranked_fastest(self) -> Cell | None:
        """The mode with the most steps/s, if it beat the serial run but was not ranked."""
        cell = max(self.group.having("speedup"), key=lambda cell: cell.estimates["speedup"].value)
        return cell if cell.estimates["speedup"].value > 1 and cell.name in self.ranking.excluded else None

    @property
    def excluded(self) -> dict[str, list[Cell]]:
        """The modes that were not ranked, by reason."""
        cells: dict[str, list[Cell]] = {}
        for name, reason in self.ranking.excluded.items():
            cells.setdefault(reason, []).append(self.group.known[name])
        return cells


def _overruled(groups: Sequence[Group], fastest: Cell) -> tuple[Group, Cell] | None:
    for group in groups:
        twins = {cell.name for cell in group.cells if cell.title == fastest.title}
        for race in races_of(group, "soonest") if group.timed and group.scaling == "strong" else ():
            if twins & race.result.beaten and not race.obstacle:
                return group, group.known[race.result.simplest]
    return None


def ranked_modes(group: Group, serial: Cell) -> ModeAdvice:
    """The advice by steps/s alone, from however few timings."""
    speedups = [cell.estimates["speedup"] for cell in group.having("speedup")]
    return ModeAdvice(group, ranking_of(group.records, serial.name, speedups))


def mode_advice(group: Group, groups: Sequence[Group]) -> ModeAdvice | None:
    """None unless the group is a user's strong scaling that can be ranked. `groups` are all of the study's."""
    if group.study.is_built_in or group.commands or group.scaling != "strong" or len(group.baselines) != 1:
        return None
    (baseline,) = group.baselines
    if not group.having("speedup") or "turns" not in baseline.record or baseline.configuration["collect"] != "serial":
        return None
    advice = ranked_modes(group, baseline)
    if not advice.ranking.winner:
        return None
    same_problem = [other for other in groups if other.workload == group.workload]
    return replace(advice, overruled=_overruled(same_problem, advice.fastest))
