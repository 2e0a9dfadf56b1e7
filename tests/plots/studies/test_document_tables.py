"""The documents' tables have one network, and each of their figures has one verdict on every page."""

from copy import deepcopy
from dataclasses import replace

import pytest
from matplotlib.figure import Figure
from plots.pages.headline import answered_tables, document_blocks
from plots.ppo.convergence_tables import convergence_tables
from plots.ppo.programs import programs_table
from plots.ppo.report_tables import communication as communication_table
from plots.ppo.side_by_side import bounds_table
from plots.reinforce.tables import reinforce_tables
from plots.render.blocks import Table
from plots.render.data import table_csv
from plots.render.markdown import render_markdown
from plots.tables.document_table import verdict_cells
from plots.verdicts import Kind, Verdict
from plots.verdicts.export import verdict_data
from plots.verdicts.material import Material
from plots.verdicts.summary import summary_table

from plots.ppo import learning_figures, timing_figures
from prl.report.estimates.estimates import FinalRecords
from prl.study.costs.calibration import D4_PARAMETERS, step_costs
from prl.study.definitions import load_experiments
from prl.study.documents import load_documents
from prl.study.planning.study import load_studies, study_named

EXPERIMENTS, DOCUMENTS = load_experiments(), load_documents()


def verdicts_of(table):
    return [row.cells[table.columns.index("reason") - 1 if "reason" in table.columns else -1] for row in table.rows]


@pytest.fixture(scope="module")
def material(reference_records):
    return Material(FinalRecords(**vars(reference_records)), DOCUMENTS, EXPERIMENTS, [], load_studies())


def test_a_figure_has_the_same_verdict_on_every_page(material):
    records = material.records
    speed, convergence, scaling, communication, reinforce = answered_tables(material)
    summary = {row.cells[1]: row.cells[-2] for row in summary_table(EXPERIMENTS, DOCUMENTS, records).rows}
    exported = {figure["what"]: figure["verdict"] for figure in verdict_data(material, {})["figures"]}
    assert exported == {name: verdict.kind.value for name, verdict in summary.items()}

    def in_summary(start):
        return [verdict for name, verdict in summary.items() if name.startswith(start)]

    speedups = in_summary("speedup, the document's design")[:5]
    parallel, two, four, eight, sixteen = speedups
    assert verdicts_of(speed.table)[1:] == [parallel, four, eight]
    assert verdicts_of(scaling.table)[1:] == [two, four, eight, sixteen]
    assert verdicts_of(bounds_table(EXPERIMENTS["D4.programs"], DOCUMENTS, records))[:5] == speedups
    assert set(verdicts_of(programs_table(EXPERIMENTS["D4.programs"], records))) >= set(speedups)

    steps, finals, *_ = convergence_tables(EXPERIMENTS["D4.convergence"], DOCUMENTS, records)
    assert verdicts_of(convergence.table) == in_summary("steps to")[:3]
    assert verdicts_of(steps)[:2] == in_summary("steps to")[:2]
    assert list(convergence.figures.values())[1::2] == in_summary("final return")[:3]
    assert verdicts_of(finals)[:2] == in_summary("final return")[:2]

    assert verdicts_of(communication.table)[:3] == in_summary("share of the round, the document's design")

    returns = reinforce_tables(EXPERIMENTS["D0.reinforce"], DOCUMENTS, records)[0]
    assert verdicts_of(reinforce.table) == verdicts_of(returns) == in_summary("mean return after")


def test_titles_name_each_programs_step_cost_and_the_workers_that_communicate(material):
    speed, _, scaling, communication, _ = answered_tables(material)
    for key in ("step_cost_seconds", "design_step_cost_seconds"):
        cost = f"{1e3 * material.records.calibration[key]:.2f} ms"
        assert cost in speed.table.title and cost in scaling.table.title
    assert "8 workers" in communication.table.title and "emulated" in communication.table.title
    share = communication.table.columns.index("% of a round, prl")
    assert communication.table.rows[2].cells[share].figure in communication.answer


