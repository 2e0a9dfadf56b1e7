"""The quick profile's two pages. The first has the headline and the PPO document's tables, and the second the grid."""

from __future__ import annotations

from dataclasses import dataclass, replace
from functools import cached_property
from pathlib import Path

from prl.study.documents import load_documents
from prl.study.run_traits import differ_in_length
from prl.study.machine.software import NO_GPU
from prl.study.planning.quick import GRID_STUDY, STOPWATCH_STUDY, TABLES_STUDY
from prl.study.planning.study import study_named
from prl.study.running.digest_check import DigestCheck, learns_on_gpu
from prl.study.running.freshness import RecordError
from prl.report.estimates.estimates import FinalRecords
from prl.report.estimates.measured import Measured
from plots.pages import stopwatch
from plots.pages.grid import controls_table, grid_caveats, grid_of, grid_table, grids_figure, unlike_rounds
from plots.pages.grid_amdahl import amdahl_limits, amdahl_table
from plots.pages.grid_answer import NO_GRID, answer_blocks, grid_appendix
from plots.pages.grid_losses import LOSSES_TITLE, grid_loss_blocks
from plots.pages.headline import answered_tables_of, speedups_first
from plots.pages.machine_ranking import STORED_STOPWATCH, THIS_RUN, headline_of, ranking_table, stored_headlines
from plots.pages.not_run import without_empty_rows
from plots.pages.run import failed_check_blocks, failure_blocks
from plots.pages.scaling_curve import curve_answer, curve_blocks
from plots.pages.settings import cores_and_cpu, machine_blocks
from plots.pages.stale import stale_text
from plots.pages.standard.groups import load_warning
from prl.report.records import RecordSet, load_records
from plots.render.blocks import Block, Bullets, Details, FilesOnly, Heading, Listing, Paragraph, Row, Table, all_blocks
from plots.render.formats import milliseconds
from plots.render.text import Link, literal
from plots import own_function
from plots.verdicts.material import Material
from prl.modes import with_usual_spelling

TITLE = "Parallel reinforcement learning: the quick profile"
SECOND_TITLE = "The quick profile: more modes, tasks and tables"
REFERENCE = Path(__file__).resolve().parents[2] / "results" / "machines" / "amd-epyc-avx-512-2-cores.tar.xz"
_STUDIES = (TABLES_STUDY, GRID_STUDY, STOPWATCH_STUDY)
_PARTS = {
    "wait": "the PPO document's timings",
    "busy": "the PPO document's timings with CPU-bound steps",
    "learning": "the convergence table",
}
_METHOD = (
    "Each timed mode took turns with a serial run. Square brackets hold 95 % intervals, unless they are marked as "
    "less certain for lack of timings. The manual's page `docs/measuring.md` explains the method."
)
_OTHER_SETTINGS = Paragraph(
    "These runs have other presets and sizes than the whole training, and time only their first rounds. Their "
    "speedups and limits therefore differ from that training's, even on the same task."
)
_GRID = (
    "Threads, processes and MPI divide only the collection, and with all-reduce also the learning. Pipelined and "
    "asynchronous workers collect while the learner learns, so they act with older weights, and the learner needs one "
    "more core. An asynchronous run starts with empty queues, which can lower its speedup by up to a tenth. "
    "All-reduce threads take a network each where there are two, so they exchange far less than processes do. A "
    "pipeline with one fewer worker leaves a core to its learner."
)
# The title of each table, and the column that is shown for the reference machine too.
_PPO_TABLES = {
    "scaling": ("Scaling of distributed PPO on MPI ranks, with emulated steps", "speedup, prl"),
    "speedup": ("Training speed of PPO on Pendulum-v1, with emulated steps", "speedup, prl"),
    "convergence": ("Convergence of PPO on Pendulum-v1: five evaluations in a row must reach the return", ""),
    "communication": ("Communication in a round of distributed PPO on 8 ranks, with emulated steps", "ms, prl"),
}


