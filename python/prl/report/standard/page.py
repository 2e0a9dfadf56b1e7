"""What the standard page shows of a study: its groups with their advice, and the tables that span all groups."""

from __future__ import annotations

import textwrap
from collections import defaultdict
from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from prl.modes import GPU_LEARNER_LABEL, network_name
from prl.report import numbers
from prl.report.estimates.fastest import fastest
from prl.report.estimates.measured import Measured
from prl.report.results import StudyResults
from prl.report.standard import caveats
from prl.report.standard.command_advice import command_advice
from prl.report.standard.groups import Cell, Group, groups_of, is_standard
from prl.report.standard.mode_advice import mode_advice, study_options
from prl.report.standard.races import unbeaten_names
from prl.report.standard.whole_runs import Training
from prl.report.tables import Row, Table
from prl.study import run_traits
from prl.study.planning.comparison import Declaration
from prl.study.planning.quick import is_in_grid
from prl.study.problem.request import is_of_a_problem

_REASON_LETTERS = 400
_SETTINGS = ("algorithm", "environment", "network", "preset", "environments", "steps_per_round", "minibatch", "steps")


def _changes(cell: Cell, baseline: Cell) -> str:
    if cell.is_command or baseline.is_command:
        return ""
    changes = []
    for key in sorted(cell.settings | baseline.settings):
        ours, theirs = (side.settings.get(key, "the default") for side in (cell, baseline))
        if ours != theirs:
            changes.append(f"{key} is {ours} instead of {theirs}")
    return "; ".join(changes)


def remarks_table(group: Group) -> Table:
    """How each configuration differs from its baseline, and the figures behind the page's warnings."""
    rows = []
    for cell in group.measured:
        steps = run_traits.uneven_step_seconds(cell.runs) if group.timed else {}
        times = [numbers.duration(steps.get(key)) for key in ("median", "p99", "max")]
        figures = [*times, numbers.whole(cell.late_speed)]
        texts = [_changes(cell, group.baseline_of(cell)), cell.in_any_run("traceback")]
        if any(figures) or any(texts):
            rows.append(Row([cell.title, *figures, *texts]))
    times_of_steps = ("median step", "99th percentile", "longest step")
    others = ("steps/s in the second half", "differences from its baseline", "traceback")
    table = Table(f"{group.name}.remarks", ("configuration", *times_of_steps, *others), rows, folder=group.study.name)
    return table.without_empty_columns()


def _settings_of(cell: Cell) -> dict[str, Any]:
    configuration = cell.configuration
    network = " ".join([network_name(configuration), *configuration.get("network_arguments", ())]).strip()
    return {**configuration, **configuration.get("hyperparameters", {}), "network": network}


