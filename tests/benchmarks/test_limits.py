"""Bounds and shares: closed forms by hand, the work that the programs say they have, and whose limits count."""

from __future__ import annotations

import os
import sys
from pathlib import Path
from typing import Any

import pytest

from benchmarks.limits import __main__ as limits
from prl.bench import passes
from prl.bench.limits.bounds import rule_of, share_of_limit
from prl.bench.limits.document import Limits, Sample, machine_of, read_limits, samples_of
from prl.bench.limits.rates import Rates
from prl.bench.limits.shares import Shares
from prl.bench.programs import Benchmark, find_benchmarks, run_launch
from prl.launcher import BenchmarkError
from benchmarks.regress.building import Side
from benchmarks.regress.check import describe
from benchmarks.regress.revisions import ROOT
from prl.bench.results import short_name
from prl.study.machine.build import describe_build

BUILD = Path(os.environ.get("PRL_BUILD_DIR", ROOT / "build")).resolve()
MACHINE = {"cpu": "A", "usable_cores": 2, "instruction_set": "avx2", "caches": {"l2_bytes": 524288, "l3_bytes": 2**25}}


def rate(unit: str, *values: float) -> Sample:
    return Sample([1.0] * len(values), values, unit)


# The second core makes neither memory nor registers twice as fast.
RATES = Rates(
    {
        "limit/multiply_add/threads:1": rate("flops/s", 90e9, 100e9, 95e9),
        "limit/multiply_add/threads:2": rate("flops/s", 160e9),
        "limit/memory/read/bytes:8192/threads:1": rate("bytes/s", 200e9),
        "limit/memory/read/bytes:65536/threads:1": rate("bytes/s", 50e9),
        "limit/memory/change/bytes:8192/threads:1": rate("bytes/s", 100e9),
        "limit/memory/change/bytes:65536/threads:1": rate("bytes/s", 20e9),
        "limit/memory/change/bytes:65536/threads:2": rate("bytes/s", 30e9),
        "limit/memory/lines/bytes:8192/threads:1": rate("lines/s", 1e9),
        "limit/memory/lines/bytes:65536/threads:1": rate("lines/s", 1e9),
        "limit/memory/crossing/bytes:4096": rate("bytes/s", 4e9),
        "limit/memory/crossing/bytes:131072": rate("bytes/s", 5e9),
        "limit/hand_over/spinning/threads": Sample([40e-9, *[200e-9] * 10]),  # once on one core
        "limit/hand_over/sleeping/threads": Sample([50e-6]),
        "limit/mpi/round_trip/bytes:0/ranks:2": Sample([800e-9]),
        "limit/mpi/round_trip/bytes:4194304/ranks:2": rate("bytes/s", 6e9),
        "limit/mpi/broadcast/bytes:540000/ranks:2": rate("bytes/s", 8e9),
        "limit/stepping/CartPole-v1/environments:256/threads:1": rate("steps/s", 2e9),
    }
)


def result(name: str, microseconds: float = 1.0, **work: float) -> dict[str, Any]:
    counters = {f"work_{part}": value for part, value in work.items()}
    return {"name": name, "real_time": microseconds, "time_unit": "us", **counters}


@pytest.mark.parametrize(
    ("measured", "share"),
    [
        # 50,000 flops at 100 Gflop/s, the best repetition, take 0.5 us.
        (result("policy/forward/d4/kernel/batch:1", flops=50e3, read_bytes=8192, span_bytes=8192), 0.5),
        # 40,000 bytes at 50 GB/s take 0.8 us, longer than 10,000 flops.
        (result("policy/forward/d4/kernel/batch:1", flops=10e3, read_bytes=40e3, span_bytes=70e3), 0.8),
        # Two threads have 80 Gflop/s each.
        (result("ppo/update/sb3/flat/threads:2", flops=40e3, cores=2), 0.5),
        # 6,000 bytes changed at 20 GB/s, while all are read at 50 GB/s; on two cores changed at 15 GB/s each.
        (result("step/own/adam", read_bytes=11e3, written_bytes=6e3, span_bytes=1e6), 0.3),
        (result("step/own/adam", read_bytes=20e3, written_bytes=6e3, span_bytes=1e6), 0.4),
        (result("step/shared/adam/threads:2", read_bytes=6e3, written_bytes=6e3, span_bytes=1e6, cores=2), 0.4),
        # There and back in 0.2 us, and 4,000 bytes at 5 GB/s; over MPI 0.8 us and 1,600 bytes at 8 GB/s.
        (result("transport/round_trip/threads/bytes:2000", 2.0, hand_overs=2, crossing_bytes=4000), 0.5),
        (result("transport/round_trip/mpi/bytes:800/ranks:2", 2.0, hand_overs=2, crossing_bytes=1600), 0.5),
        (result("ppo/round/threads/workers:4/wait:100us", 2.0, flops=100e3, waiting_seconds=0.8e-6), 0.9),
        (result("ppo/round/threads_free/workers:4/wait:100us", 2.0, flops=100e3, overlapped_waiting_seconds=1.2e-6), 0.6),
        # 50 lines in random order at 1 G/s; in a near cache those of 200 GB/s in order.
        (result("tabular/update/plain/states:100000", random_lines=50, span_bytes=65536), 0.05),
        (result("tabular/update/plain/states:16", random_lines=50, span_bytes=512), 0.016),
        # 1,000 of 2,000 steps that a microsecond has room for; a register holds half as many doubles.
        (result("environment/step/CartPole-v1/float/environments:1") | {"steps/s": 1e9}, 0.5),
        (result("environment/step/CartPole-v1/double/environments:1") | {"steps/s": 0.5e9}, 0.5),
        (result("environment/observed/CartPole-v1/double/environments:16/real_time") | {"steps/s": 0.5e9}, 0.5),
        (result("environment/segment/CartPole-v1/steps:32/environments:64/threads:2/real_time") | {"steps/s": 1e9}, 0.25),
    ],
)
def test_a_share_is_work_over_rate_over_time(measured: dict[str, Any], share: float) -> None:
    assert share_of_limit(measured, RATES) == pytest.approx(share)


