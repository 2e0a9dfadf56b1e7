"""What earlier releases offered of the studies ppo and reinforce, called under its old names."""

from dataclasses import replace
from importlib import import_module

import pytest
from program import ROOT

from experiments.planning.study import study_named
from plots.pages import headline
from plots.render.blocks import Paragraph, Table
from plots.verdicts import Kind
from plots.verdicts.material import gather

pytestmark = pytest.mark.usefixtures("no_drawing")


@pytest.fixture(scope="module")
def material():
    return gather(ROOT / "tests/released/f21396c9/records")


@pytest.mark.parametrize(("study", "table"), [("ppo", "D4.scaling"), ("reinforce", "D0.reinforce")])
def test_a_section_has_the_tables_that_its_page_omits(material, study, table):
    module = import_module(f"plots.studies.{study}")
    blocks = module.blocks(study_named(study), material.documents, material.records, lambda _: Paragraph(""))
    assert table in [block.id for block in blocks if isinstance(block, Table)]


def test_the_single_tables_of_the_first_page(material):
    tables = headline.headline_tables(material)
    assert [table.id for table in tables] == ["speedup", "convergence", "communication"]
    assert tables[0].rows[-1].cells[tables[0].columns.index("steps/s, reported")] == "1,354"
    summary = import_module("plots.summary")
    figures = summary.summary_table(material.experiments, material.documents, material.records)
    assert 0 < summary.distinct_figures(figures) < len(figures.rows)


def test_the_sentences_on_the_ppo_report(material):
    findings = import_module("plots.studies.ppo.findings")
    records = material.records
    learning = import_module("plots.learning").Learning(records)
    other = {"as_is.torch-single": {1: {"configuration": {"activation": "relu", "value_hidden": 256}}}}
    assert findings.networks_text(records) == ""
    assert "linear value head" in findings.networks_text(replace(records, runs={**records.runs, **other}))
    assert findings.vector_loop_text(records) == ""  # that release had no such run
    assert "6 %" in findings.scaling_text(material.documents, [], "wait")
    assert "5 evaluations" in findings.convergence_text(learning, next(filter(learning.seeds, records.runs)))
    assert findings.communication_notes(material.documents, records, None)[-1].id == "transports"
    assert findings.sound(None) is None
    bits = import_module("plots.bits")
    assert "bits.mpi-4" in bits.sentence(bits.Agreement("all modes", 3, ("bits.mpi-4",)))


def test_claims_without_runs(material):
    judged = [claim for claim in material.claims if claim.id != "D4.f1"]
    experiments = dict(material.experiments)
    experiments["D4.f1"] = replace(experiments["D4.f1"], parameters={"why": "no GPU"})
    (claim,) = import_module("plots.claims").not_measured(experiments, material.documents, judged)
    assert (claim.id, claim.verdict.kind, claim.verdict.reason) == ("D4.f1", Kind.NOT_RUN, "no GPU")


def test_the_parts_of_reinforce(material):
    section, tables = import_module("plots.reinforce_section"), import_module("plots.reinforce_tables")
    arguments = (material.experiments["D0.reinforce"], material.documents, material.records)
    printed = section.reinforce_terminal_tables(*arguments)
    assert [table.columns[4] for table in printed[1:]] == ["minutes", "speedup"]
    assert all(table in section.reinforce_section(*arguments) for table in printed)
    assert "190 and 195" in section.returns_text(*arguments)
    assert tables.last_return({"curve": [{"training_return": 3}, {"training_return": 7}]}) == 7
    assert tables.python_break_even(arguments[0]) == pytest.approx((1 / 10_300 - 1 / 20_400) / 0.75)
