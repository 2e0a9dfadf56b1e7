"""The speeds that the first release asked of one fast machine. Nothing is judged by them; programs may import them."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

__all__ = ["ASKED", "CROSSING", "FLOPS", "LINE", "TWO_CORES_FLOPS", "TWO_CORES_LINE", "Asked", "Rate"]

LINE = 1.0
TWO_CORES_LINE = 0.95  # 1.9 times where the second core does as much as the first


@dataclass(frozen=True)
class Rate:
    program: str
    benchmark: str
    there: float  # the rate per second on that machine


@dataclass(frozen=True)
class Asked:
    program: str
    benchmark: str
    seconds: float  # per iteration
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
    # This is 27 GB/s, twice that machine's rate between cores, since the receiver's caches still have the bytes.
    Asked("collection", "collection/weights/unchanged/mpi_hosts/workers:2", 20e-6, CROSSING, cores=2),
    Asked("agreement", "agreement/all_reduce/processes/members:2", 105e-6, CROSSING, cores=2),
    Asked("agreement", "agreement/all_reduce/mpi/members:2", 105e-6, CROSSING, cores=2),
    Asked("agreement", "agreement/all_reduce/mpi_shared_memory/members:2", 105e-6, CROSSING, cores=2),
    Asked("limits/message_passing", "limit/mpi/round_trip/bytes:540000/ranks:2", 2 * 50e-6, CROSSING, cores=2),
    Asked("limits/message_passing", "limit/mpi/broadcast/bytes:540000/ranks:2", 20e-6, CROSSING, cores=2),
)
