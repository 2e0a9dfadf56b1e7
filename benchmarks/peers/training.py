"""Times a peer's training: a clock that stands still while the policy is evaluated, and the search for a mean return.

An evaluation is 20 episodes with the mean action (the most probable one where actions are discrete), in environments of
their own, after the round that completes the next `evaluate_every_steps`. The suite's own runs are evaluated in the same
way, by `prl train --evaluate-every`.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from prl.trainers import rounds

STEPS_PER_ROUND = rounds.STEPS_PER_ROUND
CountedRounds, TrainingClock = rounds.CountedRounds, rounds.TrainingClock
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
