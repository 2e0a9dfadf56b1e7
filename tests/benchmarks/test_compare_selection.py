"""The manual's comparisons and their time limit, without running a peer."""

from collections.abc import Iterator
from pathlib import Path

import pytest
from scripted_clock import ScriptedClock

from benchmarks.compare import selection, user_module
from benchmarks.compare.entrants import OURS
from benchmarks.compare.time_limit import share_time
from benchmarks.targets.setting import Setting


@pytest.mark.parametrize("peer", selection.PEERS)
def test_both_sides_have_the_same_cores_and_kind_of_simulator(peer: str, tmp_path: Path) -> None:
    entrants = selection.entrants(Setting(tmp_path / "prl", tmp_path, tmp_path / "python", False, 2), peer, 0)
    assert len({entrant.row.name for entrant in entrants}) == len(entrants)
    for entrant in entrants:
        command = entrant.row.command
        rivals = [rival for rival in entrants if rival.work == entrant.work and rival.side != entrant.side]
        assert rivals and all(rival.row.command[:3] == command[:3] for rival in rivals)
        if entrant.side == OURS and "--env" in command:
            in_python = command[command.index("--env") + 1].startswith("gym:")
            assert in_python == (peer not in ("Rejax", "RLtools"))


def test_both_sides_have_the_same_module_on_the_same_core(tmp_path: Path) -> None:
    setting = Setting(tmp_path / "prl", tmp_path, tmp_path / "python", False, 2)
    entrants = user_module.entrants(setting, "Stable-Baselines3", 0)
    assert len({entrant.row.name for entrant in entrants}) == len(entrants) > 0
    for ours, theirs in zip(entrants[::2], entrants[1::2], strict=True):
        file, factory = ours.row.command[-1].removeprefix("--network=py:").split(":")
        assert f"def {factory}(" in Path(file).read_text()
        assert theirs.row.command[theirs.row.command.index("--form") + 1] == factory
        assert ours.work == theirs.work and ours.row.command[:3] == theirs.row.command[:3]


def test_measurements_share_a_time_limit_and_keep_it(monkeypatch: pytest.MonkeyPatch) -> None:
    clock = ScriptedClock(monkeypatch)
    passes = []

    def measurement(name: str, seconds: list[int]) -> Iterator[None]:
        for duration in seconds:
            clock.spend(duration)
            passes.append(name)
            yield

    slow = measurement("slow", [50] + [5] * 100)
    share_time([slow, measurement("fast", [1] * 100), measurement("short", [1] * 3)], 101)
    assert 99 <= clock.seconds <= 101
    assert passes.count("short") == 3
    assert passes.count("fast") >= passes.count("slow") >= 8
