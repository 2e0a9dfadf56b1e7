"""The sentences around the PPO document's tables follow the estimates and the machine."""

import copy
import re
from dataclasses import replace

import pytest
from plots.pages import quick
from plots.render.blocks import Table
from program import ROOT

from plots.ppo import report_tables, sentences
from plots.ppo.timing import Timing
from prl.report.estimates.measured import Measured
from prl.study.definitions import load_experiments
from prl.study.documents import load_documents

EXPERIMENTS, DOCUMENTS = load_experiments(), load_documents()


def test_the_fit_recovers_a_planted_serial_share_and_its_outlier():
    documents = copy.deepcopy(DOCUMENTS)
    shares = {2: 0.08, 4: 0.25, 8: 0.08, 16: 0.08}
    rows = [[workers, 0, 1 / (share + (1 - share) / workers)] for workers, share in shares.items()]
    documents.tables["D4.scaling"]["rows"] = rows
    figures = re.findall(r"\d[\d.]*", sentences.scaling_finding(EXPERIMENTS["D4.audit"], documents))
    assert list(map(float, figures)) == pytest.approx([8, 0, 4, 25], abs=1e-6)


@pytest.mark.parametrize(("low", "high", "word"), [(-100, 4000, "less"), (100, 8000, "not"), (8000, 9000, "more")])
def test_a_saving_differs_from_the_reported_one_only_by_its_interval(low, high, word):
    saving = Measured((low + high) / 2, low, high, 100)
    assert re.findall(r"\b(less|not|more)\b", sentences.convergence_finding(saving, 7300)) == [word]
    assert (" no " in sentences.convergence_finding(saving, 7300)) == (low < 0)
    assert ("none" in sentences.convergence_limit(saving)) == (low < 0)
    assert "[" not in sentences.convergence_finding(replace(saving, faults=("unfair",)), 7300)


@pytest.mark.parametrize("cores", [2, 8])
@pytest.mark.parametrize("run", [{}, {"gpu": {}}])
def test_only_what_the_machine_lacks_is_said_to_hold_ray_down(reference_records, cores, run):
    plan = {"machine": {"usable_cores": cores}}
    records = replace(reference_records, plan=plan, runs={"as_is.torch-ray-8": {1: run}})
    limit = sentences.speedup_limit(Timing(records, "as_is"), 8)
    assert ("cores" in limit, "CPU" in limit) == (cores < 8, not run)


def test_lists_of_small_arrays_get_a_row_and_a_figure_in_the_answer(reference_records):
    launches = copy.deepcopy(reference_records.runs["wait.torch-ray-8"])
    for run in launches.values():
        run["communication"]["trajectories"]["transfer_seconds"] = 0.777 * run["counts"]["rounds"]
    records = replace(reference_records, runs=reference_records.runs | {"wait.torch-ray-lists-8": launches})
    answered = report_tables.communication(EXPERIMENTS, DOCUMENTS, records)
    (row,) = (row for row in answered.table.rows if "lists" in row.cells[0])
    assert row.measured and row.cells[1] == "132.7" and row.cells[2].figure == "777"
    assert row.cells[2] in answered.finding


def test_a_quick_table_has_steps_that_compute_if_its_largest_row_has_them(no_drawing):
    material = quick.quick_material(ROOT / "tests/stored/5e01ed61/quick.tar.xz")
    records = material.records
    records.plan["machine"]["physical_cores"] = 8
    for cell, speed in {"serial": 100, "processes-4": 333, "mpi-4": 333, "mpi-8": 555}.items():
        records.plan["cells"][f"busy.{cell}"] = records.plan["cells"][f"wait.{cell}"] | {"regime": "busy"}
        launches = records.runs[f"wait.{cell}"]
        records.runs[f"busy.{cell}"] = {number: run | {"steps_per_second": speed} for number, run in launches.items()}
    tables = {block.id: block for block in quick._ppo_blocks(material, None) if isinstance(block, Table)}
    assert {name for name, table in tables.items() if "CPU-bound" in table.title} == {"speedup", "communication"}
    assert "555" in tables["speedup"].rows[-1].cells
