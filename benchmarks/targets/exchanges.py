"""All-reduce in shared memory and new weights by MPI, as shares of their limits.

These are two rows of speed.py. With only the limits that they need, many passes fit into a minute.
"""

from __future__ import annotations

from dataclasses import replace

from benchmarks.targets import speed
from benchmarks.targets.rows import Row, Samples
from benchmarks.targets.setting import Setting
from benchmarks.targets.target import Target

TITLE = "exchanges of gradients and weights"
_GOAL = 0.5
_LIMITS = {
    "limits/memory": ["limit/memory/(read|change)/bytes:524288/threads:1"],
    "limits/hand_over": speed.LIMITS["limits/hand_over"],
    "limits/message_passing": [
        "limit/mpi/round_trip/bytes:0/ranks:2",
        "limit/mpi/round_trip/bytes:540000/ranks:2",
        "limit/mpi/broadcast_huge_pages/bytes:540000/ranks:2",
        "limit/mpi/new_message/bytes:540000/ranks:2",
    ],
}
_BENCHMARKS = {
    "agreement": ["agreement/all_reduce/processes/members:2"],
    "collection": ["collection/weights/new/mpi/workers:2"],
}


def rows(setting: Setting) -> list[Row]:
    return speed.rows_of_programs(setting, _LIMITS, _BENCHMARKS if setting.usable_cores >= 2 else {})


def judge(samples: Samples, setting: Setting) -> list[Target]:
    shares = speed.judge(samples, setting)
    return [replace(share, line=_GOAL) for share in shares if [share.what] in _BENCHMARKS.values()]
