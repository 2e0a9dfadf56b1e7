"""The quick run's answer and three tables, in the terminal and on the page."""

import copy
import re
from dataclasses import replace

import pytest
from plots.pages import quick
from plots.pages.grid import GPU, csv_label, grid_of
from plots.pages.grid_answer import answer_blocks
from plots.pages.grid_summary import communication_table, convergence_table, largest_transfer_sentence, short_answer
from plots.pages.screen import screen_text
from plots.pages.standard.groups import load_warning
from plots.pages.study import build_page
from plots.render.blocks import Table, all_blocks
from plots.render.html import render_html
from plots.verdicts.material import gather
from program import ROOT

from plots import report
from prl.modes import FIVE_MODES
from prl.report.figures.compact_svg import compact_svg
from prl.report.figures.interval_figure import Dot, dots_figure
from prl.report.records.archive import unpacked
from prl.statistics import Estimate
from tools.readme import REFERENCE

THREE_TABLES = ["Speedup", "Convergence", "Communication"]
# A quick run without the headline prints the grid's tables in its place.
WITHOUT_HEADLINE = ROOT / "tests/stored/5e01ed61/quick.tar.xz"


@pytest.fixture(scope="module")
def material():
    return quick.quick_material(WITHOUT_HEADLINE)


def without_runs(material, words):
    runs = {cell: runs for cell, runs in material.records.runs.items() if words not in cell}
    missing = dict.fromkeys(material.records.runs.keys() - runs.keys(), "no record yet")
    return replace(material, records=replace(material.records, runs=runs, missing=missing))


def test_a_quick_run_without_the_headline_prints_the_grid_within_100_columns(tmp_path, no_drawing):
    printed = report.write_report(WITHOUT_HEADLINE, tmp_path).replace(str(tmp_path), "results/quick")
    lines = printed.splitlines()
    assert max(map(len, lines)) <= 100 and lines[-1].startswith("Passed")
    assert all(re.search(f"^{table}", printed, re.MULTILINE) for table in THREE_TABLES)


def test_a_busy_machine_is_named_once(material, tmp_path, monkeypatch, no_drawing):
    runs = copy.deepcopy(material.records.runs)
    for replicates in runs.values():
        for run in replicates.values():
            run["other_load"] = 0.5
    busy = replace(material, records=replace(material.records, runs=runs))
    warning = load_warning(busy.records, runs)
    monkeypatch.setattr(quick, "quick_material", lambda _: busy)
    printed = " ".join(report.write_report(WITHOUT_HEADLINE, tmp_path).split())
    assert warning and printed.count(warning) == 1


def test_the_screen_keeps_all_of_many_warnings(material):
    warnings = "\n".join(["a warning"] * 25)
    assert warnings in screen_text(material, [warnings])


def test_each_of_the_five_modes_has_a_row_even_if_it_did_not_run(material):
    table = next(block for block in answer_blocks(material.records) if isinstance(block, Table))
    rows = {row.cells[0]: set(row.cells[1:]) for row in table.rows}
    assert rows.keys() >= set(FIVE_MODES.values()) and rows["GPU"] == {"not run"}


def test_a_measured_gpu_keeps_its_place_and_its_label_in_csv_files(material):
    grid = grid_of(material.records)
    grid = replace(grid, speedups=grid.speedups | {GPU: grid.speedups["threads"]})
    row = communication_table(grid, material.records, grid.modes).rows[3]
    assert row.measured and csv_label(row.cells[0]) == "rollout threads, GPU learner"


def test_a_table_that_was_not_measured_says_so(material):
    assert re.search("Convergence.*not measured", screen_text(without_runs(material, "learning."), []))
    assert "not measured" in screen_text(without_runs(material, "grid_"), []).splitlines()[0]


