"""A study's groups as the standard page sees them: their configurations with names, runs and estimates."""

from __future__ import annotations

import math
import re
from collections import Counter, defaultdict
from collections.abc import Iterable
from dataclasses import dataclass, replace
from statistics import median
from typing import Any

from prl.study.quantities import SAME_WORK, hosts_of, updates_per_step
from prl.study.planning.comparison import MODE_OPTIONS, Declaration
from prl.study.planning.configuration import Configuration
from prl.study.planning.standard_comparisons import SIZE_OPTIONS, STANDARD
from prl.report.estimates.checks import OUT_OF_TURN
from prl.report.estimates.declared import declarations
from prl.report.estimates.estimates import Estimates
from prl.report.estimates.fastest import Fastest, fastest
from prl.report.estimates.losses import agreed_loss, has_losses
from prl.report.estimates.measured import Measured
from prl.report.records import Record, RecordSet
from plots.render.formats import percent
from prl.machine_load import RUN_LIMIT
from prl.measuring.estimates import FEWEST
from prl.modes import FIVE_MODES, MODES, network_name
from prl.records import COMMAND, has_unit, return_key

_LEAST_REPORTED_SHARE = 1 / 3
_NAMED_BY_MODE = frozenset({*MODE_OPTIONS, "schedule", "device"})
# How a mode's name gives each setting. Defaults are left out.
_WORDS = {
    "collect": {"mpi": "MPI", "gpu": "GPU"},
    "agreement": {"none": "", "server": "parameter server"},
    "schedule": {"lock-step": "", "sync": "", "free-running": "asynchronous", "async": "asynchronous"},
    "inference": {"workers": "", "learner": "central inference"},
}


@dataclass(frozen=True)
class Cell:
    """One configuration. Its texts are unescaped, so a page must pass them through literal()."""

    name: str
    label: str  # its parallel mode, or its name in the study where the mode does not tell it apart
    workers: int
    hosts: int
    settings: dict[str, str]  # its options, without those of the mode and those that weak scaling grows
    runs: dict[int, Record]
    estimates: dict[str, Measured]  # by the id of the standard comparison
    target: float | None
    has_clear_loss: bool = False  # whether its paired runs agree on the largest overhead
    is_command: bool = False
    csv_label: str = ""  # the label in the standard tables' CSV files, by which programs select rows
    study_label: str = ""  # the label before the mode's name replaced it, which the other CSV files keep
    mode: str = ""  # the name of its mode in prl.modes, or '' if the mode is not listed there

    @property
    def title(self) -> str:
        hosts = f" on {self.hosts} hosts" if self.hosts > 1 else ""
        is_parallel_mode = self.workers == 1 and any(row.label == self.label == self.mode for row in MODES)
        if is_parallel_mode or (self.is_command and self.settings.get("workers") == "1"):
            return f"{self.label} (1 worker)"
        return f"{self.label} ({self.workers} workers{hosts})" if self.workers > 1 else self.label

    @property
    def record(self) -> Record:
        return next(iter(self.runs.values()), {})

    @property
    def configuration(self) -> dict[str, Any]:
        return dict(self.record.get("configuration", {}))

    @property
    def oversubscribed(self) -> bool:
        return any(run.get("oversubscribed") for run in self.runs.values())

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

    @property
    def traceback(self) -> str:
        return next((run["traceback"] for run in self.runs.values() if "traceback" in run), "")

    @property
    def above_bound(self) -> bool:
        """Whether the speedup exceeds its physical bound. A check fails only if the whole interval does."""
        speedup = self.estimates.get("speedup")
        return speedup is not None and speedup.bound is not None and speedup.value > speedup.bound

    @property
    def emulated(self) -> bool:
        return any(estimate.basis == "emulated" for estimate in self.estimates.values())

    @property
    def out_of_turn(self) -> bool:
        return any(OUT_OF_TURN in estimate.faults for estimate in self.estimates.values())

    @property
    def baseline(self) -> str:
        """The name of its baseline, or '' if it has none."""
        return next((estimate.baseline for estimate in self.estimates.values() if estimate.baseline), "")


