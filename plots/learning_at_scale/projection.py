"""Seconds to the target with W rollout workers and one learner:

    seconds(W) = steps(W) (collecting / W + learning)

Both costs are those of a step in a serial run with one worker's environments. Each worker is assumed to have a core.
"""

from __future__ import annotations

import math
from dataclasses import dataclass, replace

from prl.report.estimates.measured import Measured
from prl.report.estimates.pairing import pairs_of
from plots.learning_at_scale.results import Results

REGIMES = {"native": "native steps", "blocking": "blocking steps"}


@dataclass(frozen=True)
class Check:
    """Compares projected seconds with those of whole runs that have the same seeds."""

    task: str
    regime: str
    workers: int
    projected: Measured
    measured: Measured
    identical: int  # runs that ended with the parameters of their serial run

    @property
    def error(self) -> float:
        return self.projected.value / self.measured.value - 1


def projected_seconds(results: Results, task: str, regime: str, serial: bool = False) -> dict[int, Measured]:
    """Returns the projected seconds by worker count, with intervals from those of the steps to the target.

    With `serial`, one thread steps the environments of all workers.
    """
    collecting = results.of("collecting", task, f"round-{regime}")
    learning = results.of("learning", task, f"round-{regime}")
    if not collecting or not learning:
        return {}
    per_worker = results.first_run(task, f"round-{regime}")["configuration"]["environments"]
    projected = {}
    for environments, steps in results.curve("steps", task, "batch").items():
        workers = environments // per_worker
        threads = 1 if serial else workers
        seconds = steps.scaled(1e-6 * (collecting.value / threads + learning.value))
        projected[workers] = replace(seconds, basis="projected", faults=steps.faults + collecting.faults)
    return projected


def fastest_workers(seconds: dict[int, Measured]) -> int | None:
    reached = [workers for workers, time in seconds.items() if math.isfinite(time.value) and not time.faults]
    return min(reached, key=lambda workers: seconds[workers].value, default=None)


def best_workers(results: Results, task: str, regime: str) -> tuple[int, float] | None:
    """The fastest number of workers, and its speedup over the fastest serial run, which may have another batch."""
    seconds = projected_seconds(results, task, regime)
    best = fastest_workers(seconds)
    serial = [time.value for time in projected_seconds(results, task, regime, serial=True).values()]
    return None if best is None else (best, min(serial) / seconds[best].value)


def checks(results: Results, regime: str) -> list[Check]:
    found = []
    for task in results.labels:
        projected = projected_seconds(results, task, regime)
        for workers, measured in results.curve("seconds", task, regime).items():
            setting = f"{regime}-{workers}"
            environments = results.first_run(task, setting)["configuration"]["environments"]
            parallel = results.runs(task, setting)
            serial = results.runs(task, f"batch-{environments}")
            if workers not in projected or parallel.keys() != serial.keys() or math.isinf(measured.value):
                continue
            pairs = pairs_of(parallel, serial)
            identical = sum(first["parameters_digest"] == second["parameters_digest"] for first, second in pairs)
            found.append(Check(task, regime, workers, projected[workers], measured, identical))
    return found