class _QuickMaterial(Material):
    def _is_measurable(self, estimate: Measured) -> bool:
        """False for a growth of the communication share between runs that this profile gives different lengths."""
        if estimate.comparison != f"{TABLES_STUDY}.share_growth":
            return True
        return not differ_in_length(*(self.records.runs[cell] for cell in estimate.cells))

    @cached_property
    def estimates(self) -> list[Measured]:
        estimates = list(filter(self._is_measurable, super().estimates))
        if grid := grid_of(self.records):
            for limit in amdahl_limits(grid, self.records).values():
                estimates += [limit.collection_share, limit.speedup]
        return estimates


def quick_material(folder: Path) -> Material:
    """The inputs of a quick run's report. They have no claims, since the profile has too few runs to judge them."""
    records = load_records(folder)
    missing = {cell: literal(reason) for cell, reason in records.missing.items()}
    final = FinalRecords(**vars(replace(records, missing=missing)))
    studies = tuple(map(study_named, _STUDIES))
    experiments = {name: experiment for study in studies for name, experiment in study.by_id.items()}
    return _QuickMaterial(final, load_documents(), experiments, [], studies, _STUDIES)


def rows_left_out(records: RecordSet) -> dict[str, str]:
    """Why each configuration has no runs, unless it only lacks a GPU, which the first table already shows."""
    return {name: reason for name, reason in records.missing.items() if reason != NO_GPU}


def _left_out(records: RecordSet) -> list[Block]:
    rows = []
    timed = stopwatch.timed_trainings(records)
    has_mpi_runs = any(records.plan["cells"][name]["collect"] == "mpi" for name in records.runs)
    for name, reason in rows_left_out(records).items():
        cell = records.plan["cells"][name]
        part = _PARTS.get(cell["group"], literal(cell["title"]))
        if cell["collect"] == "mpi" and not has_mpi_runs:
            part = "with MPI"
        if cell.get("study") == STOPWATCH_STUDY and timed:
            part = literal(f"{cell['title']}: {name.partition('-')[2]}")
        if learns_on_gpu(cell):
            part = "with a learner on the GPU"
        rows.append(Row((part, reason)))
    return [Table("left_out", "Rows that are left out", ("rows", "reason"), tuple(dict.fromkeys(rows)))] if rows else []


def _figures_only(table: Table) -> Table:
    """The table without its intervals, which the reference run's own report has."""
    rows = [replace(row, cells=tuple(getattr(cell, "figure", cell) for cell in row.cells)) for row in table.rows]
    return replace(table, rows=tuple(rows))


def _reference_for(records: RecordSet) -> Material | None:
    """The reference run, or None if these records are that run. Raises RecordError."""
    reference = quick_material(REFERENCE)
    starts = [
        [run.get("started_at") for runs in side.runs.values() for run in runs.values()]
        for side in (records, reference.records)
    ]
    return None if starts[0] == starts[1] else reference


def _grid_blocks(records: RecordSet, reference: RecordSet | None) -> list[Block]:
    grid = grid_of(records)
    if grid is None:
        return []
    theirs = grid_of(reference) if reference else None
    title = f"Speedup over the serial run with {grid.workers} workers"
    grids = {"this run": grid, "the reference machine": theirs} if theirs else {"this run": grid}
    blocks: list[Block] = [Heading(2, "The speedups and their intervals"), grids_figure("grid", grids)]
    blocks += [Paragraph(_GRID), *controls_table(grid, records), *grid_caveats(grid, records)]
    tables = [grid_table(grid, "grid", title, with_serial=False)]
    if reference and theirs:
        title = f"The reference for comparison: {theirs.workers} workers on {cores_and_cpu(reference)}"
        tables.append(_figures_only(grid_table(theirs, "reference_grid", title)))
        blocks += unlike_rounds([records, reference])
    blocks += [Details("The limits by Amdahl's law", (amdahl_table(grid, records),)), FilesOnly("", tuple(tables))]
    return [*grid_loss_blocks(grid, records), *blocks, *grid_appendix(grid, records)]


def _beside(table: Table, reference: Table, heading: str) -> Table:
    """Appends the column `heading` of the reference machine's table to the table."""
    source = reference.columns.index(heading)
    rows = []
    for row, theirs in zip(table.rows, reference.rows, strict=True):
        rows.append(replace(row, cells=(*row.cells, theirs.cells[source])))
    columns = (*table.columns, heading.replace("prl", "reference"))
    return replace(table, columns=columns, rows=tuple(rows), numeric=table.numeric | {len(table.columns)})