@dataclass(frozen=True)
class Group:
    study: str
    name: str
    title: str
    scaling: str
    timed: bool
    cells: tuple[Cell, ...]
    known: dict[str, Cell]  # all of the study's configurations by name, since a baseline may be in another group
    declared: tuple[Declaration, ...]  # the standard comparisons of its configurations
    records: RecordSet

    def having(self, *comparisons: str) -> list[Cell]:
        """The configurations that have an estimate for any of these comparisons."""
        return [cell for cell in self.cells if cell.estimates.keys() & comparisons]

    @property
    def measured(self) -> list[Cell]:
        return [cell for cell in self.cells if cell.runs]

    @property
    def commands(self) -> list[Cell]:
        return [cell for cell in self.measured if cell.is_command]

    @property
    def mixes_returns(self) -> bool:
        """Whether some returns are from training and others from evaluation."""
        return len({return_key(cell.record) for cell in self.having("last_return")}) > 1

    @property
    def with_losses(self) -> list[Cell]:
        return [cell for cell in self.cells if has_losses(cell.estimates)]

    @property
    def baselines(self) -> list[Cell]:
        return [self.known[name] for name in dict.fromkeys(cell.baseline for cell in self.cells) if name]

    @property
    def is_users(self) -> bool:
        """Whether this is a user's study. A built-in one explains its own design, so it gets fewer warnings."""
        return self.study in self.records.plan.get("studies", {})

    @property
    def shows_speed(self) -> bool:
        """Whether the page analyses the group's speed. A group that shows only convergence has just its steps/s."""
        return any(entry.quantity == "learning_microseconds" for entry in self.declared)

    @property
    def has_stopwatch(self) -> bool:
        return self.times_whole_runs or any(entry.quantity == "seconds_from_launch" for entry in self.declared)

    @property
    def times_whole_runs(self) -> bool:
        """Whether the group times whole trainings of one seed, which take turns on the machine."""
        return any(entry.quantity == "whole_run_seconds" for entry in self.declared)

    @property
    def doubt_of_steps(self) -> str:
        """Why steps and steps/s cannot rank its rows, or '' if they can."""
        if self.has_stopwatch:
            return ""  # Whole trainings are ranked by their seconds alone.
        cells = [*self.measured, *self.baselines]
        if any(cell.lacks_unit for cell in cells):
            return "the unit of the steps is unknown (add `--steps-factor` or `--steps-tag`)"
        if self.timed and any(cell.is_partly_reported for cell in cells):
            return "the logs cover too little of the runs (train for longer)"
        return ""

    def winners(self, race: str) -> list[Fastest]:
        """One ranking for each baseline. `race` is 'fastest' for steps/s, or 'soonest' for reaching the target."""
        races = [entry for entry in self.declared if entry.id.startswith(f"{self.study}.{race}_")]
        if self.doubt_of_steps:
            races = [entry for entry in races if entry.quantity == "seconds_to_target"]
        return list(filter(None, (fastest(Estimates(self.records), entry.id) for entry in races)))


def why_undecided(race: Fastest) -> str:
    """Why the runs cannot name a winner, or '' if they can."""
    if race.speedup.faults:
        return "the comparison failed a check"
    if race.speedup.oversubscribed and race.speedup.quantity != "steps_to_target":
        return "there were more busy workers than cores"
    return f"that takes at least {FEWEST} runs of each" if race.speedup.n < FEWEST else ""


def unbeaten(race: Fastest) -> tuple[str, ...]:
    """The winner, or else the unbeaten configurations if the baseline is beaten. The simplest comes first."""
    if why_undecided(race):
        return ()
    if race.winner:
        return (race.winner,)
    return tuple(sorted(race.named, key=lambda cell: cell != race.simplest))


def workload_name(configurations: Iterable[dict[str, Any]]) -> str:
    """The algorithms, environments and modules of these configurations, without the folders of a user's files."""
    names = []
    for configuration in configurations:
        environment = configuration.get("environment", "")
        if environment.startswith("py:"):
            environment = environment.removeprefix("py:").rpartition("/")[2]
        name = " on ".join(filter(None, (configuration.get("algorithm"), environment)))
        if network := network_name(configuration):
            name += f" with {network}"
        names.append(name)
    return ", ".join(dict.fromkeys(filter(None, names)))


