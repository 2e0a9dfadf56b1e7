"""The page that compares how the machines of several result folders scale."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import ExitStack
from dataclasses import replace
from pathlib import Path
from typing import Any

from prl.study.planning.quick import STOPWATCH_STUDY, is_quick
from prl.study.running.digest_check import check_digests
from prl.report.estimates.estimates import FinalRecords
from prl.report.estimates.export import estimates_document
from plots.pages.chosen import chosen_studies, page_for_terminal, study_names
from plots.pages.grid import grid_caveats, grid_of, grid_table, grids_figure, unlike_rounds
from plots.pages.machine_curves import Machine, Workload, folder_names, workloads_of
from plots.pages.machine_ranking import cpu_name, headline_of, ranking_table
from plots.pages.machines_figure import machines_figure
from plots.pages.screen import QUICK_WIDTH
from plots.pages.stale import stale_text
from plots.pages.standard.curves import scaling_curves
from plots.pages.standard.groups import load_warning
from plots.pages.standard.table_data import data_table, estimate_fields
from plots.pages.standard.tables import COUNTS, PAIRED
from plots.pages.unequal_cores import unequal_cores_note
from prl.report.records import RecordSet, load_records
from prl.report.records.archive import records_in, unpacked
from prl.report.records.lazy_record import read_lazily
from plots.render.blocks import Block, Heading, Paragraph, Row, Table
from plots.render.files import figure_and_table_files, footnoted_page_files, json_file, write_files
from plots.render.formats import NOTHING, percent, whole, with_interval
from plots.render.terminal import blocks_for_terminal
from plots.render.text import literal, plain
from prl.records import void_timings

_PAGE = "machines"
_TITLE = "Scaling on several machines"


def _named_machines(by_folder: dict[str, RecordSet]) -> list[Machine]:
    """Names each run by its CPU, and adds its place among the arguments where several runs have that CPU."""
    cpus = [cpu_name(records) for records in by_folder.values()]
    if len(set(cpus)) == 1 and not any(map(headline_of, by_folder.values())):
        # These are runs of a study on one kind of machine, so its name would only widen every row.
        return [Machine(folder, records, folder) for folder, records in by_folder.items()]
    names = [cpu if cpus.count(cpu) == 1 else f"{cpu}, run {number}" for number, cpu in enumerate(cpus, 1)]
    return [Machine(name, by_folder[folder], folder) for name, folder in zip(names, by_folder, strict=True)]


def _machines_table(machines: Sequence[Machine]) -> Table:
    rows = []
    for machine in machines:
        records = machine.records
        hardware = (records.plan["machine"]["cpu"], records.usable_cores)
        build = (records.plan["build"].get(key, NOTHING) for key in ("instruction_set", "commit"))
        rows.append(Row(tuple(map(literal, (machine.folder, *hardware, *build, records.profile["name"])))))
    columns = ("machine", "CPU", "cores", "instruction set", "commit", "profile")
    data = Table("machines", "The runs and their machines", columns, tuple(rows), frozenset({2}))
    numbered = tuple(Row((str(number), *row.cells)) for number, row in enumerate(rows, 1))
    return replace(data, columns=("run", "folder", *columns[1:]), rows=numbered, numeric=frozenset({0, 3}), data=data)


def _speedup_table(workload: Workload) -> Table:
    points = [(curve.mode, point, machine) for machine, curve in workload.curves for point in curve.points]
    names = {curve.mode: curve.label or curve.mode for _, curve in workload.curves}
    rows = []
    data = []
    for mode, point, machine in sorted(points, key=lambda entry: (entry[0], entry[1].workers)):
        speedup = point.speedup
        label = literal(mode) if speedup.basis == "native" else literal(f"{mode}, {speedup.basis}")
        cells = (
            f"{label}, oversubscribed" if speedup.oversubscribed else label,
            whole(point.workers),
            literal(machine.name),
            whole(point.throughput.value),
            with_interval(speedup),
            percent(point.efficiency.value) if point.efficiency else NOTHING,
            whole(speedup.n),
        )
        rows.append(Row((cells[0].replace(literal(mode), literal(names[mode]), 1), *cells[1:])))
        fields: dict[str, object] = {
            "configuration": plain(cells[0]),
            "workers": point.workers,
            "machine": machine.folder,
        }
        for name in ("throughput", "speedup", "efficiency"):
            fields |= estimate_fields(name, getattr(point, name))
        data.append(fields)
    title = f"Speedup over each machine's own baseline: {workload.title}"
    for setting, by_machine in workload.differences().items():
        values = " and ".join(f"{value} on {name}" for name, value in by_machine.items())
        title += f". The setting {setting} differs: it is {values}"
    columns = ("parallel mode", "workers", "machine", "steps/s", "speedup", "efficiency", "n")
    table = Table(workload.id, literal(title), columns, tuple(rows), frozenset({1, 3, 4, 5, 6}), frozenset({4}))
    explanation = f"Brackets hold 95 % intervals. {COUNTS} {PAIRED}"
    return replace(table, data=data_table(data), workload=workload.work, explanation=explanation)


def _warnings(machines: Sequence[Machine], workloads: Sequence[Workload]) -> list[str]:
    warnings = []
    if len({machine.records.plan["build"].get("source_digest") for machine in machines}) > 1:
        warnings.append("The machines ran different versions of prl, so a difference may come from the code.")
    for machine in machines:
        curves = [curve for workload in workloads for owner, curve in workload.curves if owner is machine]
        cells = [cell for curve in curves for point in curve.points for cell in point.speedup.cells]
        texts = [void_timings(machine.records.plan["machine"]), load_warning(machine.records, cells)]
        texts.append(unequal_cores_note(machine.records))
        texts += [stale_text(machine.records, study) for study in dict.fromkeys(curve.study for curve in curves)]
        warnings += [f"{machine.name}: {text}" for text in texts if text]
    return list(map(literal, warnings))


def _grid_blocks(machines: Sequence[Machine]) -> list[Block]:
    """Each machine's speedups by parallel mode and task, or [] unless all folders are of the quick profile."""
    if not all(is_quick(machine.records.plan) for machine in machines):
        return []
    grids = {machine.name: grid for machine in machines if (grid := grid_of(machine.records))}
    blocks: list[Block] = [grids_figure(_PAGE, grids)]
    by_name = {machine.name: machine for machine in machines}
    for name, grid in grids.items():
        title = f"Speedup over the serial run on {name}, with {grid.workers} workers"
        blocks.append(grid_table(grid, f"grid.{by_name[name].folder}", literal(title)))
        for caveats in grid_caveats(grid, by_name[name].records):
            blocks.append(replace(caveats, title=f"{caveats.title} on {literal(name)}"))
    return blocks


