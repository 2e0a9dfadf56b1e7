"""What the standard page warns of, and the rows that it marks."""

from unittest import mock

import pytest
from model_study import PAIR, STEPS, SWEEP, blocks_of, change, column, curve, estimates_of, page_of, study_and_records
from plots.pages.chosen import page_for_terminal
from plots.pages.standard import page
from plots.pages.standard.groups import groups_of
from plots.pages.standard.tables import speed_table
from plots.render.blocks import Caveat, Table
from plots.render.files import figure_and_table_files
from plots.render.text import plain


def test_the_terminal_tells_of_a_busy_machine_and_of_too_few_evaluations():
    study, records = study_and_records(PAIR, seeds=1)
    change(records, "serial", other_load=0.63, curve=curve([9, 9]))
    with mock.patch("matplotlib.figure.Figure.savefig"):
        printed = " ".join(page_for_terminal(page.blocks(study, None, records, None)).split())
    assert "63 %" in printed and "5 evaluations" in printed


def test_seconds_to_a_target_from_different_sittings_are_marked():
    _, records = study_and_records(PAIR + '[groups.g]\nshows = ["convergence"]', seeds=3)
    change(records, "mpi", sitting="later")
    assert [cell.name for cell in groups_of(records, "mine")[0].cells if cell.out_of_turn] == ["mine.g-mpi"]


def test_only_a_speedup_above_its_bound_is_marked():
    _, records = study_and_records(SWEEP)
    for seed, run in records.runs["mine.g-threads-2"].items():
        run["steps_per_second"] = 10_000 * (1.7 + 0.2 * seed)
        run["seconds"]["collect"] = STEPS / run["steps_per_second"] - run["seconds"]["learn"]
    assert not estimates_of(records, "threads-2")["speedup"].faults
    (table,) = speed_table(groups_of(records, "mine")[0])
    assert [row.cells[:2] for row in table.rows if "(b" in row.cells[0]] == [("threads (b)", "2")]


@pytest.mark.parametrize(
    ("fields", "remark"),
    [
        ({"counts": {"rounds": 10, "environment_steps": STEPS, "updates": 0}}, "no update"),
        ({"curve": curve([0] * 10)}, "seeds missed the target"),
        ({"curve": []}, "no return"),
        ({"configuration": {"collect": "threads", "workers": 2, "seed": 1}}, "repeated seed"),
    ],
)
def test_a_warning_appears_when_it_applies_and_a_table_names_the_configuration(fields, remark):
    study, records = study_and_records(PAIR, seeds=2)
    before = [block for block in blocks_of(study, records) if isinstance(block, Caveat)]
    assert len(before) == 1  # what the study left out
    change(records, "threads", **fields)
    blocks = blocks_of(study, records)
    assert sum(isinstance(block, Caveat) for block in blocks) > len(before)
    ((row,),) = (block.rows for block in blocks if isinstance(block, Table) and block.id == "mine.g.remarks")
    assert row.cells[0].startswith("threads") and remark in row.cells[-1]


def printed(study, records):
    return " ".join(page_for_terminal(blocks_of(study, records)).split())


def caveats(study, records):
    return plain(" ".join(block.text for block in blocks_of(study, records) if isinstance(block, Caveat)))


def test_each_distinct_warning_of_the_runs_is_shown_once_with_its_configurations():
    study, records = study_and_records(PAIR, seeds=2)
    assert "warnings" not in caveats(study, records)
    change(records, "mpi", warnings=["2 workers on 1 usable cores: no verdict on scaling", "**noise** has no seed"])
    for seed, run in records.runs["mine.g-serial"].items():
        run["warnings"] = ["**noise** has no seed", f"a reward of {seed}e+09 is huge"]
    assert "warnings" in caveats(study, records)
    text = printed(study, records)
    assert (text.count("**noise** has no seed"), text.count("is huge"), text.count("no verdict")) == (1, 1, 0)
    assert column(page_of(study, records)[1]["mine.warnings"], "configurations") == ["g-serial and g-mpi", "g-serial"]