def _ppo_tables(material: Material) -> dict[str, Table]:
    return {
        answered.table.id: answered.table.without("verdict", "reason")
        for answered in answered_tables_of(material, TABLES_STUDY)
    }


def _ppo_blocks(material: Material, reference: Material | None) -> list[Block]:
    ours = {answered.table.id: answered for answered in answered_tables_of(material, TABLES_STUDY)}
    theirs = _ppo_tables(reference) if reference else {}
    draw = own_function(study_named(TABLES_STUDY), "table_figures")
    figures = draw(material.experiments, material.documents, material.records)
    tables: list[Block] = []
    for name, (title, timings) in _PPO_TABLES.items():
        answered = ours[name]
        if answered.regime == "busy":
            title = title.replace("emulated steps", "emulated CPU-bound steps")
        table = replace(answered.table.without("verdict", "reason"), title=title)
        if timings and theirs:
            table = _beside(table, _figures_only(theirs[name]), timings)
        tables.append(Heading(3, f"{name.capitalize()}, reported and measured"))
        if shown := without_empty_rows([speedups_first(table)]):
            tables += [Paragraph(answered.finding), *shown]
            if answered.limit:
                tables.append(Paragraph(answered.limit))
        else:
            tables.append(Paragraph("This table was not measured."))
        if figure := figures.get(name):
            tables.append(figure)
    if not any(isinstance(block, Table) for block in tables):
        return [Paragraph("The PPO document's tables were not measured.")]
    cost = milliseconds(material.records.calibration["step_cost_seconds"], 2)
    text = (
        "The columns marked 'reported' are from a document on PPO with PyTorch and Ray. In prl's timings, every "
        f"environment step sleeps for {cost} ms. That emulates the reported speed of one process, and lets many "
        "workers run on few cores. Parallel PPO has worker processes, and distributed PPO has MPI ranks. In prl, "
        "the workers of both choose their own actions and learn the same, so their rows of the convergence table show "
        "the same runs. A round is one training iteration."
    )
    if any(answered.regime == "busy" for answered in ours.values()):
        text += " Where a title says CPU-bound, this run's steps compute for that time instead, on a core each."
    if reference:
        text += f" The columns marked 'reference' are from a stored quick run on {cores_and_cpu(reference.records)}."
    return [Heading(2, "The PPO document's tables"), Paragraph(text), *tables]


def _check_blocks(check: DigestCheck) -> list[Block]:
    text = "A run's digest is a hash of its final parameters, and is compared with the one that prl stores."
    blocks: list[Block] = [Heading(2, "Did it reproduce?"), Paragraph(f"**{check.verdict}** {text}")]
    sentences = [*(mismatch.sentence for mismatch in check.first_mismatches), *check.remarks]
    if sentences:
        blocks.append(Bullets(tuple(map(literal, sentences))))
    if check.differing:
        commands = (with_usual_spelling(mismatch.command) for mismatch in check.first_mismatches)
        blocks.append(Listing(tuple(map(literal, commands))))
    return blocks


def outcome(check: DigestCheck) -> str:
    return f"Passed: {check.verdict}" if check.passed else check.verdict


def _is_control(estimate: Measured) -> bool:
    return estimate.subject.endswith("-control")


def _timing_notes(material: Material) -> list[Block]:
    """Doubts about timings, which never fail a run."""
    failed = [estimate for estimate in material.estimates if estimate.faults]
    notes: list[Block] = []
    if controls := [row.value for row in failed if _is_control(row) and row.comparison == f"{GRID_STUDY}.speedup"]:
        notes.append(Paragraph(f"The timings were noisy: a serial run beat itself by a factor of {max(controls):.2f}."))
    if not all(map(_is_control, failed)):
        notes.append(Paragraph(Link("Some timings are doubtful, and the second page lists them.", "grid")))
    return notes


def _machines_blocks(records: RecordSet) -> list[Block]:
    ours = headline_of(records)
    if ours is None:
        return []
    stored = stored_headlines([*sorted(REFERENCE.parent.glob("*.tar.xz")), STORED_STOPWATCH], ours)
    origin = Paragraph("The other rows are stored runs, from `results/machines` or `results/reference/stopwatch`.")
    return [Heading(2, "Other machines"), ranking_table([(THIS_RUN, ours), *stored]), origin]


