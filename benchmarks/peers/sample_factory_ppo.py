"""Sample Factory: PPO on Gymnasium's Python environments (command_line.py has the usage).

Sample Factory needs an older Gymnasium, so it has its own virtual environment inside the other peers', whose NumPy and
PyTorch it takes. --threads 1 is its serial mode, and 2 its asynchronous one. It logs only to a temporary folder.
"""

# ruff: noqa: E402
from __future__ import annotations

import argparse
import sys
import tempfile
from pathlib import Path
from typing import Any

sys.path += map(str, Path(sys.prefix).parent.glob("lib/python3*/site-packages"))

import gymnasium
import torch
from torch.jit._script import script

# Sample Factory compiles its networks with TorchScript, which PyTorch 2.16 has only under a private name.
torch.jit.script = script  # type: ignore[attr-defined]

from sample_factory.algo.runners.runner import AlgoObserver
from sample_factory.cfg.arguments import parse_full_cfg, parse_sf_args
from sample_factory.envs.env_utils import register_env
from sample_factory.train import make_runner

from benchmarks.peers.command_line import Work, run_peer
from benchmarks.peers.equal_ppo import BATCHES, EPOCHS, HIDDEN
from benchmarks.peers.training import CountedRounds
from experiments.subjects.launch import Document


class RoundEnds(AlgoObserver):  # type: ignore[misc]
    def on_start(self, _runner: Any) -> None:
        self.rounds = CountedRounds()

    def on_training_step(self, _runner: Any, _iteration: int) -> None:
        self.rounds.end_round()


def make_environment(name: str, *_: Any, **_keywords: Any) -> Any:
    return gymnasium.make(name)


def train(arguments: argparse.Namespace) -> Document:
    (environments,) = arguments.environments
    batches, serial = BATCHES[environments], arguments.threads == 1
    steps = environments * batches.steps
    register_env(arguments.environment, make_environment)
    with tempfile.TemporaryDirectory() as folder:
        options = {
            "env": arguments.environment,
            "train_dir": folder,
            "with_wandb": False,
            "device": "cpu",
            "serial_mode": serial,
            "async_rl": not serial,
            "batched_sampling": True,
            "num_workers": 1,
            "worker_num_splits": arguments.threads,
            "num_envs_per_worker": environments,
            "rollout": batches.steps,
            "batch_size": batches.minibatch,
            "num_batches_per_epoch": steps // batches.minibatch,
            "num_epochs": EPOCHS,
            "use_rnn": False,
            "nonlinearity": "relu",
            "actor_critic_share_weights": False,
            "normalize_input": False,
            "normalize_returns": False,
            "decorrelate_envs_on_one_worker": False,
            "train_for_env_steps": steps * (arguments.rounds + 1),
            "seed": arguments.seed,
        }
        words = [f"--{name}={value}" for name, value in options.items()] + ["--encoder_mlp_layers", *map(str, HIDDEN)]
        _, runner = make_runner(parse_full_cfg(parse_sf_args(words)[0], words))
        runner.register_observer(ends := RoundEnds())
        if runner.init() or runner.run():
            raise RuntimeError("Sample Factory's run failed")
    return {**ends.rounds.document(), "steps_per_round": steps}


if __name__ == "__main__":
    semantics = "the same networks and batches, batched sampling; Gymnasium 0.29"
    run_peer("Sample Factory", ["sample-factory", "torch", "gymnasium"], {"train": Work(train, semantics)})
