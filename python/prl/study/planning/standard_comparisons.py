"""The comparisons behind the standard page, which follow from a study's configurations (docs/writing-a-study.md)."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Any

from prl.study.planning.comparison import MODE_OPTIONS, Declaration
from prl.study.planning.configuration import STOPWATCH, Configuration
from prl.study.planning.placeholders import fill
from prl.study.quantities import COMMAND_QUANTITIES, COPIES_QUANTITIES, LOSS_QUANTITIES, TRAFFIC_KINDS

# These options say where and when the work is done. Any other option may change the work itself.
PLACING_OPTIONS = frozenset({*MODE_OPTIONS, "schedule", "threads-per-worker", "all-reduce", "broadcast", "device"})
# These options may grow with the workers under weak scaling.
SIZE_OPTIONS = frozenset({"envs", "steps-per-round", "minibatch", "episodes", "steps", "rounds"})
_FEWEST_SWEPT_WORKERS = 2
# The evaluations in a row that must reach the target, for a user's command as for prl's --stop-at-return.
_IN_A_ROW = 5

_PHASES = ("collecting_microseconds", "learning_microseconds")
_TRAFFIC = (
    "transfer_share",
    "waiting_share",
    *(f"{kind}_{unit}" for kind in TRAFFIC_KINDS for unit in ("bytes", "milliseconds")),
)
_THREAD_TRAFFIC = ("thread_gradient_bytes", "thread_exchange_share")
_OF_COMMANDS = ("command_seconds", *COMMAND_QUANTITIES)
_SHARES_OF_A_RUN = ("stepping_share", "evaluating_share")
# A study may use these ids for comparisons of its own.
_UNRESERVED = frozenset({*LOSS_QUANTITIES.values(), *_THREAD_TRAFFIC, *_SHARES_OF_A_RUN, "start_up_seconds"})
# The quantity and the estimator of each standard comparison.
STANDARD = {
    "throughput": ("steps_per_second", "typical"),
    "speedup": ("steps_per_second", "paired_ratio"),
    "efficiency": ("worker_steps_per_second", "paired_ratio"),
    "held_share": ("holds_target", "share"),
    "held_steps": ("steps_to_target", "median"),
    "held_seconds": ("seconds_to_target", "median"),
    "launch_seconds": ("seconds_from_launch", "median"),
    "launch_speedup": ("seconds_from_launch", "ratio_by_digest"),
    "launch_throughput": ("steps_per_second_from_launch", "typical"),
    "run_seconds": ("whole_run_seconds", "geometric_mean"),
    "run_speedup": ("whole_run_seconds", "paired_geometric_mean"),
    "run_limit": ("amdahl_limit", "of_pairs"),
    "run_steps": ("trained_steps", "typical"),
    "step_bytes": ("step_bytes", "typical"),
    "last_return": ("last_return", "mean"),
    "last_return_gain": ("last_return", "paired_difference"),
    "last_error": ("last_error", "mean"),
    "last_error_gain": ("last_error", "paired_difference"),
    **{name: (name, "typical") for name in (*_PHASES, *_TRAFFIC, *_THREAD_TRAFFIC, "start_up_seconds")},
    **{name: (name, "typical") for name in _SHARES_OF_A_RUN},
    "command_seconds": ("wall_seconds", "typical"),
    **{name: (name, "typical") for name in COMMAND_QUANTITIES},
    **{name: (name, "of_pairs") for name in LOSS_QUANTITIES.values()},
}


def _differences(cell: Configuration, baseline: Configuration) -> set[str]:
    ours = dict(cell.options)
    theirs = dict(baseline.options)
    keys = {key for key in ours | theirs if ours.get(key) != theirs.get(key)}
    # The same text gives different values if it depends on the number of workers.
    keys |= {key for key, value in ours.items() if re.search(r"\{[^{}]*workers[^{}]*\}", value)}
    if cell.scaling == "weak":
        keys |= SIZE_OPTIONS
    if cell.program != baseline.program:
        keys.add("program")
    return keys


def _workers(cell: Configuration) -> int:
    """A configuration's number of workers, or the smallest one if it stands for a sweep."""
    return min(cell.worker_counts, default=_FEWEST_SWEPT_WORKERS) if "{workers}" in cell.name else cell.workers


def _is_serial(cell: Configuration) -> bool:
    defaults = {"collect": "serial", "learner-threads": "1", "threads-per-worker": "1"}
    if cell.option("workers") == "auto":
        return False
    if "{workers}" in cell.name or cell.option("schedule", "sync") != "sync":
        return False
    return _workers(cell) == 1 and all(cell.option(key, value) == value for key, value in defaults.items())


