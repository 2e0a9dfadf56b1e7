"""Stepping, acting, learning, whole rounds and messages as shares of the limits that are measured in the same pass.

  share = least time that the work can take here (benchmarks/limits/bounds.py) / time that it took

The limit of MPI rows is the library's own time for the same bytes.
"""

from __future__ import annotations

from statistics import fmean

from benchmarks.limits.bounds import measured_seconds, share_of_limit
from benchmarks.limits.document import samples_of
from benchmarks.limits.rates import Rates
from benchmarks.programs import Benchmark
from benchmarks.table import short_name, time_text
from benchmarks.targets.rows import Row, Samples, repeated_row, results_of
from benchmarks.targets.setting import Setting
from benchmarks.targets.target import Target
from prl.measuring.estimates import speedup

TITLE = "shares of the machine's limits"
# By program; names of limits are regular expressions.
LIMITS = {
    "limits/multiply_add": ["limit/multiply_add.*"],
    "limits/bare_stepping": ["limit/stepping/(CartPole|Pendulum)-v1/environments:(256|1024)/threads:1"],
    "limits/memory": ["limit/memory/(read|change)/bytes:(65536|524288)/threads:1", "limit/memory/crossing.*"],
    "limits/hand_over": ["limit/hand_over/spinning.*"],
    "limits/message_passing": [
        f"limit/mpi/{name}/ranks:2"
        for name in ("round_trip/bytes:0", "round_trip/bytes:540000", "broadcast/bytes:540000", "broadcast_huge_pages/bytes:540000", "new_message/bytes:540000")
    ],
}
ON_ONE_CORE = {
    "environment_stepping": [
        f"environment/step/{name}/float/environments:{count}" for name in ("CartPole-v1", "Pendulum-v1") for count in (1, 64, 256, 1024)
    ],
    "policy_inference": [f"policy/forward/d4/kernel/batch:{rows}" for rows in (1, 4, 16, 64)],
    "ppo_update": ["ppo/update/sb3/flat/threads:1"],
    "round_update": ["sac/update/zoo", "trpo/update/zoo", "mappo/update/tuned"],
    "training_round": ["ppo/end_to_end/sb3/environments:4/cores:1", "ppo/end_to_end/fast/environments:16/cores:1"],
}
ON_TWO_CORES = {
    "ppo_update": ["ppo/update/sb3/flat/threads:2"],
    "training_round": ["ppo/end_to_end/sb3/environments:4/cores:2", "ppo/end_to_end/fast/environments:16/cores:2"],
    "transport": [f"transport/stream/processes/bytes:{size}" for size in (1024, 16384, 262144)],
    "schedule": ["schedule/publish", "schedule/version/processes", "schedule/version_in_place/processes"],
    "collection": [f"collection/weights/{name}/workers:2" for name in ("new/processes", "new/mpi", "new/mpi_hosts", "unchanged/mpi_hosts")],
    "agreement": [f"agreement/all_reduce/{name}/members:2" for name in ("processes", "mpi", "mpi_shared_memory")],
}


def rows(setting: Setting) -> list[Row]:
    return rows_of_programs(setting, LIMITS, ON_ONE_CORE, ON_TWO_CORES if setting.usable_cores >= 2 else {})


def rows_of_programs(setting: Setting, *groups: dict[str, list[str]]) -> list[Row]:
    """One a program, and one a benchmark of MPI ranks."""
    launches: dict[str, tuple[str, list[str]]] = {}
    for group in groups:
        for program, name in ((program, name) for program, names in group.items() for name in names):
            alone = Benchmark(setting.benchmark_programs / program, name).ranks > 0
            launches.setdefault(name if alone else program, (program, []))[1].append(name)
    return [
        Row(row, repeated_row(row, setting, program, names).command, lambda document: {"results": results_of(document)})
        for row, (program, names) in launches.items()
    ]


def judge(samples: Samples, setting: Setting) -> list[Target]:
    shares: dict[str, list[tuple[float, float]]] = {}
    for of_pass in zip(*samples.values(), strict=True):
        results = [result for sample in of_pass for result in sample["results"]]
        rates = Rates(samples_of(results))
        for result in results:
            if (share := share_of_limit(result, rates)) is not None:
                shares.setdefault(short_name(result["name"]), []).append((share, measured_seconds(result)))
    targets = [
        Target(name, speedup([share for share, _ in taken], [1.0] * len(taken)), None, remark=time_text(fmean(s for _, s in taken)))
        for name, taken in shares.items()
    ]
    missing = [name for names in ON_TWO_CORES.values() for name in names if name not in shares]
    return targets + [Target(name, None, None, remark=f"needs 2 cores, {setting.usable_cores} usable") for name in missing]