def test_one_run_with_other_parameters_is_counted_and_withdraws_the_answers_claim(material):
    cell = "workers.grid_sac-mpi-2"
    runs = copy.deepcopy(material.records.runs[cell])
    runs[1]["parameters_digest"] = "0123"
    changed = replace(material.records, runs=material.records.runs | {cell: runs})
    grid = grid_of(material.records)
    for records, is_same in ((material.records, True), (changed, False)):
        (different,) = [row for row in convergence_table(grid, records).rows if row.cells[1].startswith("different")]
        assert ("MPI" not in different.cells[0]) == ("MPI" in short_answer(grid, records).items[-1]) == is_same


def test_the_answer_names_the_mode_of_its_highest_speedup(material):
    grid = grid_of(material.records)
    task, speedup = next(iter(grid.speedups["mpi-all-reduce"].items()))
    grid = replace(grid, speedups=grid.speedups | {"mpi-all-reduce": {task: replace(speedup, value=1.99)}})
    highest = short_answer(grid, material.records).items[1].partition("1.99")[2]
    assert grid.name("mpi-all-reduce") in highest and task in highest


def test_the_largest_share_of_communication_is_that_of_the_table(material):
    grid = grid_of(material.records)
    rows = [row.cells for row in communication_table(grid, material.records, grid.modes).rows if row.measured]
    share, mode = max((float(cell.split()[0]), mode) for mode, *cells in rows for cell in cells)
    sentence = largest_transfer_sentence(grid, material.records)
    assert mode in sentence and float(re.search(r"[\d.]+", sentence)[0]) == share


@pytest.mark.parametrize(("missing", "blames_mpi"), [("grid_python", False), ("mpi", True)])
def test_mpi_counts_as_left_out_only_if_none_of_its_rows_ran(material, missing, blames_mpi):
    (table,) = quick._left_out(without_runs(material, missing).records)
    assert any("MPI" in row.cells[0] for row in table.rows) == blames_mpi


def test_a_wide_window_gets_the_panels_side_by_side():
    dots = [Dot("threads", Estimate(1.5, 1.4, 1.6, 5))]
    figure = dots_figure("dots", {("first", ""): dots, ("second", ""): dots}, "speedup", "", "")
    narrow, wide = (float(re.search(rb'width="([\d.]+)', svg)[1]) for svg in (figure.svg, figure.wide()))
    assert wide > 1.5 * narrow
    assert "<picture>" in render_html("", [figure])


def test_the_ids_of_clip_paths_do_not_depend_on_matplotlibs_hash():
    svg = b'<g clip-path="url(#p%s)"/><g clip-path="url(#p%s)"/><clipPath id="p%s"/><clipPath id="p%s"/>'
    first, second = (compact_svg(svg % (2 * (digit * 10, b"f" * 10))) for digit in (b"0", b"a"))
    assert first == second
    assert len(set(re.findall(rb"url\(#(\w+)", first))) == 2
    assert re.findall(rb"url\(#(\w+)", first) == re.findall(rb'id="(\w+)', first)


def test_a_compact_figure_still_defines_each_glyph_and_marker_that_it_uses():
    dots = [Dot("DejaVuSans-13", Estimate(1.5, 1.4, 1.6, 5))]
    svg = dots_figure("dots", {("first", ""): dots}, "speedup", "", "").svg
    used = set(re.findall(rb'xlink:href="#([^"]+)', svg))
    defined = re.findall(rb' id="([^"]+)', svg)
    assert used and used <= set(defined)
    assert len(defined) == len(set(defined))
    assert b"<!-- DejaVuSans-13 -->" in svg


def test_a_built_in_studys_page_has_the_usual_names_and_its_csv_files_keep_theirs():
    with unpacked(REFERENCE / "records") as records:
        material = gather(records, only=["whole_training"])
        page = build_page(material, {}, material.studies[0])

    def cells(blocks):
        tables = [block for block in all_blocks(blocks) if isinstance(block, Table)]
        return {cell for table in tables for row in table.rows for cell in row.cells if isinstance(cell, str)}

    assert {"2 learner threads", "2 all-reduce processes", "2 threads"} <= cells(page.shown)
    assert {"2 processes, all-reduce", "2 rollout threads"} <= cells(page.exported) - cells(page.shown)