class StandardPage:
    def __init__(self, study: StudyResults):
        self.study = study
        # The grid of modes and tasks has a page of its own.
        self.planned = [group for group in groups_of(study) if not is_in_grid(group.cells[0].name)]
        measured = [group for group in self.planned if group.measured]
        self.advice = {group: command_advice(group) or mode_advice(group, measured) for group in measured}
        self.groups = sorted(measured, key=lambda group: not self.advice[group])
        self.trainings = {group: Training(group) for group in self.groups if group.times_whole_runs}
        self.in_parts = [group for group in self.groups if not group.times_whole_runs]
        self.chosen = [advice.chosen for advice in self.advice.values() if advice]
        self.caveats = caveats.of_groups(self.groups)
        self.is_of_problem = is_of_a_problem(study.file.source)
        # The smoke runs of the built-in studies are too short to show anything, and that profile must stay quick.
        self.has_figures = not (study.is_built_in and study.records.profile["name"] == "smoke")
        page = study.file.page
        # A page that answers its question with its own results gets the standard ones collapsed.
        self.is_folded = bool(page and (page.template or (page.findings and page.shows)))

    @property
    def presets(self) -> list[str]:
        """Those of the runs, if `--env` chose them itself."""
        if not (self.is_of_problem and self.groups) or "preset" in study_options(self.groups[0]):
            return []
        presets = {cell.configuration.get("preset") for group in self.groups for cell in group.measured}
        return sorted(filter(None, presets))

    @property
    def lacks_gpu(self) -> bool:
        labels = {cell.label for group in self.planned for cell in group.cells}
        return self.is_of_problem and self.study.records.plan.get("gpus") == [] and GPU_LEARNER_LABEL not in labels

    @property
    def missing_baselines(self) -> list[str]:
        """The titles of the baselines that have no runs."""
        titles = []
        for group in self.groups:
            for name in (name for cell in group.measured for name in caveats.missing_baselines(group, cell)):
                titles.append(group.known[name].title if name in group.known else self._short(name))
        return list(dict.fromkeys(titles))

    @property
    def not_run(self) -> dict[tuple[Group, str], list[Cell]]:
        """The configurations without runs, by group and reason. A table of whole runs names its own."""
        cells = defaultdict(list)
        for group in self.planned:
            if group not in self.trainings and (group.measured or not self.study.is_built_in):
                for cell in (cell for cell in group.cells if not cell.runs):
                    reason = textwrap.shorten(self.study.why_missing(cell.name).rstrip("."), _REASON_LETTERS)
                    cells[group, reason].append(cell)
        return dict(cells)

    @property
    def settings_table(self) -> Table:
        """The settings that prl's runs of each group share."""
        rows = []
        for group in self.in_parts:
            if settings := [_settings_of(cell) for cell in group.measured if not cell.is_command]:
                values = [{entry.get(key) or None for entry in settings} for key in _SETTINGS]
                rows.append(Row([group.title, *(found.pop() if len(found) == 1 else "varies" for found in values)]))
        columns = ("group", *(key.replace("_", " ") for key in _SETTINGS))
        return Table("settings", columns, rows, folder=self.study.name).without_empty_columns()

    def _short(self, cell: str) -> str:
        return cell.removeprefix(f"{self.study.name}.")

    @property
    def warnings_table(self) -> Table:
        """What the runs of a user's study warned of."""
        cells = [] if self.study.is_built_in else self.study.cells
        warnings = run_traits.distinct_warnings({cell: self.study.records.runs.get(cell, {}) for cell in cells})
        rows = [Row([warning, ", ".join(map(self._short, names))]) for warning, names in warnings.items()]
        return Table("warnings", ("warning", "configurations"), rows, folder=self.study.name)

    def _comparison_rows(self, declaration: Declaration) -> list[Row]:
        estimates: Sequence[Measured] = self.study.estimator.rows(declaration)
        result = fastest(self.study.estimator, declaration.id) if declaration.fastest and estimates else None
        winners = unbeaten_names(result) if result else []
        rows = []
        for found in estimates:
            notes = ["oversubscribed"] if found.oversubscribed else []
            notes += ["unbeaten"] if found.subject in winners else []
            notes += ["the baseline is unbeaten"] if found.baseline in winners else []
            rows.append(
                Row([self._short(found.subject), self._short(found.baseline), found, found.n, ", ".join(notes)])
            )
        planned = dict.fromkeys(subject for subject, _ in declaration.rows(self.study.records.plan["cells"]))
        absent = [name for name in planned if name not in {found.subject for found in estimates}]
        return rows + [Row([self._short(name)], not_run="runs or their quantity are missing") for name in absent]

    @property
    def comparisons(self) -> list[tuple[Declaration, Table]]:
        """A table for each of the study's own comparisons, unless its [page] chooses what to show."""
        tables: dict[str, tuple[Declaration, Table]] = {}
        for declaration in () if self.study.file.page else self.study.file.comparisons:
            if not (declaration.optional and is_standard(declaration)):
                name = f"comparison.{self._short(declaration.id)}"
                columns = ("configuration", "baseline", "estimate", "n", "remarks")
                first, table = tables.get(name, (declaration, Table(name, columns, [], folder=self.study.name)))
                tables[name] = first, replace(table, rows=[*table.rows, *self._comparison_rows(declaration)])
        return [(first, table.without_empty_columns()) for first, table in tables.values()]