@dataclass(frozen=True)
class _Results:
    """The results, in the parts that the pages and the terminal treat differently."""

    busy_machine: list[Block]
    warnings: list[Block]
    answer: list[Block]
    evidence: list[Block]
    ppo_tables: list[Block]
    machines: list[Block]

    def page(self, *verdict: Block) -> list[Block]:
        """All results as one page, whose tables name the CSV files."""
        opening = [Heading(1, TITLE), *verdict, *self.busy_machine, *self.warnings]
        return [*opening, *self.answer, *self.ppo_tables, *self.machines, *self.evidence]


def results_of(material: Material) -> _Results:
    records = material.records
    busy_machine: list[Block] = []
    if busy := load_warning(records, records.runs):
        busy_machine.append(Paragraph(f"**{busy}**"))
    warnings = []
    if stale := stale_text(records):
        warnings.append(literal(stale))
    try:
        reference = _reference_for(records)
    except RecordError:
        reference = None
        warnings.append(f"The reference's timings are left out, because `{REFERENCE.name}` is missing or damaged.")
    evidence = _grid_blocks(records, reference.records if reference else None)
    answer = answer_blocks(records) or [NO_GRID]
    curve = curve_blocks(records)
    curve[1:1] = curve_answer(records)
    if trainings := stopwatch.timed_trainings(records):
        evidence = [*stopwatch.after_headline([_OTHER_SETTINGS, *answer]), *evidence]
        answer = [*stopwatch.page_blocks(trainings), stopwatch.method_block(trainings)]
        if Heading(2, LOSSES_TITLE) in evidence:
            answer.insert(2, Paragraph(Link(f"{LOSSES_TITLE}, on four tasks", "grid", LOSSES_TITLE)))
        if curve:
            curve.append(_OTHER_SETTINGS)
    answer += [*stopwatch.large_network_blocks(records), *curve]
    warning_blocks = [*_left_out(records), *map(Paragraph, warnings)]
    ppo_tables = _ppo_blocks(material, reference)
    return _Results(busy_machine, warning_blocks, answer, evidence, ppo_tables, _machines_blocks(records))


def result_blocks(material: Material) -> list[Block]:
    """The page without its check of the digests, and with its collapsed sections expanded."""
    return list(all_blocks(results_of(material).page()))


def closing_blocks(material: Material, check: DigestCheck) -> list[Block]:
    plan = material.records.plan
    libraries = {name: version for name, version in plan["build"].get("libraries", {}).items() if version}
    records = replace(material.records, plan=plan | {"build": plan["build"] | {"libraries": libraries}})
    machine = Details("Machine and versions", tuple(machine_blocks(records)))
    return [*_check_blocks(check), *failure_blocks(records), *_timing_notes(material), machine]


def two_pages(material: Material, results: _Results, check: DigestCheck) -> tuple[list[Block], list[Block]]:
    """The first page keeps at most six tables. It shows scaling only as figures, and missing rows as a list."""
    opening = Paragraph(f"These runs were made on {cores_and_cpu(material.records)}. **{outcome(check)}**")
    first: list[Block] = []
    scaling: list[Block] = []
    for block in replace(results, evidence=[]).page(opening):
        if isinstance(block, Table) and block.id.startswith("scaling"):
            scaling.append(block)
        elif isinstance(block, Table) and block.id == "left_out":
            first.append(Bullets(tuple("Left out ({}): {}".format(*row.cells) for row in block.rows)))
        else:
            first.append(block)
    first += [Heading(2, "More results and the method"), Paragraph(Link(SECOND_TITLE, "grid")), Paragraph(_METHOD)]
    second = [Heading(1, SECOND_TITLE), Paragraph(Link("Back to the first page", "report")), *results.busy_machine]
    second += results.evidence
    if scaling:
        second += [Heading(2, "Scaling, as tables"), *scaling]
    second += failed_check_blocks(estimate for estimate in material.estimates if not _is_control(estimate))
    return [*first, *closing_blocks(material, check)], second