def test_what_failed_has_no_share() -> None:
    assert share_of_limit(result("step/own/adam") | {"error_occurred": True}, RATES) is None


def test_a_rate_that_was_not_measured_is_named() -> None:
    with pytest.raises(BenchmarkError, match="lack limit/multiply_add: `make limits`"):
        Rates({}).flops()


@pytest.fixture(scope="module")
def benchmarks() -> list[Benchmark]:
    return find_benchmarks(BUILD / "benchmarks")


def test_every_family_has_a_limit(benchmarks: list[Benchmark]) -> None:
    undecided = [short_name(b.name) for b in benchmarks if rule_of(short_name(b.name)) is None]
    assert not undecided, "decide on a rule for these in python/prl/bench/limits/bounds.py"


# By hand, from the layers of each network: Pendulum has 3 inputs and 1 output, CartPole 4 and 2.
WEIGHTS_D4 = 3 * 256 + 256 * 256 + 256 + 256  # one trunk, two heads
WEIGHTS_TUNED = 2 * (3 * 64 + 64 * 64 + 64)  # two networks
FIRST_TUNED = 2 * 3 * 64


@pytest.mark.parametrize(
    ("name", "work"),
    [
        (
            "policy/forward/d4/kernel/batch:4",
            {"flops": 4 * 2 * WEIGHTS_D4, "read_bytes": 4 * (WEIGHTS_D4 + 256 + 256 + 1 + 1 + 1)},
        ),
        # 10 epochs of 2,048 samples; backwards no derivative of the observations.
        ("ppo/update/tuned/flat/threads:1", {"flops": 10 * 2048 * (6 * WEIGHTS_TUNED - 2 * FIRST_TUNED), "cores": 1}),
        ("returns/gae/128", {"read_bytes": 128 * 9, "written_bytes": 128 * 8}),
        # Google Benchmark's threads share the iterations.
        ("step/pull/threads:2", {"read_bytes": 135000 * 4 / 2, "written_bytes": 135000 * 4 / 2}),
        # Members don't: the first one serves the three others.
        ("meeting/server/threads/members:4", {"crossing_bytes": 3 * 135000 * 4, "hand_overs": 1}),
    ],
)
def test_programs_say_their_work(benchmarks: list[Benchmark], name: str, work: dict[str, float]) -> None:
    (benchmark,) = (b for b in benchmarks if short_name(b.name) == name)
    (measured,) = run_launch([benchmark], ["--benchmark_min_time=0.001"], 60)["benchmarks"]
    assert {part: measured[f"work_{part}"] for part in work} == pytest.approx(work)


TABLE_BYTES = 1024 * 8 * 8
UPDATES = 262_144
MEETINGS = UPDATES // 64  # of any worker


@pytest.mark.parametrize(
    ("agreement", "moved_bytes"),
    [
        # Two workers meet at the same time: both tables to the neighbour; one to the server and the mean back.
        ("gossip", MEETINGS / 2 * 2 * TABLE_BYTES),
        ("gossip_free", MEETINGS * 2 * TABLE_BYTES),
        ("server", MEETINGS / 2 * 2 * TABLE_BYTES),
        ("server_free", MEETINGS * 2 * TABLE_BYTES),
        ("experience", UPDATES / 2 * 24),
        ("gradients_free", UPDATES * 16 + MEETINGS * TABLE_BYTES),
    ],
)
def test_agreements_of_tables_move_what_their_forms_say(
    benchmarks: list[Benchmark], agreement: str, moved_bytes: float
) -> None:
    (benchmark,) = (b for b in benchmarks if short_name(b.name) == f"tabular/{agreement}/threads/workers:2")
    (measured,) = run_launch([benchmark], ["--benchmark_min_time=0.001"], 60)["benchmarks"]
    assert measured["bytes"] == moved_bytes


