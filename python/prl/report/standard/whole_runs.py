"""Whole trainings of one seed, which take turns on the machine and are timed from their launch to their exit."""

from __future__ import annotations

import math
import shlex
from dataclasses import dataclass
from functools import cached_property

from prl.modes import with_usual_spelling
from prl.report import numbers, tables
from prl.report.estimates.measured import Measured
from prl.report.results import StudyResults
from prl.report.standard.commands import planned_run, wrapped
from prl.report.standard.groups import Cell, Group, groups_of
from prl.report.standard.provenance import command_of
from prl.report.tables import Code, Row, Table
from prl.shell_text import pasteable
from prl.study.quantities import whole_run_seconds

# Repeated speedups of whole runs differ by up to this share.
NOISE = 0.06
# With four digits, the quotient of two times gives the speedup to its last digit.
_DIGITS_OF_SECONDS = 3  # of the shortest run
_COLUMNS = ("mode", "seconds", "speedup", "limit by Amdahl's law", "steps", "communication", "added options")


def _digests(*cells: Cell) -> set[str]:
    return {run.get("parameters_digest", "") for cell in cells for run in cell.runs.values()}


def _holds_target(cell: Cell) -> bool:
    return "held_share" in cell.estimates and cell.estimates["held_share"].value == 1


@dataclass(frozen=True)
class WholeRun:
    """One mode's training, beside the baseline's."""

    cell: Cell
    baseline: Cell

    @property
    def seconds(self) -> float:
        return self.cell.estimates["run_seconds"].value

    @property
    def has_other_weights(self) -> bool:
        is_compared = bool(self.baseline.runs) and self.cell is not self.baseline
        return is_compared and len(_digests(self.cell, self.baseline)) > 1

    @property
    def has_fixed_length(self) -> bool:
        """Whether it stops after the baseline's rounds and not at the target, as a GPU's training does."""
        return "stop-after" in self.cell.settings and self.cell.configuration.get("device", "cpu") != "cpu"

    @property
    def _has_other_steps(self) -> bool:
        runs = [*self.cell.runs.values(), *self.baseline.runs.values()]
        return len({run["counts"]["environment_steps"] for run in runs}) > 1

    @property
    def speedup(self) -> Measured | None:
        """None unless it did the baseline's work, or both of them trained to the target."""
        if self.has_fixed_length:
            is_comparable = not self._has_other_steps
        else:
            is_comparable = not self.has_other_weights or (_holds_target(self.cell) and _holds_target(self.baseline))
        return self.cell.estimates.get("run_speedup") if is_comparable else None

    @property
    def mark(self) -> str:
        return (self.speedup or self.cell.estimates["run_seconds"]).mark

    @property
    def limit(self) -> Measured | None:
        return self.cell.estimates.get("run_limit")

    @property
    def caveats(self) -> list[str]:
        applies = {
            "oversubscribed": self.cell.oversubscribed,
            "other weights": self.has_other_weights and not self.has_fixed_length,
            "missed the target": self.has_other_weights and not (_holds_target(self.cell) or self.has_fixed_length),
            "other steps": self.has_fixed_length and self._has_other_steps,
        }
        return [caveat for caveat, is_true in applies.items() if is_true]

    @property
    def label(self) -> str:
        return f"{self.cell.label} ({', '.join(self.caveats)})" if self.caveats else self.cell.label

    @property
    def phases(self) -> dict[str, float]:
        """The parts of its seconds. Several repetitions count with their total times."""
        runs = self.cell.runs.values()
        scale = self.seconds / sum(map(whole_run_seconds, runs))
        names = ("collect", "learn", "evaluate")
        phases = {name: scale * sum(run.get("seconds", {}).get(name, 0) for run in runs) for name in names}
        return phases | {"other": max(0.0, self.seconds - sum(phases.values()))}


