"""What the section on the three ways to parallelise makes of records whose figures are known."""

from __future__ import annotations

import math
from typing import Any

import synthetic

from prl.study.documents import load_documents
from prl.study.planning.study import load_studies
from plots.pages.section import section_blocks
from prl.report.records import RecordSet
from plots.render.blocks import Figure, FilesOnly, Paragraph, Table, all_blocks
from plots import three_ways as section
from plots.verdicts import Kind

STUDY = next(study for study in load_studies() if study.name == "three_ways")


def record(speed: float, reached_at: float, oversubscribed: bool) -> dict[str, Any]:
    curve = [{"steps": s, "seconds": s / speed, "evaluation_return": 500.0 if s >= reached_at else 9.0} for s in range(2000, 14000, 2000)]
    return {
        "steps_per_second": speed,
        "curve": curve,
        "counts": {"environment_steps": 12000},
        "seconds": {"rounds": [{"collect": 3.0, "learn": 1.0, "total": 4.0}]},
        "oversubscribed": oversubscribed,
        "final_evaluation": {"mean": 480.0},
    }


def records_of(
    speeds: dict[str, float], missed: dict[str, int] | None = None, replicates: int = 20, oversubscribed: str = ""
) -> RecordSet:
    """Cells have the speeds given, or 1,000, a few percent apart by launch; `missed`: seeds that never get to 475."""
    runs = {}
    for cell in STUDY.cells:
        name = cell.name.removeprefix("three_ways.")
        never = (missed or {}).get(name, 0)
        runs[cell.name] = {
            n: record(speeds.get(name, 1000.0) * (1 + 0.02 * n), math.inf if n <= never else 4000, name == oversubscribed)
            for n in range(1, replicates + 1)
        }
    return RecordSet({"machine": synthetic.MACHINE, "cells": {}}, {}, runs, {}, None)


def verdicts(speeds: dict[str, float], *args: Any, **options: Any) -> dict[str, str]:
    records = records_of(speeds, *args, **options)
    return {judged.id: judged.verdict.kind.value for judged in section.judge(STUDY, load_documents(), records)}


def test_both_halves_have_a_table_whose_rows_are_whole_and_a_figure() -> None:
    page = section_blocks(STUDY, load_documents(), records_of({}, {"ways-asynchronous": 1}), lambda e: Paragraph(e.id))
    made = list(all_blocks(page, FilesOnly))
    tables = [block for block in made if isinstance(block, Table)]
    assert {table.id for table in tables} == {"D3.ways", "D3.spread"}
    assert all(len(row.cells) == len(table.columns) for table in tables for row in table.rows)
    assert [block.name for block in made if isinstance(block, Figure)] == ["three-ways", "three-ways-spread"]


FASTER = {"ways-synchronous": 1900.0, "ways-asynchronous": 2100.0, "ways-sampling": 2000.0}


def test_every_way_has_to_be_faster_than_the_serial_code_and_to_learn() -> None:
    assert verdicts(FASTER)["D3.c1"] == "confirmed"
    assert verdicts({**FASTER, "ways-sampling": 900.0})["D3.c1"] == "refuted"
    assert verdicts(FASTER, {"ways-asynchronous": 20})["D3.c1"] == "refuted"
    assert verdicts(FASTER, {"ways-asynchronous": 1})["D3.c1"] == "confirmed"
    assert verdicts(FASTER, replicates=2)["D3.c1"] == "inconclusive"
    assert verdicts(FASTER, oversubscribed="ways-asynchronous")["D3.c1"] == "not judged"


def test_only_the_way_whose_share_of_seeds_is_unclear_gets_further_seeds() -> None:
    claim, _ = section.judge(STUDY, load_documents(), records_of(FASTER, {"ways-sampling": 7}))
    assert claim.verdict.kind is Kind.INCONCLUSIVE
    assert claim.verdict.open_cells == {"three_ways.ways-sampling"}
    assert verdicts(FASTER, {"ways-sampling": 28}, replicates=80)["D3.c1"] == "confirmed"


def test_each_of_two_has_to_win_a_setting_in_one_reading() -> None:
    each = {"samples-sampling": 1300.0, "gradients-central": 1300.0}
    assert verdicts(each)["D3.c8"] == "confirmed"
    assert verdicts({"samples-server": 1300.0, "gradients-central": 1300.0})["D3.c8"] == "confirmed"
    assert verdicts({**each, "samples-central": 1500.0})["D3.c8"] == "refuted"
    assert verdicts({**each, "gradients-sampling": 1500.0})["D3.c8"] == "inconclusive"
    assert verdicts(each, oversubscribed="samples-central")["D3.c8"] == "confirmed"
