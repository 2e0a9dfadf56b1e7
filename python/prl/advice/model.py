"""Predicts the seconds of a round in any mode on this machine, from the serial profile.

    collect = max(one worker's time, all workers' CPU time / cores) + hand-overs + bytes / bandwidth
    learn   = L (f + (1 - f) / K) + updates * synchronisation

A worker's time is linear in its environments, through the measured times of one and of all. The slowest of W lies
sqrt(2 ln W) deviations above their mean. Synchronous rounds take collect + learn, and others the longer of the two.
Hand-overs and shared memory are priced by the time that a cache line takes between this machine's cores. The other
constants are orders of magnitude from `make limits`. The model only chooses what is raced.
"""

from __future__ import annotations

import math
from dataclasses import replace

from prl.advice.candidates import Candidate
from prl.advice.workload import Workload
from prl.modes import ASYNCHRONOUS

_SERIAL_SHARE = 0.1  # f, the share of learning that threads cannot divide
_LINES_OF_A_HAND_OVER = 4  # cache lines that cross between cores in sequence
_BYTES_AT_ONCE = 8 * 64  # a core fetches about eight lines at a time
_SOFTWARE_SECONDS = {"serial": 0.6e-6, "threads": 0.6e-6, "processes": 1.1e-6, "mpi": 3.6e-6}
_WAKING_SECONDS = 20e-6
_SWITCHING_SHARE = 0.05  # the share of CPU time lost when workers share cores
_NEGLIGIBLE_SHARE = 0.02  # of a round; a race cannot show the gain from dividing so little


def _hand_over(workload: Workload, place: str, participants: int) -> float:
    crowding = participants / workload.cores
    waking = _WAKING_SECONDS * crowding if crowding > 1 else 0.0
    return _SOFTWARE_SECONDS[place] + _LINES_OF_A_HAND_OVER * workload.cache_line_seconds + waking


def _collect(workload: Workload, one: Candidate) -> tuple[float, float]:
    """The predicted wall time of a round's collection, and the CPU time of all workers together."""
    profile, count, whole = workload.profile, workload.environments, workload.collect_seconds
    steps_each, step = workload.steps / count, profile["step_seconds"]
    alone = steps_each * (step["mean"] + profile["inference_seconds"]["median"])
    fixed = min(whole, max(0.0, (count * alone - whole) / (count - 1))) if count > 1 else whole
    own = math.ceil(count / one.workers)
    seconds = fixed + (whole - fixed) * own / count
    if one.form != ASYNCHRONOUS:
        spread = step["deviation"] * math.sqrt(2 * math.log(one.workers) * own * steps_each)
        seconds += min(spread, seconds * min(1.0, one.workers - 1))
    busy = (profile["cpu_share"] if workload.blocks else 1.0) * (whole + (one.workers - 1) * fixed)
    return max(seconds, busy / workload.cores), busy


def _learn(workload: Workload, one: Candidate) -> float:
    split = one.form.all_reduces
    learners, size = one.workers if split else one.learners, workload.profile["gradient_bytes"]
    if learners == 1:
        return workload.learn_seconds
    cores = min(learners, workload.cores)
    seconds = workload.learn_seconds * (_SERIAL_SHARE + (1 - _SERIAL_SHARE) / cores)
    each = (2 if one.by_network else 3) * _hand_over(workload, one.place if split else "threads", learners)
    if not one.by_network:
        each += 2 * size * (learners - 1) / cores / _BYTES_AT_ONCE * workload.cache_line_seconds
    return float(seconds + workload.updates * each)


def round_seconds(workload: Workload, one: Candidate) -> float:
    collect, busy = _collect(workload, one)
    learn = _learn(workload, one)
    if one.workers > workload.cores:
        collect *= 1 + _SWITCHING_SHARE * busy / (collect * workload.cores)
    if one.workers > 1:
        collect += 2 * _hand_over(workload, one.place, one.workers)
    if one.place == "mpi" and not one.form.all_reduces:
        moved = one.workers * workload.profile["weight_bytes"] + workload.profile["rollout_bytes"]
        collect += moved / _BYTES_AT_ONCE * workload.cache_line_seconds
    if one.exact:
        return collect + learn
    return max(collect, learn, (busy + learn) / workload.cores)


def speedup(workload: Workload, one: Candidate) -> float:
    return workload.seconds / round_seconds(workload, one)


def has_idle_learners(workload: Workload, one: Candidate) -> bool:
    """Whether the mode has learner threads, although learning is too small a part of its round to gain from them."""
    seconds = round_seconds(workload, replace(one, learners=1, by_network=False))
    return one.learners > 1 and workload.learn_seconds < _NEGLIGIBLE_SHARE * seconds
