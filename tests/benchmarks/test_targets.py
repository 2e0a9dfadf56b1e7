"""Verdicts, pairing and the targets' equations, on samples whose ratios are known."""

from __future__ import annotations

import json
import math
import re
import sys
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest

from benchmarks import speed_targets
from benchmarks.programs import BenchmarkError
from benchmarks.targets import (
    agreement,
    busy,
    communication,
    end_to_end,
    free_running,
    pipelined,
    speed,
    split_gradients,
    wait,
)
from prl.interleave import launch_interleaved
from benchmarks.targets.rows import OUTPUT, Row, Sample, benchmark_row, prl_row, repeated_row
from benchmarks.targets.setting import Setting
from benchmarks.targets.target import Target
from prl.study.machine.build import Build
from prl.core_distance import CoreDistance, Look
from prl.measuring.series import order_of_pass
from prl.statistics import Estimate

BUILD = Build(Path("prl"), {"commit": "c"}, {"cpu": "x", "usable_cores": 2}, ())
SETTING = Setting(Path("prl"), Path("benchmarks"), Path("python"), quick=False, usable_cores=2)


@pytest.mark.parametrize(
    ("low", "high", "at_most", "verdict"),
    [
        (1.9, 2.1, False, "reached"),
        (1.8, 1.89, False, "missed"),
        (1.85, 1.95, False, "inconclusive"),
        (1.8, 1.9, True, "reached"),
        (1.91, 2.0, True, "missed"),
        (1.85, 1.95, True, "inconclusive"),
        (math.nan, math.nan, False, "inconclusive"),
    ],
)
def test_the_whole_interval_decides(low: float, high: float, at_most: bool, verdict: str) -> None:
    assert Target("x", Estimate((low + high) / 2, low, high, 5), 1.9, at_most).verdict() == verdict


def test_a_target_that_was_not_run_says_so() -> None:
    target = Target("x", None, 1.9, remark="needs 2 cores")
    assert target.verdict() == "not run"
    assert target.document()["value"] is None


def test_every_other_pass_goes_backwards() -> None:
    rows = [Row(name, [], dict) for name in "abc"]
    assert [row.name for k in range(3) for row in order_of_pass(rows, k)] == list("abccbaabc")
    begun: list[str] = []
    counted = [CountedRow(name, [], lambda _, name=name: begun.append(name) or {}) for name in "abc"]
    launch_interleaved("made up", counted, 3, CoreDistance(Look))
    assert begun == list("abccbaabc")


class CountedRow(Row):
    def launch(self) -> Sample:
        self.keep({})
        return {"launch": True}


@pytest.mark.parametrize(("looks", "apart"), [("nnn", False), ("nna", True), ("nan", True)])
def test_a_launch_with_displaced_cores_counts_and_says_so(looks: str, apart: bool) -> None:
    seen = {"n": Look((100e-9,), (1.0,)), "a": Look((500e-9,), (1.0,))}
    left = iter(seen[look] for look in looks)
    cores = CoreDistance(lambda: next(left))
    cores.look()
    begun: list[dict[str, object]] = []
    row = CountedRow("a", [], lambda document: begun.append(document) or {})
    (sample,) = launch_interleaved("made up", [row], 1, cores)["a"]
    assert (len(begun), sample["cores"]["apart"]) == (1, apart)


def run(collect: float, learn: float, **more: object) -> Sample:
    return {"rounds": [{"collect": collect, "learn": learn, "total": collect + learn}], **more}


def value_of(target: Target) -> float:
    assert target.estimate is not None
    return target.estimate.value


def test_a_round_at_its_bound_has_efficiency_one() -> None:
    collect, learn = 8.0, 0.25
    samples = {"serial": [run(collect, learn)] * 3}
    for mode in ("threads", "processes", "mpi"):
        for w in (1, 2, 4, 8, 16):
            samples[f"{mode}-{w}"] = [run(collect / w / 0.5, learn)] * 3
    targets = {target.what: target for target in wait.judge(samples, SETTING)}
    assert value_of(targets["wait, mpi, W=8: collecting efficiency"]) == pytest.approx(0.5)
    expected = (collect / 8 + learn) / (2 * collect / 8 + learn)
    assert value_of(targets["wait, mpi, W=8: round against its bound"]) == pytest.approx(expected)
    assert targets["wait, mpi, W=8: round against its bound"].verdict() == "missed"


def test_busy_workers_are_held_against_the_serial_codes_collecting() -> None:
    samples = {row.name: [run(2.0, 0.5) if row.name == "serial" else run(1.0, 0.9)] * 3 for row in busy.rows(SETTING)}
    assert [(value_of(target), target.verdict()) for target in busy.judge(samples, SETTING)] == [(2.0, "reached")] * 3


def test_a_pipelined_round_is_held_against_the_longer_phase() -> None:
    samples = {}
    for row in pipelined.rows(SETTING):
        sample = run(0.1, 0.2) if row.name.endswith("lock-step") else run(0.02, 0.2)
        last = {"total": 9.0, "collect": 9.0, "learn": 0.0}  # with nothing beside it
        samples[row.name] = [{**sample, "rounds": [*sample["rounds"], last]}] * 3
    targets = pipelined.judge(samples, SETTING)
    assert len(targets) == len(samples) / 2
    for target in targets:
        assert value_of(target) == pytest.approx(1.1)
        assert target.verdict() == "missed"


