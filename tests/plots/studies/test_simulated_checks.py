"""The simulation held against measurements: which prediction decides, and who is not judged."""

from __future__ import annotations

import math
from types import SimpleNamespace
from typing import Any

import pytest

from prl.study.planning.study import load_studies
from prl.report.estimates.declared import built_in_table
from plots.simulated_scaling.exchanges import typical_seconds
from plots.render.blocks import Row
from plots.simulated_scaling.simulation import Work, simulated_work
from plots.simulated_scaling.checks import Check, checks_tables
from plots.simulated_scaling.many_cores import speedup_bound
from plots.tables.declared import filled_table
from plots.verdicts import Kind
from prl.statistics import Estimate

STUDIES = {study.name: study for study in load_studies()}


@pytest.mark.parametrize(
    ("measured", "verdict"),
    [
        (1.1, "confirmed"),
        (1.9, "confirmed: in turn"),
        (1.4, "inconclusive: between both"),
        (0.5, "refuted"),
        (4.0, "refuted"),
        (2.5, "inconclusive"),
    ],
)
def test_one_of_two_predictions_has_to_hold(measured: float, verdict: str) -> None:
    around = Estimate(measured, measured - 0.02, measured + 0.02, 3)
    assert str(Check("a link", around, simulated=1.0, in_turn=2.0).row(tolerance=0.25).cells[-1]) == verdict


def test_the_error_is_the_simulations() -> None:
    row = Check("a link", Estimate(2e-3, 2e-3, 2e-3, 3), simulated=1.5e-3).row(tolerance=0.25)
    assert row.cells[1:7] == ("2.00", "[2.00, 2.00]", "1.50", "-25.0 %", "–", "–")


def test_a_lost_packet_is_no_typical_exchange() -> None:
    assert typical_seconds([1.0, 3.0, 1.0, 3.0, 1.0, 203.0]) == 2.0
    assert typical_seconds([5.0]) == 5.0


def exchange(form: str, workers: int, seconds: float, busy_cores: float = 0.5) -> dict[str, Any]:
    return {"form": form, "workers": workers, "seconds": [0.9 * seconds, 1.1 * seconds], "busy_cores": busy_cores}


def records(entries: list[dict[str, Any]], points: list[dict[str, Any]], place: str) -> Any:
    link = None if place == "machine" else {"bits_per_second": 1e8, "delay_seconds": 0.0}
    runs = {
        f"hosts.exchanges-{place}": {launch: {"exchanges": entries, "link": link} for launch in (1, 2, 3)},
        f"simulated_scaling.known-exchanges-{place}": {1: {"points": points}},
    }
    return SimpleNamespace(runs=runs, missing={}, usable_cores=2, plan={"cells": {}})


def test_ranks_that_take_the_cores_from_each_other_are_not_judged() -> None:
    """Those that wait for the link are, however many they are."""
    entries = [exchange("ring", 2, 0.02, 2.0), exchange("ring", 4, 0.03, 1.9), exchange("server", 4, 0.09, 0.4)]
    points = [{"form": entry["form"], "workers": entry["workers"], "seconds": 0.02} for entry in entries]
    found = records(entries, points, "100m-0")
    rows: tuple[Row, ...] = checks_tables(STUDIES["simulated_scaling"].experiment("D4.simulated"), found)[1].rows
    assert [row.cells[-1].kind for row in rows] == [Kind.CONFIRMED, Kind.NOT_JUDGED, Kind.REFUTED]  # type: ignore[union-attr]
    assert rows[0].cells[0] == "two hosts, 100 Mb/s, all-reduce, ring, W = 2"
    here = records(entries, points, "machine")
    rows = checks_tables(STUDIES["simulated_scaling"].experiment("D4.simulated"), here)[1].rows
    assert rows[2].cells[-1].kind is Kind.NOT_JUDGED  # type: ignore[union-attr]


def test_a_codec_has_to_win_where_the_equation_says_so() -> None:
    found = records([exchange("direct", 2, 0.02), exchange("fp16", 2, 0.01), exchange("int8", 2, 0.03)], [], "100m-0")
    cost = {"encode_seconds": 20e-6, "decode_seconds": 15e-6, "encoded_bytes": 270_000.0}
    costs = {"codecs": {codec: {"135000": cost} for codec in ("fp16", "int8")}}
    found.runs["communication.costs-measured"] = {1: costs}
    table = filled_table(built_in_table("hosts", "D4.hosts_codecs"), found)
    verdicts = {(row.cells[0], row.cells[1]): row.cells[-1] for row in table.rows}
    assert verdicts["fp16", "100 Mb/s"].kind is Kind.CONFIRMED  # type: ignore[union-attr]
    assert verdicts["int8", "100 Mb/s"].kind is Kind.REFUTED  # type: ignore[union-attr]
    assert verdicts["fp16", "one machine"].kind is Kind.NOT_RUN  # type: ignore[union-attr]


def test_learning_is_scaled_to_the_simulated_network() -> None:
    counts = {"environment_steps": 2048, "parameters": 2 * 67_331}
    run = {"counts": counts, "seconds": {"rounds": [{"collect": 1.0, "learn": 4.0}]}}
    assert simulated_work(SimpleNamespace(runs={"as_is.serial": {1: run}}), "as_is") == Work(1.0, 2.0)


def test_the_bound_of_many_cores_compares_the_busiest_threads_step_by_step():
    def record(steps, cpu_seconds):
        return {"counts": {"environment_steps": steps}, "accounting": {"cpu_seconds": cpu_seconds}}

    serial = record(1000, [8.0])
    assert speedup_bound(record(2000, [0.5, 0.25, 0.25]), serial) == pytest.approx(32)
    assert math.isnan(speedup_bound(record(1000, None), serial))
