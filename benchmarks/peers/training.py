"""Times a peer's training: a clock that stands still while the policy is evaluated, and the search for a mean return.

An evaluation is 20 episodes with the mean action (the most probable one where actions are discrete), in environments of
their own, after the round that completes the next `evaluate_every_steps`. The suite's own runs are evaluated in the same
way, by `prl train --evaluate-every`.
"""

from __future__ import annotations

import os
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

STEPS_PER_ROUND = 2048  # of document D4's settings
EVALUATION_EPISODES = 20
SAC_STEPS = 8192
SAC_EVALUATION_STEPS = 256


@dataclass(frozen=True)
class Goal:
    mean_return: float
    evaluate_every_steps: int


GOALS = {"Pendulum-v1": Goal(-200.0, 4096), "CartPole-v1": Goal(475.0, 2048)}
SIMULATORS = ("HalfCheetah-v5", "LunarLander-v3", "ALE/Pong-v5")
# Who has published settings for these goals. RLlib's for Pendulum-v1 aim at -300.
PUBLISHED = {"Pendulum-v1": ("Stable-Baselines3",), "CartPole-v1": ("Stable-Baselines3", "CleanRL", "RLlib")}


def seconds_since_start() -> float:
    """Of this process, imports included."""
    started_ticks = int(Path("/proc/self/stat").read_text(encoding="utf-8").rpartition(")")[2].split()[19])
    return time.clock_gettime(time.CLOCK_BOOTTIME) - started_ticks / os.sysconf("SC_CLK_TCK")


class TrainingClock:
    """Starts when it is made, at the beginning of the first round."""

    def __init__(self) -> None:
        self.start_up_seconds = seconds_since_start()
        self._begin = time.perf_counter()
        self._standing_seconds = 0.0

    def seconds(self) -> float:
        return time.perf_counter() - self._begin - self._standing_seconds

    def stand_still_for(self, work: Callable[[], float]) -> float:
        begin = time.perf_counter()
        result = work()
        self._standing_seconds += time.perf_counter() - begin
        return result


class CountedRounds:
    """Seconds of each round but the first."""

    def __init__(self) -> None:
        self._clock = TrainingClock()
        self._ends: list[float] = []

    def end_round(self) -> None:
        self._ends.append(self._clock.seconds())

    def document(self) -> dict[str, Any]:
        return {
            "steps_per_round": STEPS_PER_ROUND,
            "round_seconds": [later - earlier for earlier, later in zip(self._ends[:-1], self._ends[1:], strict=True)],
            "start_up_seconds": self._clock.start_up_seconds,
        }


class Search:
    """Evaluates a learner on its way to a goal."""

    def __init__(self, goal: Goal, evaluate: Callable[[], float]):
        """`evaluate` returns a mean return of EVALUATION_EPISODES."""
        self._goal = goal
        self._evaluate = evaluate
        self._clock = TrainingClock()
        self._due_steps = goal.evaluate_every_steps
        self._curve: list[dict[str, float]] = []

    def ends_after(self, steps: int) -> bool:
        """To be asked after every round of learning, with the steps so far: whether the goal is reached."""
        if steps < self._due_steps:
            return False
        every = self._goal.evaluate_every_steps
        self._due_steps = (steps // every + 1) * every
        seconds = self._clock.seconds()
        mean_return = self._clock.stand_still_for(self._evaluate)
        self._curve.append({"steps": steps, "seconds": seconds, "evaluation_return": mean_return})
        return mean_return >= self._goal.mean_return

    def document(self) -> dict[str, Any]:
        return {"curve": self._curve, "start_up_seconds": self._clock.start_up_seconds}
