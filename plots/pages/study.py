"""A study's page: its section in the common shape, the commands, and each claim with its evidence."""

from __future__ import annotations

import re
import shlex
from dataclasses import dataclass
from functools import partial

from experiments.criteria.definitions import Experiment
from experiments.planning.study import Study
from plots.pages.amendments import amendment_table
from plots.pages.answers import claims_sentence, fastest_sentences, stated_claims
from plots.pages.checks import failed_check_blocks
from plots.pages.fastest_figure import fastest_figure
from plots.pages.headline import answered_tables_of
from plots.pages.not_run import not_run_blocks, without_rows_not_run
from plots.pages.outline import Outline, findings, outlines
from plots.pages.overview import earlier_release
from plots.pages.shape import shaped
from plots.pages.stale import stale_blocks
from plots.pages.verdict_table import verdict_table
from plots.render.blocks import (
    Answer,
    Block,
    Bullets,
    Caveat,
    Details,
    Heading,
    Listing,
    MethodNotes,
    Paragraph,
    Question,
    Row,
    Table,
)
from plots.render.text import Link, literal
from plots.studies import StoredStudy, section_of
from plots.studies.whole_training.rankings import headline_rankings
from plots.verdicts import Kind
from plots.verdicts.amendments import Amendments
from plots.verdicts.evidence import Judged
from plots.verdicts.material import Material, what_would_settle

_INTERVALS = (
    "Brackets hold 95 % intervals, and n counts seeds or pairs of timings. "
    "Where there are too few runs for that level, the interval names its own or is marked as rough."
)


@dataclass(frozen=True)
class StudyPage:
    shown: list[Block]
    exported: list[Block]  # every figure, and every table with all its rows, in the order that numbers their files
    printed: list[Block]  # for the terminal


def _amendment_link(name: str, amendments: Amendments) -> list[Block]:
    return [Bullets((Link(f"{name} was amended after data was seen", "../amendments"),))] if name in amendments else []


def _criterion(experiment: Experiment) -> Bullets:
    parts = {
        "Quantity": experiment.quantity,
        "Criterion": experiment.line,
        "Setting": experiment.setting,
        "Decided by": experiment.decides,
        "Controls": experiment.controls,
    }
    return Bullets(tuple(f"**{name}:** {text}" for name, text in parts.items() if text))


def _stated(material: Material, amendments: Amendments, experiment: Experiment) -> Block:
    if any(claim.id == experiment.id for claim in material.claims):
        page = material.study_of(experiment.id).name
        return Bullets((Link(f"{experiment.id}: setting, criterion and verdict", page, experiment.id),))
    amended = _amendment_link(experiment.id, amendments)
    return Details(f"{experiment.id}: setting and criterion", (_criterion(experiment), *amended))


def claim_section(material: Material, amendments: Amendments, claim: Judged) -> list[Block]:
    experiment, document = material.experiments[claim.id], claim.id.partition(".")[0]
    decided = f" Decided by: {claim.decided_by}." if claim.decided_by not in ("", experiment.decides) else ""
    machine = " It depends on the machine." if experiment.depends_on_machine else ""
    machine += " Its criterion was frozen before these seeds were first run." * (claim.id in material.tested)
    note, settle = material.documents.claims.get(claim.id, {}).get("note", ""), what_would_settle(claim)
    rows = tuple(Row((e.where, e.what, e.measured, e.bounds, str(e.n), e.verdict), e.n > 0) for e in claim.evidence)
    columns = ("where", "quantity", "measured", "95 % interval", "n", "verdict")
    evidence = (
        Paragraph(f"Verdict: **{claim.verdict}**{settle and '; '}{settle}.{decided}{machine}"),
        *([Table(claim.id, "Evidence", columns, rows, frozenset({2, 3, 4}))] if rows else []),
        _criterion(experiment),
        *_amendment_link(claim.id, amendments),
    )
    return [
        Heading(3, claim.id),
        Paragraph(f"{material.documents.names.get(document, document)}: {literal(claim.text)} {literal(note)}".strip()),
        *([Paragraph(f"**In this run:** {claim.note}")] if claim.note else []),
        Details(f"Evidence and criterion ({claim.verdict.kind.value})", evidence),
    ]


def commands_table(material: Material, study: Study) -> Table:
    """Every finished run. Plans of the first release have no commands, so there the record's own is shown."""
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
    """That of the records, unless it asks for no run of the study."""
    profile = str(material.records.profile["name"])
    amounts = study.amounts.get(profile)
    if amounts is None or any(cell.count(amounts, material.records.usable_cores) for cell in study.cells):
        return profile
    return "full"