def test_repetitions_of_a_limit_are_kept_apart_from_their_mean() -> None:
    line = {"name": "limit/x/real_time", "time_unit": "ns", "run_type": "iteration"}
    mean = {"name": "limit/x_mean", "time_unit": "ns", "run_type": "aggregate", "real_time": 1.5, "flops/s": 15.0}
    found = samples_of([line | {"real_time": 1.0, "flops/s": 10.0}, line | {"real_time": 2.0, "flops/s": 20.0}, mean])
    assert found == {"limit/x": Sample([1e-9, 2e-9], [10.0, 20.0], "flops/s")}


def test_limits_of_another_machine_are_refused(tmp_path: Path) -> None:
    file = tmp_path / "limits.json"
    with pytest.raises(BenchmarkError, match=r"limits.json is missing: `make limits`"):
        read_limits(file, MACHINE)
    Limits(MACHINE, {}, False, {"limit/x": rate("flops/s", 1.0)}).write(file)
    assert read_limits(file, MACHINE).samples == {"limit/x": Sample([1.0], [1.0], "flops/s")}
    with pytest.raises(BenchmarkError, match=r"another machine \(A, avx2, 2 cores, .*; this is A, avx2, 4 cores, "):
        read_limits(file, MACHINE | {"usable_cores": 4})
    with pytest.raises(BenchmarkError, match="this is A, avx2, 2 cores, caches of 1024 KiB"):
        read_limits(file, MACHINE | {"caches": {"l2_bytes": 2**20}})
    file.write_text('{"kind": "limits", "schema_version": 1}')
    with pytest.raises(BenchmarkError, match="can't be read"):
        read_limits(file, MACHINE)


def test_this_machine_is_known_by_its_caches_too() -> None:
    machine = machine_of(BUILD)
    assert machine["caches"] == describe_build(BUILD / "prl").machine["caches"]
    assert describe(Side("head", "c", ROOT, BUILD))["machine"] == machine


def test_what_a_filter_leaves_out_keeps_the_build_that_measured_it(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    everything = [Benchmark(tmp_path / "memory", f"limit/{name}") for name in "ab"]
    monkeypatch.setattr(limits, "find_benchmarks", lambda _: everything)
    monkeypatch.setattr(limits, "machine_of", lambda _: MACHINE)
    for commit, pattern in (("old", "."), ("new", "limit/b")):
        monkeypatch.setattr(passes, "run_launch", lambda launch, *_, commit=commit: {
            "context": {"commit": commit}, "benchmarks": [result(benchmark.name) for benchmark in launch]})  # fmt: skip
        monkeypatch.setattr(sys, "argv", ["limits", "--filter", pattern, "--output", str(tmp_path / "limits.json")])
        assert limits.main() == 0
    written = read_limits(tmp_path / "limits.json", MACHINE)
    assert {name: build["commit"] for name, build in written.provenance.items()} == {"limit/a": "old", "limit/b": "new"}
    assert set(written.samples) == {"limit/a", "limit/b"}


def test_shares_are_added_where_the_machine_is_known(tmp_path: Path) -> None:
    file = tmp_path / "limits.json"
    Limits(machine_of(BUILD), {}, False, {"limit/multiply_add/threads:1": rate("flops/s", 1e9)}).write(file)
    known = result("policy/forward/d4/kernel/batch:1", flops=500)
    shares = Shares(BUILD, file)
    shares.add_to([known])
    assert (known["share_of_limit"], shares.why_not, shares.were_disturbed, shares.above) == (0.5, "", False, [])
    shares.add_to([result("policy/forward/d4/kernel/batch:4", flops=5000)] * 2)
    assert shares.above == ["policy/forward/d4/kernel/batch:4"]

    Limits(machine_of(BUILD), {}, True, {"limit/multiply_add/threads:1": rate("flops/s", 1e9)}).write(file)
    assert Shares(BUILD, file).were_disturbed

    Limits(MACHINE, {}, False, {}).write(file)
    unknown = result("policy/forward/d4/kernel/batch:1", flops=500)
    shares = Shares(BUILD, file)
    shares.add_to([unknown])
    assert "share_of_limit" not in unknown
    assert "another machine" in shares.why_not


def test_new_weights_are_compared_with_a_new_message_where_that_was_measured() -> None:
    samples = {
        "limit/mpi/round_trip/bytes:540000/ranks:2": rate("bytes/s", 6e9),
        "limit/mpi/broadcast/bytes:540000/ranks:2": rate("bytes/s", 8e9),
    }
    weights = result("collection/weights/new/mpi/workers:2", 100.0, crossing_bytes=200e3)
    assert share_of_limit(weights, Rates(samples)) == pytest.approx(0.25)
    samples["limit/mpi/new_message/bytes:540000/ranks:2"] = rate("bytes/s", 4e9)
    assert share_of_limit(weights, Rates(samples)) == pytest.approx(0.5)
