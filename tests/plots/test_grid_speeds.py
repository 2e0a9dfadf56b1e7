"""The grid's table of measured speedups, and its pointer to the stopwatch."""

import copy
import re
from dataclasses import replace

import pytest
from plots.pages import grid_summary
from plots.pages.grid import grid_of, unlike_rounds
from plots.pages.grid_speeds import speed_blocks
from plots.pages.quick import REFERENCE
from plots.pages.stopwatch import STOPWATCH, with_stopwatch_link
from plots.render.html import render_html
from plots.render.markdown import render_markdown
from program import ROOT

from prl.report.records import load_records


@pytest.fixture(scope="module")
def records():
    return load_records(REFERENCE)


def with_asynchronous_rounds(records, factor):
    """The records with so many of the serial run's batches in each asynchronous round."""
    runs = dict(records.runs)
    for cell in [name for name in runs if name.endswith("-asynchronous-2")]:
        serial = runs[cell.replace("asynchronous-2", "serial")][1]["configuration"]
        runs[cell] = copy.deepcopy(runs[cell])
        for run in runs[cell].values():
            run["configuration"]["steps_per_round"] = factor * serial["steps_per_round"]
    return replace(records, runs=runs)


def test_the_exported_speeds_have_the_ratios_of_the_table_and_stale_modes_are_marked(records):
    grid = grid_of(records)
    table = speed_blocks(grid, records)[1]
    speeds = {(task, mode): float(speed) for task, mode, speed in (row.cells for row in table.data.rows)}
    _, *rows = (row for row in table.rows if row.measured)
    for (mode, by_task), row in zip(grid.speedups.items(), rows, strict=True):
        schedule = records.runs[next(iter(by_task.values())).subject][1]["configuration"]["schedule"]
        assert ("(s" in row.cells[0]) == (schedule != "lock-step"), mode
        for task, cell in zip(grid.serial_speeds, row.cells[1:], strict=True):
            if task not in by_task:
                assert not re.search(r"\d", cell)
                continue
            speedup, low, high = map(float, re.findall(r"[\d.]+", cell)[:3])
            assert speeds[task, mode] / speeds[task, "serial"] == pytest.approx(speedup, abs=0.006)
            assert low <= speedup <= high


def test_the_stored_steps_are_medians_in_which_a_seed_that_missed_counts_as_the_slowest(records, monkeypatch):
    stored = {"target": -200, "most_steps": 9000, "steps": [1000, None, 2000, 7000, 3000]}
    monkeypatch.setattr(grid_summary, "stored_steps", lambda *_: stored)
    (table,) = grid_summary.steps_tables(grid_of(records), records)
    targets, serial, *_ = table.rows
    assert (targets.cells[1], serial.cells[1]) == ("-200", "3,000 (5)")


def test_only_records_with_smaller_asynchronous_batches_get_a_note(records):
    grid = grid_of(records)
    older, newer = (with_asynchronous_rounds(records, factor) for factor in (1, 2))
    assert len(speed_blocks(grid, older)[2].text) > len(speed_blocks(grid, newer)[2].text)


def test_only_a_task_whose_serial_rounds_differ_between_machines_is_named(records):
    cell = "workers.grid_cheetah-serial"
    longer = copy.deepcopy(records.runs[cell])
    for run in longer.values():
        run["configuration"]["steps_per_round"] *= 2
    (warning,) = unlike_rounds([records, replace(records, runs=dict(records.runs) | {cell: longer})])
    named = [task for task in grid_of(records).serial_speeds if task in warning.text]
    assert named == [records.plan["cells"][cell]["title"]]
    assert unlike_rounds([records, with_asynchronous_rounds(records, 1)]) == []


@pytest.mark.parametrize(
    ("folder", "in_markdown", "in_html"),
    [
        ("quick", "../reference/stopwatch/report.md", "../reference/stopwatch/report.md"),
        ("reference/grid/studies", "../../stopwatch/report.md", "../../stopwatch/report.html"),
    ],
)
def test_a_page_among_the_results_links_to_the_stopwatch(folder, in_markdown, in_html):
    blocks = with_stopwatch_link([STOPWATCH], ROOT / "results" / folder)
    assert f"]({in_markdown})" in render_markdown(blocks)
    assert f'href="{in_html}"' in render_html("", blocks)


def test_a_page_elsewhere_has_no_dead_link(tmp_path):
    assert "](" not in render_markdown(with_stopwatch_link([STOPWATCH], tmp_path))
