"""The section of a study that has no module: its question, its answer, each figure with its table, and the method."""

from __future__ import annotations

import tomllib
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any

from experiments.criteria.documents import Documents
from experiments.planning.comparison import Declaration
from experiments.planning.study import Study, has_module
from plots.estimates.declared import declarations
from plots.estimates.estimates import Estimates
from plots.estimates.fastest import fastest
from plots.pages.standard import figures, notes, tables
from plots.pages.standard.answer import answers
from plots.pages.standard.groups import Group, groups_of, is_standard, load_warning
from plots.records import RecordSet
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
    Table,
)
from plots.render.text import literal
from plots.studies import Stated
from plots.verdicts.evidence import Judged
from prl.measuring.estimates import LOOKS

_SCALING = {
    "strong": "**Strong scaling** divides a fixed problem among the workers. Speedup is a configuration's steps/s over "
    "its baseline's.",
    "weak": "**Weak scaling** gives each worker the same number of environments, so the problem grows with them. "
    "Scaled speedup is a configuration's steps/s over its baseline's. More steps/s need not reach a return sooner.",
}


def _paragraph(sentences: Iterable[str]) -> list[Block]:
    text = " ".join(sentences)
    return [Paragraph(text)] if text else []


def _stored(records: RecordSet, study: str) -> dict[str, Any]:
    return dict(records.plan.get("studies", {}).get(study, {}))


def _source(records: RecordSet, study: str) -> dict[str, Any]:
    try:
        return tomllib.loads(_stored(records, study).get("source", ""))
    except tomllib.TOMLDecodeError as error:
        raise ValueError(f"plan.json: the stored file of the study {study} is not TOML: {error}") from error


def _question(groups: Sequence[Group]) -> str:
    parts = []
    if any(group.having("throughput") for group in groups):
        parts.append("how fast each configuration runs")
    if any(group.having("last_return", "last_error") for group in groups):
        parts.append("how well it learns" if parts else "how well each configuration learns")
    if any(map(tables.communicating, groups)):
        parts.append("what communication costs")
    return (
        f"This study asks {notes.listed(parts)}." if parts else "These records hold no standard results of this study."
    )


def _opening(study: str, records: RecordSet, groups: Sequence[Group]) -> list[Block]:
    items = []
    missing: list[Block] = []
    # A module's tables have rows for what did not run, which its page sums up.
    is_summed_up = has_module(study) and not _stored(records, study)
    for group in groups:
        lead = f"**{literal(group.title)}:** " if len(groups) > 1 else ""
        items += [lead + answer for answer in answers(group, brief=len(groups) > 1)]
        absent = () if is_summed_up else notes.missing_runs(group)
        if sentences := " ".join([*notes.limits(group), *absent]):
            missing.append(Caveat(lead + sentences))
    question = literal(_source(records, study).get("question", "")) or _question(groups)
    left_out = [Caveat(literal(sentence)) for sentence in _stored(records, study).get("left_out", ())]
    busy = load_warning(records, (cell.name for group in groups if group.timed for cell in group.cells))
    warning = [Caveat(f"**{busy}**")] if busy else []
    return [*warning, Question(question), *([Answer(tuple(items))] if items else []), *missing, *left_out]


def _folded(summary: str, inside: Sequence[Block]) -> list[Block]:
    return [Details(summary, tuple(inside))] if inside else []


def _group_blocks(group: Group, with_figures: bool) -> list[Block]:
    def drawn(figure: Callable[[Group], list[Figure]]) -> list[Figure]:
        return figure(group) if with_figures else []

    speed: list[Block] = [*tables.speed_table(group), *_paragraph(notes.speed_notes(group))]
    if group.shows_speed:
        speed = [*drawn(figures.speed_figure), *speed, *drawn(figures.time_figure), *tables.time_table(group)]
    parts: dict[str, list[Block]] = {
        "Speed": speed if group.having("throughput") else [],
        "Convergence": [
            *drawn(figures.learning_figure),
            *tables.target_tables(group),
            *tables.final_tables(group),
            *_paragraph(notes.learning_notes(group)),
        ],
        "Communication": [
            *drawn(figures.communication_figure),
            *tables.communication_table(group),
            *_folded("Transfer time by kind", tables.transfer_table(group)),
            *_paragraph(notes.communication_notes(group)),
        ],
    }
    made: list[Block] = [Heading(3, literal(group.title)), *_paragraph(notes.setting(group))]
    for heading, part in parts.items():
        if part:
            made += [Heading(4, heading), *part]
    return made


