"""What earlier releases offered of the standard page, and of the studies that open with it."""

import importlib
from dataclasses import replace
from functools import partial

import pytest
from plots.standard import answer, notes, page
from plots.standard.groups import groups_of
from plots.studies.real_workloads.figures import convergence_figure, phases_figure
from program import ROOT

from experiments.criteria.documents import load_documents
from experiments.planning.study import study_named
from plots import mode_tables
from plots.records import load_records
from plots.render.blocks import Paragraph, Table, all_blocks
from plots.verdicts.rules import Rules

pytestmark = pytest.mark.usefixtures("no_drawing")


@pytest.fixture(scope="module")
def records():
    return load_records(ROOT / "tests/released/4d877aed/records")


@pytest.fixture(scope="module")
def learning(records):
    """The rules of a family of runs that hold a return of 5 from the fifth of their ten evaluations."""
    curve = [{"steps": 100 * at, "seconds": at, "evaluation_return": at} for at in range(1, 11)]
    run = records.runs["workers.native-serial"][1] | {"curve": curve, "final_evaluation": {"mean": 9, "episodes": 3}}
    return Rules(replace(records, runs={"future_work.sac-serial": {1: run, 2: run}}), "future_work")


@pytest.mark.parametrize(
    ("name", "table", "claims"),
    [("atari", "atari.speed", 0), ("future_work", "future.sac-bytes", 2), ("real_workloads", "real.speedup", 0)],
)
def test_a_section_has_the_tables_that_its_page_omits(records, name, table, claims):
    module = importlib.import_module(f"plots.studies.{name}")
    arguments = (study_named(name), load_documents(), records)
    blocks = all_blocks(module.blocks(*arguments, lambda experiment: Paragraph(experiment.id)))
    (found,) = (block for block in blocks if isinstance(block, Table) and block.id == table)
    assert "parallel mode" in found.columns and found.columns[-1] == "n"
    assert len(module.judge(*arguments)) == claims


def test_a_table_of_modes(records):
    rules = Rules(records, "workers")
    entries = [(["threads"], ["native-threads-2"]), (["absent"], ["absent"])]
    table = mode_tables.mode_table(
        rules, "t", "", f"mode|{mode_tables.COMMUNICATION}", entries, mode_tables.communication
    )
    weights = mode_tables.round_bytes("weights", rules.seeds("native-threads-2")[0])
    assert table.rows[0].cells[1] == f"{weights / 1e3:.3g} kB" and table.rows[0].cells[3] == "0 B"
    assert [row.measured for row in table.rows] == [True, False]
    assert table in page.released_tables(table).blocks
    pair = (rules, "native-threads-2", "native-serial")
    assert mode_tables.speedup(*pair) == mode_tables.declared_speedup(*pair) != mode_tables.with_interval(None)
    assert "Pendulum-v1" in mode_tables.setting_sentence(records, "workers.native-serial")


def test_convergence_takes_the_callers_target(learning):
    figures = partial(mode_tables.convergence, rules=learning, cell="sac-serial")
    assert len(figures(5)) == len(mode_tables.CONVERGENCE.split("|"))
    assert figures(5)[1:3] == ["2/2", "500"] and figures(50)[1] == "0/2"


def test_the_figures_of_real_workloads(records, learning):
    assert phases_figure(Rules(records, "workers"), {"native": "Pendulum"}, {"serial": "serial"}).name.endswith(
        "phases"
    )
    assert convergence_figure(learning, {"sac-serial": "serial"}, 5).name.endswith("convergence")
    assert convergence_figure(learning, {"absent": "absent"}, 5) is None


def test_a_groups_sentences(records, learning):
    native = groups_of(records, "workers")[0]
    assert "times the steps/s of serial" in answer.answers(native)[0]
    assert "Pendulum-v1" in " ".join(notes.setting(native))
    assert page.judge(study_named("atari"), load_documents(), records) == []
    sac = groups_of(learning.records, "future_work")[0]
    assert "100 steps" in " ".join(notes.evaluation_spacing(sac))
    assert len(list(notes.missing_runs(sac))) == len(sac.cells) - 1
    assert "repeated seed" in " ".join(notes.learning_notes(sac))
    assert not any("not run" in sentence for sentence in notes.speed_notes(sac))
