"""Times the rounds of a Stable-Baselines3 model."""

from __future__ import annotations

import math
import statistics
from functools import partial
from typing import Any

from stable_baselines3.common.callbacks import BaseCallback

from prl.trainers.rounds import CountedRounds


class RoundCallback(BaseCallback):  # type: ignore[misc]
    """Notes the end of each round of collecting and learning, and ends training after `seconds` of counted ones."""

    def __init__(self, seconds: float = math.inf) -> None:
        super().__init__()
        self.rounds: CountedRounds | None = None
        self._seconds = seconds

    def _on_rollout_start(self) -> None:
        if self.rounds is not None:
            self.rounds.end_round()
            return
        self.rounds = CountedRounds()
        if self._seconds < math.inf:
            self.model.env.step = partial(self.rounds.timed, "environments", self.model.env.step)
            self.model.train = partial(self.rounds.timed, "learning", self.model.train)

    def _on_step(self) -> bool:
        return self.rounds is None or self.rounds.seconds < self._seconds


def run(names: dict[str, Any], job: dict[str, Any]) -> CountedRounds:
    """Times the model that the snippet made. `names` are the snippet's variables."""
    callback = RoundCallback(job["seconds"])
    model = names["model"]
    if hasattr(model, "exploration_schedule"):
        # A trial covers only a run's start, where DQN acts mostly at random, so it uses the whole run's mean epsilon.
        mean = statistics.fmean(model.exploration_schedule((step + 0.5) / 1000) for step in range(1000))
        model.exploration_schedule = lambda _: mean
    model.learn(10**9, callback=callback)
    assert callback.rounds is not None
    return callback.rounds
