"""A study's page: its section in the common layout, the commands, and each claim with its evidence."""

from __future__ import annotations

import re
import shlex
from dataclasses import dataclass
from functools import partial

from prl.study.definitions import Experiment
from prl.study.planning.page import Outline
from prl.study.planning.study import Study
from plots.pages.amendments import amendment_table
from plots.pages.answers import stated_claims
from plots.pages.chosen import Note, page_for_terminal
from plots.pages.mode_names import with_renamed_rows
from plots.pages.not_run import not_run_blocks, without_rows_not_run
from plots.pages.outline import findings
from plots.pages.overview import earlier_release
from plots.pages.run import failed_check_blocks
from plots.pages.section import section_blocks
from plots.pages.shape import is_of_stopwatch, shaped
from plots.pages.stale import stale_blocks
from plots.pages.standard.groups import Group, groups_of
from plots.pages.standard.summary import summary_blocks
from plots.pages.verdict_table import verdict_cell, verdict_table, with_reason_column
from plots.render.blocks import (
    Answer,
    Block,
    Bullets,
    Caveat,
    Command,
    Details,
    Heading,
    Listing,
    MethodNotes,
    Paragraph,
    Question,
    Recommendation,
    Row,
    Table,
)
from plots.render.text import Link, literal
from plots import StoredStudy
from plots.verdicts import Kind
from plots.verdicts.amendments import Amendments
from plots.verdicts.evidence import Judged
from plots.verdicts.material import Material

_INTERVALS = "Unmarked brackets hold 95 % intervals. n counts seeds or timings; a ratio uses only those with a pair."
_MOST_ROWS = 14
_FEWEST_ROWS = 8
# A command prints up to 80 lines. The page leaves some for the plan, the warnings on the machine, and its own path.
_PRINTED_LINES = 64
_LINES_FOR_NOTES = 9


@dataclass(frozen=True)
class StudyPage:
    shown: list[Block]
    exported: list[Block]  # every figure, and every table with all its rows, in the order that numbers their files
    printed: list[Block]  # for the terminal


def _amendment_link(name: str, amendments: Amendments) -> list[Block]:
    return [Bullets((Link(f"{name} was amended after data was seen", "../amendments"),))] if name in amendments else []


def _criterion(experiment: Experiment) -> Bullets:
    parts = {"Quantity": experiment.quantity, "Criterion": experiment.line}
    return Bullets(tuple(f"**{name}:** {text}" for name, text in parts.items() if text))


def _stated(material: Material, amendments: Amendments, experiment: Experiment) -> Block:
    if any(claim.id == experiment.id for claim in material.claims):
        page = material.study_of(experiment.id).name
        return Bullets((Link(f"{experiment.id}: criterion and evidence", page, experiment.id),))
    amended = _amendment_link(experiment.id, amendments)
    return Details(f"{experiment.id}: criterion", (_criterion(experiment), *amended))


def claim_section(material: Material, amendments: Amendments, claim: Judged) -> list[Block]:
    document = claim.id.partition(".")[0]
    entry = material.documents.claims.get(claim.id, {})
    source = material.documents.names.get(document, document)
    if "section" in entry:
        source += f", section {entry['section']}"
    rows = tuple(Row((e.where, e.what, e.measured, e.bounds, str(e.n), e.verdict), e.n > 0) for e in claim.evidence)
    columns = ("where", "quantity", "measured", "95 % interval", "n", "verdict")
    evidence = (
        *([Table(claim.id, "Evidence", columns, rows, frozenset({2, 3, 4}))] if rows else []),
        _criterion(material.experiments[claim.id]),
        *_amendment_link(claim.id, amendments),
    )
    return [
        Heading(3, claim.id),
        Paragraph(f"**{source}:** {literal(claim.text)}"),
        *([Paragraph(f"**Our note:** {literal(entry['note'])}")] if "note" in entry else []),
        Details(f"Evidence and criterion ({verdict_cell(claim.verdict).short()})", evidence),
    ]