def _headline_blocks(machines: Sequence[Machine]) -> list[Block]:
    headlines = {machine.name: group for machine in machines if (group := headline_of(machine.records))}
    if not headlines:
        return []
    lacking = [machine for machine in machines if machine.name not in headlines]
    notes = [f"The run '{machine.folder}' has no row, because it did not time this training." for machine in lacking]
    if len({cpu_name(machine.records) for machine in machines}) < len(machines):
        notes.append("Runs are numbered in the order in which you gave them.")
    rows = [(machine.folder, headlines[machine.name]) for machine in machines if machine.name in headlines]
    paragraphs = [Paragraph(literal(" ".join(notes)))] if notes else []
    return [*paragraphs, ranking_table(rows, {machine.folder: machine.name for machine in machines})]


def _terminal_text(page: list[Block]) -> str:
    """A ranking of several machines ends the text, so that the other tables do not scroll it away."""
    for index, block in enumerate(page):
        if isinstance(block, Table) and block.id == "headline" and len(block.rows) > 1:
            return blocks_for_terminal([*page[:index], block.without("commit")], QUICK_WIDTH)
    return page_for_terminal(page)


def _page(machines: Sequence[Machine], workloads: Sequence[Workload], headline: list[Block]) -> list[Block]:
    shared = [workload for workload in workloads if len(workload.machine_names) > 1]
    unmatched = []
    for machine in machines:
        if alone := [workload for workload in workloads if workload.machine_names == [machine.name]]:
            names = ", ".join(f"{workload.work} in {workload.id}" for workload in alone)
            unmatched.append(f"Only {machine.name} timed {names}, so those runs are not compared.")
        elif not any(machine.name in workload.machine_names for workload in shared):
            unmatched.append(f"{machine.name} has no scaling curve to compare.")
    opening: list[Block] = [Heading(1, _TITLE), *map(Paragraph, _warnings(machines, workloads))]
    if not shared:
        if any(isinstance(block, Table) and len(block.rows) > 1 for block in headline):
            return [*opening, *headline, _machines_table(machines)]
        reason = "no two folders timed the same group of a study with the same algorithm and environment."
        raise ValueError(" ".join([reason, *unmatched]))
    if grids := _grid_blocks(machines):
        opening += unlike_rounds([machine.records for machine in machines])
        return [*opening, *headline, _machines_table(machines), *grids]
    return [
        *opening,
        *map(Paragraph, map(literal, unmatched)),
        *headline,
        _machines_table(machines),
        machines_figure(shared),
        *map(_speedup_table, shared),
    ]


def _estimates(records: RecordSet) -> dict[str, Any]:
    points = [point for curve in scaling_curves(records) for point in curve.points]
    found = (estimate for point in points for estimate in (point.throughput, point.speedup, point.efficiency))
    return estimates_document(records, filter(None, found))


def write_comparison(folders: Sequence[Path], output: Path, only: Sequence[str], latex: bool) -> str:
    """Writes the page, and returns its text for a terminal. Raises ValueError if the folders share no workload."""
    with ExitStack() as archives:
        by_folder: dict[str, RecordSet] = {}
        failures: list[Block] = []
        for name, folder in zip(folder_names(folders), folders, strict=True):
            files = archives.enter_context(unpacked(records_in(folder)))
            by_folder[name] = FinalRecords(**vars(load_records(files, read_lazily)))
            if is_quick(by_folder[name].plan) and not (check := check_digests(files)).passed:
                failures.append(Paragraph(f"**{literal(name)}: {check.verdict}**"))
        machines = _named_machines(by_folder)
        known = [name for machine in machines for name in study_names(machine.records.plan)]
        studies = chosen_studies(only, known)
        workloads = workloads_of(machines, studies)
        headline = _headline_blocks(machines) if not studies or STOPWATCH_STUDY in studies else []
        blocks = _page(machines, workloads, headline)
        blocks[1:1] = failures
        documents = {machine.folder: _estimates(machine.records) for machine in machines}
    warning = " ".join(_warnings(machines, workloads))
    files_of_page = footnoted_page_files(_PAGE, _TITLE, blocks) | figure_and_table_files(_PAGE, blocks, latex, warning)
    # The output may be a result folder, which has an estimates.json of its own.
    for name, document in documents.items():
        files_of_page |= json_file(f"{_PAGE}/{name}/estimates", document)
    write_files(output, files_of_page)
    return f"{_terminal_text(blocks)}\n\nreport: {output}/{_PAGE}.html, {output}/{_PAGE}.md"
