"""Figures in hand-written sentences follow their estimates."""

from dataclasses import replace

import pytest

from prl.report.estimates.measured import Measured
from tools.quoted_figures import figures_without_estimate, with_current_figures

PAGE = """Threads gained [1.50][gain] on Pendulum-v1, where collection is [4 %][share] of the time.

[gain]: results/a/page.md "s.gain:threads/serial, from 1.2 to 2"
[share]: ../results/b.tar.xz "s.share:serial, from 0 to 0.5"
"""
GAIN = Measured(1.678, 1.6, 1.7, 6, id="s.gain:threads/serial")
SHARE = Measured(0.123, 0.1, 0.2, 6, id="s.share:serial")


def refreshed(text, stored):
    def lookup(page, name):
        estimates = (found for run in stored if page.startswith(run) for found in stored[run])
        return next((found for found in estimates if found.id == name), None)

    return with_current_figures(text, lookup)


def test_a_figure_takes_the_estimate_of_the_run_that_it_links_to():
    stored = {"results/b.tar.xz": [replace(GAIN, value=1.3), SHARE], "results/a": [GAIN]}
    assert refreshed(PAGE, stored) == PAGE.replace("1.50", "1.68").replace("4 %", "12 %")


@pytest.mark.parametrize(
    "change",
    [{"value": 1.1}, {"value": 2.1}, {"value": float("nan")}, {"id": ""}, {"faults": ("x",)}, {"oversubscribed": True}],
)
def test_a_sentence_that_its_estimate_no_longer_supports_is_named(change):
    with pytest.raises(ValueError, match=GAIN.id):
        refreshed(PAGE, {"results/a": [replace(GAIN, **change)], "results/b.tar.xz": [SHARE]})


def test_a_figure_may_be_a_quotient_of_estimates():
    definition = f'[ratio]: results/a "{GAIN.id} / ({SHARE.id} + 0.877) / 0.1, from 2 to 50"'
    assert refreshed(f"[9][ratio]\n\n{definition}", {"results/a": [GAIN, SHARE]}).startswith("[17][ratio]")


def test_a_link_whose_definition_names_no_estimate_is_refused():
    with pytest.raises(ValueError, match="gain"):
        refreshed("It gained [1.5][gain].\n\n[gain]: results/a/page.md\n", {"results/a": [GAIN]})


def test_only_figures_without_an_estimate_are_found():
    harmless = "\n1. C++20 on Debian\n12: `--workers 2`, [D4](a-2.md)\n<!-- short: a -->\n| 5.5 |\n<!-- end -->\n"
    harmless += "```sh\nmake -j 8\n```\n<!-- not results: Debian 12; 95 % -->\n"
    assert figures_without_estimate(PAGE + harmless) == []
    loose = "It ran 1.7 times, 3x or Ten times as fast, in [12](a.md) s or 195 % of 30,720 steps, to -200.\n"
    found = figures_without_estimate(PAGE + loose + harmless)
    assert found == ["1.7", "3", "Ten times", "12", "195", "30,720", "200"]
    words = "It doubles, takes half or a third of the time, and gains +40 %, x3, ten per cent or a hundred times."
    assert len(figures_without_estimate(words)) == 7