def _baseline_of(cell: Configuration, group: list[Configuration]) -> str:
    """The most similar serial configuration on the same environment, or else the first with the fewest workers."""
    if cell.baseline:
        return cell.baseline
    if STOPWATCH in cell.shows:
        for other in group:
            if not other.is_command and _is_serial(other):
                return other.name
    # What a command trains on is unknown, so the first one is the baseline of its whole group.
    if first := next((other for other in group if other.is_command), None):
        return fill(first.name, {"workers": _workers(first)})
    candidates = [other for other in group if other.option("env") == cell.option("env")]
    serial = list(filter(_is_serial, candidates))
    if not serial:
        smallest = min(candidates, key=_workers)
        return fill(smallest.name, {"workers": _workers(smallest)})
    if cell in serial:
        return serial[0].name
    serial.sort(key=lambda other: other.learns_on_gpu != cell.learns_on_gpu)
    return min(serial, key=lambda other: len(_differences(cell, other) - PLACING_OPTIONS)).name


def _may_differ(subjects: list[Configuration], baseline: Configuration) -> tuple[str, ...]:
    """The options that may differ from the baseline. The page names them, and the checks flag any others."""
    keys = set(MODE_OPTIONS).union(*(_differences(cell, baseline) for cell in subjects))
    if keys - PLACING_OPTIONS - {"lag-correction"}:
        # An option may set hyperparameters of other names, as a preset does.
        keys |= {"preset", "algorithm", "env"} if "config" in keys else {"preset"}
    if "device" in keys:
        # A learner on the GPU takes its gradients from LibTorch.
        keys.add("backpropagation")
    if "program" in keys:
        # A program may give the run only some of the cores, as emulated hosts do.
        keys.add("the machine")
    return tuple(sorted(keys))


def _declare(study: str, name: str, subjects: Sequence[Configuration], **keys: Any) -> Declaration:
    quantity, estimator = STANDARD[name]
    names = tuple(cell.name for cell in subjects)
    return Declaration(f"{study}.{name}", study, quantity, names, estimator=estimator, optional=True, **keys)


def _of_each(study: str, group: list[Configuration]) -> Iterator[Declaration]:
    """The estimates that need no baseline. Untimed runs share the machine, so their times are left out."""
    timed = [cell for cell in group if cell.timed]
    yield _declare(study, "throughput", timed)
    for name in (*_PHASES, "start_up_seconds"):
        yield _declare(study, name, [cell for cell in timed if "speedup" in cell.shows])
    for name in (*_TRAFFIC, *_THREAD_TRAFFIC):
        yield _declare(study, name, [cell for cell in timed if "communication" in cell.shows])
    for name in _OF_COMMANDS:
        yield _declare(study, name, [cell for cell in timed if cell.is_command])
    learning = [cell for cell in group if "convergence" in cell.shows]
    yield _declare(study, "last_return", learning)
    yield _declare(study, "last_error", learning)
    for target in dict.fromkeys(cell.target_return for cell in learning if cell.target_return is not None):
        aiming = [cell for cell in learning if cell.target_return == target]
        yield _declare(study, "held_share", aiming, arguments={"target": target})
        yield _declare(study, "held_steps", aiming, arguments={"target": target})
        yield _declare(study, "held_seconds", [cell for cell in aiming if cell.timed], arguments={"target": target})


def _stopwatch(study: str, group: list[Configuration]) -> Iterator[Declaration]:
    """The estimates of whole trainings that need no baseline."""
    cells = [cell for cell in group if STOPWATCH in cell.shows]
    if not cells:
        return
    arguments = {"target": cells[0].target_return, "in_a_row": _IN_A_ROW}
    if cells[0].times_whole_runs:
        yield _declare(study, "held_share", cells, arguments=arguments)
        for name in ("run_seconds", "run_steps", "transfer_share", *_SHARES_OF_A_RUN):
            yield _declare(study, name, cells)
        return
    for name in ("launch_seconds", "held_share", "held_steps"):
        yield _declare(study, name, cells, arguments=arguments)
    for name in ("launch_throughput", "last_return", "step_bytes", "transfer_share", "waiting_share"):
        yield _declare(study, name, cells)


def _is_same_program(cell: Configuration, baseline: Configuration) -> bool:
    """Whether both run the same program. Otherwise a speedup is not due to the workers, and gives no efficiency."""
    return not (cell.is_command or baseline.is_command) or cell.option("command") == baseline.option("command")


