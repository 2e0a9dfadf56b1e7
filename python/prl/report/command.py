"""The report of a profile, rebuilt from its records alone: its pages, figures, tables and verdicts. `make plots` calls it.

    python -m prl.report.command --profile quick|smoke|default|full
    python -m prl.report.command --records DIR --output DIR
    python -m prl.report.command FOLDER --only STUDY --format pdf,latex --style FILE
    python -m prl.report.command FOLDER FOLDER... --output DIR

The same records give the same bytes. Exit status: 0; 2 for missing, torn or foreign records.
"""

from __future__ import annotations

import argparse
import json
import sys
import textwrap
from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path

from prl.study.planning.comparison import Declaration
from prl.study.planning.own_functions import permitting
from prl.study.planning.quick import GRID_STUDY, is_in_grid, is_quick
from prl.study.planning.study import Study, load_study
from prl.study.planning.study_name import released_names
from prl.study.running.digest_check import check_digests
from plots.verdicts.amendments import Amendments, amendments_of
from prl.report.records.archive import plan_in, records_in, unpacked
from prl.report.estimates.export import estimates_document
from plots.verdicts.material import Material, gather
from plots.pages import quick
from plots.pages.amendments import AMENDMENTS_TITLE, amendments_page
from plots.pages.chosen import chosen_studies, first_page, page_for_terminal, relinked, study_names
from plots.pages.grid_answer import GRID_TITLE, grid_page, screen_blocks
from plots.pages.headline import answered_tables
from plots.pages.machines import write_comparison
from plots.pages.not_run import without_empty_rows
from plots.pages.overview import FINDINGS_TITLE, TITLE, claim_tables, findings_page, overview_blocks, stored_study_blocks
from plots.pages.run import failed_check_blocks, run_page
from plots.pages.screen import QUICK_WIDTH, answers_text, screen_text
from plots.pages.stale import stale_blocks, stale_text
from plots.pages.stopwatch import timed_trainings, with_stopwatch_link
from plots.pages.stored import with_stored_answer
from plots.pages.study import StudyPage, build_page, commands_table
from plots.pages.trust import trust_blocks
from plots.pages.unequal_cores import unequal_cores_note
from plots.render.blocks import Block, Figure, FilesOnly, Paragraph, Table
from plots.render.data import table_csv
from prl.report.figures.drawing import figure_options
from plots.render.files import Files, figure_and_table_files, footnoted_page_files, json_file, page_files, write_files
from plots.render.formats import NOTHING
from prl.report.render.processes import results_of_jobs
from plots.render.terminal import WIDTH, blocks_for_terminal, render_table
from plots.render.text import literal, plain
from prl.report.figures.user_style import read_style
from plots.pages.report_options import parse_options
from plots import StoredStudy
from plots.verdicts.export import verdict_data
from prl.records import void_timings
from prl.suite import SUITE

_NOT_IN_THE_TERMINAL = ("steps/s,", "ms, Ray with", "final return,", "verdict", "reason")
_PRINTED_MISMATCHES = 3


def _without_baseline(table: Table) -> Table:
    """The terminal leaves out the steps/s, which are the only measured figures in a baseline's row."""
    ours = [index for index, heading in enumerate(table.columns) if "prl" in heading]
    return replace(table, rows=tuple(row for row in table.rows if any(row.cells[index] != NOTHING for index in ours)))


def terminal_text(material: Material, with_claims: bool = True) -> str:
    claims = claim_tables(material, None) if with_claims else []
    parts = [render_table((table.data or table).without("reason")) for table in claims]
    for answered in answered_tables(material):
        table = answered.table.without(*_NOT_IN_THE_TERMINAL, *answered.omits)
        # Without the claims these are the first tables of a run, which has yet to measure the other studies.
        if shown := [table] if with_claims else without_empty_rows([_without_baseline(table)]):
            parts.append(blocks_for_terminal(shown))
            parts.append(textwrap.fill(plain(answered.answer), WIDTH))
    return "\n\n".join(parts)


def _with_warning(material: Material, blocks: list[Block]) -> list[Block]:
    void = void_timings(material.records.plan["machine"])
    if note := unequal_cores_note(material.records):
        blocks = [*blocks[:1], Paragraph(note), *blocks[1:]]
    return [*blocks[:1], Paragraph(f"**{void}**"), *blocks[1:]] if void else blocks


