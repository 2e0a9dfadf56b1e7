"""Speeds that were asked of a fast machine, at the rates of this one:

  times the speed asked = (seconds asked * rate there) / (seconds here * rate here)      at least 1

There, a core makes 244 billion operations a second by multiply-adds from registers, and 14 billion bytes a second reach
another core. Both rates are measured here in every pass: computing is held against the first, moving data against the
second. Two threads that step environments are held against one, and against what a second core adds here:

  share of two cores = (seconds by one thread / seconds by two) / (rate of two cores / rate of one)      at least 0.95
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from benchmarks.programs import Benchmark
from benchmarks.table import time_text
from benchmarks.targets.rows import Row, Samples, by_benchmark, repeated_row
from benchmarks.targets.setting import Setting
from benchmarks.targets.target import Target
from prl.statistics import paired_ratio

TITLE = "speeds at equal rates of the machine"
LINE = 1.0
TWO_CORES_LINE = 0.95  # 1.9 times where the second core does as much as the first


@dataclass(frozen=True)
class Rate:
    program: str
    benchmark: str
    there: float  # a second


@dataclass(frozen=True)
class Asked:
    program: str
    benchmark: str
    seconds: float  # an iteration
    rate: Rate
    cores: int = 1


FLOPS = Rate("limits/multiply_add", "limit/multiply_add/threads:1", 244e9)
TWO_CORES_FLOPS = "limit/multiply_add/threads:2"
CROSSING = Rate("limits/memory", "limit/memory/crossing/bytes:131072", 14e9)
_STEPPING = "environment_stepping"
_ENVIRONMENTS = ("CartPole-v1", "Pendulum-v1")


def _steps(environment: str) -> Iterable[Asked]:
    for count, steps_per_second in ((1, 4e7), (64, 6e8), (256, 6e8), (1024, 6e8)):
        name = f"environment/step/{environment}/float/environments:{count}"
        yield Asked(_STEPPING, name, count / steps_per_second, FLOPS)


ASKED = (
    *(asked for environment in _ENVIRONMENTS for asked in _steps(environment)),
    Asked("policy_inference", "policy/forward/d4/kernel/batch:1", 2.5e-6, FLOPS),
    Asked("policy_inference", "policy/forward/d4/kernel/batch:4", 4.5e-6, FLOPS),
    Asked("policy_inference", "policy/forward/d4/kernel/batch:16", 15e-6, FLOPS),
    Asked("policy_inference", "policy/forward/d4/kernel/batch:64", 56e-6, FLOPS),
    Asked("ppo_update", "ppo/update/sb3/flat/threads:1", 140e-3, FLOPS),
    Asked("ppo_update", "ppo/update/sb3/flat/threads:2", 78e-3, FLOPS, cores=2),
    Asked("training_round", "ppo/end_to_end/sb3/environments:4/cores:1", 2048 / 13_000, FLOPS),
    Asked("training_round", "ppo/end_to_end/sb3/environments:4/cores:2", 2048 / 23_000, FLOPS, cores=2),
    Asked("training_round", "ppo/end_to_end/fast/environments:16/cores:1", 4096 / 750_000, FLOPS),
    Asked("training_round", "ppo/end_to_end/fast/environments:16/cores:2", 4096 / 1_300_000, FLOPS, cores=2),
    Asked("transport", "transport/stream/processes/bytes:1024", 64 * 0.3e-6, CROSSING, cores=2),
    Asked("transport", "transport/stream/processes/bytes:16384", 64 * 16_384 / 10e9, CROSSING, cores=2),
    Asked("transport", "transport/stream/processes/bytes:262144", 64 * 262_144 / 10e9, CROSSING, cores=2),
    Asked("schedule", "schedule/publish", 35e-6, CROSSING, cores=2),
    Asked("schedule", "schedule/version/processes", 35e-6, CROSSING, cores=2),
    Asked("schedule", "schedule/version_in_place/processes", 35e-6, CROSSING, cores=2),
    Asked("collection", "collection/weights/new/processes/workers:2", 35e-6, CROSSING, cores=2),
    Asked("collection", "collection/weights/new/mpi/workers:2", 50e-6, CROSSING, cores=2),
    Asked("collection", "collection/weights/new/mpi_hosts/workers:2", 50e-6, CROSSING, cores=2),
    # 27 GB/s, twice of what crosses there: a broadcast of bytes that the receiver's caches still have.
    Asked("collection", "collection/weights/unchanged/mpi_hosts/workers:2", 20e-6, CROSSING, cores=2),
    Asked("agreement", "agreement/all_reduce/processes/members:2", 105e-6, CROSSING, cores=2),
    Asked("agreement", "agreement/all_reduce/mpi/members:2", 105e-6, CROSSING, cores=2),
    Asked("agreement", "agreement/all_reduce/mpi_shared_memory/members:2", 105e-6, CROSSING, cores=2),
    Asked("limits/message_passing", "limit/mpi/round_trip/bytes:540000/ranks:2", 2 * 50e-6, CROSSING, cores=2),
    Asked("limits/message_passing", "limit/mpi/broadcast/bytes:540000/ranks:2", 20e-6, CROSSING, cores=2),
)


def _segment(environment: str, threads: int) -> str:
    return f"environment/segment/{environment}/steps:32/environments:1024/threads:{threads}"


def rows(setting: Setting) -> list[Row]:
    """One a program, and one a benchmark of MPI ranks, since MPI starts once in a process."""
    benchmarks = [(each.program, each.benchmark) for each in (FLOPS, CROSSING, *ASKED)]
    benchmarks += [(_STEPPING, _segment(environment, threads)) for environment in _ENVIRONMENTS for threads in (1, 2)]
    benchmarks.append((FLOPS.program, TWO_CORES_FLOPS))
    launches: dict[str, tuple[str, list[str]]] = {}
    for program, name in benchmarks:
        alone = Benchmark(setting.benchmark_programs / program, name).ranks > 0
        launches.setdefault(name if alone else program, (program, []))[1].append(name)
    return [repeated_row(row, setting, program, names) for row, (program, names) in launches.items()]


def _mean_text(seconds: Sequence[float]) -> str:
    return time_text(sum(seconds) / len(seconds))


def _share_of_two_cores(
    what: str, one: Sequence[float], two: Sequence[float], rate_of_one: Sequence[float], rate_of_two: Sequence[float]
) -> Target:
    share = paired_ratio(
        [seconds * rate for seconds, rate in zip(one, rate_of_one, strict=True)],
        [seconds * rate for seconds, rate in zip(two, rate_of_two, strict=True)],
    )
    steps, flops = sum(one) / sum(two), sum(rate_of_two) / sum(rate_of_one)
    remark = f"{steps:.2f} times as fast; two cores multiply and add {flops:.2f} times as fast"
    return Target(what, share, TWO_CORES_LINE, remark=remark)


def judge(samples: Samples, setting: Setting) -> list[Target]:
    seconds, rates = by_benchmark(samples, "seconds"), by_benchmark(samples, "rate")
    needs_more = f"needs 2 cores, {setting.usable_cores} usable"
    targets = []
    for asked in ASKED:
        if setting.usable_cores < asked.cores:
            targets.append(Target(asked.benchmark, None, LINE, remark=needs_more))
            continue
        here = seconds[asked.benchmark]
        due = [asked.seconds * asked.rate.there / rate for rate in rates[asked.rate.benchmark]]
        remark = f"{_mean_text(here)}, due {_mean_text(due)} ({time_text(asked.seconds)} there)"
        targets.append(Target(asked.benchmark, paired_ratio(due, here), LINE, remark=remark))
    for environment in _ENVIRONMENTS:
        what = f"{_segment(environment, 2)} over one"
        if setting.usable_cores < 2:
            targets.append(Target(what, None, TWO_CORES_LINE, remark=needs_more))
        else:
            one, two = (seconds[_segment(environment, threads)] for threads in (1, 2))
            targets.append(_share_of_two_cores(what, one, two, rates[FLOPS.benchmark], rates[TWO_CORES_FLOPS]))
    return targets