def load_warning(records: RecordSet, cells: Iterable[str]) -> str:
    """A warning if the machine was busy in at least a quarter of these configurations' runs, or else ''."""
    runs = [run for cell in set(cells) for run in records.runs.get(cell, {}).values()]
    loads = [run["other_load"] for run in runs if "other_load" in run]
    busy = sum(load > RUN_LIMIT for load in loads)
    if not busy or 4 * busy < len(loads):
        return ""
    return (
        f"The machine was busy: other processes or virtual machines took over {percent(RUN_LIMIT)} of its CPU time "
        "in at least a quarter of the runs. Times and speedups may differ on an idle machine."
    )


def work_factor(cell: Cell, baseline: Cell) -> float:
    """The configuration's updates per step over the baseline's, or 1 if they hardly differ or are not recorded."""
    ours, theirs = (median(map(updates_per_step, side.runs.values())) for side in (cell, baseline))
    factor = ours / theirs if theirs else math.nan
    return factor if factor > SAME_WORK or factor < 1 / SAME_WORK else 1.0


def _mode(settings: dict[str, Any]) -> str:
    parts = [words.get(settings[key], settings[key]) for key, words in _WORDS.items() if key in settings]
    if settings.get("auto_workers"):
        return "auto"
    if settings.get("learner_threads", 1) > 1 and settings.get("agreement", "none") == "none":
        parts.append(f"{settings['learner_threads']} learner threads")
    if settings.get("device", "cpu").startswith("cuda"):
        parts.append("GPU learner")
    return " + ".join(filter(None, parts))


def _listed_mode(settings: dict[str, Any]) -> str:
    """The name of the mode in prl.modes, or '' for a rarer one."""
    words = _mode(settings)
    if words.endswith("GPU learner") and words.count("+") == 1:
        return FIVE_MODES["gpu"]
    for row in MODES:
        options = row.options
        is_like = words == _mode(options | {"learner_threads": int(options.get("learner-threads", 1))})
        # Two of the MPI modes differ only in their all-reduce algorithm.
        way_fits = row.place != "mpi" or settings.get("all-reduce") == options.get("all-reduce")
        shards_fit = "shards" not in options or str(settings.get("shards")) == options["shards"]
        if is_like and way_fits and shards_fit and not row.spares_a_core:
            return row.label
    return ""


def _planned(records: RecordSet, name: str) -> dict[str, Any]:
    """The configuration's entry in the plan, with the fields that older plans lack derived from its options."""
    stored: dict[str, Any] = records.plan["cells"][name]
    options = tuple(stored.get("options", {}).items())
    bare = Configuration(name, group="", title="", replicates=0, timed=False, seconds=0.0, options=options)
    return bare.as_dict() | stored


def _cell(records: RecordSet, name: str, estimates: dict[str, Measured], target: float | None) -> Cell:
    planned = _planned(records, name)
    options = dict(planned["options"])
    runs = records.runs.get(name, {})
    record = next(iter(runs.values()), {})
    if planned["record_kind"] == COMMAND:
        return Cell(name, "", planned["workers"], 1, options, runs, estimates, target, is_command=True)
    # The record has the values to which aliases and defaults were resolved.
    actual = options | planned | record.get("configuration", {})
    actual["auto_workers"] = options.get("workers") == "auto"
    implied = _NAMED_BY_MODE | SIZE_OPTIONS if planned["scaling"] == "weak" else _NAMED_BY_MODE
    settings = {key: value for key, value in options.items() if key not in implied}
    hosts = hosts_of(record) if record else planned["hosts"]
    has_clear_loss = bool(agreed_loss(records, estimates))
    cell = Cell(name, _mode(actual), actual["workers"], hosts, settings, runs, estimates, target, has_clear_loss)
    return replace(cell, mode=_listed_mode(actual))


