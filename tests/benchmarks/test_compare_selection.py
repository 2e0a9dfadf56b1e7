"""The manual's comparisons and their time limit, without running a peer."""

from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

import pytest
from scripted_clock import ScriptedClock

from benchmarks.compare import selection, user_module
from benchmarks.compare.entrants import OURS, Entrant, Taken
from benchmarks.compare.passes import launch_all
from benchmarks.compare.setting import Setting
from benchmarks.compare.time_limit import share_time
from prl.core_distance import CoreDistance, Look
from prl.interleave import Row, launch_interleaved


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


@dataclass(frozen=True)
class ScriptedRow(Row):
    rates: Iterator[float] = field(kw_only=True)

    def launch(self):
        return {"rate": next(self.rates)}


def test_two_lucky_passes_do_not_choose_the_slower_variant(tmp_path: Path) -> None:
    rates = {
        (OURS, "serial"): [3000.0] * 13,
        ("EnvPool", "lucky at first"): [1600.0] * 2 + [1200.0] * 11,
        ("EnvPool", "faster"): [1500.0] * 13,
    }
    entrants = []
    for (side, variant), speeds in rates.items():
        row = ScriptedRow(variant, ["program", "--rounds"], dict, rates=iter(speeds))
        entrants.append(Entrant("work", side, variant, row))
    setting = Setting(tmp_path / "prl", tmp_path, tmp_path / "python", False, 2)
    *_, taken = launch_all("made up", lambda _: entrants, 2, setting, CoreDistance(Look), budget_seconds=1e9)
    (line,) = selection.judge(taken, "EnvPool")
    assert (line.peer_variant, line.ratio.value, line.ratio.n) == ("faster", 2.0, 13)


def taken_at(side: str, variant: str, rates: list[float]) -> Taken:
    return Taken("work", side, variant, [], [{"rate": rate} for rate in rates])


def test_the_speeds_have_the_ratio_of_the_speedup_and_a_choice_widens_its_interval() -> None:
    # The machine slows down, and reaches our side first. The two medians are then 10,000 and 16,000.
    ours = taken_at(OURS, "serial", [20_000.0 + 100 * index for index in range(7)] + [10_000.0] * 8)
    theirs = taken_at("EnvPool", "faster", [16_000.0] * 8 + [8_000.0 - 100 * index for index in range(7)])
    (line,) = selection.judge([ours, theirs], "EnvPool")
    our_speed, their_speed = line.own.value, line.other.value
    assert line.ratio.low > 1 and our_speed / their_speed == pytest.approx(line.ratio.value, rel=1e-3)
    assert 10_000 <= our_speed <= 20_600

    (chosen,) = selection.judge([ours, theirs, taken_at("EnvPool", "slower", [5_000.0] * 15)], "EnvPool")
    assert chosen.ratio.value == line.ratio.value and chosen.ratio.low < line.ratio.low


@pytest.mark.parametrize(("looks", "apart"), [("nnn", False), ("nna", True), ("nan", True)])
def test_a_launch_with_displaced_cores_counts_and_says_so(looks: str, apart: bool) -> None:
    seen = {"n": Look((100e-9,), (1.0,)), "a": Look((500e-9,), (1.0,))}
    cores = CoreDistance(map(seen.get, looks).__next__)
    cores.look()
    (sample,) = launch_interleaved("made up", [ScriptedRow("a", [], dict, rates=iter([1.0]))], 1, cores)["a"]
    assert sample["cores"]["apart"] == apart
