"""The settings at which the suite and its fastest peers run PPO: separate 64x64 networks, 4 epochs."""

from __future__ import annotations

from dataclasses import dataclass

EPOCHS = 4
HIDDEN = (64, 64)


@dataclass(frozen=True)
class Batches:
    steps: int  # per environment and round
    minibatch: int


# The batch sizes for each number of environments.
BATCHES = {4: Batches(128, 128), 16: Batches(128, 128), 128: Batches(32, 512), 1024: Batches(32, 4096)}
