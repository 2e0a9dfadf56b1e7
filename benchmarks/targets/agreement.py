"""Agreeing on 135,000 floats between two members that share memory, by what others take for the same bytes.

  all-reduce             seconds over those of MPI_Allreduce                  at most 1.1
  asynchronous server    seconds of the same bytes by messages, over a merge  at least 0.8

The suite's all-reduce is measured in its forms over MPI's point-to-point messages and in memory that ranks or forked
processes share. A merge moves the parameters out and back: in shared memory it is held against the suite's messages
there, of a rank that serves against MPI's.
"""

from __future__ import annotations

from benchmarks.targets.rows import Row, Samples, benchmark_row
from benchmarks.targets.setting import Setting
from benchmarks.targets.target import Target
from plots.render.formats import number
from prl.measuring.estimates import speedup

TITLE = "synchronisation of two workers"
ALL_REDUCE_LINE = 1.1
SERVER_LINE = 0.8
_MEMBERS = 2
_LIBRARY = "mpi_library"
_ALL_REDUCES = {
    "mpi": "MPI ranks, direct",
    "mpi_ring": "MPI ranks, ring",
    "mpi_halving_doubling": "MPI ranks, halving and doubling",
    "mpi_shared_memory": "MPI ranks, shared memory",
    "processes": "processes",
}
# A merge and what moves the same bytes.
_SERVERS = {
    "threads": ("server/merge/real_time/threads:2", "server/exchange/real_time/threads:2"),
    "an MPI rank": ("server/merge/mpi/ranks:2", "server/messages/mpi/ranks:2"),
}


def rows(setting: Setting) -> list[Row]:
    made = [
        benchmark_row(kind, setting, "agreement", f"agreement/all_reduce/{kind}/members:{_MEMBERS}")
        for kind in (_LIBRARY, *_ALL_REDUCES)
    ]
    return made + [benchmark_row(name, setting, "parameter_server", name) for both in _SERVERS.values() for name in both]


def _seconds(samples: Samples, row: str) -> list[float]:
    return [float(sample["seconds"]) for sample in samples[row]]


def _microseconds(seconds: list[float]) -> str:
    return f"{number(1e6 * sum(seconds) / len(seconds))} us"


def judge(samples: Samples, setting: Setting) -> list[Target]:
    targets = []
    reason = "" if setting.usable_cores >= _MEMBERS else f"needs {_MEMBERS} cores, {setting.usable_cores} usable"
    library = _seconds(samples, _LIBRARY)
    for kind, name in _ALL_REDUCES.items():
        own = _seconds(samples, kind)
        remark = reason or f"{_microseconds(own)} over {_microseconds(library)}"
        estimate = None if reason else speedup(own, library)
        targets.append(Target(f"all-reduce, {name}: over MPI_Allreduce", estimate, ALL_REDUCE_LINE, True, remark))
    for name, (merge, messages) in _SERVERS.items():
        own, bound = _seconds(samples, merge), _seconds(samples, messages)
        remark = reason or f"{_microseconds(bound)} over {_microseconds(own)}"
        estimate = None if reason else speedup(bound, own)
        targets.append(Target(f"asynchronous server, {name}: of what messages move", estimate, SERVER_LINE, remark=remark))
    return targets
