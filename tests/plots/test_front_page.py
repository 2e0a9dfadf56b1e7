"""The README's excerpt of a quick run, its picture, and the page that it sends the reader to."""

import pytest
from matplotlib.figure import Figure
from program import ROOT

from experiments.freeze import amendment_entries
from plots import report
from plots.pages import front_page, quick
from plots.pages.standard import stopwatch


@pytest.fixture(scope="module")
def redrawn(tmp_path_factory):
    folder = tmp_path_factory.mktemp("quick")
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Figure, "savefig", lambda *_, **__: None)
        printed = report.write_report(quick.REFERENCE, folder)
    return printed, (folder / "report.md").read_text()


def test_the_excerpt_is_the_start_and_the_end_of_what_the_run_prints(redrawn):
    printed, _ = redrawn
    start, end = front_page.quick_output(quick.REFERENCE).split("\n...\n")
    assert printed.startswith(start) and printed.splitlines()[-1] == end


def test_a_run_without_the_headline_gives_no_excerpt():
    with pytest.raises(ValueError, match="headline"):
        front_page.quick_output(ROOT / "tests/released/5e01ed61/quick.tar.xz")


def test_the_quick_page_draws_learning_and_scaling_and_has_no_earlier_amendments(redrawn):
    _, page = redrawn
    assert "figures/learning-over-steps.svg" in page and "figures/speedup.svg" in page
    assert not any(entry["earlier"] in page for entry in amendment_entries() if "workers.grid" in entry.get("of", ()))


def test_the_line_is_the_median_of_the_seeds_and_the_band_spans_their_quartiles(monkeypatch):
    monkeypatch.setattr(stopwatch, "evaluation_times", lambda _: [1, 2])
    monkeypatch.setattr(stopwatch, "evaluation_returns", lambda level: [level, level])
    axes = Figure().subplots()
    stopwatch.draw_median_return(axes, [0, 10, 20, 40, 1000], "serial", {"color": "black"})
    assert set(axes.lines[0].get_ydata()) == {20}
    assert set(axes.collections[0].get_paths()[0].vertices[:, 1]) == {10, 40}
