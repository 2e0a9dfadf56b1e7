"""The report of a profile, rebuilt from its records alone: report.md, report.html and figures/. `make plots` calls it.

    python -m plots.report --profile smoke|default|full
    python -m plots.report --records DIR --output DIR

The same records give the same bytes. Exit status: 0; 2 for missing, torn or foreign records.
"""

from __future__ import annotations

import argparse
import sys
from collections import Counter
from dataclasses import dataclass
from pathlib import Path

from experiments.definitions import Experiment, load_experiments
from experiments.documents import Documents, load_documents
from experiments.freshness import RecordError, write_whole
from experiments.study import Study, load_studies
from plots import bits, formats, learning_figures, settings, timing_figures
from plots.blocks import Block, Bullets, Details, Figure, Heading, Paragraph, Row, Table
from plots.claims import not_measured
from plots.communication_tables import communication_tables, judged_table
from plots.convergence_tables import convergence_tables
from plots.evidence import Judged
from plots.html import render_html
from plots.markdown import FIGURE_FOLDER, render_markdown
from plots.records import RecordSet, load_records
from plots.reinforce_section import reinforce_section, reinforce_terminal_tables
from plots.rules_tables import narrow_learning_table
from plots.speed_tables import speed_tables
from plots.studies import section_of
from plots.summary import distinct_figures, summary_table
from plots.tabular_tables import tabular_tables
from plots.terminal import render_table
from plots.verdicts import Kind, Verdict
from plots.what_pays import what_pays_blocks

ROOT = Path(__file__).resolve().parent.parent
TITLE = "Parallel reinforcement learning: what five documents claim, measured again"
_FIGURES_OF_A_CLAIM = 4


@dataclass(frozen=True)
class Material:
    records: RecordSet
    documents: Documents
    experiments: dict[str, Experiment]
    claims: list[Judged]
    studies: tuple[Study, ...]


def _claim_row(claim: Judged) -> Row:
    if claim.verdict.kind in (Kind.NOT_RUN, Kind.NOT_JUDGED):
        return Row((claim.id, claim.text, formats.NOTHING, claim.verdict), measured=False)
    judged = [e for e in claim.evidence if e.n > 0 and e.verdict.kind is not Kind.NOT_JUDGED]
    deciding = [e for e in judged if e.where == claim.decided_by]
    # Where several things decide together, each says what it is of; what has decided comes first.
    together = sorted(judged, key=lambda e: e.verdict.kind is not claim.verdict.kind)
    figures = [f"{e.what}: {e.figure}" for e in deciding] or [f"{e.where}, {e.what}: {e.figure}" for e in together]
    if (left := len(figures) - _FIGURES_OF_A_CLAIM) > 1:
        figures[_FIGURES_OF_A_CLAIM:] = [f"{left} more stand with its evidence"]
    where = f"{claim.decided_by}: " if deciding else ""
    return Row((claim.id, claim.text, where + "; ".join(figures), claim.verdict))


def claims_table(claims: list[Judged]) -> Table:
    columns = ("claim", "what the document says", "what was measured", "verdict")
    return Table("claims", "Each with its line and all evidence below", columns, tuple(map(_claim_row, claims)))


def summary_blocks(material: Material) -> list[Block]:
    records, documents, experiments = material.records, material.documents, material.experiments
    figures = summary_table(experiments, documents, records)
    verdicts = [claim.verdict for claim in material.claims] + [row.cells[-2] for row in figures.rows]
    counts = Counter(verdict.kind.value for verdict in verdicts if isinstance(verdict, Verdict))
    total = ", ".join(f"{count} {kind}" for kind, count in sorted(counts.items()))
    judged = f"{len(material.claims)} claims and {distinct_figures(figures)} figures of the documents"
    target = formats.number(records.calibration["target_steps_per_second"])
    cost = formats.milliseconds(records.calibration["step_cost_seconds"])
    return [
        Heading(1, TITLE),
        Paragraph(
            "The figures and claims of the documents D0 to D4 (`experiments/documents.toml`), measured again here. A figure is "
            "**confirmed** when the 95 % interval lies within 10 % of it, **refuted** when the interval lies wholly outside, "
            "**inconclusive** in between. A claim is judged by a line of its own, which stands with its evidence. The speed of "
            "workers that want more cores than there are is not judged (oversubscribed), but for one row of claim D3.c8, whose "
            "line says why. The line of each verdict stands in `experiments/`, under version control; a line that is changed is "
            "judged by a new run."
        ),
        Bullets(tuple(f"{name}: {title}" for name, title in documents.titles.items())),
        Paragraph(
            f"Document D4's environments are slow ({target} steps/s), ours cost nanoseconds. So each of its rows is measured "
            f"three times: **as is**; **busy**, where a step burns {cost} ms of processor time; and **wait**, where it blocks "
            f"as long, as a remote simulator does. With that cost the serial round, learner included, makes {target} steps/s "
            "too."
        ),
        Paragraph(
            f"{len(verdicts)} verdicts on {judged}: {total}. A figure has one for each way in which it was measured again, and "
            f"where it stands in two tables, two. {settings.profile_text(records)}"
        ),
        *what_pays_blocks(records),
        Heading(2, "The documents' claims"),
        claims_table(material.claims),
        Heading(2, "The documents' figures"),
        figures,
    ]