def _files(material: Material, page: str, title: str, blocks: list[Block], latex: bool) -> Files:
    void = void_timings(material.records.plan["machine"])
    shown = [block for block in blocks if not isinstance(block, FilesOnly)]
    return page_files(page, title, _with_warning(material, shown)) | figure_and_table_files(page, blocks, latex, void)


def _amendment_files(material: Material, amendments: Amendments) -> Files:
    trust = [] if material.only else trust_blocks(material, amendments)
    return _files(material, "amendments", AMENDMENTS_TITLE, amendments_page(amendments, trust), latex=False)


def _grid_files(material: Material, output: Path, latex: bool) -> Files:
    blocks = with_stopwatch_link(grid_page(material.records.as_measured(GRID_STUDY)), output)
    return _files(material, "grid", GRID_TITLE, blocks, latex) if blocks else {}


def _study_files(material: Material, pages: dict[str, StudyPage], output: Path, latex: bool) -> Files:
    files: Files = {}
    void = void_timings(material.records.plan["machine"])
    for study in (study for study in material.studies if study.name in pages):
        path = f"studies/{study.name}"
        shown = pages[study.name].shown
        if not isinstance(study, StoredStudy):
            shown = with_stored_answer(shown, study.name, output / "studies")
        files |= page_files(path, study.title, _with_warning(material, shown))
        files |= figure_and_table_files(path, pages[study.name].exported, latex, void)
        files[f"tables/{study.name}/commands.csv"] = table_csv(commands_table(material, study))
    return files


def _printed(material: Material, texts: list[str], output: Path, pages: list[str], width: int = WIDTH) -> str:
    lines = (f"report: {output}/{page}.html, {output}/{page}.md" for page in pages)
    paths = "\n".join(textwrap.fill(line, width, break_long_words=False, break_on_hyphens=False) for line in lines)
    notes = [unequal_cores_note(material.records), void_timings(material.records.plan["machine"])]
    wrapped = [textwrap.fill(note, width) for note in notes]
    return "\n\n".join(filter(None, [*texts, *wrapped, paths]))


def _study_text(material: Material, name: str, page: StudyPage) -> str:
    """The grid prints its own answer, so its study has nothing to add when no other group was measured."""
    measured = [cell for cell, runs in material.records.runs.items() if runs and cell.startswith(f"{name}.")]
    compared = [cell for cell in measured if not cell.startswith(f"{GRID_STUDY}.control-")]
    if compared and all(map(is_in_grid, compared)):
        return ""
    return page_for_terminal(page.printed)


def _drawn_study(
    material: Material, amendments: Amendments, study: Study, output: Path, latex: bool
) -> tuple[Files, dict[str, Figure], str]:
    """The study's files, its figures by name, and its text for a terminal, in a form that can leave a process."""
    page = build_page(material, amendments, study)
    figures = {}
    for block in page.exported:
        if isinstance(block, Figure):
            figures[block.name] = replace(block, wide=partial(bytes, block.wide())) if block.wide else block
    return _study_files(material, {study.name: page}, output, latex), figures, _study_text(material, study.name, page)


