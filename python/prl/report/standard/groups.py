"""A study's groups as the standard page sees them: their configurations with labels, runs and estimates."""

from __future__ import annotations

import math
from collections import Counter, defaultdict
from dataclasses import dataclass, replace
from statistics import median
from typing import Any

from prl.modes import MODES
from prl.records import COMMAND, Record, has_unit, return_key
from prl.report.estimates.losses import has_losses
from prl.report.estimates.measured import Measured
from prl.report.results import StudyResults
from prl.report.standard.labels import mode_label, only_names_mode, workload_name
from prl.study.planning.comparison import MODE_OPTIONS, Declaration
from prl.study.planning.standard_comparisons import SIZE_OPTIONS, STANDARD
from prl.study.quantities import SAME_WORK, hosts_of, updates_per_step
from prl.study.records import RecordSet

_LEAST_REPORTED_SHARE = 1 / 3
_NAMED_BY_MODE = frozenset({*MODE_OPTIONS, "schedule", "device"})


@dataclass(frozen=True, eq=False)
class Cell:
    """One configuration."""

    name: str  # in full
    label: str
    workers: int
    hosts: int
    settings: dict[str, str]  # its options, without those of the mode and those that weak scaling grows
    runs: dict[int, Record]
    estimates: dict[str, Measured]  # by the id of the standard comparison, such as "speedup"
    target: float | None
    is_command: bool = False

    @property
    def is_parallel(self) -> bool:
        """Whether it has a number of workers, which may be 1."""
        if self.is_command:
            return self.workers > 1 or "workers" in self.settings
        return self.workers > 1 or self.configuration.get("collect", "serial") != "serial"

    @property
    def title(self) -> str:
        """The label with the number of workers."""
        if self.workers > 1:
            hosts = f" on {self.hosts} hosts" if self.hosts > 1 else ""
            return f"{self.label} ({self.workers} workers{hosts})"
        return f"{self.label} (1 worker)" if self.is_parallel else self.label

    @property
    def is_auto(self) -> bool:
        return bool(self.configuration.get("auto_workers"))

    @property
    def threads(self) -> int:
        """Its rollout workers or its learner threads, whichever are more."""
        return max(self.workers, int(self.configuration.get("learner_threads", 1)))

    @property
    def memory_bytes(self) -> int | None:
        """The most that a run had after its turns, without mapped files. None if it took no turns."""
        return max((run.get("turns", {}).get("memory_bytes", 0) for run in self.runs.values()), default=0) or None

    @property
    def record(self) -> Record:
        return next(iter(self.runs.values()), {})

    @property
    def configuration(self) -> dict[str, Any]:
        return dict(self.record.get("configuration", {}))

    @property
    def baseline(self) -> str:
        """The name of its baseline, or '' if it is compared with none."""
        return next((estimate.baseline for estimate in self.estimates.values() if estimate.baseline), "")

    def in_any_run(self, key: str) -> Any:
        """The first true value of a record's field, or None."""
        return next((run[key] for run in self.runs.values() if run.get(key)), None)

    @property
    def oversubscribed(self) -> bool:
        return bool(self.in_any_run("oversubscribed"))

    @property
    def emulated(self) -> bool:
        return any(estimate.basis == "emulated" for estimate in self.estimates.values())

    @property
    def lacks_unit(self) -> bool:
        return not all(map(has_unit, self.runs.values()))

    @property
    def is_partly_reported(self) -> bool:
        """Whether its log lines cover so little of its runs that the training may have happened outside them."""
        shares = [run.get("reported_share", 1) for run in self.runs.values()]
        return bool(shares) and median(shares) < _LEAST_REPORTED_SHARE

    @property
    def late_speed(self) -> float | None:
        """Its steps/s in the second half of a run, if the speed changed in most runs."""
        speeds = [run["late_steps_per_second"] for run in self.runs.values() if "late_steps_per_second" in run]
        return median(speeds) if 2 * len(speeds) > len(self.runs) else None


@dataclass(frozen=True, eq=False)
class Group:
    study: StudyResults
    name: str
    title: str
    scaling: str
    timed: bool
    cells: tuple[Cell, ...]
    known: dict[str, Cell]  # all of the study's configurations by name, since a baseline may be in another group
    declared: tuple[Declaration, ...]  # the standard comparisons of its configurations

    @property
    def records(self) -> RecordSet:
        return self.study.records

    def having(self, *comparisons: str) -> list[Cell]:
        """The configurations that have an estimate for any of these comparisons."""
        return [cell for cell in self.cells if cell.estimates.keys() & comparisons]

    def declares(self, quantity: str) -> bool:
        return any(entry.quantity == quantity for entry in self.declared)

    @property
    def measured(self) -> list[Cell]:
        return [cell for cell in self.cells if cell.runs]

    @property
    def commands(self) -> list[Cell]:
        return [cell for cell in self.measured if cell.is_command]

    @property
    def with_losses(self) -> list[Cell]:
        return [cell for cell in self.cells if has_losses(cell.estimates)]

    @property
    def baselines(self) -> list[Cell]:
        return [self.known[name] for name in dict.fromkeys(cell.baseline for cell in self.cells) if name]

    def baseline_of(self, cell: Cell) -> Cell:
        """The configuration itself, if it has no baseline."""
        return self.known.get(cell.baseline, cell)

    @property
    def has_speedups(self) -> bool:
        return bool(self.having("speedup", "launch_speedup"))

    @property
    def targets(self) -> list[float]:
        return list(dict.fromkeys(cell.target for cell in self.measured if cell.target is not None))

    @property
    def workload(self) -> str:
        """What the group trains, or '' if a command does not say."""
        return "" if self.commands else workload_name(cell.configuration for cell in self.measured)

    @property
    def mixes_returns(self) -> bool:
        """Whether some returns are from training and others from evaluation."""
        return len({return_key(cell.record) for cell in self.having("last_return")}) > 1

    @property
    def times_whole_runs(self) -> bool:
        """Whether the group times whole trainings of one seed, which take turns on the machine."""
        return self.declares("whole_run_seconds")

    @property
    def has_stopwatch(self) -> bool:
        return self.times_whole_runs or self.declares("seconds_from_launch")

    def work_factor(self, cell: Cell) -> float:
        """A configuration's updates per step over its baseline's, or 1 if they hardly differ or are not recorded."""
        if not cell.baseline:
            return 1.0
        ours, theirs = (median(map(updates_per_step, side.runs.values())) for side in (cell, self.baseline_of(cell)))
        factor = ours / theirs if theirs else math.nan
        return factor if factor > SAME_WORK or factor < 1 / SAME_WORK else 1.0


