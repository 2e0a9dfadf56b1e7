"""The settings at which prl and its peers train on a GPU."""

from __future__ import annotations

from dataclasses import dataclass

# PPO has two separate 64x64 tanh networks, and a constant learning rate.
ENVIRONMENTS = ("CartPole-v1", "Pendulum-v1")
STEPS_OF_EACH = 32
MINIBATCHES = 4
TIMED_STEPS = 2**24
EVALUATIONS_IN_A_ROW = 5  # that hold a target, as with --stop-at-return

# SAC has Stable-Baselines3's sizes, and makes one update for each step of Pendulum-v1.
SAC_HIDDEN = 256
SAC_BATCH = 256
SAC_STEPS_PER_ROUND = 128
SAC_ROUNDS = 12


@dataclass(frozen=True)
class Ppo:
    environment: str
    environments: int
    rounds: int
    epochs: int = 2
    learning_rate: float = 3e-4
    gamma: float = 0.99

    @property
    def steps_per_round(self) -> int:
        return self.environments * STEPS_OF_EACH

    @property
    def name(self) -> str:
        return f"{self.environment}, {self.environments:,} environments"


def timed_trainings(counts: list[int]) -> list[Ppo]:
    """One for each task and each number of environments."""
    return [Ppo(task, count, TIMED_STEPS // (count * STEPS_OF_EACH)) for task in ENVIRONMENTS for count in counts]


# These are the settings of CartPole in the study `gpu`. A training gives up after its rounds.
TO_TARGET = Ppo("CartPole-v1", 1024, rounds=100, epochs=4, learning_rate=3e-3, gamma=0.97)
