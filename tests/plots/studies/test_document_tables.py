"""The documents' tables have one network, and each of their figures has one verdict on every page."""

from dataclasses import replace
from pathlib import Path

import pytest

from experiments.costs.calibration import D4_PARAMETERS, step_costs
from experiments.criteria.definitions import load_experiments
from experiments.criteria.documents import load_documents
from experiments.planning.study import load_studies, study_named
from experiments.released.cell import load_cells
from plots.pages.headline import answered_tables
from plots.records import load_records
from plots.studies.ppo.convergence_tables import convergence_tables
from plots.studies.ppo.programs import programs_table
from plots.studies.ppo.side_by_side import bounds_table
from plots.studies.reinforce.tables import reinforce_tables
from plots.verdicts import Kind
from plots.verdicts.export import verdict_data
from plots.verdicts.material import Material
from plots.verdicts.summary import summary_table

RECORDS = Path(__file__).resolve().parents[3] / "results/reference/amd-epyc-avx2-2-cores/records"
EXPERIMENTS, DOCUMENTS = load_experiments(), load_documents()


def verdicts_of(table):
    return [row.cells[-1] for row in table.rows]


def test_a_figure_has_the_same_verdict_on_every_page():
    records = load_records(RECORDS)
    material = Material(records, DOCUMENTS, EXPERIMENTS, [], load_studies())
    speed, convergence, scaling, communication, reinforce = answered_tables(material)
    summary = {row.cells[1]: row.cells[-2] for row in summary_table(EXPERIMENTS, DOCUMENTS, records).rows}
    exported = {figure["what"]: figure["verdict"] for figure in verdict_data(material, {})["figures"]}
    assert exported == {name: verdict.kind.value for name, verdict in summary.items()}

    def in_summary(start):
        return [verdict for name, verdict in summary.items() if name.startswith(start)]

    speedups = in_summary("speedup, the document's design")[:5]
    parallel, two, four, eight, sixteen = speedups
    assert {verdict.kind for verdict in speedups} == {Kind.NOT_COMPARABLE}
    assert verdicts_of(speed.table)[1:] == [parallel, four, eight]
    assert verdicts_of(scaling.table)[1:] == [two, four, eight, sixteen]
    assert verdicts_of(bounds_table(EXPERIMENTS["D4.programs"], DOCUMENTS, records))[:5] == speedups
    assert set(verdicts_of(programs_table(EXPERIMENTS["D4.programs"], records))) >= set(speedups)

    steps, finals, *_ = convergence_tables(EXPERIMENTS["D4.convergence"], DOCUMENTS, records)
    assert verdicts_of(convergence.table) == in_summary("steps to")[:3]
    assert verdicts_of(steps)[:2] == in_summary("steps to")[:2]
    assert list(convergence.figures.values())[1::2] == in_summary("final return")[:3]
    assert verdicts_of(finals)[:2] == in_summary("final return")[:2]

    assert verdicts_of(communication.table) == in_summary("share of the round, the document's design")

    returns = reinforce_tables(EXPERIMENTS["D0.reinforce"], DOCUMENTS, records)[0]
    assert verdicts_of(reinforce.table) == verdicts_of(returns) == in_summary("mean return after")
    assert {verdict.kind for verdict in verdicts_of(returns)} == {Kind.EXCEEDED}


def test_all_tables_of_the_ppo_report_have_one_network():
    for cell in study_named("ppo").cells:
        if cell.kind != "learning" or cell.name.startswith(("learning.document", "learning.faithful")):
            assert cell.option("value-hidden") == "256", cell.name
            if cell.record_kind == "subject":
                assert (cell.option("activation"), cell.option("normalise-rewards")) == ("relu", "true"), cell.name
            else:
                assert cell.option("preset") == "d4-faithful", cell.name


def test_a_released_cell_with_another_preset_keeps_that_presets_network():
    serial = next(cell for cell in load_cells() if cell.name == "as_is.serial")
    assert not replace(serial, preset="d4").as_study_cell().option("value-hidden")


def test_the_cost_that_balances_a_pipeline_stays_that_of_preset_d4():
    stored = {"step_cost_seconds": 4e-3, "learning_seconds_per_step": 1e-4}
    assert step_costs(stored).learning == pytest.approx(1e-4)
    assert step_costs(stored | {"parameters": 2 * D4_PARAMETERS}).learning == pytest.approx(0.5e-4)
