"""What sets a row apart. Tables and figures carry these words, and templates/standard/caveats.md.j2 explains them."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Mapping, Sequence

from prl.records import REPEATED_COUNTS, is_unseeded, return_key
from prl.report.estimates.checks import OUT_OF_TURN
from prl.report.estimates.target_window import is_hidden_by_rounding
from prl.report.standard.groups import Cell, Group
from prl.study import run_traits

_LEAST_SHARE_OF_STEPS = 0.7  # two workers that overwrite each other leave half
_SIZES = ("environments", "steps_per_round")


def _true(applies: Mapping[str, object]) -> list[str]:
    return [caveat for caveat, is_true in applies.items() if is_true]


def _checks_design(group: Group) -> bool:
    """A built-in study explains its own design, and a stopwatch times more than the steady speed."""
    return not (group.study.is_built_in or group.has_stopwatch)


def of_time(group: Group, cell: Cell) -> list[str]:
    """The caveats of any time that the configuration took."""
    if not (group.timed and cell.runs):
        return []
    applies = {
        "disturbed": any(estimate.is_disturbed for estimate in cell.estimates.values()),
        "oversubscribed": cell.oversubscribed,
        "emulated": cell.emulated,
        "out of turn": any(OUT_OF_TURN in estimate.faults for estimate in cell.estimates.values()),
    }
    return _true(applies)


def of_speed(group: Group, cell: Cell) -> list[str]:
    sides = (cell, group.baseline_of(cell))
    speedup = cell.estimates.get("speedup")
    applies = {
        "other work": speedup and group.work_factor(cell) != 1,
        # A check fails only if the whole interval exceeds the bound.
        "above its bound": speedup and speedup.bound is not None and speedup.value > speedup.bound,
        "few resets": _checks_design(group) and group.timed and run_traits.lack_resets(cell.runs),
        "unknown unit": any(side.lacks_unit for side in sides),
        "partly logged": not group.has_stopwatch and any(side.is_partly_reported for side in sides),
    }
    return [*of_time(group, cell), *_true(applies)]


def of_learning(group: Group, cell: Cell) -> list[str]:
    baseline = group.baseline_of(cell)
    is_checked = _checks_design(group) and bool(cell.estimates.keys() & {"last_return", "last_error"})
    applies = {
        "other length": is_checked and run_traits.differ_in_length(cell.runs, baseline.runs),
        "other seeds": is_checked and run_traits.seeds_of(cell.runs) != run_traits.seeds_of(baseline.runs),
        "training returns": group.mixes_returns and return_key(cell.record) == "training_return",
        "unknown unit": cell.lacks_unit,
        "partly logged": "held_seconds" in cell.estimates and cell.is_partly_reported,
    }
    # A disturbed time says so itself, and the returns beside it are sound.
    return [*(caveat for caveat in of_time(group, cell) if caveat != "disturbed"), *_true(applies)]


def _is_resized(cell: Cell, baseline: Cell) -> bool:
    return any(cell.configuration.get(size, 0) != baseline.configuration.get(size, 0) for size in _SIZES)


def _environments_per_worker(cell: Cell) -> float:
    return float(cell.configuration.get("environments", cell.workers) / cell.workers)


def _loses_steps(cell: Cell, baseline: Cell) -> bool:
    """Whether a command's whole runs log far fewer steps in a file than the baseline's do with fewer workers."""
    is_from_file = cell.record.get("steps_from", "").startswith(("the sum", "the column"))
    if cell.workers <= baseline.workers or not baseline.is_command or not is_from_file:
        return False
    ours = [run["counts"]["environment_steps"] for run in cell.runs.values() if not run.get("stopped")]
    theirs = [run["counts"]["environment_steps"] for run in baseline.runs.values()]
    return bool(ours and theirs and max(ours) < _LEAST_SHARE_OF_STEPS * min(theirs))


def _of_command(group: Group, cell: Cell) -> dict[str, object]:
    runs = cell.runs.values()
    return {
        "traceback": cell.in_any_run("traceback"),
        "repeated counts": any(run.get("steps_unit") == REPEATED_COUNTS for run in runs),
        "fewer steps": _loses_steps(cell, group.baseline_of(cell)),
        "changing speed": cell.late_speed and not group.has_stopwatch,
        "stopped": cell.in_any_run("stopped"),
        "rounded returns": cell.target is not None and any(is_hidden_by_rounding(run, cell.target) for run in runs),
        "no seed": "last_return" in cell.estimates and is_unseeded(cell.record),
        "unknown work": not group.study.is_built_in and len(group.measured) > 1,
    }


def missing_baselines(group: Group, cell: Cell) -> list[str]:
    """The full names of the configuration's baselines that have no runs."""
    names = {name for entry in group.declared for name in entry.baselines_of(cell.name) if name}
    return sorted(names - group.records.runs.keys())


def _unmarked(group: Group, cell: Cell) -> list[str]:
    """The caveats that only the page's warnings give."""
    baseline = group.baseline_of(cell)
    wanted = {entry.quantity for entry in group.declared if entry.baselines_of(cell.name)}
    is_compared = "speedup" in cell.estimates
    is_of_prl = is_compared and not (cell.is_command or baseline.is_command)
    is_strong = is_of_prl and group.scaling == "strong" and cell.workers > baseline.workers
    is_weak = is_of_prl and group.scaling == "weak"
    has_return = "last_return" in cell.estimates
    held = cell.estimates.get("held_share")
    applies = {
        "no update": "steps_per_second" in wanted and cell.record.get("counts", {}).get("updates") == 0,
        "no baseline": missing_baselines(group, cell),
        "parallel baseline": is_compared and baseline.workers > 1,
        "not weak scaling": is_weak and _environments_per_worker(cell) != _environments_per_worker(baseline),
        "not strong scaling": _checks_design(group) and is_strong and _is_resized(cell, baseline),
        "uneven steps": _checks_design(group) and group.timed and run_traits.uneven_step_seconds(cell.runs),
        "few evaluations": "holds_target" in wanted and not held and not cell.is_command,
        "missed target": held and held.value < 1 and not group.times_whole_runs,
        "no return": "last_return" in wanted and not has_return and "last_error" not in cell.estimates,
        "repeated seed": has_return and len(run_traits.seeds_of(cell.runs)) < len(cell.runs),
    }
    return _true(applies | _of_command(group, cell) if cell.is_command else applies)


def of_groups(groups: Sequence[Group]) -> dict[str, list[Cell]]:
    """The configurations that have each caveat."""
    cells = defaultdict(list)
    for group in groups:
        for cell in group.measured:
            for caveat in {*of_speed(group, cell), *of_learning(group, cell), *_unmarked(group, cell)}:
                cells[caveat].append(cell)
        if not group.mixes_returns and len({cell.record.get("return_tag") for cell in group.commands} - {None}) > 1:
            cells["other tags"] += group.commands
    return dict(cells)
