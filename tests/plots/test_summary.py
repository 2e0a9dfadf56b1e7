"""The short answer and the three tables that open a user's study, in the terminal and on the page."""

from types import SimpleNamespace
from unittest import mock

import pytest
from model_study import PAIR, change, study_and_records
from plots.pages import study as study_pages
from plots.pages.chosen import page_for_terminal
from plots.pages.recommendation import train_command
from plots.pages.standard import page as standard
from plots.pages.standard.groups import groups_of
from plots.render.blocks import Table
from plots.render.formats import NOTHING

from plots import StoredStudy
from prl.modes import FIVE_MODES
from prl.study.problem.request import with_request

NAMES = ["Speedup", "Convergence", "Communication"]
FIGURES = [name for name in vars(standard.figures) if name.endswith("_figure")]
CELLS = """
cells.serial = {}
cells."mpi-all-reduce-{workers}" = { collect = "mpi", agreement = "all-reduce" }
cells."threads-all-reduce-{workers}" = { collect = "threads", agreement = "all-reduce" }
cells."mpi-{workers}" = { collect = "mpi" }
cells."threads-{workers}" = { collect = "threads" }
cells."processes-{workers}" = { collect = "processes" }
"""
MANY_ROWS = with_request("--env Mine", f"target_return = 5\n[groups.g]{CELLS}[groups.h]{CELLS}")


@pytest.fixture
def page_of(monkeypatch):
    monkeypatch.setattr(standard, "figures", mock.Mock(**{f"{name}.return_value": [] for name in FIGURES}))
    monkeypatch.setattr(study_pages, "earlier_release", lambda _: [])

    def built(records):
        records.plan["profile"] = {"name": "default"}
        material = SimpleNamespace(records=records, claims=[], estimates=[], documents=None)
        return study_pages.build_page(material, {}, StoredStudy("mine", "Mine", 0, {}, (), (), ()))

    return built


def tables_of(blocks):
    return [block for block in blocks if isinstance(block, Table)]


def test_many_rows_and_warnings_fit_a_terminal_and_keep_the_five_modes(page_of):
    _, records = study_and_records(MANY_ROWS, seeds=3)
    records.plan["studies"]["mine"]["left_out"] = [f"Sentence {number}." + " word" * 30 for number in range(20)]
    for cell in ("threads", "processes", "mpi"):
        for workers in (2, 4, 8, 16, 32, 64):
            change(records, f"{cell}-{workers}", oversubscribed=cell == "mpi", other_load=0.6)
    page = page_of(records)
    text = page_for_terminal(page.printed)
    assert max(map(len, text.splitlines())) <= 100
    assert "(o) marks" in " ".join(text.split())
    assert "Sentence 19." in repr(page.shown)
    for blocks in (page.printed, page.shown):
        assert {table.title.partition(":")[0] for table in tables_of(blocks)} == set(NAMES)
        rows = [row.cells[:3] for row in tables_of(blocks)[0].rows]
        assert {row[0].removesuffix(" (o)") for row in rows} >= set(FIVE_MODES.values())
        assert ("GPU", NOTHING, "not run") in rows and ("threads", "64") in [row[:2] for row in rows]


@pytest.mark.parametrize("seeds", [1, 3])
def test_the_answer_for_a_problem_names_its_preset_with_or_without_a_winner(page_of, seeds):
    _, records = study_and_records(with_request("--env Mine", PAIR), seeds=seeds)
    records.plan["runs"] = []
    for cell, runs in records.runs.items():
        records.plan["runs"].append({"cell": cell, "replicate": 1, "record": "", "command": "prl train"})
        for run in runs.values():
            run.update(turns={}, parameters_digest="same")
            run["configuration"] |= {"preset": "unusual", "schedule": "lock-step"}
    records.plan["studies"]["mine"]["left_out"] = ["A planted remark."]
    page = page_of(records)
    printed = page_for_terminal(page.printed)
    assert "unusual" in page_for_terminal(page.shown) and "unusual" in printed and "planted" in printed
    assert ("prl train" in printed) == (seeds == 3)


def test_a_table_that_was_not_measured_is_one_line_and_a_users_study_gets_no_other_rows(page_of):
    _, records = study_and_records(PAIR + '[groups.g]\nshows = ["speedup"]')
    lines = page_for_terminal(page_of(records).printed).splitlines()
    assert [line.split()[0] for line in lines if "not measured" in line] == NAMES[1:]
    assert not any("GPU" in line for line in lines)


def test_a_mode_has_its_common_name_unless_the_user_named_something_else():
    _, records = study_and_records("""
        [groups.g.cells]
        serial = {}
        mpi = { collect = "mpi", workers = 2, evaluation-instances = 2 }
        pipelined = { collect = "threads", workers = 2, schedule = "pipelined", lag-correction = "decoupled" }
        threads-9 = { collect = "threads", workers = 2, n-epochs = 9 }
    """)
    (group,) = groups_of(records, "mine")
    assert [cell.label for cell in group.cells] == ["serial", "MPI", "pipelined threads", "threads-9"]
    assert [cell.csv_label for cell in group.cells] == ["serial", "mpi", "pipelined", "threads-9"]


def test_a_command_to_paste_spells_the_schedule_as_the_help_does():
    assert train_command({"schedule": "free-running"}, "prl").lines == ("prl train --schedule async",)
