"""The standard page's sentence and table for whole trainings of one seed, which take turns on the machine."""

from __future__ import annotations

import shlex
from collections.abc import Iterator
from dataclasses import replace
from typing import Any

from prl.study.quantities import QUANTITIES
from prl.report.estimates.estimates import Estimates
from prl.report.estimates.measured import Measured
from plots.pages.standard.gpu_context import small_network_sentences
from plots.pages.standard.groups import Cell, Group
from plots.pages.standard.notes import listed
from plots.pages.standard.table_data import COMPARISONS_BY_TABLE, data_table, estimate_fields
from plots.pages.standard.tables import Column, estimate_column
from plots.render.blocks import Block, Listing, Row, Table, TableCommand
from plots.render.formats import NOTHING, hundredths_with_interval, number, percent, whole
from plots.render.text import literal
from prl.modes import with_usual_spelling

METHOD = (
    "In a table of whole runs, every row trains the same seed until five evaluations in a row reach the target. The "
    "rows stay alive and take short turns, so that they all meet the same states of the machine. A row's seconds are "
    "the sum of its start-up, its turns and its exit. Its command is the one below the table, with the added options.",
    "The speedup is the serial run's seconds over the row's. A single run has no interval. With several repetitions, "
    "the seconds are geometric means, and the brackets hold 95 % intervals.",
    "The limit by Amdahl's law assumes that a mode divides its parts of the serial run perfectly. Rollout workers "
    "divide the collection and an evaluation's episodes. With `auto`, the learner's threads also divide the learning. "
    "Communication is the share of worker 0's training time that goes to transfers, without its waiting.",
)
# With four digits, the quotient of two times gives the speedup to its last digit.
_DIGITS_OF_SECONDS = 4
_COMMAND_LETTERS = 95
# Repeated speedups of whole runs differ by up to this share (docs/measuring.md).
_NOISE = 0.06


def _share(estimate: Measured) -> str:
    return percent(estimate.value) if estimate.value else NOTHING


_COLUMNS: tuple[Column, ...] = (
    estimate_column("seconds", "run_seconds", lambda seconds: number(seconds.value, _DIGITS_OF_SECONDS)),
    estimate_column("speedup", "run_speedup", hundredths_with_interval),
    estimate_column("limit by Amdahl's law", "run_limit", lambda limit: f"{limit.value:.2f}"),
    estimate_column("steps", "run_steps", lambda steps: whole(steps.value)),
    estimate_column("communication", "transfer_share", _share),
)


def _baseline(group: Group) -> Cell:
    """The planned baseline, even if it has no runs. A group's only configuration is its own baseline."""
    names = [name for entry in group.declared for name in entry.baseline if name in group.known]
    return group.known[names[0]] if names else group.measured[0]


def _digests(cell: Cell) -> set[str]:
    return {run.get("parameters_digest", "") for run in cell.runs.values()}


def _has_other_weights(group: Group, cell: Cell) -> bool:
    baseline = _baseline(group)
    is_compared = bool(cell.runs and baseline.runs) and cell is not baseline
    return is_compared and len(_digests(cell) | _digests(baseline)) > 1


def _holds_target(cell: Cell) -> bool:
    held = cell.estimates.get("held_share")
    return bool(held and held.value == 1)


def _has_failed(group: Group, cell: Cell) -> bool:
    plan = group.records.plan
    return any(run["cell"] == cell.name and run["record"] in plan["failures"] for run in plan["runs"])


def _is_gpu_row(group: Group, cell: Cell) -> bool:
    """Whether this is a built-in study's row on a GPU, which is to train the serial run's steps."""
    return not group.is_users and cell.configuration.get("device", "cpu") != "cpu"


def _has_other_steps(group: Group, cell: Cell) -> bool:
    runs = [*cell.runs.values(), *_baseline(group).runs.values()]
    return len({run["counts"]["environment_steps"] for run in runs}) > 1


def _comparable(group: Group, cell: Cell) -> Cell:
    """The row, without its speedup unless it did the baseline's work or both of them trained to the target."""
    if _is_gpu_row(group, cell):
        if not _has_other_steps(group, cell):
            return cell
    elif not _has_other_weights(group, cell) or (_holds_target(cell) and _holds_target(_baseline(group))):
        return cell
    return replace(cell, estimates={name: row for name, row in cell.estimates.items() if name != "run_speedup"})