class Training:
    """A group that times whole runs."""

    def __init__(self, group: Group):
        self.group = group
        self.title = group.title
        # The planned baseline counts even if it has no runs. A group's only configuration is its own baseline.
        names = [name for entry in group.declared for name in entry.baseline if name in group.known]
        self.baseline = group.known[names[0]] if names else group.measured[0]
        self.runs = [WholeRun(cell, self.baseline) for cell in group.having("run_seconds")]
        self.holds_target = _holds_target(self.baseline)
        self.digests = sorted(_digests(self.baseline))
        self._planned = planned_run(group.records, self.baseline.name)
        self.expected = self._planned.get("expected")  # the stored digest, and why this one `may_differ`

    @cached_property
    def ranked(self) -> list[WholeRun]:
        """The baseline and the runs with a sound speedup, beginning with the fastest."""
        sound = [run for run in self.runs if run.cell is self.baseline or (run.speedup and not run.speedup.faults)]
        return sorted(sound, key=lambda run: run.seconds)

    @property
    def is_disturbed(self) -> bool:
        """Whether other programs have left it without a ranking."""
        return len(self.ranked) < 2 and any(run.speedup and run.speedup.is_disturbed for run in self.runs)

    @property
    def best(self) -> WholeRun:
        """The fastest ranked run, or else the fastest disturbed one."""
        if not self.is_disturbed:
            return self.ranked[0]
        return min((run for run in self.runs if run.speedup), key=lambda run: run.seconds)

    @property
    def close_to_fastest(self) -> list[WholeRun]:
        return [run for run in self.ranked[1:] if run.seconds < (1 + NOISE) * self.ranked[0].seconds]

    @property
    def parallel(self) -> list[WholeRun]:
        return [run for run in self.runs if "run_speedup" in run.cell.estimates]

    @property
    def exact_speedups(self) -> list[float]:
        """The sound speedups of the runs that ended with the baseline's weights."""
        return [run.speedup.value for run in self.ranked if run.speedup and not run.has_other_weights]

    @property
    def exact_runs(self) -> list[WholeRun]:
        """The baseline and the runs that ended with its weights, whatever their timings."""
        return [run for run in self.runs if run.cell is self.baseline or (run.speedup and not run.has_other_weights)]

    @property
    def has_failures(self) -> bool:
        plan = self.group.records.plan
        names = {cell.name for cell in self.group.cells}
        return any(run["cell"] in names and run["record"] in plan["failures"] for run in plan["runs"])

    @property
    def command(self) -> str:
        """The baseline's command, to which each row adds its options."""
        if not self._planned:
            return ""
        command = command_of(self.group.study, self._planned)
        return pasteable(command, expands_home=True) if self.baseline.is_command else wrapped(command)

    def added_options(self, cell: Cell) -> str:
        """The options that a row's command has beyond the baseline's, and those that it lacks."""
        if cell.is_command:
            return ""
        ours, theirs = (self.group.study.definition(side.name)["options"] for side in (cell, self.baseline))
        words = [word for name, value in ours.items() if theirs.get(name) != value for word in (f"--{name}", value)]
        added = pasteable(with_usual_spelling(shlex.join(words)))
        parts = [added, *(f"without --{name}" for name in theirs if name not in ours)]
        return ", ".join(filter(None, parts))

    @property
    def _decimals_of_seconds(self) -> int:
        shortest = min(run.seconds for run in self.runs)
        return max(1, _DIGITS_OF_SECONDS - 1 - math.floor(math.log10(shortest)))

    def _row(self, run: WholeRun) -> Row:
        estimates = run.cell.estimates
        transfer = estimates.get("transfer_share")
        options = self.added_options(run.cell)
        cells: list[tables.Cell] = [
            run.label,
            numbers.fixed(estimates["run_seconds"], self._decimals_of_seconds, interval=False),
            numbers.fixed(run.speedup, 2),
            numbers.fixed(run.limit, 2, interval=False),
            numbers.whole(estimates.get("run_steps"), interval=False),
            numbers.percent(transfer, interval=False) if transfer and transfer.value else None,
            Code(options) if options else None,
        ]
        return Row(cells, strong=len(self.ranked) > 1 and run is self.ranked[0])

    @property
    def table(self) -> Table:
        group = self.group
        rows = list(map(self._row, self.runs))
        rows += [Row([cell.label], not_run=group.study.why_missing(cell.name)) for cell in group.cells if not cell.runs]
        return Table(f"{group.name}.whole_runs", _COLUMNS, rows, group.title, folder=group.study.name)

    def of_group(self, comparison: str) -> list[Measured]:
        """The sound estimates of one of the study's comparisons in this group."""
        study = self.group.study
        found = [row for row in study.estimates.values() if row.comparison == f"{study.name}.{comparison}"]
        return [row for row in found if study.definition(row.subject)["group"] == self.group.name and not row.faults]

    def copies(self, estimate: Measured) -> int:
        return int(self.group.study.definition(estimate.subject)["copies"])

    def copies_gain(self, comparison: str = "copies_gain") -> Measured | None:
        """The gain of the most independent copies that have a core each. Of more, an early one would free its core."""
        rows = [row for row in self.of_group(comparison) if self.copies(row) <= self.group.records.usable_cores]
        return max(rows, key=self.copies, default=None)


def trainings_of(study: StudyResults) -> list[Training]:
    """The study's groups of whole runs that have records."""
    return [Training(group) for group in groups_of(study) if group.times_whole_runs and group.measured]
