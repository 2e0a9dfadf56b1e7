"""The first page: the three tables, real workloads, and one line for each claim. It stays below 1,500 words."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace

from plots.amendments import Amendments
from plots.material import Material
from plots.pages.headline import brief, headline_tables
from plots.render.blocks import Block, Bullets, Figure, Heading, Paragraph, Row, Table
from plots.render.formats import NOTHING, interval, milliseconds, number
from plots.render.text import Link, literal
from plots.rules import Rules, steps_per_second
from plots.timing import Timing

TITLE = "Parallel reinforcement learning, measured"
# These learn from the same batches as the serial run, so steps/s say all.
_REAL_MODES = ("threads", "all-reduce")


def earlier_release(material: Material) -> list[Block]:
    if all("study" in cell for cell in material.records.plan["cells"].values()):
        return []
    return [Paragraph("**An earlier release made these records.** Its settings may differ; see each study's commands.")]


def _real_table(material: Material) -> Table:
    rules, parameters = Rules(material.records, "real_workloads"), material.experiments["real.speedup"].parameters
    rows = []
    for group, name in parameters["workloads"].items():
        for mode in _REAL_MODES:
            ratio = rules.paired(f"{group}-{mode}", f"{group}-serial", steps_per_second)
            shown = (number(ratio.value), interval(ratio)) if ratio else ("not run", NOTHING)
            rows.append(Row((Link(name, "studies/real_workloads"), parameters["modes"][mode], *shown), bool(ratio)))
    columns = ("environment", "parallel mode", "speedup", "95 % interval")
    return Table("real", "PPO without injected cost", columns, tuple(rows), frozenset({2, 3}))


def claim_tables(material: Material, amendments: Amendments | None) -> list[Table]:
    """One for each document. Without `amendments` the lines have no marks, which need a legend."""
    rows: dict[str, list[Row]] = {document: [] for document in material.documents.names}
    for claim in material.claims:
        experiment = material.experiments[claim.id]
        text = f"{claim.id} {experiment.summary or claim.text}"
        if amendments is not None:
            amended = any(one.changes_verdict or not one.general for one in amendments.get(claim.id, []))
            text += "†" * experiment.depends_on_machine + "‡" * amended
        link = Link(text, f"studies/{material.study_of(claim.id).name}", claim.id)
        verdict = replace(claim.verdict, reason="") if claim.verdict.reason.startswith("n = ") else claim.verdict
        rows.setdefault(claim.id.partition(".")[0], []).append(Row((link, brief(verdict))))
    names = material.documents.names
    return [Table(key, names.get(key, key), ("claim", "verdict"), tuple(own)) for key, own in rows.items()]


def _speedup_text(material: Material) -> str:
    cost = milliseconds(material.records.calibration["step_cost_seconds"], 2)
    native = Timing(material.records, "as_is").rate_ratio("processes-2", "serial")
    return (
        f"Steps get {cost} ms added, to match the document's serial speed. They are CPU-bound where workers have a "
        "core each, otherwise blocking."
    ) + (f" At native cost, two processes give {number(native.value)} {interval(native)}." if native else "")


def overview_blocks(material: Material, amendments: Amendments, figures: Mapping[str, Figure]) -> list[Block]:
    """`figures`: those of the studies' pages, by name."""

    def plot(name: str, description: str, caption: str) -> list[Block]:
        return [replace(figures[name], description=description, caption=caption)] if name in figures else []

    records, (speedup, convergence, communication) = material.records, headline_tables(material)
    machine = literal(
        f"{records.plan['machine']['cpu']}, {records.usable_cores} cores, profile {records.profile['name']}"
    )
    studies = (Link(study.title.partition(":")[0], f"studies/{study.name}") for study in material.studies)
    failed = [Paragraph(f"**{len(failures)} runs failed.**")] if (failures := records.plan["failures"]) else []
    return [
        Heading(1, TITLE),
        Paragraph(
            f"Five documents on parallel RL are measured again here ({machine}). The three tables are those of the "
            "PPO report, on Pendulum-v1. Matched means within 10 %. Timings and their verdicts depend on the machine."
        ),
        *earlier_release(material),
        *failed,
        Heading(2, "Speedup"),
        speedup,
        Paragraph(_speedup_text(material)),
        *plot("speedup", "Speedup by workers", "Hollow: more busy workers than cores."),
        Heading(2, "Convergence"),
        convergence,
        Paragraph(
            "Held means five evaluations in a row. Parallel and distributed runs (4 workers) are bitwise identical. "
            "The best case tunes what the document leaves open."
        ),
        *plot("learning-over-steps", "Return over steps", "Interquartile means with 95 % bands."),
        Heading(2, "Communication overhead"),
        communication,
        Paragraph("The document measures Ray; our MPI ranks share memory."),
        *plot("communication", "Communication by workers", "Transfer time, without waiting."),
        Bullets((Link("Evidence, amendments and commands for the three tables", "studies/ppo"),)),
        Heading(2, "Real workloads"),
        _real_table(material),
        Heading(2, "Claims"),
        Paragraph("† depends on the machine. ‡ has a criterion or setting that was amended after seeing data."),
        *claim_tables(material, amendments),
        Heading(2, "Evidence"),
        Bullets((Link("All figures, machine and files", "run"), *studies)),
    ]
