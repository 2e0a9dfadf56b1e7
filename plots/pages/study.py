"""A study's page: its tables and plots, each claim with its evidence and amendments, and the commands."""

from __future__ import annotations

import re
import shlex
from dataclasses import replace
from functools import partial

from experiments.criteria.definitions import Experiment
from experiments.planning.study import Study
from plots.amendments import Amendments
from plots.evidence import Judged
from plots.material import Material, what_would_settle
from plots.pages.checks import failed_check_blocks
from plots.pages.overview import earlier_release
from plots.pages.stale import stale_blocks
from plots.render.blocks import Block, Bullets, Details, Heading, Listing, Paragraph, Row, Table
from plots.render.formats import NOTHING
from plots.render.text import Link, literal
from plots.studies import section_of


def _amendment_tables(name: str, amendments: Amendments) -> list[Block]:
    rows = tuple(
        Row((one.earlier, one.reason, one.commit or "after f21396c9", one.then or NOTHING, one.outcome or NOTHING))
        for one in amendments.get(name, [])
    )
    columns = ("earlier criterion", "why it changed", "commit", "outcome then", "its outcome on these records")
    return [Table(f"{name}.amendments", "Amended after data was seen", columns, rows)] if rows else []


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
    amended = _amendment_tables(experiment.id, amendments)
    summary = f"{experiment.id}: setting and criterion" + (", with amendments" if amended else "")
    return Details(summary, (_criterion(experiment), *amended))


def claim_section(material: Material, amendments: Amendments, claim: Judged) -> list[Block]:
    experiment, document = material.experiments[claim.id], claim.id.partition(".")[0]
    decided = f" Decided by: {claim.decided_by}." if claim.decided_by not in ("", experiment.decides) else ""
    machine = " It depends on the machine." if experiment.depends_on_machine else ""
    machine += " Its criterion was frozen before these seeds were first run." * (claim.id in material.tested)
    note, settle = material.documents.claims.get(claim.id, {}).get("note", ""), what_would_settle(claim)
    rows = tuple(Row((e.where, e.what, e.measured, e.bounds, str(e.n), e.verdict), e.n > 0) for e in claim.evidence)
    columns = ("where", "quantity", "measured", "95 % interval", "n", "verdict")
    return [
        Heading(3, claim.id),
        Paragraph(f"{material.documents.names.get(document, document)}: {literal(claim.text)} {literal(note)}".strip()),
        Paragraph(f"Verdict: **{claim.verdict}**{settle and '; '}{settle}.{decided}{machine}"),
        *([Paragraph(claim.note)] if claim.note else []),
        _criterion(experiment),
        *([Table(claim.id, "Evidence", columns, rows, frozenset({2, 3, 4}))] if rows else []),
        *_amendment_tables(claim.id, amendments),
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


def _commands(material: Material, study: Study) -> list[Block]:
    rows = commands_table(material, study).rows
    lines = [line for row in rows if row.cells[1] == "1" for line in (f"# {row.cells[0]}", str(row.cells[3]))]
    text = (
        f"`tables/{study.name}/commands.csv` has every run with its record. Add `--record FILE` to repeat one. "
        "Other replicates differ in `--seed` at most."
    )
    first: list[Block] = [Paragraph(text), Details("The first run of each configuration", (Listing(tuple(lines)),))]
    whole = f"make reproduce PROFILE={literal(material.records.profile['name'])} ONLY={study.name}"
    if stored := material.records.plan.get("studies", {}).get(study.name):
        whole = literal(shlex.join(["prl", "reproduce", "--study", f"{study.name}.toml", "--output", "FOLDER"]))
        if (profile := material.records.profile["name"]) != "default":
            whole += f" --profile {literal(profile)}"
        source = Listing(tuple(map(literal, stored["source"].splitlines())))
        first.append(Details(f"The study file {literal(study.name)}.toml", (source,)))
    return [Heading(2, "Commands"), Listing((whole,)), *(first if lines else [])]


def study_section(material: Material, amendments: Amendments, study: Study) -> list[Block]:
    stated = partial(_stated, material, amendments)
    return section_of(study).blocks(study, material.documents, material.records.as_measured(study.name), stated)


def study_page(material: Material, amendments: Amendments, study: Study) -> list[Block]:
    claims = [claim for claim in material.claims if claim.id in study.by_id]
    section = study_section(material, amendments, study)
    return [
        Heading(1, literal(study.title)),
        Bullets((Link("Back to the overview", "../report"),)),
        *earlier_release(material),
        *stale_blocks(material.records, study.name),
        *(replace(block, level=max(2, block.level - 1)) if isinstance(block, Heading) else block for block in section),
        *([Heading(2, "Claims")] if claims else []),
        *(block for claim in claims for block in claim_section(material, amendments, claim)),
        *failed_check_blocks(row for row in material.estimates if row.id.startswith(f"{study.name}.")),
        *_commands(material, study),
    ]
