"""Timed runs say whether a virtual machine's cores lay apart or were one core."""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from small_task import FAKE_RUNNER, small_task

from prl.study.machine.build import describe_build
from prl.study.running.execution import Execution
from prl.study.planning.runs import Run
from prl.study.running.progress import Progress
from prl.study.planning.task import Costs
from prl import core_distance
from prl.core_distance import CoreDistance, Look

NEAR, APART, ONE = Look((100e-9,), (1.0,)), Look((500e-9,), (1.0,)), Look((20e-9,), (0.5,))


def looks(*seen: Look) -> Callable[[], Look]:
    left: Iterator[Look] = iter(seen)
    return lambda: next(left)


def test_a_pair_is_apart_by_its_own_shortest_trip() -> None:
    trips = (100e-9, 300e-9), (120e-9, 320e-9), (100e-9, 900e-9), (340e-9, 300e-9), (360e-9, 300e-9)
    cores = CoreDistance(looks(*(Look(pairs, (1.0, 1.0)) for pairs in trips)))
    assert [cores.apart(cores.look()) for _ in range(5)] == [False, False, False, False, True]


def test_two_cores_are_one_by_their_own_best_speed() -> None:
    cores = CoreDistance(looks(*(Look((50e-9,), (speed,)) for speed in (0.55, 0.5, 1.0, 0.72, 0.55))))
    # What is always so is how the machine is; it counts once better has been seen.
    assert [cores.sharing(cores.look()) for _ in range(5)] == [False, False, False, False, True]


def test_cores_that_are_one_have_no_shortest_trip() -> None:
    cores = CoreDistance(looks(ONE, NEAR, NEAR))
    cores.look()
    assert not cores.apart(cores.look()) and not cores.apart(cores.look())


def test_one_wrong_trip_does_not_displace_all_others() -> None:
    cores = CoreDistance(looks(*[NEAR] * 9, Look((20e-9,), (1.0,)), NEAR))
    assert [cores.apart(cores.look()) for _ in range(11)] == [False] * 11


def test_nothing_is_apart_where_it_cannot_be_measured(tmp_path: Path) -> None:
    cores = CoreDistance(lambda: core_distance.measure(tmp_path / "missing"))
    assert cores.look() == Look() and not cores.apart(Look()) and not cores.sharing(Look())


def execute_one(tmp_path: Path, *seen: Look, cell: str = "as_is.serial", title: str = "speed, native cost") -> tuple[Execution, Run]:
    task = small_task(tmp_path / "results", ("as_is.serial", cell), launches=1)
    execution = Execution(describe_build(FAKE_RUNNER), task.records)
    execution.prepare()
    execution.__dict__["_cores"] = CoreDistance(looks(NEAR, *seen))
    execution._cores.look()
    stage = next(stage for stage in task.stages(Costs()) if stage.title == title)
    run = stage.runs[0]
    execution.run_stages([stage], {run.record}, Progress({run.record: ("x", 1.0)}))
    return execution, run


def run_once(tmp_path: Path, *seen: Look, **where: str) -> tuple[Execution, dict[str, object]]:
    execution, run = execute_one(tmp_path, *seen, **where)
    assert execution.failures == {}
    return execution, json.loads((execution.records / run.record).read_text(encoding="utf-8"))["cores"]


@pytest.mark.parametrize(
    ("seen", "apart", "sharing"),
    [((NEAR, NEAR), False, False), ((NEAR, APART), True, False), ((APART, NEAR), True, False), ((NEAR, ONE), False, True)],
)
def test_a_run_is_done_once_and_says_how_its_cores_lay(tmp_path: Path, seen: tuple[Look, ...], apart: bool, sharing: bool) -> None:
    _, cores = run_once(tmp_path, *seen)
    assert (cores["repeats"], cores["apart"], cores["sharing"]) == (0, apart, sharing)
    for key in ("round_trip_seconds", "speed_together"):
        assert cores[key] == {"before": list(getattr(seen[0], key)), "after": list(getattr(seen[1], key))}


def test_early_runs_are_placed_by_what_later_ones_saw() -> None:
    cores = CoreDistance(looks())
    runs = [(APART, APART), (NEAR, NEAR), (NEAR, APART), (ONE, ONE)]
    assert core_distance.placements([cores.document(*run, 0) for run in runs]) == ["apart", "near", "changing", "on one core"]
    assert core_distance.placements([cores.document(Look(), Look(), 0)]) == ["near"]


def test_a_failed_look_keeps_the_earlier_ones_and_is_not_near() -> None:
    cores = CoreDistance(looks(NEAR, Look(), APART))
    near, failed, apart = (cores.look() for _ in range(3))
    assert cores.apart(apart)
    assert core_distance.placements([cores.document(near, failed, 0)]) == ["changing"]