def _write_all(
    material: Material, output: Path, with_claims: bool, print_only: list[str], print_claims: bool, latex: bool,
    may_fork: bool = False,
) -> str:
    amendments = amendments_of(material)
    # This page computes all estimates, which the processes below then inherit.
    files = _files(material, "run", TITLE, run_page(material), latex)
    jobs = [partial(_drawn_study, material, amendments, study, output, latex) for study in material.studies]
    figures: dict[str, Figure] = {}
    study_texts = {}
    drawn = results_of_jobs(jobs) if may_fork else [job() for job in jobs]
    for study, (study_files, study_figures, text) in zip(material.studies, drawn, strict=True):
        files |= study_files
        figures |= study_figures
        study_texts[study.name] = text
    overview = with_stopwatch_link(overview_blocks(material, amendments, figures), output)
    overview[2:2] = stale_blocks(material.records)
    files |= _amendment_files(material, amendments)
    files |= _files(material, "report", TITLE, overview, latex)
    files |= _grid_files(material, output, latex)
    findings = [block for block in findings_page(material, figures) if not isinstance(block, FilesOnly)]
    files |= page_files("findings", FINDINGS_TITLE, _with_warning(material, findings))
    # Git has only the Markdown of the other stored reports, so each format links to the pages that it finds.
    for name in ("report.md", "report.html"):
        if links := stored_study_blocks(material, output / name):
            files[name] = _files(material, "report", TITLE, overview + links, latex)[name]
    if not with_claims:
        files |= page_files("report", TITLE, _with_warning(material, without_empty_rows(overview)))
    files |= json_file("estimates", estimates_document(material.records, material.estimates))
    write_files(output, files | json_file("verdicts", verdict_data(material, amendments)))
    stale = textwrap.fill(stale_text(material.records), WIDTH)
    if with_claims and not print_only and not print_claims:
        return screen_text(material, [_printed(material, [stale], output, ["report"])])
    texts = [study_texts[name] for name in print_only] or [terminal_text(material, with_claims)]
    if not print_only:
        texts.insert(0, answers_text(material, with_claims))
    if GRID_STUDY in print_only and any(map(is_in_grid, material.records.runs)):
        texts.append(blocks_for_terminal(screen_blocks(material.records)))
    return _printed(material, [*texts, stale], output, [*(f"studies/{name}" for name in print_only), "report"])


def _write_chosen(material: Material, output: Path, print_only: list[str], latex: bool) -> str:
    """The first page and estimates.json are written only if these studies are all that the folder has."""
    records = material.records
    amendments = amendments_of(material)
    # The estimates come before the pages, because their error names a comparison whose records lack its quantity.
    _ = material.estimates
    pages = {study.name: build_page(material, amendments, study) for study in material.studies}
    is_whole = pages.keys() == set(records.plan.get("only_studies", ()))
    grid = grid_page(records) if is_whole and GRID_STUDY in pages else []
    files: Files = {}
    if grid:
        # A stored copy of this study exists for its grid, and the other groups keep their files.
        shown = with_stopwatch_link((block for block in grid if not isinstance(block, FilesOnly)), output / "studies")
        pages[GRID_STUDY] = StudyPage(shown, [*pages[GRID_STUDY].exported, *grid], grid[:1])
    elif GRID_STUDY in pages:
        files = _grid_files(material, output, latex)
    written = {*pages, "../report", "../amendments"} if is_whole else set(pages)
    if files:
        written.add("../grid")

    def exists(page: str) -> bool:
        return page in written or (output / "studies" / f"{page}.html").resolve().is_file()

    pages = {name: replace(page, shown=relinked(page.shown, exists)) for name, page in pages.items()}
    files |= _study_files(material, pages, output, latex)
    texts = [page_for_terminal(page.printed) for name, page in pages.items() if not print_only or name in print_only]
    if grid and (not print_only or GRID_STUDY in print_only):
        texts.append(blocks_for_terminal(screen_blocks(records)))
    if not is_whole:
        write_files(output, files)
        return _printed(material, texts, output, [f"studies/{name}" for name in pages])
    if amendments:
        files |= _amendment_files(material, amendments)
    blocks = _with_warning(material, first_page(records, {name: page.shown for name, page in pages.items()}))
    files |= page_files("report", material.studies[0].title, with_stopwatch_link(blocks, output))
    write_files(output, files | json_file("estimates", estimates_document(records, material.estimates)))
    return _printed(material, texts, output, ["report"])