def _stated(experiment: Experiment) -> Details:
    items = [f"quantity: {experiment.quantity}", f"line: {experiment.line}", f"setting: {experiment.setting}"]
    if experiment.decides:
        items.append(f"what decides: {experiment.decides}")
    return Details(f"{experiment.id}: what was stated before the runs", (Bullets(tuple(items)),))


def _section(experiment: Experiment, title: str, tables: list[Table], figures: list[Figure | None]) -> list[Block]:
    shown = [figure for figure in figures if figure is not None]
    return [Heading(2, f"{experiment.id}: {title}"), _stated(experiment), *tables, *shown]


def table_blocks(material: Material) -> list[Block]:
    records, documents, experiments = material.records, material.documents, material.experiments
    speed, scaling = experiments["D4.speed"], experiments["D4.scaling"]
    convergence, communication = experiments["D4.convergence"], experiments["D4.communication"]
    agreed = Bullets(tuple(bits.sentence(agreement) for agreement in bits.agreements(records)))
    return [
        *_section(speed, "training speed", speed_tables(speed, documents, records), []),
        Paragraph(
            "`W` workers collect; rank 0 collects and learns, except with central inference, where workers only step "
            "environments and rank 0 computes every action. Split gradients: every worker learns from its own environments."
        ),
        *[f for f in [timing_figures.phase_figure(speed, records)] if f],
        *_section(
            convergence,
            "convergence",
            convergence_tables(convergence, documents, records),
            [
                learning_figures.curves_over_steps(convergence, records),
                learning_figures.curves_over_seconds(convergence, records),
            ],
        ),
        Heading(3, "Do all modes learn the same?"),
        agreed,
        *_section(
            scaling,
            "scaling",
            speed_tables(scaling, documents, records),
            [timing_figures.speedup_figure(documents, records)],
        ),
        *_section(
            communication,
            "communication",
            communication_tables(communication, documents, records),
            [timing_figures.communication_figure(communication, documents, records)],
        ),
    ]


def tabular_blocks(material: Material) -> list[Block]:
    tables = tabular_tables(material.records)
    if not tables:
        return []
    text = (
        "Tables whose Q* is known exactly, so that learning is an error. The lines of the claims D0.c3, D1.c1, D1.c2, D1.c3 "
        "and D1.c5 stand with their evidence below."
    )
    return [Heading(2, "Tabular Q-learning (documents D0 and D1)"), Paragraph(text), *tables]


def reinforce_blocks(material: Material) -> list[Block]:
    experiment = material.experiments["D0.reinforce"]
    section = reinforce_section(experiment, material.documents, material.records)
    if not section:
        return []
    return [Heading(2, "D0.reinforce: REINFORCE on CartPole-v1"), _stated(experiment), *section]


def study_blocks(material: Material) -> list[Block]:
    blocks: list[Block] = []
    for study in material.studies:
        section = section_of(study).blocks(study, material.documents, material.records, _stated)
        blocks += [Heading(2, study.title), *section]
    return blocks


