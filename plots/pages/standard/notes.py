"""What a reader must know beside a group's results: its settings, what sets a row apart, and the warnings."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace
from typing import Any

from prl.study.command.monitor import SHARED_FILE_ADVICE
from prl.study.command.progress import UNIT_ADVICE
from prl.study import run_traits
from prl.report.estimates.target_window import is_hidden_by_rounding
from plots.pages.standard.groups import Cell, Group
from prl.report.records import RecordSet
from plots.render.blocks import Row, Table
from plots.render.formats import NOTHING, percent, time_text, whole
from plots.render.text import literal
from prl.machine_load import RUN_LIMIT
from prl.modes import network_name
from prl.records import REPEATED_COUNTS, is_unseeded

_LEAST_SHARE_OF_STEPS = 0.7  # two workers that overwrite each other leave half
_MOST_NAMES = 8
_SIZES = ("environments", "steps_per_round", "minibatch", "steps")
# The warning that is shown at the top of the page, and in the terminal, if any row has this remark.
_WARNINGS = {
    "out of turn": "Some runs **did not take turns** with their baseline's, so a change in the machine's speed would "
    "look like a speedup. Such a row is never named as the fastest.",
    "no update": "Some runs **made no update**, so their speed is only that of collecting.",
    "baseline missing": "A baseline has no results, so nothing is compared with it.",
    "parallel baseline": "Some speedups and efficiencies are relative to a parallel run, and not to a serial one.",
    "not weak scaling": "Some rows are not weak scaling, because their workers have another number of environments.",
    "not strong scaling": "Some rows are **not strong scaling**, because their number of environments or size of a "
    "round differs from their baseline's.",
    "too few resets": "Some timings **hold few resets or none**, so a long training is slower if a reset takes time. "
    "Raise `rounds` until an episode ends in every environment.",
    "uneven steps": "**Step times are uneven** in some rows, so synchronous workers wait for the slowest one. "
    "The table of remarks names the rows and gives the times.",
    "other length": "Some trainings have **another length** than their baseline's, which also changes what they learn.",
    "too few evaluations": "Some runs have fewer than {in_a_row} evaluations, so their steps and seconds to the target "
    "are missing. Set `evaluate-every`, or train for longer.",
    "seeds missed the target": "Some seeds missed the target return. They count as needing infinitely many steps.",
    "no return": "Some runs recorded no return. Set `final-episodes`, or train for longer.",
    "repeated seed": "Some runs repeat a seed, so their intervals do not show how seeds vary.",
    "stopped at its time limit": "Some commands were **stopped before their training ended**, and might have held a "
    "target later. For longer runs, raise `--budget`, or `run_seconds` in the study.",
    "no seed": "A command **without a seed** may repeat one training, so its returns are those of its first run alone. "
    "Put `{{seed}}` into it.",
    "no return reported": "Some commands gave no usable returns, so only their speed is shown.",
    "unknown unit": "prl **does not know what some logs count**, so their speedups may be far off. {unit_advice}",
    "repeated counts": "In some rows **each count arrived once for each worker**. Is it their total, or one worker's?",
    "partly reported": "Some **logs cover under a third of their run**. Either the training is too short beside its "
    "start-up, or it did not happen while they were logged.",
    "changing speed": "The **speed changed during some runs**, as it does after a warm-up, so let them run for longer. "
    "The table of remarks has the later speed.",
    "rounded returns": "Some programs **print their returns with three digits**. A return that is rounded to the "
    "target holds it, although it may have been just below. For exact returns, let them write events or a CSV file "
    "below `{{output}}`.",
    "fewer steps with more workers": "Some **logs count fewer steps with more workers**, so their speedups may be too "
    f"low. If several environments write to the same file, {SHARED_FILE_ADVICE}.",
    "traceback": "Some commands **printed a traceback**, so a worker may have died. The table of remarks quotes it.",
}
# Groups that time whole trainings omit the remarks on steady-state speed.
_OF_STEADY_SPEED = ("other length", "too few resets", "uneven steps", "partly reported", "changing speed")


def listed(parts: Sequence[str], conjunction: str = "and") -> str:
    """Joins the parts as in 'a, b and c'. A long list is cut short, and ends as in 'and 3 more'."""
    if len(parts) > _MOST_NAMES:
        parts = [*parts[: _MOST_NAMES - 1], f"{len(parts) - _MOST_NAMES + 1} more"]
    return f" {conjunction} ".join(filter(None, [", ".join(parts[:-1]), *parts[-1:]]))


def titles(cells: Iterable[Cell]) -> str:
    return listed([literal(cell.title) for cell in cells])


def _worker_environments(cell: Cell) -> float:
    """The number of environments per worker, which is 1 for a tabular algorithm."""
    return float(cell.configuration.get("environments", cell.workers) / cell.workers)


def _learns_the_same(cell: Cell, baseline: Cell) -> bool:
    if not all(run.get("module", {}).get("exact", True) for run in cell.runs.values()):
        return False
    digests = {replicate: run.get("parameters_digest") for replicate, run in baseline.runs.items()}
    return all(digests.get(replicate) == run.get("parameters_digest", "") for replicate, run in cell.runs.items())


def _loses_steps(cell: Cell, baseline: Cell) -> bool:
    """Whether a command's whole runs log far fewer steps in a file than the baseline's do with fewer workers."""
    source = cell.record.get("steps_from", "")
    if cell.workers <= baseline.workers or not baseline.is_command or not source.startswith(("the sum", "the column")):
        return False
    own = [run["counts"]["environment_steps"] for run in cell.runs.values() if not run.get("stopped")]
    of_baseline = [run["counts"]["environment_steps"] for run in baseline.runs.values()]
    return bool(own and of_baseline and max(own) < _LEAST_SHARE_OF_STEPS * min(of_baseline))


def _remarks(group: Group, cell: Cell) -> list[str]:
    """The caveats and other remarks that apply to a measured configuration."""
    baseline = group.known.get(cell.baseline, cell)
    is_compared = "speedup" in cell.estimates
    is_uneven = _worker_environments(cell) != _worker_environments(baseline)
    has_return = "last_return" in cell.estimates
    held = cell.estimates.get("held_share")
    wanted = {entry.quantity for entry in group.declared if entry.baselines_of(cell.name)}
    baselines = {name for entry in group.declared for name in entry.baselines_of(cell.name) if name}
    uneven = run_traits.uneven_step_seconds(cell.runs)
    step_times = ", ".join(f"{key} {time_text(uneven[key])}" for key in ("median", "p99", "max") if key in uneven)
    sizes = ("environments", "steps_per_round")
    is_resized = any(cell.configuration.get(size) != baseline.configuration.get(size) for size in sizes)
    if cell.configuration.get("schedule") == "free-running":
        # An asynchronous learner's batch is one worker's rollout, so the sizes per worker may match instead.
        sizes_of_worker = [cell.configuration.get(size, 0) / cell.workers for size in sizes]
        is_resized = is_resized and sizes_of_worker != [baseline.configuration.get(size) for size in sizes]
    is_called_strong = is_compared and group.scaling == "strong" and cell.workers > baseline.workers
    load = max(run.get("other_load", 0.0) for run in cell.runs.values())
    applies = {
        "out of turn": cell.out_of_turn,
        "no update": "steps_per_second" in wanted and cell.record.get("counts", {}).get("updates") == 0,
        "baseline missing": not baselines <= group.records.runs.keys(),
        "parallel baseline": is_compared and baseline.workers > 1,
        "not weak scaling": is_compared and group.scaling == "weak" and is_uneven,
        "not strong scaling": group.is_users and is_called_strong and is_resized,
        "too few resets": group.is_users and group.timed and run_traits.lack_resets(cell.runs),
        "other length": group.is_users and has_return and run_traits.differ_in_length(cell.runs, baseline.runs),
        f"uneven steps: {step_times}": group.is_users and group.timed and uneven,
        "too few evaluations": "holds_target" in wanted and not held,
        "seeds missed the target": held and held.value < 1 and not group.times_whole_runs,
        "no return": "last_return" in wanted and not has_return and "last_error" not in cell.estimates,
        "repeated seed": has_return and len(run_traits.seeds_of(cell.runs)) < len(cell.runs),
        "final weights bitwise identical to the baseline's": (
            has_return and cell.baseline and _learns_the_same(cell, baseline)
        ),
        "communication not counted by kind": (
            "transfer_share" in wanted and cell.workers > 1 and "communication" not in cell.record
        ),
        f"other processes took up to {percent(load)} of the CPU time": group.timed and load > RUN_LIMIT,
    }
    if cell.is_command or baseline.is_command:
        del applies["not weak scaling"], applies["not strong scaling"]
    if cell.is_command:
        del applies["communication not counted by kind"]
        applies["no return reported"] = applies.pop("no return")
        del applies["too few evaluations"]
        applies["unknown unit"] = cell.lacks_unit
        applies["repeated counts"] = any(run.get("steps_unit") == REPEATED_COUNTS for run in cell.runs.values())
        applies["fewer steps with more workers"] = _loses_steps(cell, baseline)
        applies["partly reported"] = cell.is_partly_reported
        applies[f"changing speed: {whole(cell.late_speed or 0)} steps/s in the second half"] = cell.late_speed
        applies[f"traceback: {cell.traceback}"] = cell.traceback
        applies["stopped at its time limit"] = any(run.get("stopped") for run in cell.runs.values())
        if cell.target is not None:
            applies["rounded returns"] = any(is_hidden_by_rounding(run, cell.target) for run in cell.runs.values())
        applies["no seed"] = has_return and is_unseeded(cell.record)
    ignored = _OF_STEADY_SPEED if group.has_stopwatch else ()
    return [remark for remark, is_true in applies.items() if is_true and not remark.startswith(ignored)]


def limits(group: Group) -> Iterator[str]:
    """The warnings that apply to the group."""
    remarks = {remark.partition(":")[0] for cell in group.measured for remark in _remarks(group, cell)}
    for remark, warning in _WARNINGS.items():
        if remark in remarks:
            yield warning.format(in_a_row=group.records.method.in_a_row, unit_advice=UNIT_ADVICE)
    if group.is_users and group.commands and len(group.measured) > 1:
        yield (
            "prl **cannot check whether these programs do the same work**. More workers may also mean a larger batch, "
            "or fewer updates for each step."
        )
    if group.mixes_returns:
        yield "Some returns are from training and others from evaluation. One kind is not ranked against the other."
    elif len({cell.record.get("return_tag") for cell in group.commands} - {None}) > 1:
        yield "The returns have different tags. A program that logs a mean over more episodes shows a target later."
    if group.measured and not group.timed:
        yield "Some runs shared the machine, so no times are shown for them. A group with `timed = true` has times."


def _changes(cell: Cell, baseline: Cell) -> Iterator[str]:
    if cell.is_command or baseline.is_command:
        return
    for key in sorted(cell.settings | baseline.settings):
        ours, theirs = (side.settings.get(key, "the default") for side in (cell, baseline))
        if ours != theirs:
            yield f"{key} is {ours} instead of {theirs}"


def _title_in_csv(cell: Cell) -> str:
    return replace(cell, label=cell.study_label or cell.label, mode="").title


def _remark_rows(group: Group, lists_missing: bool, title: Callable[[Cell], str]) -> tuple[Row, ...]:
    rows = []
    for cell in group.cells:
        baseline = group.known.get(cell.baseline, cell)
        name = literal(title(baseline) if baseline in group.cells else baseline.name) if cell.baseline else NOTHING
        is_usual = not cell.baseline or (len(group.baselines) == 1 and baseline in group.cells)
        if not cell.runs:
            # The reasons have already been escaped with literal().
            reason = group.records.missing.get(cell.name, "no record").rstrip(".")
            rows.append(Row((literal(title(cell)), name, f"not run: {reason}"), measured=lists_missing))
        elif (remarks := [*_changes(cell, baseline), *_remarks(group, cell)]) or not is_usual:
            rows.append(Row((literal(title(cell)), name, literal("; ".join(remarks)) or NOTHING)))
    return tuple(rows)


def remarks_table(group: Group, lists_missing: bool) -> list[Table]:
    """The table of remarks on single rows. Rows that did not run are shown only if `lists_missing` is set."""
    rows = _remark_rows(group, lists_missing, lambda cell: cell.title)
    title = f"Remarks on single configurations ({literal(group.title)})"
    columns = ("configuration", "baseline", "remarks")
    data = Table("", "", columns, _remark_rows(group, lists_missing, _title_in_csv))
    return [Table(f"{group.study}.{group.name}.remarks", title, columns, rows, data=data)] if rows else []


def warnings_table(records: RecordSet, study: str) -> list[Table]:
    rows = tuple(
        Row((literal(warning), listed([literal(name.removeprefix(f"{study}.")) for name in names])))
        for warning, names in run_traits.distinct_warnings(records.runs).items()
    )
    return [Table(f"{study}.warnings", "Warnings of the runs", ("warning", "configurations"), rows)] if rows else []


def _settings_of(cell: Cell) -> dict[str, Any]:
    configuration = cell.configuration
    network = " ".join([network_name(configuration) or "prl's own", *configuration.get("network_arguments", ())])
    return {**configuration, **configuration.get("hyperparameters", {}), "network": network}


def settings_table(groups: Sequence[Group]) -> Table:
    """The settings that the runs of each of these groups share."""
    has_modules = any("network" in cell.configuration for group in groups for cell in group.measured)
    names = ["algorithm", "environment", *(["network"] if has_modules else []), "preset"]
    rows = []
    for group in groups:
        settings = [_settings_of(cell) for cell in group.measured if not cell.is_command]
        cells = [literal(group.title) + (", prl's rows" if group.commands else "")]
        for key in (*names, *_SIZES):
            values = {entry.get(key) or NOTHING for entry in settings}
            value = values.pop() if len(values) == 1 else "varies"
            cells.append(whole(value) if isinstance(value, int) else literal(value))
        rows.append(Row(tuple(cells)))
    records = groups[0].records
    title = (
        f"Settings of the runs, started on {literal(records.plan['machine']['cpu'])} with {records.usable_cores} cores"
    )
    columns = ("group", *(key.replace("_", " ") for key in (*names, *_SIZES)))
    numeric = frozenset(range(1 + len(names), len(columns)))
    return Table(f"{groups[0].study}.settings", title, columns, tuple(rows), numeric)


def communication_notes(group: Group) -> Iterator[str]:
    settings = [cell.configuration for cell in group.having("transfer_share")]
    if any(entry.get("collect") in ("threads", "processes") for entry in settings):
        yield (
            "Threads and processes share memory. What they read in place counts as bytes and takes no transfer time, "
            "but gradients between threads are not counted as worker 0's."
        )
    if any(entry.get("schedule") == "pipelined" for entry in settings):
        yield "In a pipeline, waiting is the learner's wait for rollouts."
    if any(entry.get("environment", "").startswith(("gym:", "py:")) for entry in settings):
        yield "What a worker exchanges with its own Python interpreter counts as collection time."
    if any("network" in entry and entry.get("device", "cpu") == "cpu" for entry in settings):
        yield "The table omits the hand-over to a module's interpreter on the CPU. The overheads count it as transfer."
