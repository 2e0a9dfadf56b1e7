"""What the report's first table makes of speeds that are known."""

from __future__ import annotations

import tomllib
from typing import Any

import synthetic

from prl.study.definitions import FOLDER
from prl.study.planning.study import load_studies
from prl.report.estimates.estimates import Estimates
from prl.report.records import RecordSet
from plots.workers.what_pays import situations, what_pays_blocks, what_pays_table

STATED = tomllib.loads((FOLDER / "what_pays.toml").read_text(encoding="utf-8"))["situation"]


def records_of(speeds: dict[str, float], oversubscribed: str = "", launches: int = 6) -> RecordSet:
    """Launches of a cell differ by a few percent, those of a pair alike."""

    def record(cell: str, speed: float, launch: int) -> dict[str, Any]:
        return {"steps_per_second": speed * (1 + 0.03 * launch), "oversubscribed": cell == oversubscribed}

    runs = {cell: {n: record(cell, speed, n) for n in range(1, launches + 1)} for cell, speed in speeds.items()}
    return RecordSet({"machine": synthetic.MACHINE, "cells": {}}, {}, runs, {}, None)


def test_every_cell_that_is_named_exists() -> None:
    known = {cell.name for study in load_studies() for cell in study.cells}
    named = {cell for one in STATED for way in one["ways"] for cell in (way["cell"], way.get("base", one.get("base")))}
    named |= {f"schedules.{cell}" for one in STATED for way in one["ways"] for cell in way.get("learning", [])[:2]}
    assert {name.format(workers=2) for name in named} <= {name.format(workers=2) for name in known}


def test_ways_are_held_against_doing_without_and_the_fastest_comes_first() -> None:
    speeds = {"busy.serial": 100.0, "busy.threads-2": 180.0, "busy.processes-2": 195.0, "busy.mpi-2": 90.0}
    found = situations(records_of(speeds))
    assert [one.when for one in found] == [one["when"] for one in STATED if one.get("base") == "busy.serial"]
    assert [round(way.gain.value, 2) for way in found[0].ways] == [1.95, 1.8, 0.9]
    assert [row.cells[3:5] for row in what_pays_table(found).rows[::2]] == [("1.95", "[1.95, 1.95]"), ("0.900", "[0.900, 0.900]")]


def test_two_launches_are_too_few_to_say_that_something_pays() -> None:
    for launches, kind in ((2, "inconclusive"), (3, "confirmed")):
        (found,) = situations(records_of({"busy.serial": 100.0, "busy.threads-2": 200.0}, launches=launches))
        assert found.ways[0].kind.value == kind


def test_more_busy_workers_than_cores_say_nothing() -> None:
    speeds = {"busy.serial": 100.0, "busy.threads-4": 200.0}
    assert situations(records_of(speeds))
    assert not what_pays_blocks(records_of(speeds, oversubscribed="busy.threads-4"))


def test_every_row_is_one_that_a_study_declares() -> None:
    estimates = Estimates(records_of({}))
    for situation in STATED:
        for way in situation["ways"]:
            rows = {situation["comparison"]: [way["cell"].format(workers=2), situation["base"]]}
            if "learning" in way:
                rows["schedules.speedup_to_target"] = [f"schedules.{cell}" for cell in way["learning"][:2]]
            for comparison, (subject, baseline) in rows.items():
                assert any(baseline in entry.baselines_of(subject) for entry in estimates.declared(comparison)), subject


def test_the_drawing_names_emulation_and_baselines_and_an_outlier_does_not_set_its_scale(monkeypatch) -> None:
    drawings = []
    monkeypatch.setattr("matplotlib.figure.Figure.savefig", lambda drawing, *_, **__: drawings.append(drawing))
    speeds = {"workers.native-serial": 100.0, "workers.native-threads-2": 150.0}
    records = records_of(speeds | {"hosts.one-central-100m-0": 100.0, "hosts.one-split-100m-0": 1.0})
    records.plan["cells"]["hosts.one-split-100m-0"] = {"options": {"bandwidth": "100M"}}
    what_pays_blocks(records)
    (axes,) = drawings[0].axes
    notes = [text.get_text() for text in axes.texts if "baseline" in text.get_text()]
    assert [("emulated" in note, "serial" in note) for note in notes] == [(False, True), (True, False)]
    assert axes.get_xlim()[0] > 0.1 and axes.texts[-1].get_text().startswith("0.0100 [")
