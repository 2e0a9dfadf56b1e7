"""The common shape of the studies' pages, on the records of a release."""

import math
from dataclasses import replace
from unittest import mock

import pytest
from plots.pages.amendments import amendments_page
from plots.pages.not_run import not_run_blocks
from plots.pages.outline import PLACE, Outline, findings
from plots.pages.study import build_page
from plots.pages.verdict_table import deciding_evidence, reason_cell, with_reason_column
from plots.render.blocks import FilesOnly, Row, Table, all_blocks
from plots.render.markdown import render_markdown
from plots.verdicts import Kind, Verdict, not_run
from plots.verdicts.amendments import Amendment
from plots.verdicts.evidence import Evidence, Judged
from plots.verdicts.material import gather
from program import ROOT

from prl.report.estimates.measured import Measured
from prl.study.planning.study import load_studies

AMENDMENT = Amendment("an earlier threshold", "a reason", "", "", "", changes_verdict=False, general=False)
AMENDMENTS = {"D4.c1": [AMENDMENT], "D4.speed": [AMENDMENT]}


@pytest.fixture(scope="module")
def material():
    return gather(ROOT / "tests/stored/4d877aed/records")


def rows_of(blocks):
    return [row for block in all_blocks(blocks) if isinstance(block, Table) for row in block.rows]


def test_only_rows_that_did_not_run_leave_the_page_and_they_stay_in_its_files(material):
    runs = {cell: own for cell, own in material.records.runs.items() if cell != "wait.mpi-8"}
    records = replace(material.records, runs=runs, missing=material.records.missing | {"wait.mpi-8": "out of memory"})
    with mock.patch("matplotlib.figure.Figure.savefig"):
        page = build_page(replace(material, records=records), {}, material.study_of("D4.speed"))
    assert render_markdown(page.shown).count("out of memory") == 1
    assert "out of memory" in str(rows_of(page.exported))
    of_page = [block for block in page.exported if not isinstance(block, FilesOnly)]
    assert {row for row in rows_of(of_page) if row.measured} <= set(rows_of(page.shown))


def test_an_amendment_is_stated_once_and_keeps_its_files(material):
    with mock.patch("matplotlib.figure.Figure.savefig"):
        page = build_page(material, AMENDMENTS, material.study_of("D4.speed"))
    assert render_markdown([*page.shown, *amendments_page(AMENDMENTS)]).count(AMENDMENT.earlier) == 1
    assert sum(AMENDMENT.earlier in row.cells for row in rows_of(page.exported)) == len(AMENDMENTS)


def test_a_finding_needs_a_sound_estimate():
    outline = Outline(findings=["{speedup:a/b}"])
    estimate = Measured(1.5, 1.25, 1.75, 9, id="mine.speedup:a/b")
    assert findings(outline, "mine", [estimate]) == ["1.50 [1.25, 1.75]"]
    for change in ({"faults": ("too fast",)}, {"value": math.inf}, {"low": 0, "high": math.inf}, {"id": "b.speedup:a"}):
        assert findings(outline, "mine", [replace(estimate, **change)]) == []


def test_findings_name_estimates_that_their_study_declares():
    studies = {study.name: study for study in load_studies() if study.outline}
    for name, study in studies.items():
        cells = [cell.name for cell in study.cells]
        declared = set()
        for entry in study.comparisons:
            for row in entry.rows(cells):
                declared.add(f"{entry.id}:{'/'.join(filter(None, row))}".replace(f"{name}.", ""))
        assert {place["id"] for place in PLACE.finditer(" ".join(study.outline.findings))} <= declared


def test_a_verdict_stands_beside_evidence_that_gives_it():
    met, missed = (Evidence("", "", "1", "", 5, Verdict(kind)) for kind in (Kind.CONFIRMED, Kind.REFUTED))
    for kind, expected in ((Kind.REFUTED, [missed]), (Kind.MIXED, [met, missed]), (Kind.NOT_COMPARABLE, [])):
        assert deciding_evidence(Judged("", "", Verdict(kind), "", (met, missed))) == expected


def test_a_close_verdict_stands_beside_its_close_evidence():
    close = Verdict(Kind.CONFIRMED, open_cells=frozenset({"a cell"}))
    firm, narrow = Evidence("first", "", "2", "", 5, Verdict(Kind.CONFIRMED)), Evidence("second", "", "1", "", 5, close)
    assert deciding_evidence(Judged("", "", close, "first", (firm, narrow))) == [narrow]


def test_a_mixed_verdict_names_its_settings():
    met = Evidence("blocking", "", "2", "", 5, Verdict(Kind.CONFIRMED))
    missed = Evidence("CPU-bound", "", "0.5", "", 5, Verdict(Kind.REFUTED))
    confirmed, _, refuted = reason_cell(Judged("", "", Verdict(Kind.MIXED), "", (missed, met))).partition("refuted")
    assert "blocking" in confirmed and "CPU-bound" in refuted


def test_a_reason_gets_its_own_column_on_the_page_only():
    table = Table("t", "", ("row", "verdict"), (Row(("a", Verdict(Kind.NOT_COMPARABLE, "other steps"))),))
    shown = with_reason_column(table)
    assert shown.rows[0].cells == ("a", Verdict(Kind.NOT_COMPARABLE), "Other steps.")
    assert shown.data == table


def test_a_failure_keeps_its_reason():
    rows = tuple(Row(("a", not_run(why)), measured=False) for why in ("not part of this profile", "it crashed"))
    table = Table("t", "", ("row", "verdict"), rows)
    _, failures = not_run_blocks([table])
    assert [row.cells for row in failures.rows] == [("it crashed", "1")]