@pytest.mark.parametrize(
    ("fields", "settings", "episodes", "is_marked"),
    [
        ({"simulator": "Python 3.11"}, {}, 0, True),
        ({"simulator": "Python 3.11"}, {}, 63, True),
        ({"simulator": "Python 3.11"}, {}, 64, False),
        ({"simulator": "Python 3.11"}, {"stagger_resets": True}, 5, False),
        ({"simulator": "Python 3.11", "accounting": {"resets": 0}}, {}, 64, True),
        ({}, {"reset_cost": "wait:1s"}, 0, True),
        ({}, {}, 0, False),
    ],
)
def test_a_timing_without_its_share_of_resets_is_marked(fields, settings, episodes, is_marked):
    study, records = study_and_records(PAIR, seeds=1)
    run = records.runs["mine.g-serial"][1]
    run.update(fields)
    run["configuration"].update(settings)
    run["counts"]["episodes"] = episodes
    table = page_of(study, records)[1]["mine.g.speedup"]
    assert ("(r)" in table.rows[0].cells[0]) == ("resets" in table.title) == is_marked
    assert ("resets" in caveats(study, records)) == is_marked


@pytest.mark.parametrize(("steps", "is_marked"), [(10_240, False), (40_000, True)])
def test_the_table_and_its_latex_caption_tell_of_trainings_of_another_length(steps, is_marked):
    study, records = study_and_records(PAIR, seeds=2)
    change(records, "threads", counts={"rounds": 10, "environment_steps": steps, "updates": steps / 100})
    table = page_of(study, records)[1]["mine.g.final_return"]
    latex = figure_and_table_files("mine", [table], latex=True)["tables/mine/mine.g.final_return.tex"]
    assert ("threads (l)" in latex) == ("another length" in latex) == ("40,000" in latex) == is_marked
    assert ("length" in caveats(study, records)) == is_marked


@pytest.mark.parametrize(("keys", "is_warned"), [("", True), ('scaling = "weak"\n', False)])
def test_a_problem_that_grows_is_not_called_strong_scaling(keys, is_warned):
    cells = 'cells = { serial = { envs = 4 }, two = { collect = "threads", workers = 2, envs = 8 } }'
    assert ("not strong scaling" in caveats(*study_and_records(f"[groups.g]\n{keys}{cells}", seeds=1))) == is_warned


@pytest.mark.parametrize(("mean", "is_named"), [(1.1e-4, False), (1.35e-4, True), (1.1e-3, True)])
def test_uneven_steps_are_named_with_their_percentiles(mean, is_named):
    study, records = study_and_records(PAIR, seeds=1)
    times = {"count": STEPS, "mean": mean, "median": 1e-4, "p99": 0.02, "max": 0.1}
    change(records, "serial", accounting={"step_seconds": times})
    assert ("uneven" in caveats(study, records)) == ("20.0 ms" in printed(study, records)) == is_named


def test_steps_of_nanoseconds_are_not_called_uneven():
    study, records = study_and_records(PAIR, seeds=1)
    times = {"count": STEPS, "mean": 3e-7, "median": 3e-8, "p99": 1e-6, "max": 0.004}
    change(records, "serial", accounting={"step_seconds": times})
    assert "uneven" not in caveats(study, records)


@pytest.mark.parametrize(
    ("fields", "p99", "is_named"),
    [
        ({"other_load": 0.5}, 0.02, False),
        ({"oversubscribed": True}, 0.02, False),
        ({}, 2e-4, False),
        ({"other_load": 0.01}, 2e-4, True),
    ],
)
def test_steps_that_lost_their_core_are_not_called_uneven(fields, p99, is_named):
    study, records = study_and_records(PAIR, seeds=1)
    times = {"count": STEPS, "mean": 1.1e-3, "median": 1e-4, "p99": p99, "max": 0.1}
    change(records, "serial", accounting={"step_seconds": times}, **fields)
    assert ("uneven" in caveats(study, records)) == is_named
