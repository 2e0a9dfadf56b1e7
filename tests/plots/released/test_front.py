"""What earlier releases offered of the first page and of the studies whole_training, workers and learning_at_scale."""

from dataclasses import replace
from importlib import import_module

import pytest

from experiments.criteria.documents import load_documents
from experiments.planning.study import study_named
from plots.estimates.estimates import Estimates
from plots.estimates.measured import Measured
from plots.render.blocks import Paragraph, Table
from plots.verdicts import Kind, Verdict
from plots.verdicts.evidence import Judged

pytestmark = pytest.mark.usefixtures("no_drawing")
SERIAL = "whole_training.pendulum-serial"
THREADS = "whole_training.pendulum-learner-threads-2"


@pytest.fixture(scope="module")
def records(reference_records):
    return reference_records


@pytest.mark.parametrize("name", ["whole_training", "workers", "learning_at_scale"])
def test_a_section_has_its_tables_and_no_claims(records, name):
    module = import_module(f"plots.studies.{name}")
    study = study_named(name)
    blocks = module.blocks(study, load_documents(), records, lambda experiment: Paragraph(experiment.id))
    assert set(study.tables) <= {block.id for block in blocks if isinstance(block, Table) and block.rows}
    assert module.judge(study, load_documents(), records) == []


def test_the_headline_has_one_speedup_in_its_sentence_its_table_and_its_cell(records):
    study = import_module("plots.studies.whole_training")
    figure, table = import_module("plots.pages.workloads").workload_blocks(records)
    assert figure.name == import_module("plots.pages.fastest_figure").NAME
    assert table == import_module("plots.pages.workloads").headline_table(records)
    speedups = {study.figure_of(records, "speedup_pendulum", cell) for cell in records.runs if SERIAL[:-6] in cell}
    speedup = table.rows[0].cells[table.columns.index("speedup of the whole training")]
    assert speedup in speedups and speedup in import_module("plots.pages.answers").fastest_sentences(records)[0]
    steady = Estimates(records).of("whole_training.steady_speedup", THREADS)
    assert study.level_of(records, "steady_speedup", THREADS) == steady.value
    assert study.seeds_held(records, SERIAL).endswith(f" of {len(records.runs[SERIAL])}")


def test_the_workloads_are_those_of_their_table(records):
    module = import_module("plots.what_pays")
    *_, (straggler, gains) = module.workloads(records)
    modes = {row.cells[2] for row in module.fastest_table(records).rows if row.cells[0] == straggler["when"]}
    assert gains and gains.keys() <= modes


def test_the_sweep_has_the_callers_workloads(records):
    study = study_named("workers")
    sweep = replace(study.experiment("workers.sweep"), parameters={"workloads": {"native": "mine"}})
    table = import_module("plots.studies.workers").sweep_table(replace(study, experiments=(sweep,)), records)
    assert {row.cells[0] for row in table.rows} == {"mine"} and table.rows[0].cells[4] == "1"


def test_the_tables_of_learning_at_scale(records):
    tables = import_module("plots.studies.learning_at_scale.tables")
    results = import_module("plots.studies.learning_at_scale.results").Results(
        study_named("learning_at_scale"), records
    )
    assert tables.cost_table(results).rows[0].cells[:2] == ("PPO, Pendulum", "native")
    assert tables.settings_table(results).rows[0].cells[1:4] == ("batch-4", "4", "128")
    assert "goal" in tables.rule_table(results).columns and "gain" in tables.final_return_table(results).columns


def test_counts_and_predictions():
    estimates = [Measured(1, 1, 1, 1), Measured(1, 1, 1, 1, faults=("too fast",))]
    assert "2 estimates, 1 failed" in import_module("plots.pages.checks").checks_sentence(estimates)
    settle = import_module("plots.material").what_would_settle
    assert "40" in settle(Judged("", "", Verdict(Kind.INCONCLUSIVE, runs_to_settle=40), "", ()))
    assert settle(Judged("", "", Verdict(Kind.CONFIRMED), "", ())) == ""
