"""PyTorch: the forward and backward pass of the Nature CNN, with channels last (command_line.py has the usage).

--form compiled passes it through torch.compile.
"""

from __future__ import annotations

import argparse
from collections.abc import Callable

import torch
from torch import nn

from benchmarks.peers.command_line import Work, run_peer
from benchmarks.peers.training import CountedRounds
from experiments.subjects.launch import Document

BATCH = 256
OUTPUTS = 6 + 1  # Pong's actions, and the value


def gradient(arguments: argparse.Namespace) -> Document:
    torch.set_num_threads(arguments.threads)
    layers = nn.Conv2d(4, 32, 8, 4), nn.Conv2d(32, 64, 4, 2), nn.Conv2d(64, 64, 3)
    network = nn.Sequential(
        *(part for layer in layers for part in (layer, nn.ReLU(inplace=True))),
        nn.Flatten(),
        nn.Linear(3136, 512),
        nn.ReLU(inplace=True),
        nn.Linear(512, OUTPUTS),
    ).to(memory_format=torch.channels_last)
    images = torch.randint(256, (BATCH, 4, 84, 84), dtype=torch.uint8).contiguous(memory_format=torch.channels_last)

    def plain(pixels: torch.Tensor) -> torch.Tensor:
        loss: torch.Tensor = network(pixels.float().mul_(1 / 255)).square().sum()
        return loss

    loss_of: Callable[[torch.Tensor], torch.Tensor] = torch.compile(plain) if arguments.form == "compiled" else plain
    rounds = CountedRounds()
    for _ in range(arguments.rounds + 1):
        network.zero_grad()
        torch.autograd.backward(loss_of(images))
        rounds.end_round()
    return {**rounds.document(), "steps_per_round": BATCH}


if __name__ == "__main__":
    run_peer(
        "PyTorch", ["torch"], {"gradient": Work(gradient, "the same network and batch; bytes already channels last")}
    )