def test_free_actors_are_held_against_their_own_speed() -> None:
    samples = {row.name: [run(0.08, 0.02)] * 3 for row in free_running.rows(SETTING)}
    # A round of any number of actors in the time in which one alone collects its part of it, whatever it learns meanwhile.
    samples["a2c, threads, W=8"] = [run(0.05, 0.03)] * 3
    targets = {target.what: target for target in free_running.judge(samples, SETTING)}
    assert value_of(targets["free-running, a2c, threads, W=8: of the actors' own speed"]) == pytest.approx(1.0)
    assert value_of(targets["free-running, vtrace, processes, W=1: of the actors' own speed"]) == pytest.approx(0.8)


def test_split_ranks_are_held_against_what_the_all_reduce_leaves() -> None:
    # L = 0.2, U a = 100 * 0.5 ms = 0.05: at best 0.15.
    samples = {
        "serial": [run(0.0, 0.2, updates_per_round=100.0)] * 3,
        "threads": [run(0.0, 0.1)] * 3,
        "shards": [run(0.0, 0.125)] * 3,
        "mpi": [run(0.0, 0.3)] * 3,
        "all-reduce": [{"seconds": 5e-4}] * 3,
    }
    threads, shards, ranks = split_gradients.judge(samples, SETTING)
    assert value_of(threads) == pytest.approx(2.0)
    assert value_of(shards) == pytest.approx(1.6)
    assert value_of(ranks) == pytest.approx(0.5)


def test_updates_are_counted_in_the_counted_rounds_alone() -> None:
    record = {
        "seconds": {"rounds": [{}] * 10},
        "counts": {"updates": 300, "rounds": 10},
        "configuration": {"warmup_rounds": 1, "steps_per_round": 2048},
        **{part: {} for part in ("communication", "provenance", "machine")},
    }
    assert prl_row("serial", SETTING, "").keep(record)["updates_per_round"] == 30


def test_agreement_is_held_against_what_others_take_for_the_same_bytes() -> None:
    seconds = {row.name: 100e-6 for row in agreement.rows(SETTING)}
    seconds |= {"mpi_ring": 120e-6, "server/merge/mpi/ranks:2": 150e-6}
    targets = {t.what: t for t in agreement.judge({name: [{"seconds": s}] * 3 for name, s in seconds.items()}, SETTING)}
    ring = targets["all-reduce, MPI ranks, ring: over MPI_Allreduce"]
    server = targets["asynchronous server, an MPI rank: of what messages move"]
    assert (value_of(ring), ring.verdict()) == (pytest.approx(1.2), "missed")
    assert (value_of(server), server.verdict()) == (pytest.approx(2 / 3), "missed")
    assert sum(target.verdict() == "reached" for target in targets.values()) == len(targets) - 2


def test_only_moving_weights_and_trajectories_counts() -> None:
    parts = {
        "weights": {"transfer_seconds": 0.004, "waiting_seconds": 9.0},
        "trajectories": {"transfer_seconds": 0.002, "waiting_seconds": 9.0},
        "control": {"transfer_seconds": 9.0, "waiting_seconds": 9.0},
    }
    sample = run(0.1, 0.1, communication=parts)
    sample["rounds"] *= 2
    (target,) = communication.judge({"mpi": [sample] * 3}, SETTING)
    assert value_of(target) == pytest.approx(0.006 / 0.4)
    assert target.verdict() == "reached"


def test_the_better_peer_is_the_line() -> None:
    peer = {"versions": {"stable-baselines3": "2.9.0"}, "steps_per_round": 2048}
    samples = {
        "sb3-1": [{**peer, "round_seconds": [2.0, 2.0]}] * 3,
        "sb3-4": [{**peer, "round_seconds": [1.0, 1.0]}] * 3,
        "prl-1": [run(0.1, 0.1, steps_per_round=2048)] * 3,
        "prl-4": [run(0.05, 0.05, steps_per_round=2048)] * 3,
    }
    one, four = end_to_end.judge(samples, SETTING)
    assert value_of(one) == pytest.approx(5.0)
    assert value_of(four) == pytest.approx(10.0)


def test_the_better_peer_is_chosen_by_other_passes_than_those_that_judge() -> None:
    def peer(seconds: float) -> Sample:
        return {"versions": {"stable-baselines3": "2"}, "steps_per_round": 2048, "round_seconds": [seconds]}

    ours = [run(0.1, 0.1, steps_per_round=2048)] * 12
    lucky_at_first = [peer(0.5)] * 6 + [peer(2.0)] * 6
    samples = {"sb3-1": lucky_at_first, "sb3-4": [peer(2.0)] * 12, "prl-1": ours, "prl-4": ours}
    assert [value_of(target) for target in end_to_end.judge(samples, SETTING)] == pytest.approx([10.0, 10.0])


