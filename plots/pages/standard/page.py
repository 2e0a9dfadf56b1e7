"""The standard section of a study: its question, its answer, each figure with its table, and the method."""

from __future__ import annotations

import tomllib
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from prl.study.documents import Documents
from prl.study.planning.page import MOST_FINDINGS
from prl.study.planning.quick import is_in_grid
from prl.study.planning.study import Study
from prl.study.problem.request import is_of_a_problem
from prl.report.estimates.declared import declarations, declared_tables
from prl.report.estimates.estimates import Estimates
from prl.report.estimates.fastest import fastest
from plots.pages.problem_answer import preset_sentence, problem_answer
from plots.pages.standard import commands, figures, losses, notes, stopwatch, tables
from plots.pages.standard.answer import answer
from plots.pages.standard.groups import Group, groups_of, is_standard, load_warning, unbeaten
from plots.pages.standard.summary import why_not_run
from prl.report.records import RecordSet
from plots.render.blocks import (
    Answer,
    Block,
    Bullets,
    Caveat,
    Details,
    Figure,
    Heading,
    MethodNotes,
    Paragraph,
    Question,
    Recommendation,
    Row,
    Table,
)
from plots.render.text import literal
from plots import Stated
from plots.tables.declared import filled_table

_QUESTION = "How fast does each configuration run, and how well does it learn?"
_WARNED = "Some **runs gave warnings**, which the table 'Warnings of the runs' lists."


def _stored(records: RecordSet, study: str) -> dict[str, Any]:
    """What the plan keeps of a user's study. It is empty for a built-in one."""
    return dict(records.plan.get("studies", {}).get(study, {}))


def _source(records: RecordSet, study: str) -> dict[str, Any]:
    try:
        return tomllib.loads(_stored(records, study).get("source", ""))
    except tomllib.TOMLDecodeError as error:
        raise ValueError(f"plan.json: the stored file of the study {study} is not TOML: {error}") from error


def _under(heading: str, inside: Sequence[Block], level: int = 3) -> list[Block]:
    return [Heading(level, heading), *inside] if inside else []


def _opening(study: Study, records: RecordSet, groups: Sequence[Group]) -> list[Block]:
    stored = _stored(records, study.name)
    findings = study.outline.findings if study.outline else ()
    sentences = answer([group for group in groups if group.measured], MOST_FINDINGS - len(findings))
    busy = load_warning(records, (cell.name for group in groups if group.timed for cell in group.cells))
    warnings = [f"**{busy}**"] if busy else []
    warnings += [warning for group in groups for warning in notes.limits(group)]
    if stored:
        warnings += why_not_run(groups)
    if stored and notes.warnings_table(records, study.name):
        warnings.append(_WARNED)
    warnings += map(literal, stored.get("left_out", ()))
    question = literal(_source(records, study.name).get("question", "")) or _QUESTION
    options = _source(records, study.name).get("options", {})
    advice = problem_answer(groups, options)
    if is_of_a_problem(stored.get("source", "")) and (preset := preset_sentence(groups, options)):
        # The terminal prints the recommendation, or the findings if there is none.
        if advice and isinstance(advice[0], Recommendation):
            advice[0] = Recommendation(f"{advice[0].text} {preset}")
        else:
            sentences.insert(0, preset)
    for group in groups:
        advice += commands.recommendation(group, f"**{literal(group.title)}:** " if len(groups) > 1 else "")
    return [Question(question), *advice, Answer(tuple(sentences)), *map(Caveat, dict.fromkeys(warnings))]


def _results(group: Group, with_figures: bool) -> Iterator[Block]:
    def drawn(figure: Callable[[Group], list[Figure]]) -> list[Figure]:
        return figure(group) if with_figures else []

    speed: list[Block] = [*tables.speed_table(group)]
    if group.shows_speed:
        speed = [*drawn(figures.losses_figure), *drawn(figures.speed_figure), *speed, *losses.loss_tables(group)]
        speed += [*drawn(figures.time_figure), *tables.time_table(group)]
    speed += commands.resources_table(group)
    yield from _under("Speed", speed, 4)
    learning: list[Block] = [*drawn(figures.learning_figure), *tables.target_tables(group), *tables.final_tables(group)]
    yield from _under("Convergence", learning, 4)
    communication: list[Block] = [*drawn(figures.communication_figure), *tables.communication_table(group)]
    communication += [Details("Transfer time by kind", (table,)) for table in tables.transfer_table(group)]
    communication += map(Paragraph, notes.communication_notes(group))
    yield from _under("Communication", communication, 4)


