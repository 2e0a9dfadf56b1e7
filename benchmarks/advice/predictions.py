"""The speedups that `--cores` and `--hosts` predict, against measured ones.

Criterion. An error is |predicted / measured - 1|, where the measured speedup is the median of seven pairs with the
serial run. The goal is a median of 15 % over all modes. The workload is always profiled on one core.

    one core predicting two   the modes then run on two
    blocking workers          CPU-bound steps on 16 cores are predicted, and workers that sleep as long stand in
    two hosts                 two network namespaces with a core each and a limited link, as in the study `hosts`
"""

from __future__ import annotations

import os
import statistics
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from experiments.hosts.link import parse_bandwidth
from prl.advice import workload as workloads
from prl.advice.candidates import SERIAL, Candidate
from prl.advice.model import Machine, speedup
from prl.advice.problem import Budget, Problem
from prl.errors import Error
from prl.launcher import OUTPUT, run_for_document
from prl.measuring import estimates
from prl.measuring.series import in_turns
from prl.modes import ALL_REDUCE, PIPELINED
from prl.records import Record
from prl.study.machine.core_order import cpus_of_separate_cores

_PAIRS = 7
_TWO, _BLOCKING, _HOSTS = "one core predicting two", "blocking workers", "two hosts"
_MODES = {
    _TWO: [Candidate("threads", 2), Candidate("threads", 2, ALL_REDUCE), Candidate("processes", 2, PIPELINED)],
    _BLOCKING: [Candidate("threads", 4), Candidate("processes", 8), Candidate("threads", 16)],
    _HOSTS: [Candidate("mpi", 2), Candidate("mpi", 2, ALL_REDUCE)],
}
# Each workload has its kind, its options, and the bandwidth between the two hosts.
WORKLOADS = (
    (_TWO, "--env Hopper-v5 --preset fast", ""),
    (_TWO, "--env Pendulum-v1 --preset d4", ""),
    (_TWO, "--env gym:Acrobot-v1 --preset cleanrl --envs 8", ""),
    (_TWO, "--algorithm sac --env Pendulum-v1 --preset fast --step-cost busy:100us", ""),
    (_BLOCKING, "--env Acrobot-v1 --preset cleanrl --envs 16 --step-cost busy:1ms", ""),
    (_BLOCKING, "--algorithm a2c --env CartPole-v1 --preset tuned --step-cost busy:1ms:lognormal:1", ""),
    (_BLOCKING, "--env Pendulum-v1 --preset d4 --steps-per-round 512 --step-cost busy:500us", ""),
    (_HOSTS, "--env Pendulum-v1 --preset d4 --steps-per-round 512", "1gbit"),
    (_HOSTS, "--env Pendulum-v1 --preset d4 --steps-per-round 128", "100mbit"),
    (_HOSTS, "--env Hopper-v5 --preset fast", "1gbit"),
    (_HOSTS, "--env Acrobot-v1 --preset cleanrl --step-cost busy:200us", "100mbit"),
)


@contextmanager
def _cores(count: int) -> Iterator[None]:
    usable = os.sched_getaffinity(0)
    if len(usable) < count:
        raise Error(f"testing predictions needs {count} cores")
    os.sched_setaffinity(0, cpus_of_separate_cores(count))
    try:
        yield
    finally:
        os.sched_setaffinity(0, usable)


def _speed(problem: Problem, options: str, link: str) -> float:
    if not link:
        return float(problem.launch(options, 120)["steps_per_second"])
    hosts = [sys.executable, "-m", "experiments.hosts.run", "--prl", str(problem.program), "--bandwidth", link]
    command = [*hosts, "--record", OUTPUT, *problem.words, *options.split()]
    return float(run_for_document(_HOSTS, command, 120)["steps_per_second"])


def judge(index: int, program: Path, _python: str) -> Record:
    kind, options, link = WORKLOADS[index]
    with _cores(1):
        workload = workloads.measure(Problem(program, tuple(options.split())), Budget(60))
    machine = Machine(1, 2, parse_bandwidth(link) / 8) if link else Machine(16 if kind == _BLOCKING else 2)
    problem = Problem(program, tuple((options.replace("busy:", "wait:") if kind == _BLOCKING else options).split()))

    def take(one: Candidate, _: int) -> float:
        rounds = max(2, round(0.15 * speedup(workload, one, machine) / workload.seconds))
        return _speed(problem, f"{workload.steady} --rounds {rounds} {one.mode.options}", link if one != SERIAL else "")

    with _cores(2):
        speeds = in_turns((SERIAL, *_MODES[kind]), _PAIRS, take)
    modes = {}
    for one in _MODES[kind]:
        measured = estimates.speedup(speeds[one], speeds[SERIAL]).value
        modes[one.mode.label] = {"predicted": speedup(workload, one, machine), "measured": measured}
    row = {"workload": options, "kind": kind, "link": link, "modes": modes}
    return {**row, "figure": statistics.median(_errors([row]))}


def _errors(rows: list[Record]) -> list[float]:
    return [abs(mode["predicted"] / mode["measured"] - 1) for row in rows for mode in row["modes"].values()]


def errors_by_kind(rows: list[Record]) -> Record:
    """The median and largest error of each kind, which `prl advise` prints with its predictions."""
    errors = {kind: _errors([row for row in rows if row["kind"] == kind]) for kind in _MODES}
    return {
        kind: {"median": round(statistics.median(own), 3), "largest": round(max(own), 3), "modes": len(own)}
        for kind, own in errors.items()
        if own
    }


def summary(rows: list[Record]) -> str:
    kinds = ", ".join(f"{kind} {error['median']:.0%}" for kind, error in errors_by_kind(rows).items())
    return f"median error {statistics.median(_errors(rows)):.0%} of {len(_errors(rows))} modes: {kinds}"