def _against(study: str, subjects: list[Configuration], baseline: Configuration, suffix: str) -> Iterator[Declaration]:
    sides = {"baseline": (baseline.name,), "differs": _may_differ(subjects, baseline)}
    timed = [cell for cell in subjects if cell.timed and baseline.timed]
    racing = [cell for cell in timed if "speedup" in cell.shows]
    speedup = _declare(study, "speedup", racing, bound=f"{subjects[0].scaling}_scaling", **sides)
    yield speedup
    # Efficiency and overheads are relative to the CPU cores, so they cannot explain what a GPU adds.
    on_same_device = [cell for cell in racing if cell.learns_on_gpu == baseline.learns_on_gpu]
    yield _declare(study, "efficiency", [cell for cell in on_same_device if _is_same_program(cell, baseline)], **sides)
    yield replace(speedup, id=f"{study}.fastest_{suffix}", fastest=True, only_if="has_cores")
    for name in LOSS_QUANTITIES.values():
        yield _declare(study, name, on_same_device, **sides)

    if whole := [cell for cell in subjects if cell.times_whole_runs]:
        yield _declare(study, "run_speedup", whole, inverse=True, **sides)
        yield _declare(study, "run_limit", whole, **sides)
    elif stopped := [cell for cell in subjects if STOPWATCH in cell.shows]:
        arguments = {"target": baseline.target_return, "in_a_row": _IN_A_ROW}
        sooner = _declare(study, "launch_speedup", stopped, arguments=arguments, inverse=True, **sides)
        yield sooner
        yield replace(
            sooner,
            id=f"{study}.soonest_from_launch_{suffix}",
            estimator="paired_ratio",
            fastest=True,
            only_if="has_cores",
        )

    learning = [cell for cell in subjects if "convergence" in cell.shows]
    among = len(learning)
    if baseline.is_command:
        names = {fill(cell.name, {"workers": count}) for cell in learning for count in cell.worker_counts or [0]}
        among = max(1, len(names - {baseline.name}))
    yield _declare(study, "last_return_gain", learning, among=among, **sides)
    yield _declare(study, "last_error_gain", learning, among=len(learning), **sides)
    target = baseline.target_return
    if target is not None:
        aiming = [cell for cell in learning if cell.target_return == target]
        name = "held_seconds" if timed else "held_steps"
        yield replace(
            _declare(study, name, aiming, arguments={"target": target}, **sides),
            id=f"{study}.soonest_{suffix}",
            estimator="paired_ratio",
            inverse=True,
            fastest=True,
            only_if="has_cores" if timed else "",
        )


def _of_copies(study: str, cells: Sequence[Configuration]) -> Iterator[Declaration]:
    """What independent copies gain over their group's serial run. Raises ValueError if the group has none."""
    for cell in (cell for cell in cells if cell.copies):
        rows = [other for other in cells if other.group == cell.group and other.shows]
        serial = [other.name for other in rows if _is_serial(other) and not _differences(other, cell) - {"stop-after"}]
        if not serial:
            raise ValueError(f"groups.{cell.group}: copies are compared with a serial run: add the cell serial = {{}}")
        for name in COPIES_QUANTITIES:
            sides = ((cell.name,), (serial[0],))
            yield Declaration(f"{study}.{name}", study, name, *sides, ("stop-after",), "of_pairs", optional=True)


def _named(name: str, cells: Sequence[Configuration]) -> Configuration:
    for cell in cells:
        if name == cell.name or re.fullmatch(re.escape(cell.name).replace(r"\{workers\}", r"\d+"), name):
            return replace(cell, name=name)
    raise ValueError(f"the baseline '{name}' is no configuration of this study")


def _not_replaced(standard: Declaration, declared: Sequence[Declaration]) -> Declaration:
    """The standard comparison without the subjects for which the study declares it itself."""
    subjects = standard.subjects
    for other in declared:
        if other.id != standard.id:
            continue
        meaning = ("quantity", "estimator", "inverse", "arguments")
        if standard.fastest or any(getattr(other, key) != getattr(standard, key) for key in meaning):
            if standard.quantity in _UNRESERVED:
                return replace(standard, subjects=())
            raise ValueError(
                f"comparison {other.id.removeprefix(f'{other.study}.')}: the standard page uses this id "
                f"for the {standard.estimator} of {standard.quantity}; choose another id"
            )
        subjects = tuple(name for name in subjects if not other.baselines_of(name))
    return replace(standard, subjects=subjects)


def standard_comparisons(
    study_name: str, cells: Sequence[Configuration], declared: Sequence[Declaration] = ()
) -> tuple[Declaration, ...]:
    """The standard comparisons that a study needs beside those that it has `declared`. Raises ValueError."""
    shown = [cell for cell in cells if cell.shows and not cell.control]
    speedups = [declaration for declaration in declared if declaration.id == f"{study_name}.speedup"]
    found = list(_of_copies(study_name, cells))
    for group_name in dict.fromkeys(cell.group for cell in shown):
        group = [cell for cell in shown if cell.group == group_name]
        found += _of_each(study_name, group)
        found += _stopwatch(study_name, group)
        by_baseline: dict[str, list[Configuration]] = {}
        for cell in group:
            chosen = [name for speedup in speedups for name in speedup.baselines_of(cell.name) if name]
            baseline = chosen[0] if chosen else _baseline_of(cell, group)
            if baseline != cell.name:
                by_baseline.setdefault(baseline, []).append(cell)
        for number, (baseline, subjects) in enumerate(by_baseline.items(), 1):
            suffix = group_name if number == 1 else f"{group_name}.{number}"
            found += _against(study_name, subjects, _named(baseline, cells), suffix)
    remaining = (_not_replaced(declaration, declared) for declaration in found if declaration.subjects)
    return tuple(declaration for declaration in remaining if declaration.subjects)
