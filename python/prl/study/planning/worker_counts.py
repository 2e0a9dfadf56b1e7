"""The worker counts that a study sweeps on this machine."""

from __future__ import annotations

import math

_FEWEST_ENVIRONMENTS = 16


def worker_counts(cores: int) -> list[int]:
    """2, the number of cores, and the counts between them that result from halving it."""
    halves = {cores >> shift for shift in range(cores.bit_length()) if cores % (1 << shift) == 0}
    return sorted((halves | {2}) - {1})


def one_for_each_core(cores: int, most: int) -> list[int]:
    """A single count, which is at least 2 so that a machine with one core still has parallel rows."""
    return [max(2, min(cores, most))]


def two_and_largest_divisor(cores: int, number: int) -> list[int]:
    """2, and the most workers that fit the cores and get equal shares of `number`."""
    divisors = [count for count in range(2, cores + 1) if number % count == 0]
    return sorted({2, *divisors[-1:]})


def sweep_sizes(cores: int) -> dict[str, int]:
    """One problem size for a whole sweep. All-reduce needs sizes that every worker count divides."""
    unit = math.lcm(*worker_counts(cores))
    environments = unit * math.ceil(_FEWEST_ENVIRONMENTS / unit)
    return {"sweep_envs": environments, "sweep_round": 128 * environments, "sweep_minibatch": 16 * environments}