def _cell(records: RecordSet, name: str, estimates: dict[str, Measured], target: float | None) -> Cell:
    planned = records.plan["cells"][name]
    options = dict(planned["options"])
    runs = records.runs.get(name, {})
    record = next(iter(runs.values()), {})
    if planned["record_kind"] == COMMAND:
        return Cell(name, "", planned["workers"], 1, options, runs, estimates, target, is_command=True)
    # The record has the values to which aliases and defaults were resolved.
    actual = options | planned | record.get("configuration", {})
    if learner := (record.get("gpu") or {}).get("learner"):
        actual["gpu-learner"] = learner
    label = "auto" if options.get("workers") == "auto" else mode_label(actual)
    implied = _NAMED_BY_MODE | SIZE_OPTIONS if planned["scaling"] == "weak" else _NAMED_BY_MODE
    settings = {key: value for key, value in options.items() if key not in implied}
    hosts = hosts_of(record) if record else planned["hosts"]
    return Cell(name, label, actual["workers"], hosts, settings, runs, estimates, target)


def _told_apart(cells: list[Cell], prefix: str) -> list[Cell]:
    """Labels a configuration with its name if its mode alone would hide how it differs from the others."""
    titles = Counter(cell.title for cell in cells)
    usual = Counter(repr(cell.settings) for cell in cells).most_common(1)[0][0]
    has_commands = any(cell.is_command for cell in cells)
    listed = {row.name: row.label for row in MODES if row.spares_a_core or row.name not in row.label}
    labelled = []
    for cell in cells:
        # Without the worker count, a sweep's configurations have one label, and so one curve.
        name = cell.name.removeprefix(prefix)
        if cell.is_parallel:
            name = name.removesuffix(f"-{cell.workers}")
        is_plain = repr(cell.settings) == usual or only_names_mode(name, cell.label)
        if has_commands:
            labelled.append(replace(cell, label=name))
        elif is_plain and titles[cell.title] == 1:
            labelled.append(cell)
        else:
            labelled.append(replace(cell, label=listed.get(name, name)))
    if len({cell.title for cell in labelled}) < len(cells):
        return [replace(cell, label=cell.name.removeprefix(prefix)) for cell in cells]
    return labelled


def is_standard(declaration: Declaration) -> bool:
    name = declaration.id.removeprefix(f"{declaration.study}.")
    if declaration.fastest:
        return declaration.optional and name.startswith(("fastest_", "soonest_"))
    return STANDARD.get(name) == (declaration.quantity, declaration.estimator)


def groups_of(study: StudyResults) -> list[Group]:
    """The study's groups in the order of its file, also those without runs. [] without the standard comparisons."""
    declared = list(filter(is_standard, study.file.comparisons))
    planned = {name: study.definition(name) for name in study.cells}
    # The generated comparisons are the optional ones, and decide the rows. A study's own only replace estimates.
    shown = dict.fromkeys(name for entry in declared if entry.optional for name, _ in entry.rows(planned))
    estimates: dict[str, dict[str, Measured]] = defaultdict(dict)
    targets: dict[str, float] = {}
    for entry in declared if shown else ():
        for row in study.estimator.rows(entry):
            estimates[row.subject].setdefault(entry.id.removeprefix(f"{study.name}."), row)
        if "target" in entry.arguments:
            targets |= {name: entry.arguments["target"] for name, _ in entry.rows(planned)}
    baselines = [row.baseline for of_cell in estimates.values() for row in of_cell.values() if row.baseline]
    known = {name: _cell(study.records, name, estimates[name], targets.get(name)) for name in (*shown, *baselines)}

    groups = []
    for name in dict.fromkeys(planned[cell]["group"] for cell in shown):
        cells = _told_apart([known[cell] for cell in shown if planned[cell]["group"] == name], f"{study.name}.{name}-")
        labels = [cell.label for cell in cells]
        cells.sort(key=lambda cell: (labels.index(cell.label), cell.hosts, cell.workers))
        known.update((cell.name, cell) for cell in cells)
        first = planned[cells[0].name]
        own = tuple(entry for entry in declared if entry.rows(cell.name for cell in cells))
        title = first.get("title") or name
        groups.append(Group(study, name, title, first["scaling"], first.get("timed", False), tuple(cells), known, own))
    return groups
