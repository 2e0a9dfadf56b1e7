"""What the standard page warns of, and the rows that it marks."""

import re

import pytest
from program import ROOT
from standard_study import PAIR, STEPS, SWEEP, change, curve, files_of, group_of, model_records, printed, standard_page

from prl.report.standard.page import remarks_table
from prl.report.standard.tables import CONVERGENCE, SPEEDUP


def having(records, caveat):
    return [cell.name.removeprefix("mine.g-") for cell in standard_page(records).caveats.get(caveat, ())]


def test_a_sound_study_has_no_caveats():
    assert standard_page(model_records(PAIR)).caveats == {}


def test_every_caveat_has_its_warning():
    code = (ROOT / "python/prl/report/standard/caveats.py").read_text()
    template = (ROOT / "plots/templates/standard/caveats.md.j2").read_text()
    key = re.compile(r'^ +"([a-z ]+)": ', re.MULTILINE)
    assert {*key.findall(code), "other tags"} == set(key.findall(template))


@pytest.mark.parametrize(
    ("fields", "caveat"),
    [
        ({"counts": {"rounds": 10, "environment_steps": STEPS, "updates": 0}}, "no update"),
        ({"counts": {"rounds": 10, "environment_steps": STEPS, "updates": 25}}, "other work"),
        ({"counts": {"rounds": 10, "environment_steps": 40_000, "updates": 400}}, "other length"),
        ({"curve": curve([0] * 10)}, "missed target"),
        ({"curve": curve([9, 9])}, "few evaluations"),
        ({"curve": []}, "no return"),
        ({"oversubscribed": True}, "oversubscribed"),
        ({"configuration": {"collect": "threads", "workers": 2, "seed": 1}}, "repeated seed"),
    ],
)
def test_a_warning_appears_for_the_configuration_to_which_it_applies(fields, caveat):
    records = model_records(PAIR, seeds=2)
    change(records, "threads", **fields)
    assert having(records, caveat) == ["threads"]
    assert caveat in files_of(records)["report.md"].lower() and caveat in " ".join(printed(records).lower().split())


def test_a_table_carries_its_caveats_into_csv_and_latex():
    records = model_records(PAIR, seeds=2)
    change(records, "threads", counts={"rounds": 10, "environment_steps": 40_000, "updates": 400})
    assert CONVERGENCE.table(group_of(records)).column("caveats") == ["", "other length", ""]
    files = files_of(records, latex=True)
    assert all("other length" in files[f"tables/mine/g.convergence.{suffix}"] for suffix in ("csv", "tex"))


def test_seconds_to_a_target_from_different_sittings_are_marked():
    records = model_records(PAIR + '[groups.g]\nshows = ["convergence"]', seeds=3)
    change(records, "mpi", sitting="later")
    assert having(records, "out of turn") == ["mpi"]


def test_only_a_speedup_above_its_bound_is_marked():
    records = model_records(SWEEP)
    for seed, run in records.runs["mine.g-threads-2"].items():
        run["steps_per_second"] = 10_000 * (1.7 + 0.2 * seed)
        run["seconds"]["collect"] = STEPS / run["steps_per_second"] - run["seconds"]["learn"]
    assert having(records, "above its bound") == ["threads-2"]


def test_each_distinct_warning_of_the_runs_is_shown_once_with_its_configurations():
    records = model_records(PAIR, seeds=2)
    assert "warnings" not in printed(records)
    change(records, "mpi", warnings=["2 workers on 1 usable cores: no verdict on scaling", "**noise** has no seed"])
    for seed, run in records.runs["mine.g-serial"].items():
        run["warnings"] = ["**noise** has no seed", f"a reward of {seed}e+09 is huge"]
    assert standard_page(records).warnings_table.column("configurations") == ["g-serial, g-mpi", "g-serial"]
    assert "warnings" in printed(records) and "**noise** has no seed" in files_of(records)["report.html"]


def test_a_baseline_that_did_not_run_is_named_with_its_reason_and_nothing_is_compared():
    records = model_records(PAIR)
    del records.runs["mine.g-serial"]
    records.missing["mine.g-serial"] = "the *simulator* crashed"
    assert "speedup" not in SPEEDUP.table(group_of(records)).columns
    assert having(records, "no baseline") == ["threads", "mpi"]
    assert "the *simulator* crashed" in printed(records)


@pytest.mark.parametrize(
    ("fields", "settings", "episodes", "is_marked"),
    [
        ({"simulator": "Python 3.11"}, {}, 63, True),
        ({"simulator": "Python 3.11"}, {}, 64, False),
        ({"simulator": "Python 3.11"}, {"stagger_resets": True}, 5, False),
        ({"simulator": "Python 3.11", "accounting": {"resets": 0}}, {}, 64, True),
        ({}, {"reset_cost": "wait:1s"}, 0, True),
        ({}, {}, 0, False),
    ],
)
def test_a_timing_without_its_share_of_resets_is_marked(fields, settings, episodes, is_marked):
    records = model_records(PAIR, seeds=1)
    run = records.runs["mine.g-serial"][1]
    run.update(fields)
    run["configuration"].update(settings)
    run["counts"]["episodes"] = episodes
    assert having(records, "few resets") == ["serial"] * is_marked


@pytest.mark.parametrize(("keys", "is_warned"), [("", True), ('scaling = "weak"\n', False)])
def test_a_problem_that_grows_is_not_called_strong_scaling(keys, is_warned):
    cells = 'cells = { serial = { envs = 4 }, two = { collect = "threads", workers = 2, envs = 8 } }'
    assert having(model_records(f"[groups.g]\n{keys}{cells}", seeds=1), "not strong scaling") == ["two"] * is_warned


@pytest.mark.parametrize(
    ("times", "fields", "is_named"),
    [
        ({"mean": 1.1e-4}, {}, False),
        ({"mean": 1.35e-4}, {}, True),
        ({"mean": 3e-7, "median": 3e-8, "p99": 1e-6}, {}, False),
        ({}, {"oversubscribed": True}, False),
        ({"p99": 2e-4}, {}, False),
        ({"p99": 2e-4}, {"other_load": 0.01}, True),
    ],
)
def test_steps_are_called_uneven_unless_they_are_tiny_or_lost_their_core(times, fields, is_named):
    records = model_records(PAIR, seeds=1)
    times = {"count": STEPS, "mean": 1.1e-3, "median": 1e-4, "p99": 0.02, "max": 0.1} | times
    change(records, "serial", accounting={"step_seconds": times}, **fields)
    assert having(records, "uneven steps") == ["serial"] * is_named
    assert ("longest step" in remarks_table(group_of(records)).columns) == is_named