def seconds_of(cell: Cell) -> float:
    return cell.estimates["run_seconds"].value


def comparable_rows(group: Group) -> list[Cell]:
    return [_comparable(group, cell) for cell in group.having("run_seconds")]


def ranked_rows(group: Group) -> list[Cell]:
    """The baseline and the rows with a sound speedup, beginning with the fastest."""
    rows = []
    for cell in comparable_rows(group):
        speedup = cell.estimates.get("run_speedup")
        if cell.name == _baseline(group).name or (speedup and not speedup.faults):
            rows.append(cell)
    return sorted(rows, key=seconds_of)


def _label(group: Group, cell: Cell) -> str:
    has_other_weights = _has_other_weights(group, cell)
    marks = {
        "oversubscribed": cell.oversubscribed,
        "other weights": has_other_weights,
        "missed the target": has_other_weights and not _holds_target(cell) and not _is_gpu_row(group, cell),
        "other steps": _is_gpu_row(group, cell) and _has_other_steps(group, cell),
    }
    if found := [mark for mark, applies in marks.items() if applies]:
        return f"{cell.label} ({', '.join(found)})"
    return cell.label


def _added_options(group: Group, cell: Cell) -> str:
    """The options that the row's command has beyond the baseline's, and those that it lacks."""
    if cell.is_command or not cell.runs:
        return NOTHING
    ours, theirs = (group.records.plan["cells"][side.name]["options"] for side in (cell, _baseline(group)))
    words = [word for name, value in ours.items() if theirs.get(name) != value for word in (f"--{name}", value)]
    parts = [with_usual_spelling(shlex.join(words)), *(f"without --{name}" for name in theirs if name not in ours)]
    return literal(", ".join(filter(None, parts))) or NOTHING


def table(group: Group) -> Table:
    rows = []
    fields = []
    for cell in group.cells:
        shown = _comparable(group, cell)
        seconds, *others = (text(shown) for _, text in _COLUMNS)
        if not cell.runs:
            seconds = "failed" if _has_failed(group, cell) else "not run"
        rows.append(Row((literal(_label(group, cell)), seconds, *others, _added_options(group, cell))))
        row: dict[str, object] = {"configuration": cell.study_label, "workers": cell.workers}
        for comparison in COMPARISONS_BY_TABLE["stopwatch_runs"]:
            row |= estimate_fields(comparison, shown.estimates.get(comparison))
        fields.append(row | {"digest": " ".join(sorted(_digests(cell)))})
    first = group.measured[0]
    title = f"{literal(group.title)}: seed {first.configuration.get('seed')} trains in each mode"
    if len(first.runs) > 1:
        title += f", {len(first.runs)} times"
    baseline = _baseline(group)
    if baseline.runs and not _holds_target(baseline):
        title += f"; the {literal(baseline.label)} run missed the target"
    headings = ("mode", *(heading for heading, _ in _COLUMNS), "added options")
    figures = frozenset(range(1, len(headings) - 1))
    name = f"{group.study}.{group.name}.stopwatch_runs"
    return Table(name, title, headings, tuple(rows), figures, frozenset({2}), data_table(fields))


def _planned_run(group: Group) -> dict[str, Any]:
    """The plan's entry of the baseline's first run, which is empty if it could not be planned."""
    return dict(next((run for run in group.records.plan["runs"] if run["cell"] == _baseline(group).name), {}))


def command(group: Group) -> TableCommand:
    """The baseline's command, to which each row adds its options. Its lines fit a terminal."""
    program, *words = shlex.split(with_usual_spelling(_planned_run(group).get("command", "prl")))
    options = ["prl" if group.is_users and program == "build/prl" else shlex.quote(program)]
    for word in words:
        if word.startswith("--"):
            options.append(shlex.quote(word))
        else:
            options[-1] += f" {shlex.quote(word)}"
    lines = options[:1]
    for option in options[1:]:
        if len(lines[-1]) + len(option) < _COMMAND_LETTERS:
            lines[-1] += f" {option}"
        else:
            lines[-1] += " \\"
            lines.append(f"    {option}")
    return TableCommand(tuple(map(literal, lines)))


def folded_blocks(group: Group, name: str) -> list[Block]:
    """The group's table under another name, and its command, for a page that collapses them."""
    return [replace(table(group), id=name), Listing(command(group).lines)]