def commands_table(material: Material, study: Study) -> Table:
    """The command of every finished run. Plans of the first release have none, so it then comes from the record."""
    names, rows = {cell.name for cell in study.cells}, []
    for run in material.records.plan["runs"]:
        record = material.records.runs.get(run["cell"], {}).get(run["replicate"])
        if record and (run["cell"] in names or run["cell"].startswith(f"{study.name}.")):
            command = run.get("command") or record.get("command", "# not recorded")
            if study.name in material.records.plan.get("studies", {}):
                command = re.sub(r"(?<!\S)build/prl(?!\S)", "prl", command)
            rows.append(Row(tuple(map(literal, (run["cell"], run["replicate"], run["record"], command)))))
    return Table("commands", "Runs", ("configuration", "replicate", "record", "command"), tuple(rows))


def _profile_for(material: Material, study: Study) -> str:
    """The records' profile, or `full` if theirs asks for no run of the study."""
    profile = str(material.records.profile["name"])
    amounts = study.amounts.get(profile)
    if amounts is None or any(cell.count(amounts, material.records.usable_cores) for cell in study.cells):
        return profile
    return "full"


def _commands(material: Material, study: Study) -> list[Block]:
    profile = material.records.profile["name"]
    command = f"make reproduce PROFILE={literal(_profile_for(material, study))} ONLY={study.name}"
    source: Block = Paragraph(
        f"`experiments/studies/{study.name}.toml` has every setting, and what is held equal in each comparison."
    )
    if stored := material.records.plan.get("studies", {}).get(study.name):
        words = ["prl", "reproduce", "--study", f"{study.name}.toml", "--output", "FOLDER"]
        command = literal(shlex.join(words if profile == "default" else [*words, "--profile", profile]))
        listing = Listing(tuple(map(literal, stored["source"].splitlines())), "toml")
        source = Details(f"The study file {literal(study.name)}.toml", (listing,))
    runs = f"`tables/{study.name}/` has every table as CSV, and each run's command and record in `commands.csv`. "
    runs += f"`estimates.json` has each estimate unrounded, under an id that starts with `{study.name}.`."
    return [Heading(2, "Commands"), Listing((command,)), source, Paragraph(runs)]


def study_section(material: Material, amendments: Amendments, study: Study) -> list[Block]:
    stated = partial(_stated, material, amendments)
    return section_blocks(study, material.documents, material.records.as_measured(study.name), stated)


def _opening(material: Material, study: Study, outline: Outline, claims: list[Judged]) -> list[Block]:
    """What the outline and the verdicts add to the section of a built-in study."""
    blocks: list[Block] = [Question(outline.question)] if outline.question else []
    sentences = findings(outline, study.name, material.estimates)
    if any(claim.verdict.kind is not Kind.NOT_RUN for claim in claims):
        blocks.append(verdict_table(material, claims))
    return [*blocks, Answer(tuple(sentences)), MethodNotes((*outline.method, _INTERVALS))]


def _lines(blocks: list[Block]) -> int:
    return len(page_for_terminal(blocks).splitlines())


def _short_answer(opening: list[Block]) -> list[Block]:
    """The first recommendation with its command, or else the findings, and then the warnings that begin in bold."""
    advice = [block for block in opening if isinstance(block, Recommendation | Command)][:2]
    advice[1:] = [block for block in advice[1:] if isinstance(block, Command)]
    warnings = [block for block in opening if isinstance(block, Caveat) and block.text.startswith("**")]
    return [*(advice or (block for block in opening if isinstance(block, Answer))), *warnings]