def _commands(material: Material, study: Study) -> list[Block]:
    rows = commands_table(material, study).rows
    lines = [line for row in rows if row.cells[1] == "1" for line in (f"# {row.cells[0]}", str(row.cells[3]))]
    text = (
        f"`tables/{study.name}/commands.csv` has every run with its record. Add `--record FILE` to repeat one. "
        "Other replicates differ in `--seed` at most."
    )
    first: list[Block] = [Paragraph(text), Details("The first run of each configuration", (Listing(tuple(lines)),))]
    whole = f"make reproduce PROFILE={literal(_profile_for(material, study))} ONLY={study.name}"
    if stored := material.records.plan.get("studies", {}).get(study.name):
        whole = literal(shlex.join(["prl", "reproduce", "--study", f"{study.name}.toml", "--output", "FOLDER"]))
        if (profile := material.records.profile["name"]) != "default":
            whole += f" --profile {literal(profile)}"
        source = Listing(tuple(map(literal, stored["source"].splitlines())), "toml")
        first.append(Details(f"The study file {literal(study.name)}.toml", (source,)))
    return [Heading(2, "Commands"), Listing((whole,)), *(first if lines else [])]


def study_section(material: Material, amendments: Amendments, study: Study) -> list[Block]:
    stated = partial(_stated, material, amendments)
    return section_of(study).blocks(study, material.documents, material.records.as_measured(study.name), stated)


def _opening(material: Material, study: Study, outline: Outline, claims: list[Judged]) -> list[Block]:
    """What the outline, the verdicts and the report's first page add to the section of a built-in study."""
    blocks: list[Block] = [Question(outline.question)] if outline.question else []
    sentences = findings(outline, study.name, material.estimates)
    for answered in answered_tables_of(material, study.name):
        # The answer on scaling repeats that on speedup, for more workers.
        if answered.table.id != "scaling" and any(row.measured for row in answered.table.rows):
            sentences.append(answered.answer)
    if study.name == "whole_training" and headline_rankings(material.records)[0].whole_training:
        sentences += fastest_sentences(material.records)
        blocks += filter(None, [fastest_figure(material.records)])
    if any(claim.verdict.kind is not Kind.NOT_RUN for claim in claims):
        sentences.append(claims_sentence(claims, " on this subject"))
        blocks.append(verdict_table(material, claims))
    method = (*outline.method, _INTERVALS) if sentences else tuple(outline.method)
    return [*blocks, Answer(tuple(sentences)), MethodNotes(method)]


def build_page(material: Material, amendments: Amendments, study: Study) -> StudyPage:
    claims = [claim for claim in material.claims if claim.id in study.by_id]
    section = study_section(material, amendments, study)
    outline = Outline()
    if not isinstance(study, StoredStudy):
        outline = outlines().get(study.name, outline)
        section = [*_opening(material, study, outline, stated_claims(claims)), *section]
    if failed := failed_check_blocks(row for row in material.estimates if row.id.startswith(f"{study.name}.")):
        section = [*section, Caveat("Some estimates fail a check and decide nothing; see 'Failed checks'."), *failed]
    evidence = [block for claim in claims for block in claim_section(material, amendments, claim)]
    if not_run := not_run_blocks([*section, *evidence]):
        section = [*section, MethodNotes(("The settings and notes on this page also describe the omitted rows.",))]
    shape = shaped(section, outline.figure, outline.table)
    top = [
        Heading(1, literal(study.title)),
        *shape.opening,
        *earlier_release(material),
        *stale_blocks(material.records, study.name),
        *not_run,
    ]
    shown = [*top, *shape.results, *shape.method, *_commands(material, study)]
    if shape.further:
        shown += [Heading(2, "Further results"), *shape.further]
    if claims:
        shown += [Heading(2, "Claims"), *without_rows_not_run(evidence)]
    shown.append(Bullets((Link("Back to the overview", "../report"),)))
    amended = [amendment_table(name, amendments[name]) for name in study.by_id if name in amendments]
    # Nobody has chosen a table for a user's study, so the terminal gets those of speed, learning and communication.
    tables = [block for block in without_rows_not_run(section) if isinstance(block, Table)]
    printed = tables if outline == Outline() else shape.results
    return StudyPage(shown, [*section, *evidence, *amended], [*top, *printed])


def study_page(material: Material, amendments: Amendments, study: Study) -> list[Block]:
    return build_page(material, amendments, study).shown