def _with_names_of_modes(cells: list[Cell], plain_labels: list[str]) -> list[Cell]:
    """Replaces each label that only describes a mode by the mode's name, unless two rows would share a title."""

    def words(text: str) -> set[str]:
        return set(re.findall(r"\w+", text.lower()))

    renamed = []
    for cell, plain in zip(cells, plain_labels, strict=True):
        is_described = cell.mode and words(cell.label) <= words(f"{cell.mode} {plain} {cell.workers}")
        renamed.append(replace(cell, label=cell.mode) if is_described else cell)
    titles = Counter((cell.label, cell.workers, cell.hosts) for cell in renamed)
    shared = {label for (label, _, _), count in titles.items() if count > 1}
    pairs = zip(cells, renamed, strict=True)
    return [replace(old if new.label in shared else new, study_label=old.label) for old, new in pairs]


def _with_page_labels(cells: list[Cell], prefix: str) -> list[Cell]:
    """Labels the configurations. `--all-reduce auto` does not count as a setting that calls for another label."""
    plain = []
    for cell in cells:
        settings = {key: value for key, value in cell.settings.items() if (key, value) != ("all-reduce", "auto")}
        plain.append(replace(cell, settings=settings))
    pairs = zip(_told_apart(cells, prefix), _told_apart(plain, prefix), strict=True)
    labelled = [replace(cell, label=shown.label, csv_label=cell.label) for cell, shown in pairs]
    return _with_names_of_modes(labelled, [cell.label for cell in cells])


def _told_apart(cells: list[Cell], prefix: str) -> list[Cell]:
    titles = Counter(cell.title for cell in cells)
    usual = Counter(repr(cell.settings) for cell in cells).most_common(1)[0][0]
    has_commands = any(cell.is_command for cell in cells)
    named = []
    for cell in cells:
        if has_commands or titles[cell.title] > 1 or repr(cell.settings) != usual:
            cell = replace(cell, label=cell.name.removeprefix(prefix))
        named.append(cell)
    # Dropping the worker count gives a sweep's configurations one label, and so one curve.
    short = [
        replace(cell, label=cell.label.removesuffix(f"-{cell.workers}"))
        if cell.workers > 1 or "workers" in cell.settings
        else cell
        for cell in named
    ]
    return short if len({cell.title for cell in short}) == len(short) else named


def is_standard(declaration: Declaration) -> bool:
    name = declaration.id.removeprefix(f"{declaration.study}.")
    if declaration.fastest:
        return declaration.optional and name.startswith(("fastest_", "soonest_"))
    return STANDARD.get(name) == (declaration.quantity, declaration.estimator)


def groups_of(records: RecordSet, study: str) -> list[Group]:
    """The study's groups in the order of its file, or [] if it lacks the standard comparisons."""
    declared = [entry for entry in declarations(records.plan) if entry.study == study and is_standard(entry)]
    planned = {name: cell for name, cell in records.plan["cells"].items() if cell.get("study", study) == study}
    # The generated comparisons are the optional ones, and decide the rows. A study's own only replace estimates.
    shown = dict.fromkeys(name for entry in declared if entry.optional for name, _ in entry.rows(planned))
    if not shown:
        return []
    estimates: dict[str, dict[str, Measured]] = defaultdict(dict)
    targets: dict[str, float] = {}
    for entry in declared:
        for row in Estimates(records).rows(entry):
            estimates[row.subject].setdefault(entry.id.removeprefix(f"{study}."), row)
        if "target" in entry.arguments:
            targets |= {name: entry.arguments["target"] for name, _ in entry.rows(planned)}
    baselines = [row.baseline for rows in estimates.values() for row in rows.values() if row.baseline]
    known = {name: _cell(records, name, estimates[name], targets.get(name)) for name in (*shown, *baselines)}

    groups = []
    for group in dict.fromkeys(planned[name]["group"] for name in shown):
        cells = _with_page_labels(
            [known[name] for name in shown if planned[name]["group"] == group], f"{study}.{group}-"
        )
        labels = [cell.study_label for cell in cells]
        cells.sort(key=lambda cell: (labels.index(cell.study_label), cell.hosts, cell.workers))
        known.update((cell.name, cell) for cell in cells)
        first = planned[cells[0].name]
        groups.append(
            Group(
                study=study,
                name=group,
                title=first.get("title") or group,
                scaling=first.get("scaling", "strong"),
                timed=first.get("timed", False),
                cells=tuple(cells),
                known=known,
                declared=tuple(entry for entry in declared if entry.rows(cell.name for cell in cells)),
                records=records,
            )
        )
    return groups