def fastest_sentences(group: Group) -> Iterator[str]:
    """Names the fastest row by its options, and the rows that are too close to tell from it."""
    if len(ranked := ranked_rows(group)) < 2:
        return
    best, *others = ranked
    options = group.records.plan["cells"][best.name]["options"]
    words = " ".join(f"--{name} {options[name]}" for name in ("collect", "workers", "device") if name in options)
    cause = ", which also parallelises gradient steps" if best.configuration["learner_threads"] > 1 else ""
    yield f"**Fastest: {literal(words) or 'the serial run'}**{cause}."
    if close := [literal(cell.label) for cell in others if seconds_of(cell) < (1 + _NOISE) * seconds_of(best)]:
        yield f"Its lead over {listed(close)} is below {percent(_NOISE, 1)}, which may be noise."


def row_remarks(group: Group) -> Iterator[str]:
    """What the table says of single rows, for a reader who sees only their bars."""
    baseline = _baseline(group)
    if baseline.runs and not _holds_target(baseline):
        yield f"The {literal(baseline.label)} run missed the target."
    if marked := [_label(group, cell) for cell in group.measured if _label(group, cell) != cell.label]:
        yield f"Unlike the serial run: {literal(listed(marked))}."
    if absent := [cell.label for cell in group.cells if not cell.runs]:
        yield f"Not timed: {literal(listed(absent))}."
    same = [cell for cell in group.measured if not _has_other_weights(group, cell)]
    if baseline.runs and len(same) > 1:
        yield f"The weights of {len(same)} rows are bitwise the same: {literal(min(_digests(baseline)))}."


def gpu_sentences(group: Group) -> Iterator[str]:
    """What the GPU itself gained. Its row's speedup also has the gain of the rollout threads."""
    for cell in group.measured:
        if not _is_gpu_row(group, cell):
            continue
        gain = Estimates(group.records).of(f"{group.study}.gpu_learning", cell.name)
        if gain and not gain.faults:
            measured = (
                f"The GPU learned {hundredths_with_interval(gain)} times as fast as the CPU in the threads' row, which "
                f"collects alike. It ended at a return of {whole(QUANTITIES['last_return'](cell.record))}."
            )
            yield " ".join([measured, *small_network_sentences(group, gain.value)])


def sentence(group: Group) -> str:
    return " ".join([_speedup_sentence(group), *gpu_sentences(group)])


def _speedup_sentence(group: Group) -> str:
    """A sentence with the baseline's time and the range of the speedups. One seed cannot rank modes that are close."""
    baseline = _baseline(group)
    run = f"The {literal(baseline.label)} run"
    if not baseline.runs:
        return f"{run} has no result, so the other rows have no speedups."
    seconds = number(baseline.estimates["run_seconds"].value)
    target = f"a return of {baseline.target:,g}"
    if _holds_target(baseline):
        text = f"{run} took {seconds} seconds to hold {target}"
    else:
        text = f"{run} **missed** {target} in its {seconds} seconds, so only whole runs with its weights are compared"
    parallel = group.having("run_speedup")
    exact = [cell for cell in parallel if not _has_other_weights(group, cell)]
    if not exact:
        return f"{text}."
    speedups = [cell.estimates["run_speedup"].value for cell in exact]
    span = " to ".join(dict.fromkeys(f"{end:.2f}" for end in (min(speedups), max(speedups))))
    if len(exact) < len(parallel):
        return f"{text}; the modes with bitwise the same weights were {span} times as fast."
    has_failures = any(_has_failed(group, cell) for cell in group.cells)
    modes = "the modes that did not fail" if has_failures else "the parallel modes"
    return f"{text}; {modes} were {span} times as fast, and all ended with bitwise the same weights."


def digest_sentences(group: Group) -> Iterator[str]:
    """How the baseline's weights compare with the stored ones, if the plan expects any."""
    expected = _planned_run(group).get("expected")
    digests = _digests(_baseline(group))
    if not expected or not digests:
        return
    lead = f"The serial weights of {literal(group.title)} have the digest {literal(listed(sorted(digests)))}"
    if digests == {expected["digest"]}:
        yield f"{lead}, which is the stored one."
    elif expected["may_differ"]:
        yield f"{lead}, and not the stored one, because {literal(expected['may_differ'])}."
    else:
        yield f"**{lead}, and not the stored one.**"