def test_a_speed_is_a_share_of_the_limit_of_its_own_pass() -> None:
    def of_pass(rate: float) -> list[Sample]:
        limit = {"name": "limit/multiply_add/real_time/threads:1", "real_time": 1.0, "time_unit": "us", "flop/s": rate}
        update = {"name": "ppo/update/sb3/flat/threads:1", "real_time": 4e9 / rate, "time_unit": "s", "work_flops": 3e9}
        return [{"results": [limit]}, {"results": [update]}]

    limits, updates = zip(*map(of_pass, (1e9, 2e9, 5e9)), strict=True)
    share, *others = speed.judge({"limit": list(limits), "update": list(updates)}, replace(SETTING, usable_cores=1))
    assert (share.estimate.low, share.estimate.high) == pytest.approx((0.75, 0.75))
    assert {target.verdict() for target in others} == {"not run"}


def test_a_row_of_repetitions_names_benchmarks_as_google_benchmark_does() -> None:
    row = repeated_row("row", SETTING, "limits/memory", ["limit/a/threads:1", "b/threads:2", "c/bytes:4"])
    (pattern,) = (word.removeprefix("--benchmark_filter=") for word in row.command if "filter" in word)
    for name in ("limit/a/real_time/threads:1", "b/threads:2/real_time", "c/bytes:4/manual_time", "c/bytes:4"):
        assert re.search(pattern, name)
    for name in ("limit/a/threads:16", "c/bytes:40", "x/b/threads:2"):
        assert not re.search(pattern, name)


def test_updates_are_those_of_the_counted_rounds() -> None:
    configuration = {"steps_per_round": 2048, "warmup_rounds": 3}
    record = {"configuration": configuration, "counts": {"updates": 60, "rounds": 6}, "seconds": {"rounds": []}}
    sample = prl_row("row", SETTING, "").keep({**record, "communication": {}, "provenance": {}, "machine": {}})
    assert sample["updates_per_round"] == 10


def test_the_fastest_repetition_is_a_rows_sample() -> None:
    results = [{"name": "a/real_time", "real_time": time, "time_unit": "us", "steps/s": 1 / time} for time in (4.0, 2.0, 8.0)]
    sample = repeated_row("row", SETTING, "a", ["a"]).keep({"benchmarks": results})
    assert sample == {"benchmarks": {"a": {"seconds": pytest.approx(2e-6), "rate": 0.5}}}


@pytest.mark.parametrize("row", [repeated_row("row", SETTING, "a", ["a"]), benchmark_row("row", SETTING, "a", "a")])
def test_a_failed_benchmark_is_no_fast_one(row: Row) -> None:
    failed = {"name": "a/real_time", "real_time": 0.0, "time_unit": "ns", "error_occurred": True, "error_message": "no cores"}
    with pytest.raises(BenchmarkError, match="^a: no cores$"):
        row.keep({"benchmarks": [failed]})


def made_up_group(judge: Callable[..., list[Target]]) -> SimpleNamespace:
    code = "import sys; open(sys.argv[1], 'w').write('{\"a\": 1}')"
    row = Row("row", [sys.executable, "-c", code, OUTPUT], lambda document: document)
    return SimpleNamespace(TITLE="made up", rows=lambda _: [row], judge=judge)


def test_samples_outlive_a_judge_that_fails(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def judge(*_: object) -> list[Target]:
        raise KeyError("threads:2")

    monkeypatch.setitem(speed_targets.GROUPS, "made up", made_up_group(judge))
    with pytest.raises(KeyError):
        speed_targets.measure("made up", SETTING, 1, BUILD, tmp_path)
    document = json.loads((tmp_path / "targets_made up.json").read_text())
    assert document["samples"]["row"][0]["a"] == 1
    assert (document["build"], document["machine"]) == (BUILD.build, BUILD.machine)


def test_a_quick_run_leaves_the_samples_of_the_long_one(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(speed_targets.GROUPS, "short", made_up_group(lambda *_: []))
    monkeypatch.setattr(speed_targets, "describe_build", lambda _: BUILD)
    for options, files in (([], ["targets_short.json"]), (["--quick"], ["quick/targets_short.json", "targets_short.json"])):
        monkeypatch.setattr(sys, "argv", ["targets", "--only", "short", "--passes", "1", "--output", str(tmp_path), *options])
        assert speed_targets.main() == 0
        assert sorted(str(file.relative_to(tmp_path)) for file in tmp_path.rglob("*.json")) == files
    assert json.loads((tmp_path / "targets_short.json").read_text())["quick"] is False


def test_a_launch_that_fails_is_named_and_is_the_exit_status(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    row = Row("row", [sys.executable, "-c", "raise SystemExit('no such thing')"], dict)
    monkeypatch.setitem(speed_targets.GROUPS, "made up", SimpleNamespace(TITLE="made up", rows=lambda _: [row]))
    monkeypatch.setattr(speed_targets, "describe_build", lambda _: BUILD)
    monkeypatch.setattr(sys, "argv", ["speed_targets", "--only", "made up", "--output", str(tmp_path)])
    assert speed_targets.main() == 1
    assert capsys.readouterr().err == "targets: failed: made up: row: no such thing (exit status 1)\n"