@pytest.mark.parametrize(("timed", "has_one_clock"), [(("mpi-8", "torch-ray-8"), True), (("mpi-8",), False)])
def test_the_communication_table_takes_the_deliveries_only_if_both_programs_have_them(material, timed, has_one_clock):
    runs = dict(material.records.runs)
    for cell in ("wait.mpi-8", "wait.torch-ray-8"):
        runs[cell] = deepcopy(runs[cell])
        for record in runs[cell].values():
            for purpose, seconds in (("weights", 0.071), ("trajectories", 0.013)):
                record["communication"][purpose].pop("mean_delivery_seconds", None)
                if cell.removeprefix("wait.") in timed:
                    record["communication"][purpose]["mean_delivery_seconds"] = seconds
    answered = communication_table(EXPERIMENTS, DOCUMENTS, replace(material.records, runs=runs))
    for program in ("prl", "Ray"):
        column = answered.table.columns.index(f"ms, {program}")
        figures = [row.cells[column].split()[0] for row in answered.table.rows[:3]]
        assert (figures == ["71", "13", "84"]) == has_one_clock
    assert ("omits" in answered.limit) != has_one_clock


def test_figures_leave_out_runs_with_more_busy_workers_than_cores(material, monkeypatch):
    drawings = []
    monkeypatch.setattr(Figure, "savefig", lambda drawing, *_, **__: drawings.append(drawing))
    timing_figures.communication_figure(EXPERIMENTS["D4.communication"], DOCUMENTS, material.records)
    learning_figures.curves_over_seconds(EXPERIMENTS["D4.convergence"], material.records)
    shares, curves = (drawing.axes for drawing in drawings)

    def points(axes, word):
        return [len(line.get_xdata()) for line in axes.lines if word in line.get_label()]

    # Only blocking steps get curves. The first panel has two workers, with two points for each kind of step.
    assert [points(axes, "MPI") for axes in shares] == [[1] * 6, [4, 4]]
    assert shares[0].get_ylim() == shares[-1].get_ylim() and "emulated" in shares[-1].get_title("left")
    assert points(curves[0], "4 ranks") == [0] and points(curves[1], "4 ranks")[0] > 0


def test_all_tables_of_the_ppo_report_have_one_network():
    for cell in study_named("ppo").cells:
        if cell.kind != "learning" or cell.name.startswith(("learning.document", "learning.faithful")):
            # The kernels have only linear heads. Their row and its baseline say so, and stand for no row of the report.
            value_hidden = "none" if cell.name in ("as_is.gpu", "as_is.serial-linear") else "256"
            assert cell.option("value-hidden") == value_hidden, cell.name
            if cell.record_kind == "subject":
                assert (cell.option("activation"), cell.option("normalise-rewards")) == ("relu", "true"), cell.name
            else:
                assert cell.option("preset") == "d4-faithful", cell.name


def test_the_cost_that_balances_a_pipeline_stays_that_of_preset_d4():
    stored = {"step_cost_seconds": 4e-3, "learning_seconds_per_step": 1e-4}
    assert step_costs(stored).learning == pytest.approx(1e-4)
    assert step_costs(stored | {"parameters": 2 * D4_PARAMETERS}).learning == pytest.approx(0.5e-4)


@pytest.mark.parametrize(
    ("index", "reasons"), [(0, ["Shared"] * 4), (0, ["Shared"] * 3 + ["Other"]), (3, ["First", "Second", "Second"])]
)
def test_the_page_and_the_csv_file_keep_the_reason_of_every_verdict(material, index, reasons):
    answered = answered_tables(material)[index]
    rows = []
    for row, reason in zip(answered.table.rows, reasons, strict=False):
        cells = verdict_cells(Verdict(Kind.NOT_COMPARABLE, reason))
        rows.append(replace(row, cells=(*row.cells[:-2], *cells.values())))
    blocks = document_blocks([replace(answered, table=replace(answered.table, rows=tuple(rows)))], {})
    (table,) = (block for block in blocks if isinstance(block, Table))
    page = render_markdown(blocks)
    assert all(reason in page and reason in table_csv(table) for reason in reasons)
    assert "verdict" in table_csv(table).splitlines()[0] and answered.limit in page
    if len(set(reasons)) > 1:
        statements = page.replace(". ", "\n").splitlines()
        for row, reason in zip(rows, reasons, strict=True):
            assert any(row.cells[0] in statement and reason in statement for statement in statements)