def claim_blocks(material: Material) -> list[Block]:
    blocks: list[Block] = [Heading(2, "Claims and their evidence")]
    columns = ("where", "quantity", "measured", "95 % interval", "n", "verdict")
    for claim in material.claims:
        decided = f", decided by: {claim.decided_by}" if claim.decided_by else ""
        blocks += [Heading(3, claim.id), Paragraph(claim.text), Paragraph(f"**{claim.verdict}**{decided}")]
        blocks.append(_stated(material.experiments[claim.id]))
        rows = tuple(
            Row((e.where, e.what, e.measured, e.bounds, str(e.n), e.verdict), measured=e.n > 0) for e in claim.evidence
        )
        if rows:
            blocks.append(Table(claim.id, "Evidence", columns, rows, frozenset({2, 3, 4})))
    return blocks


def closing_blocks(material: Material) -> list[Block]:
    records = material.records
    name = records.profile["name"]
    by_cell = {record.rpartition("-")[0]: why for record, why in records.plan["failures"].items()}
    failures = [f"{run}: {why}" for run, why in sorted(by_cell.items())]
    failed: list[Block] = [Heading(2, "Runs that failed"), Bullets(tuple(failures))] if failures else []
    return [
        *failed,
        Heading(2, "Machine and versions"),
        *settings.machine_blocks(records),
        Heading(2, "How to regenerate"),
        Paragraph(
            f"`make reproduce PROFILE={name}` runs what has no fresh record and writes this report; `make plots "
            f"PROFILE={name}` rebuilds it from the records in `results/{name}/records` alone, byte for byte. Each run "
            "has a record there, CELL.REPLICATE-HASH.json, whose `command` repeats it; which cells a row is made of stands in `experiments/`. "
            "Of records elsewhere `python -m plots.report --records FOLDER --output FOLDER` makes a report."
        ),
    ]


def gather(folder: Path) -> Material:
    """Raises RecordError for missing, torn or foreign records."""
    records, documents, experiments = load_records(folder), load_documents(), load_experiments()
    studies = load_studies()
    claims = [claim for study in studies for claim in section_of(study).judge(study, documents, records)]
    claims += not_measured(experiments, documents, claims)
    return Material(records, documents, experiments, claims, studies)


def report_blocks(material: Material) -> list[Block]:
    return [
        *summary_blocks(material),
        *study_blocks(material),
        *claim_blocks(material),
        *closing_blocks(material),
    ]


def terminal_text(material: Material) -> str:
    """The tables that are judged and the claims, for a terminal."""
    records, documents, experiments = material.records, material.documents, material.experiments
    tables = [
        *speed_tables(experiments["D4.speed"], documents, records),
        *convergence_tables(experiments["D4.convergence"], documents, records),
        *speed_tables(experiments["D4.scaling"], documents, records),
        judged_table(experiments["D4.communication"], documents, records),
        *reinforce_terminal_tables(experiments["D0.reinforce"], documents, records),
        narrow_learning_table(experiments["rules.learning"], records),
    ]
    claims = Table(
        "claims",
        "Claims of the documents",
        ("claim", "verdict", "decided by", "text"),
        tuple(Row((claim.id, claim.verdict, claim.decided_by, claim.text)) for claim in material.claims),
    )
    return "\n\n".join(render_table(table) for table in [*tables, claims])


def write_report(records: Path, output: Path) -> str:
    """Writes the report of the records in `records` into `output`; returns its tables for a terminal."""
    material = gather(records)
    blocks = report_blocks(material)
    (output / FIGURE_FOLDER).mkdir(parents=True, exist_ok=True)
    for block in blocks:
        if isinstance(block, Figure):
            write_whole(output / FIGURE_FOLDER / f"{block.name}.svg", block.svg)
    write_whole(output / "report.md", render_markdown(blocks))
    write_whole(output / "report.html", render_html(TITLE, blocks))
    return f"{terminal_text(material)}\n\nreport: {output}/report.html, {output}/report.md"


def main(arguments: list[str] | None = None) -> int:
    parser = argparse.ArgumentParser(prog="plots.report", description=__doc__.splitlines()[0])
    parser.add_argument("--profile", default="default", help="the profile whose records are read (default: default)")
    parser.add_argument("--records", type=Path, help="folder of records (default: results/PROFILE/records)")
    parser.add_argument("--output", type=Path, help="folder of the report (default: results/PROFILE)")
    options = parser.parse_args(arguments)
    folder = ROOT / "results" / options.profile
    try:
        print(write_report(options.records or folder / "records", options.output or folder))
    except RecordError as error:
        print(f"plots.report: {error}", file=sys.stderr)
        return 2
    except OSError as error:
        print(f"plots.report: {error.filename or 'writing'}: {error.strerror or error}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
