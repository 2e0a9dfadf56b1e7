"""The quick profile's scaling curve has a row for --workers auto."""

from types import SimpleNamespace

from plots.pages import scaling_curve

from prl.report.estimates.measured import Measured
from prl.study.planning.quick import QUICK, studies_of_profile
from prl.study.planning.study import load_studies


def test_auto_stands_at_the_most_threads_that_it_could_choose(monkeypatch):
    planned = studies_of_profile(load_studies(), QUICK, 6)[1].cells
    (auto,) = [cell.name for cell in planned if cell.option("workers") == "auto" and cell.group == "curve"]
    speedups = {"workers.curve-threads-2": 1.5, "workers.curve-threads-4": 2.5, auto: 4.5}
    measured = {cell: Measured(value, value - 0.1, value + 0.1, 5) for cell, value in speedups.items()}
    monkeypatch.setattr(scaling_curve, "Estimates", lambda _: SimpleNamespace(of=lambda _, cell: measured[cell]))
    runs = {cell: {1: {"configuration": {"workers": 6}}} for cell in speedups}
    records = SimpleNamespace(plan={"cells": {"workers.curve-serial": {"title": "task"}}}, runs=runs)
    _, _, table, _ = scaling_curve.curve_blocks(records)
    row = dict(zip(table.columns, table.rows[-1].cells, strict=True))
    assert row["parallel mode"] == "auto" and row["6 workers"].startswith("4.5")
    assert "4.5" in scaling_curve.curve_answer(records)[0].text
    printed, _ = scaling_curve.curve_screen_blocks(records)
    assert [row.cells[:2] for row in printed.rows[:2]] == [("2", "1.50"), ("4", "2.50")]
    assert (printed.columns[-1], printed.rows[-1].cells[-1]) == ("auto", "4.50")
