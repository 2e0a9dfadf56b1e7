"""The page of amendments says which verdicts an earlier criterion or another CPU did not give."""

import csv
import re
from dataclasses import replace

import pytest
from plots.pages import trust
from plots.pages.overview import claim_tables
from plots.render.blocks import FilesOnly
from plots.render.data import table_csv
from plots.render.markdown import render_markdown
from plots.verdicts import Kind, Verdict
from plots.verdicts.amendments import Amendment
from plots.verdicts.material import gather
from program import ROOT

from tools.readme import REFERENCE


@pytest.fixture(scope="module")
def reference():
    return gather(REFERENCE / "records")


def with_verdicts(material, kinds):
    """Every claim that `kinds` does not name becomes inconclusive."""
    claims = [replace(claim, verdict=Verdict(kinds.get(claim.id, Kind.INCONCLUSIVE))) for claim in material.claims]
    return replace(material, claims=claims)


def store(material, cpu, tmp_path, monkeypatch):
    own = material.records.plan["machine"]["cpu"]
    file = tmp_path / "verdicts.csv"
    file.write_text(table_csv(trust.cpu_table(material)).replace(own, cpu or own), encoding="utf-8")
    monkeypatch.setattr(trust, "STORED_VERDICTS", file)


def test_a_confirmation_is_named_if_an_earlier_criterion_fails_it_today_or_failed_it_then(reference, monkeypatch):
    monkeypatch.setattr(trust, "other_verdicts", lambda _: {})
    monkeypatch.setattr("plots.verdicts.material.tested_claims", lambda experiments, *_, **__: set(experiments))
    run = with_verdicts(reference, dict.fromkeys(("D0.c4", "D1.c5", "D3.c6", "D4.c5"), Kind.CONFIRMED))
    changing = Amendment("", "", "", "", "", changes_verdict=True, general=False)
    amendments = {"D0.c4": [changing], "D1.c1": [changing], "D1.c5": [replace(changing, changes_verdict=False)]}
    page = render_markdown(block for block in trust.trust_blocks(run, amendments) if not isinstance(block, FilesOnly))
    assert re.findall(r"D\d\.c\d", page) == ["D0.c4", "D3.c6", "D4.c5", "D4.c5"]


def test_a_verdict_that_differs_on_another_cpu_is_marked_and_has_both_figures(reference, tmp_path, monkeypatch):
    (claim,) = (claim for claim in reference.claims if claim.id == "D1.c1")
    kind = Kind.REFUTED if claim.verdict.kind is Kind.CONFIRMED else Kind.CONFIRMED
    evidence = tuple(replace(row, measured="12.34", verdict=Verdict(kind)) for row in claim.evidence)
    other = replace(claim, verdict=Verdict(kind), evidence=evidence)
    claims = [other if one is claim else one for one in reference.claims]
    store(replace(reference, claims=claims), "A *fast* CPU", tmp_path, monkeypatch)
    ((here, there),) = trust.other_verdicts(reference).values()
    assert any(row.measured in here.cells[-1] for row in claim.evidence) and "12.34" in there.cells[-1]
    labels = [row.cells[0] for table in claim_tables(reference, {}) for row in table.rows]
    assert [label.split()[0] for label in labels if "¶" in label] == ["D1.c1"]
    assert r"A \*fast\* CPU" in render_markdown(trust.trust_blocks(reference, {}))


def test_neither_the_same_cpu_nor_an_untested_run_is_compared(reference, tmp_path, monkeypatch):
    store(with_verdicts(reference, {}), None, tmp_path, monkeypatch)
    assert trust.other_verdicts(reference) == {}
    store(with_verdicts(reference, {}), "another", tmp_path, monkeypatch)
    assert trust.other_verdicts(reference)
    monkeypatch.setattr("plots.verdicts.material.tested_claims", lambda *_, **__: set())
    assert trust.other_verdicts(replace(reference)) == {}


def test_the_stored_verdicts_include_those_of_the_reference(reference):
    stored = list(csv.reader(trust.STORED_VERDICTS.read_text(encoding="utf-8").splitlines()))
    own = list(csv.reader(table_csv(trust.cpu_table(reference)).splitlines()))
    assert len(own) > 1 and [row for row in own if row not in stored] == []


def test_the_verdicts_that_a_release_stored_are_still_read(reference, monkeypatch):
    monkeypatch.setattr(trust, "STORED_VERDICTS", ROOT / "tests/stored/c4ebf77b/verdicts_by_cpu.csv")
    others = trust.other_verdicts(with_verdicts(reference, {"D4.c2": Kind.INCONCLUSIVE}))["D4.c2"][1:]
    assert ("4ccfb4d12942", "not comparable") in [row.cells[3:5] for row in others]