def _printed_summary(
    top: list[Block], groups: list[Group], answer: str, further: list[Block], short: list[Block]
) -> list[Block]:
    """The three tables with as many rows as fit a terminal, the `further` blocks that fit, and the `short` answer."""
    # A terminal shows the end of the output, so the answer follows even its own warnings.
    closing = sorted(short, key=lambda block: not isinstance(block, Caveat))
    for rows in range(_MOST_ROWS, _FEWEST_ROWS - 1, -1):
        tables = summary_blocks(groups, answer, rows)
        if _lines([*top, *closing, *tables]) <= _PRINTED_LINES - _LINES_FOR_NOTES:
            break
    printed = [*top, *tables]
    pointer = Note("The page has figures, every row, and the remarks on each.")
    for block in further:
        if _lines([*printed, block, pointer, *closing]) <= _PRINTED_LINES:
            printed.append(block)
        elif isinstance(block, Note):
            pointer = Note("The page has more warnings and notes, and also figures and every row.")
    return [*printed, pointer, *closing]


def _summarised(groups: list[Group], top: list[Block], section: list[Block]) -> tuple[list[Block], list[Block]]:
    """How the page of a user's study begins, and what the terminal prints."""
    opening = shaped(section).opening
    short = _short_answer(opening)
    answer = " ".join(
        " ".join(block.items) if isinstance(block, Answer) else getattr(block, "text", "") for block in short
    )
    rest = [block for block in opening if block not in short]
    # The findings answer the study's question, so they stay together.
    rest.sort(key=lambda block: isinstance(block, Question | Answer))
    if isinstance(rest[-1], Question):
        short.insert(0, rest.pop())
    standard = (f"{groups[0].study}.settings", *(f"{group.study}.{group.name}." for group in groups))
    own_tables = [block for block in section if isinstance(block, Table) and not block.id.startswith(standard)]
    notes = [Note(block.text) for block in rest if isinstance(block, Caveat | Recommendation)]
    shown = [top[0], *short, *top[1:], *summary_blocks(groups, answer, _MOST_ROWS), *rest]
    return shown, _printed_summary(top, groups, answer, [*notes, *without_rows_not_run(own_tables)], short)


def build_page(material: Material, amendments: Amendments, study: Study) -> StudyPage:
    claims = [claim for claim in material.claims if claim.id in study.by_id]
    section = study_section(material, amendments, study)
    outline = study.outline or Outline()
    if not isinstance(study, StoredStudy):
        section = [*_opening(material, study, outline, stated_claims(claims)), *section]
    if failed := failed_check_blocks(row for row in material.estimates if row.id.startswith(f"{study.name}.")):
        section = [*section, Caveat("Some estimates fail a check and decide nothing; see 'Failed checks'."), *failed]
    evidence = [block for claim in claims for block in claim_section(material, amendments, claim)]
    not_run = not_run_blocks([*section, *evidence])
    shape = shaped(section, outline.figure, outline.table, outline.also_open)
    title = Heading(1, literal(study.title))
    age = [*earlier_release(material), *stale_blocks(material.records, study.name)]
    top = [title, *shape.opening, *age]
    is_users = isinstance(study, StoredStudy) and outline == Outline()
    groups = groups_of(material.records.as_measured(study.name), study.name) if is_users else []
    if any(map(is_of_stopwatch, shape.results)):
        shown = [*top, *shape.results, *not_run]
        printed = list(shown)
    elif groups:
        shown, printed = _summarised(groups, [title, *age], section)
        shape = shaped(section, table=None)
        shown += shape.results
    else:
        shown = [*top, *not_run, *shape.results]
        tables = [block for block in without_rows_not_run(section) if isinstance(block, Table)]
        printed = [*top, *not_run, *(tables if outline == Outline() else shape.results)]
    shown += [*shape.method, *_commands(material, study)]
    if shape.further:
        shown += [Heading(2, "Further results"), *shape.further]
    if claims:
        shown += [Heading(2, "Claims"), *without_rows_not_run(evidence)]
    shown.append(Bullets((Link("Back to the overview", "../report"),)))
    amended = [amendment_table(name, amendments[name]) for name in study.by_id if name in amendments]
    shown = list(map(with_reason_column, shown))
    if not isinstance(study, StoredStudy):
        shown = list(map(with_renamed_rows, shown))
        printed = list(map(with_renamed_rows, printed))
    return StudyPage(shown, [*section, *evidence, *amended, *not_run], printed)
