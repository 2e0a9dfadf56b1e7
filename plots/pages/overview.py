"""The first page: real workloads, the three tables, and one line for each claim."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace

from plots.amendments import Amendments
from plots.material import Material
from plots.pages.headline import brief, headline_tables
from plots.precision import control_sentence
from plots.render.blocks import Block, Bullets, Figure, Heading, Paragraph, Row, Table
from plots.render.formats import milliseconds, number, percent
from plots.render.text import Link, literal
from plots.studies.ppo.amdahl import fit_serial_share
from plots.timing import Timing, learning_share
from plots.what_pays import fastest_table

TITLE = "Parallel reinforcement learning, measured"


def earlier_release(material: Material) -> list[Block]:
    if all("study" in cell for cell in material.records.plan["cells"].values()):
        return []
    return [Paragraph("**An earlier release made these records.** Its settings may differ; see each study's commands.")]


def claim_tables(material: Material, amendments: Amendments | None) -> list[Table]:
    """One for each document. Without `amendments` the lines have no marks, which need a legend."""
    rows: dict[str, list[Row]] = {document: [] for document in material.documents.names}
    for claim in material.claims:
        experiment = material.experiments[claim.id]
        text = f"{claim.id} {experiment.summary or claim.text}"
        if amendments is not None:
            amended = any(one.changes_verdict or not one.general for one in amendments.get(claim.id, []))
            amended &= claim.id not in material.tested
            text += "†" * experiment.depends_on_machine + "‡" * amended
        link = Link(text, f"studies/{material.study_of(claim.id).name}", claim.id)
        verdict = replace(claim.verdict, reason="") if claim.verdict.reason.startswith("n = ") else claim.verdict
        rows.setdefault(claim.id.partition(".")[0], []).append(Row((link, brief(verdict))))
    names = material.documents.names
    return [Table(key, names.get(key, key), ("claim", "verdict"), tuple(own)) for key, own in rows.items()]


def _speedup_text(material: Material) -> str:
    cost = milliseconds(material.records.calibration["step_cost_seconds"], 2)
    text = (
        "Its design is the document's PyTorch and Ray program, written from its description. Workers beyond the cores "
        f"are emulated with steps that block for {cost} ms."
    )
    native, single = Timing(material.records, "as_is"), material.experiments["D4.programs"].parameters["single"]
    if not native.launches(single):
        return text
    theirs = [row for row in material.documents.rows("D4.scaling") if row["workers"] > 1]
    implied = fit_serial_share([row["workers"] for row in theirs], [row["speedup"] for row in theirs])
    here = native.typical(single, learning_share)
    return (
        f"{text} Without a GPU, learning takes {percent(here)} of the design's round, which bounds its native speedup "
        f"at {number(1 / here, 2)} for any number of workers. The document's speedups imply {percent(implied, 1)}."
    )


def overview_blocks(material: Material, amendments: Amendments, figures: Mapping[str, Figure]) -> list[Block]:
    """`figures`: those of the studies' pages, by name."""

    def plot(name: str, description: str, caption: str) -> list[Block]:
        return [replace(figures[name], description=description, caption=caption)] if name in figures else []

    records, (speedup, convergence, communication) = material.records, headline_tables(material)
    machine = literal(
        f"{records.plan['machine']['cpu']}, {records.usable_cores} cores, profile {records.profile['name']}"
    )
    studies = (Link(study.title.partition(":")[0], f"studies/{study.name}") for study in material.studies)
    claims = claim_tables(material, amendments)
    failed = [Paragraph(f"**{len(failures)} runs failed.**")] if (failures := records.plan["failures"]) else []
    marks = any("‡" in str(row.cells[0]) for table in claims for row in table.rows)
    amended = " ‡ has a criterion or setting that was amended after seeing data, and not yet tested on unseen seeds."
    frozen = " Criteria were frozen before these seeds were run." if material.tested and not marks else ""
    return [
        Heading(1, TITLE),
        Paragraph(
            f"{machine}. Speedups and their verdicts depend on the machine. Absolute times and steps/s are true of "
            f"this run only. {control_sentence(records)}"
        ),
        *earlier_release(material),
        *failed,
        Heading(2, "Real workloads"),
        fastest_table(records),
        Paragraph(
            "PPO runs at native cost, in modes that keep the serial run's batches. The straggler's steps block 8 times "
            "as long. The fastest mode was chosen on other pairs than those that give its speedup."
        ),
        Heading(2, "Speedup"),
        Paragraph("The three tables are those of the PPO report, on Pendulum-v1. Matched means within 10 %."),
        speedup,
        Paragraph(_speedup_text(material)),
        *plot("speedup", "Speedup by workers", "Hollow: more busy workers than cores."),
        Heading(2, "Convergence"),
        convergence,
        Paragraph(
            "Held means five evaluations in a row. The first two rows are preset `d4`, whose value head is linear. "
            "The best rows have 4 environments and were tuned on other seeds. The faithful one is the document's "
            "design, and keeps every setting that it gives."
        ),
        *plot("learning-over-steps", "Return over steps", "Interquartile means with 95 % bands."),
        Heading(2, "Communication overhead"),
        communication,
        Paragraph(
            "The design sends pickled data through Ray, and ours raw buffers through MPI. Waiting for the slowest "
            "worker is not counted here; the document does not say if it is there, or with how many workers."
        ),
        *plot("communication", "Communication by workers", "Transfer time, without waiting."),
        Heading(2, "Claims"),
        Paragraph(f"† depends on the machine.{amended * marks}{frozen}"),
        *claims,
        Heading(2, "Evidence"),
        Bullets(
            (
                Link("All figures with their numbers of pairs, the placement of the cores, machine and files", "run"),
                *studies,
            )
        ),
    ]
