"""The parallel mode to use for a user's problem, from timings that took turns with a serial run."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from prl.input_file import parse_toml
from prl.report.estimates.measured import Measured
from prl.report.estimates.to_target import Ranking, ranking_of
from prl.report.standard.commands import options_of_run, train_command
from prl.report.standard.groups import Cell, Group
from prl.report.standard.races import races_of
from prl.study.planning.placeholders import PLACEHOLDER
from prl.study.problem.modes import MOSTLY
from prl.study.running.stored_steps import TIMING_OPTIONS

# Short timings override these options, so the recommended command takes them from the study's own options.
_OF_A_TIMING = (*TIMING_OPTIONS, "learning-starts", "evaluate-every", "final-episodes")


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
    timing_only = [name for name in _OF_A_TIMING if name not in given or name == "seed"]
    # `--env` may have shortened the whole group's rounds of blocking steps. A cell's own size of a round stays.
    is_shortened = cell.record.get("blocking_share") and "steps-per-round" not in given
    round_sizes = {side.configuration.get("steps_per_round") for side in (cell, group.baseline_of(cell))}
    if is_shortened and len(round_sizes) == 1:
        timing_only.append("steps-per-round")
    options = options_of_run(group.records, cell.name, without=timing_only)
    for name in options.keys() & _OF_A_TIMING:
        if not PLACEHOLDER.search(str(given[name])):
            options[name] = given[name]
    # A user's runs start in the user's folder, which has no build.
    return train_command(options)


@dataclass(frozen=True)
class ModeAdvice:
    group: Group
    ranking: Ranking
    # The group of whole trainings in which the mode with the most steps/s was clearly later, and the winner there.
    overruled: tuple[Group, Cell] | None

    @property
    def fastest(self) -> Cell:
        return self.group.known[self.ranking.winner]

    @property
    def chosen(self) -> Cell:
        return self.overruled[1] if self.overruled else self.fastest

    @property
    def command(self) -> str:
        return command_for(self.overruled[0] if self.overruled else self.group, self.chosen)

    @property
    def tied(self) -> list[Cell]:
        return [self.group.known[name] for name in self.ranking.tied]

    @property
    def has_rivals(self) -> bool:
        """Whether several parallel modes were ranked."""
        return len(self.ranking.rows.keys() - self.ranking.excluded.keys() - {self.ranking.baseline}) > 1

    @property
    def speedup(self) -> Measured:
        row = self.ranking.rows[self.ranking.winner]
        return row.speedup if row.by_speed else row.to_target

    @property
    def waiting(self) -> str:
        """'mostly' or 'partly' if the steps wait, and so more workers than cores won. Otherwise ''."""
        share = self.fastest.record.get("blocking_share")
        if not share or self.fastest.workers <= self.group.records.usable_cores:
            return ""
        return "mostly" if share > MOSTLY else "partly"

    @property
    def seems_contradicted(self) -> bool:
        """Whether the table sets a mode clearly apart from the serial run, although the ranking ties the two."""
        leaders = (self.ranking.winner, *self.ranking.tied)
        speedups = [self.ranking.rows[name].speedup for name in leaders if name != self.ranking.baseline]
        return self.ranking.baseline in leaders and any(speedup.low > 1 or speedup.high < 1 for speedup in speedups)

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


def mode_advice(group: Group, groups: Sequence[Group]) -> ModeAdvice | None:
    """None unless the group is a user's strong scaling that can be ranked. `groups` are all of the study's."""
    if group.study.is_built_in or group.commands or group.scaling != "strong" or len(group.baselines) != 1:
        return None
    (baseline,) = group.baselines
    speedups = [cell.estimates["speedup"] for cell in group.having("speedup")]
    if not speedups or "turns" not in baseline.record or baseline.configuration["collect"] != "serial":
        return None
    ranking = ranking_of(group.records, baseline.name, speedups)
    if not ranking.winner:
        return None
    same_problem = [other for other in groups if other.workload == group.workload]
    return ModeAdvice(group, ranking, _overruled(same_problem, group.known[ranking.winner]))
