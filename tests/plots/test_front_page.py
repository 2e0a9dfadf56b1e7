"""The README's excerpt of a quick run, its picture, and the page that it sends the reader to."""

from dataclasses import replace

import pytest
from matplotlib.figure import Figure
from plots.pages import front_page, quick
from plots.pages.grid import grid_of
from plots.pages.grid_summary import largest_transfer_sentence
from plots.pages.standard import stopwatch
from program import ROOT

from plots import report
from prl.report.records import load_records


@pytest.fixture(scope="module")
def redrawn(tmp_path_factory):
    folder = tmp_path_factory.mktemp("quick")
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Figure, "savefig", lambda *_, **__: None)
        printed = report.write_report(quick.REFERENCE, folder)
    return printed, (folder / "report.md").read_text()


def test_the_excerpt_is_the_end_of_what_the_run_prints(redrawn):
    printed, _ = redrawn
    start, end = front_page.quick_output(quick.REFERENCE).split("\n...\n")
    assert start in printed and printed.splitlines()[-1] == end


def test_the_terminal_names_the_largest_share_of_communication(redrawn):
    printed, _ = redrawn
    records = load_records(quick.REFERENCE)
    sentence = largest_transfer_sentence(grid_of(records), records)
    assert sentence and sentence in " ".join(printed.split())


def test_the_quick_page_names_whichever_checks_failed(redrawn):
    _, page = redrawn
    failed = [estimate.id for estimate in quick.quick_material(quick.REFERENCE).estimates if estimate.faults]
    assert ("Failed checks" in page) == bool(failed)
    assert all(name in page for name in failed)


@pytest.mark.parametrize(
    ("row", "speedup", "fails"),
    [("control", 1.04, False), ("serial-shards", 1.2, False), ("control", 1.2, True), ("threads-2", 2.2, True)],
)
def test_noise_fails_no_check_of_the_quick_run_and_an_impossible_speedup_does(row, speedup, fails):
    material = quick.quick_material(quick.REFERENCE)
    planted = f"workers.grid_cheetah-{row}"
    runs = {cell: runs for cell, runs in material.records.runs.items() if cell.startswith("workers.grid_cheetah")}
    for cell, launches in runs.items():
        # Equal timings in many launches leave an interval of no width.
        speed = speedup if cell == planted else 1.0
        runs[cell] = dict.fromkeys(range(1, 7), launches[1] | {"steps_per_second": speed})
    estimates = replace(material, records=replace(material.records, runs=runs)).estimates
    assert {estimate.subject for estimate in estimates if estimate.faults} == ({planted} if fails else set())
    assert (f"grid_cheetah-{row}" in str(quick.failed_check_blocks(estimates))) == fails


def test_a_run_without_the_headline_gives_no_excerpt():
    with pytest.raises(ValueError, match="headline"):
        front_page.quick_output(ROOT / "tests/stored/5e01ed61/quick.tar.xz")


def test_the_quick_page_draws_learning_and_scaling(redrawn):
    _, page = redrawn
    assert "figures/learning-over-steps.svg" in page and "figures/speedup.svg" in page


def test_the_line_is_the_median_of_the_seeds_and_the_band_spans_their_quartiles(monkeypatch):
    monkeypatch.setattr(stopwatch, "evaluation_times", lambda _: [1, 2])
    monkeypatch.setattr(stopwatch, "evaluation_returns", lambda level: [level, level])
    axes = Figure().subplots()
    stopwatch.draw_median_return(axes, [0, 10, 20, 40, 1000], "serial", {"color": "black"})
    assert set(axes.lines[0].get_ydata()) == {20}
    assert set(axes.collections[0].get_paths()[0].vertices[:, 1]) == {10, 40}