def _write_quick(folder: Path, output: Path, latex: bool) -> str:
    material = quick.quick_material(folder)
    check = check_digests(folder)
    results = quick.results_of(material)
    # The tables of both pages were released as files of the first.
    exported = [*results.page(), *failed_check_blocks(material.estimates)]
    files = figure_and_table_files("report", exported, latex, void_timings(material.records.plan["machine"]))
    first, second = quick.two_pages(material, results, check)
    for page, title, blocks in (("report", quick.TITLE, first), ("grid", quick.SECOND_TITLE, second)):
        shown = with_stopwatch_link((block for block in blocks if not isinstance(block, FilesOnly)), output)
        files |= footnoted_page_files(page, title, _with_warning(material, shown))
    write_files(output, files | json_file("estimates", estimates_document(material.records, material.estimates)))
    sentences = [mismatch.sentence for mismatch in check.first_mismatches[:_PRINTED_MISMATCHES]]
    if others := check.first_mismatches[_PRINTED_MISMATCHES:]:
        sentences.append(f"The page names {len(others)} more with other parameters.")
    sentences += check.remarks
    if unavailable := len(quick.rows_left_out(material.records).keys() & material.records.plan["unavailable"].keys()):
        sentences.append(f"Not checked: {unavailable} of the rows, which are left out for the reasons above.")
    remarks = [*results.warnings, *(Paragraph(literal(text)) for text in sentences)]
    if timed_trainings(material.records):
        # However many remarks there are, the answer stays on the screen.
        opening = [*remarks, *results.busy_machine]
        closing = _printed(material, [], output, ["report"], QUICK_WIDTH)
    else:
        opening = results.busy_machine
        closing = _printed(material, [blocks_for_terminal(remarks)], output, ["report"])
    return screen_text(material, [f"{closing}\n{quick.outcome(check)}"], opening)


def write_report(
    records: Path,
    output: Path,
    with_claims: bool = True,
    *,
    only: Sequence[str] = (),
    print_only: Sequence[str] = (),
    latex: bool = False,
    print_claims: bool = False,
    may_fork: bool = False,
) -> str:
    """Writes the report of the records in `records` into `output`; returns its tables for a terminal.

    With `may_fork`, forked processes draw the studies' pages on several cores.
    """
    plan = plan_in(records)
    if is_quick(plan):
        if only:
            raise ValueError("a run of the quick profile has one report for all its studies: omit --only")
        with unpacked(records_in(records)) as folder:
            return _write_quick(folder, output, latex)
    known = study_names(plan)
    printed = chosen_studies(print_only, known)
    if chosen := chosen_studies(only or plan.get("only_studies", ()), known):
        # Their records are read when a page asks for them, so archives stay unpacked until the end.
        with unpacked(records_in(records)) as folder:
            return _write_chosen(gather(folder, chosen), output, printed, latex)
    return _write_all(gather(records), output, with_claims, printed, print_claims, latex, may_fork)


def open_claims(records: Path) -> dict[str, list[str]]:
    """By claim with a close verdict, the configurations of which further runs might change it."""
    material = gather(records)
    claims = [claim for claim in material.claims if material.experiments[claim.id].parameters.get("further_runs", True)]
    return {claim.id: sorted(claim.verdict.open_cells) for claim in claims if claim.verdict.open_cells}


def _run(options: argparse.Namespace) -> str:
    for folder in options.folders:
        if not folder.exists() and not Path(f"{folder}.tar.xz").exists():
            raise ValueError(f"{folder} is missing")
    if options.open_claims:
        return json.dumps(open_claims(options.records))
    latex = "latex" in options.format
    with figure_options(read_style(options.style) if options.style else None, pdf="pdf" in options.format):
        if len(options.folders) > 1:
            return write_comparison(options.folders, options.output, options.only, latex)
        choices = {"only": options.only, "print_only": options.print_only, "print_claims": options.claims}
        return write_report(options.records, options.output, not options.tables_only, latex=latex, may_fork=True, **choices)


def _own_declarations(options: argparse.Namespace) -> list[Declaration]:
    if not options.study:
        return []
    stored = plan_in(options.records).get("studies", ())
    name = next((name for name in released_names(options.study) if name in stored), "")
    study = load_study(options.study.expanduser(), outside=True, name=name)
    if not name:
        raise ValueError(f"{options.study}: these records have no study named {study.name}")
    return study.declared_with_functions


def main(arguments: list[str] | None = None) -> int:
    options = parse_options(sys.argv[1:] if arguments is None else arguments, SUITE)
    program = "prl report" if options.installed else "prl.report.command"
    try:
        with permitting(_own_declarations(options)):
            print(_run(options))
    except ValueError as error:
        print(f"{program}: {error}", file=sys.stderr)
        return 2
    except OSError as error:
        print(f"{program}: {error.filename or 'writing'}: {error.strerror or error}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