def _method(groups: Sequence[Group], beside_stopwatch: bool) -> Iterator[str]:
    if beside_stopwatch:
        yield "The following notes are for the groups without a stopwatch."
    if any(group.commands for group in groups):
        yield commands.METHOD
    if any(group.timed and group.commands != group.measured for group in groups):
        yield (
            "A round is one training iteration. Times leave out start-up, warm-up rounds and evaluations. They are "
            "medians over runs, or trimmed means where the runs are many."
        )
    if compared := [cell for group in groups for cell in group.having("speedup")]:
        yield f"{tables.PAIRED} Efficiency is the speedup per worker, and a learner's own threads count as workers."
        if not all("started_at" in run for cell in compared for run in cell.runs.values()):
            yield "These records lack start times, so they do not show whether the runs of a pair took turns."
    if any("turns" in cell.record for cell in compared):
        yield "Where the runs stayed alive and took short turns, a speedup is the geometric mean of its pairs."
    if any(cell.mode == "GPU" for group in groups for cell in group.measured):
        yield "The row GPU collects its rollouts on the CPU, and has a GPU learner."
    if any(group.with_losses for group in groups):
        yield losses.METHOD
    if any(group.scaling == "weak" for group in groups):
        yield (
            "Weak scaling gives each worker the same number of environments, so the problem grows with the workers. "
            "More steps/s need not reach a return sooner."
        )
    if any(entry.fastest for group in groups for entry in group.declared):
        yield (
            "A configuration is the fastest if it beats each rival in their own pairs, with intervals that are widened "
            "for the number of rivals. Rivals have the same baseline, are not oversubscribed, and fail no check."
        )
    if any(group.having("last_return", "last_error") for group in groups):
        yield (
            "Differences of final results are paired by seed. Evaluations usually take the policy's most likely "
            "action, so their returns can differ widely from training's."
        )
    yield from dict.fromkeys(tables.held_rule(group) for group in groups if group.having("held_share"))
    yield tables.COUNTS


def standard_blocks(study: Study, records: RecordSet, special: Sequence[Block] = ()) -> list[Block]:
    """The blocks of the standard page, with the `special` ones after the groups' results."""
    # The grid of parallel modes and tasks has its own section of the report, so it is omitted here.
    groups = [group for group in groups_of(records, study.name) if not is_in_grid(group.cells[0].name)]
    measured = [group for group in groups if group.measured]
    is_built_in = not _stored(records, study.name)
    # The smoke runs of the built-in studies are too short to show anything, and that profile must stay quick.
    is_smoke = records.plan.get("profile", {}).get("name") == "smoke"
    made = _opening(study, records, groups)
    made += stopwatch.blocks([group for group in measured if group.has_stopwatch])
    in_parts = [group for group in measured if not group.has_stopwatch]
    for group in in_parts:
        made += [Heading(3, literal(group.title)), *_results(group, with_figures=not (is_smoke and is_built_in))]
    made += special
    with_prl = [group for group in measured if group.commands != group.measured]
    settings = [notes.settings_table(with_prl)] if with_prl else []
    settings += [table for group in measured for table in commands.sources_table(group)]
    remarks = [table for group in groups for table in notes.remarks_table(group, lists_missing=not is_built_in)]
    remarks += [] if is_built_in else notes.warnings_table(records, study.name)
    made += _under("Settings and remarks", [*settings, *remarks])
    return [*made, MethodNotes(tuple(_method(in_parts, in_parts != measured)))] if in_parts else made


def _own_comparisons(study: Study, records: RecordSet) -> list[Table]:
    prefix = f"{study.name}."
    estimates = Estimates(records)
    declared = [entry for entry in declarations(records.plan) if entry.study == study.name]
    made = []
    gaps = []
    for declaration in declared:
        if declaration.optional and is_standard(declaration):
            continue
        name = literal(declaration.id.removeprefix(prefix))
        if rows := estimates.rows(declaration):
            race = fastest(estimates, declaration.id) if declaration.fastest else None
            title = f"Comparison {name}: {tables.description(declaration)}"
            made.append(tables.comparison_table(records, study.name, title, rows, unbeaten(race) if race else ()))
        planned = {subject for subject, _ in declaration.rows(records.plan["cells"])}
        if absent := sorted(planned - {row.subject for row in rows}):
            names = notes.listed([literal(cell.removeprefix(prefix)) for cell in absent])
            gaps.append(Row((name, names, "Runs or their quantity are missing.")))
    if _stored(records, study.name):
        stored = {entry["id"] for entry in records.plan.get("comparisons", ()) if entry.get("study") == study.name}
        for name in sorted(stored - {entry.id for entry in declared}):
            gaps.append(Row((literal(name), "all", "A report runs no code that a plan names: give `--study FILE`.")))
    columns = ("comparison", "configurations", "reason")
    return [*made, Table("no_estimate", "Comparisons without an estimate", columns, tuple(gaps))] if gaps else made


def _criteria(study: Study, records: RecordSet) -> Iterator[Block]:
    entries = _source(records, study.name).get("experiment") or list(map(vars, study.experiments))
    if entries:
        yield Paragraph("These are quoted from the study's file. No code checked them, so they have no verdict.")
    for entry in entries:
        parts = {key: entry.get(key) for key in ("quantity", "line", "setting", "controls")}
        parts = {"Experiment": entry["id"], "Criterion": parts.pop("line")} | parts
        yield Bullets(tuple(f"**{name.capitalize()}:** {literal(text)}" for name, text in parts.items() if text))


def blocks(study: Study, documents: Documents, records: RecordSet, stated: Stated) -> list[Block]:
    """The section of a study without a [page], such as a user's."""
    own_tables = [filled_table(table, records) for table in declared_tables(records.plan) if table.study == study.name]
    special = [
        *_under("The study's own tables", own_tables),
        *_under("The study's own comparisons", _own_comparisons(study, records)),
        *_under("The study's criteria", list(_criteria(study, records))),
    ]
    made = standard_blocks(study, records, special)
    return [tables.with_clear_intervals(block) if isinstance(block, Table) else block for block in made]