def _method(records: RecordSet, groups: Sequence[Group]) -> Iterator[str]:
    if machine := records.plan.get("machine"):
        yield f"The runs were started on {literal(machine['cpu'])} with {records.usable_cores} cores."
    yield from (
        _SCALING[scaling] for scaling in dict.fromkeys(group.scaling for group in groups if group.having("speedup"))
    )
    if compared := [cell for group in groups for cell in group.having("speedup")]:
        yield f"{tables.PAIRED} Efficiency is the steps/s per worker over the baseline's."
        if not all("started_at" in run for cell in compared for run in cell.runs.values()):
            yield "These records lack start times, so they do not show whether the runs of a pair took turns."
    if compared or any(entry.fastest for group in groups for entry in group.declared):
        yield (
            "A configuration is the fastest if it beats each rival in their own pairs, with intervals that are widened "
            "for the number of rivals (Bonferroni correction). Otherwise those that nobody beats are named together."
        )
    if any(group.timed for group in groups):
        yield "A round is one training iteration. Times leave out start-up, warm-up rounds and evaluations."
        yield (
            "Steps/s, phases and communication are medians over runs, with intervals from order statistics. "
            f"From {LOOKS[0]} runs on, they and the speedups are geometric means without the lowest and highest tenth, "
            "with t intervals that are widened because a measurement may stop early."
        )
    if any(group.having("last_return", "last_error") for group in groups):
        yield (
            "Final results are means over seeds, and their differences are paired by seed. Steps and seconds to a "
            "target are medians. Both have bootstrap intervals, or t intervals where the seeds are few."
        )
    if any(group.having("held_share") for group in groups):
        spacings = [sentence for group in groups for sentence in notes.evaluation_spacing(group)]
        yield " ".join([tables.HELD.format(records.method.in_a_row), *spacings])
    yield (f"{tables.COUNTS} `estimates.json` has every figure unrounded, with its interval and any physical bound.")


def standard_blocks(study: Study, records: RecordSet, special: Sequence[Block] = ()) -> list[Block]:
    """A study's module may add `special` blocks, which stand before the method."""
    groups = groups_of(records, study.name)
    measured = [group for group in groups if group.measured]
    made = _opening(study.name, records, groups)
    # The smoke runs of the built-in studies are too short to show anything, and that profile must stay quick.
    is_smoke = records.plan.get("profile", {}).get("name") == "smoke"
    with_figures = not (is_smoke and has_module(study.name))
    for group in measured:
        heading, *results = _group_blocks(group, with_figures)
        in_full = map(Paragraph, answers(group)) if len(groups) > 1 else ()
        made += [heading, *in_full, *results]
    made += special
    if measured:
        made.append(MethodNotes(tuple(_method(records, measured))))
    if has_module(study.name):
        made.append(Heading(3, "Missing runs, criteria and other layouts"))
        for group in groups:
            made += [Paragraph(f"**{literal(group.title)}:** {text}") for text in notes.missing_runs(group)]
    return made


def released_tables(*repeated: Table) -> Block:
    """Tables that the standard ones repeat. They stay because programs read their CSV files."""
    return Details("These results in the layout of earlier releases", repeated)


def _comparison_blocks(estimates: Estimates, declaration: Declaration) -> Iterator[Block]:
    prefix = f"{declaration.study}."
    name = literal(declaration.id.removeprefix(prefix))
    rows = estimates.rows(declaration)
    what = f"{declaration.estimator} of {declaration.quantity.rpartition(':')[2]}".replace("_", " ")
    what += "".join(f", {key} {value}" for key, value in declaration.arguments.items())
    if declaration.inverse:
        what += ", with the baseline first"
    if rows:
        title = f"Comparison {name}: {literal(what)}"
        if declaration.estimator not in ("typical", "of_pairs"):
            title += tables.widening([declaration])
        yield tables.comparison_table(estimates.records, declaration.study, title, rows)
    if declaration.fastest and (winner := fastest(estimates, declaration.id)):
        cells = winner.named or (winner.speedup.baseline,)
        unbeaten = [literal(cell.removeprefix(prefix)) for cell in cells]
        yield Paragraph(f"No other of these configurations was shown to beat {notes.listed(unbeaten)}.")
    planned = {subject for subject, _ in declaration.rows(estimates.records.plan["cells"])}
    if absent := sorted(planned - {row.subject for row in rows}):
        names = notes.listed([literal(cell.removeprefix(prefix)) for cell in absent])
        yield Paragraph(f"The comparison {name} has no estimate for {names}: runs or their quantity are missing.")


def _own_comparisons(study: Study, records: RecordSet) -> list[Block]:
    declared = [entry for entry in declarations(records.plan) if entry.study == study.name]
    made: list[Block] = []
    for declaration in declared:
        if not (declaration.optional and is_standard(declaration)):
            made += _comparison_blocks(Estimates(records), declaration)
    stored = {entry["id"] for entry in records.plan.get("comparisons", ()) if entry.get("study") == study.name}
    if _stored(records, study.name):
        for name in sorted(stored - {entry.id for entry in declared}):
            made.append(
                Paragraph(f"The comparison {literal(name)} is left out, since a report runs no code that a plan names.")
            )
    return [Heading(3, "The study's own comparisons"), *made] if made else []


def _criteria(study: Study, records: RecordSet) -> list[Block]:
    entries = _source(records, study.name).get("experiment") or list(map(vars, study.experiments))
    if not entries:
        return []
    made: list[Block] = [
        Heading(3, "The study's criteria"),
        Paragraph("These are quoted from the study's file. No code checked them, so they have no verdict."),
    ]
    parts = {
        "id": "Experiment",
        "quantity": "Quantity",
        "line": "Criterion",
        "setting": "Setting",
        "controls": "Controls",
    }
    for entry in entries:
        made.append(
            Bullets(tuple(f"**{name}:** {literal(entry[key])}" for key, name in parts.items() if entry.get(key)))
        )
    return made


def blocks(study: Study, documents: Documents, records: RecordSet, stated: Stated) -> list[Block]:
    return standard_blocks(study, records, [*_own_comparisons(study, records), *_criteria(study, records)])


def judge(study: Study, documents: Documents, records: RecordSet) -> list[Judged]:
    """A criterion is prose, so only a study's own module can judge it."""
    return []
