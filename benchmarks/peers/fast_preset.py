"""The suite's preset `fast` (algorithms/presets/ppo.toml), for peers to train with.

What a library publishes is mostly tuned for few steps, this for few seconds: a peer that had only its own would lose by its
settings. Names are those of a run's record, to which a test holds the values. Policy and value have a relu network each with
orthogonal weights (algorithms/networks/initialisation.hpp); advantages are normalised; there is no entropy bonus and no clipped value.
"""

from __future__ import annotations

import math
from dataclasses import dataclass, replace

HIDDEN_GAIN, POLICY_GAIN, VALUE_GAIN = math.sqrt(2), 0.01, 1.0


@dataclass(frozen=True)
class FastPreset:
    steps: int  # whole rounds, over which the learning rate falls to 0
    gamma: float
    initial_log_std: float
    environments: int = 16
    steps_per_round: int = 4096
    hidden: tuple[int, ...] = (64, 64)
    epochs: int = 2
    minibatch: int = 256
    learning_rate: float = 4e-3
    gae_lambda: float = 0.95
    clip: float = 0.2
    value_coefficient: float = 0.5
    max_gradient_norm: float = 0.5
    adam_epsilon: float = 1e-5


FAST = {
    "Pendulum-v1": FastPreset(steps=74 * 4096, gamma=0.95, initial_log_std=0.7),
    "CartPole-v1": FastPreset(steps=49 * 4096, gamma=0.99, initial_log_std=0.0),
}
# CleanRL's script can't be given the preset's network and exploration, and has not learnt Pendulum-v1 after 200,000 steps
# with the rest of it. Of eleven other settings, tried on one to three of the seeds 101 to 103, these were the steadiest.
ADJUSTED = {("CleanRL", "Pendulum-v1"): replace(FAST["Pendulum-v1"], gamma=0.98, gae_lambda=0.7, epochs=20, clip=0.4)}
