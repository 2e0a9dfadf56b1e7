"""What the page recommends for commands. The released records count iterations, and two workers are truly faster."""

import math

import pytest
from plots.pages.standard.commands import recommendation
from plots.pages.standard.groups import groups_of
from plots.pages.standard.notes import limits
from plots.pages.standard.tables import marks
from plots.render.blocks import Command
from program import ROOT

from prl.report.estimates.target_window import window_of
from prl.report.records import load_records

NO_TARGET = {"steps_unit": "stated", "curve": []}


def run_of(returns, gap=100):
    points = enumerate(returns, 1)
    curve = [{"steps": gap * at, "seconds": gap * at / 1000, "training_return": value} for at, value in points]
    return {"kind": "command", "return_kind": "training", "curve": curve}


def steps_to_100(*runs):
    return [window_of(runs).measure("steps_to_target", 100, run) for run in runs]


def group_with(one=(), two=(), pairs=None):
    records = load_records(ROOT / "tests/stored/da23f242/commands.tar.xz")
    for workers, fields in enumerate((one, two), 1):
        cell = f"study.commands-sleeper-{workers}"
        records.runs[cell] = dict(list(records.runs[cell].items())[:pairs])
        for run in records.runs[cell].values():
            run.update(fields)
    (group,) = groups_of(records, "study")
    return group


def recommended_workers(group):
    commands = [block for block in recommendation(group, "") if isinstance(block, Command)]
    return int(repr(commands).partition("iterations ")[2][0]) if commands else None


@pytest.mark.parametrize(
    ("returns", "steps"),
    [
        ([0] * 30 + [100], 3100),
        ([50, 100], 200),
        ([110] * 8 + [0, 0, 0, 110] * 50, math.inf),
        ([110] * 8 + [0] * 12 + [500] * 180, 2100),
        ([0] + [110] * 20 + [10] * 20, math.inf),
        ([0] + [120, 120, 90] * 40, 200),
        ([0, 500, 50] + [100] * 7, 400),
    ],
)
def test_an_end_at_the_target_counts_and_luck_does_not(returns, steps):
    assert steps_to_100(run_of(returns)) == [steps]


def test_the_rate_of_logging_changes_nothing():
    returns = [0] * 9 + [100] * 10 + [0] * 20 + [100] * 21
    assert steps_to_100(run_of(returns), run_of(returns[9::10], gap=1000)) == [4000, 4000]


def test_episodes_are_averaged_only_beside_a_running_mean():
    single = run_of([0, 100, 100, 100])
    averaged = run_of([0, 50, 80, 100])
    for point, episode in zip(averaged["curve"], single["curve"], strict=True):
        point["episode_return"] = episode["training_return"]
    assert steps_to_100(averaged, single) == [200, 200]
    assert steps_to_100(averaged, single | {"return_tag": "rollout/ep_rew_mean"})[0] == 400


def test_without_a_unit_only_seconds_rank_the_rows():
    group = group_with()
    assert recommended_workers(group) == 2
    assert not group.winners("fastest") and "c" in marks(group, "speedup", group.cells[1])
    assert recommended_workers(group_with({"curve": []}, {"curve": []})) is None


@pytest.mark.parametrize("doubt", [{"steps_unit": "repeated"}, {"reported_share": 0.1}, {"late_steps_per_second": 90}])
def test_a_doubtful_speed_recommends_nothing(doubt):
    assert recommended_workers(group_with(NO_TARGET, NO_TARGET)) == 1
    assert recommended_workers(group_with(NO_TARGET, NO_TARGET | doubt)) is None


def test_the_answer_names_a_traceback_and_a_start_up_that_reverses_the_order():
    assert "start-up" not in repr(recommendation(group_with(), ""))
    text = repr(recommendation(group_with(two={"seconds": {"start_up": 2}, "traceback": "port in use"}), ""))
    assert "start-up" in text and "port in use" in text


def test_a_last_lucky_episode_among_many_holds_no_target():
    assert steps_to_100(run_of([0, 0, 0, 110] * 50)) == [math.inf]


@pytest.mark.parametrize(("steps", "stopped", "warns"), [(400, False, True), (780, False, False), (400, True, False)])
def test_steps_that_fall_with_the_workers_hint_at_a_shared_file(steps, stopped, warns):
    fields = {"steps_from": "the sum of the episodes' lengths in monitor.csv", "stopped": stopped}
    group = group_with(*(fields | {"counts": {"environment_steps": count}} for count in (800, steps)))
    assert ("VecMonitor" in " ".join(limits(group))) == warns


@pytest.mark.parametrize("pairs", [3, 5])
def test_a_recommendation_from_few_pairs_is_provisional(pairs):
    group = group_with(NO_TARGET | {"steps_per_second": 100}, NO_TARGET | {"steps_per_second": 200}, pairs)
    assert recommended_workers(group) == 2
    assert ("provisional" in repr(recommendation(group, ""))) == (pairs == 3)
