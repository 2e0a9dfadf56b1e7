"""Our repair of the techniques survey's (D0) listing: REINFORCE on CartPole-v1, in PyTorch with multiprocessing.Pool.

  L = -mean_t[ log pi(a_t|s_t) R ],   R the undiscounted return of the step's episode

Source: Williams, "Simple statistical gradient-following algorithms for connectionist reinforcement learning" (1992).
Each epoch, the workers get the pickled environment and network and play their share of 128 episodes, one forward pass
a step. The parent joins the episodes and makes one Adam step. Each episode has its own seed, so the number of workers
does not change what is learned.
"""

from __future__ import annotations

import argparse
import itertools
import multiprocessing
import multiprocessing.pool
import time
from typing import Any, NamedTuple

import gymnasium
import numpy as np
import torch
from numpy.typing import NDArray
from torch import nn

from experiments.subjects.launch import Document
from experiments.subjects.record import Blocking, Rounds, at_least, parse_runs, subject_parser, write_records

EPISODES, WIDTH, LEARNING_RATE = 128, 128, 1e-3


class Episode(NamedTuple):
    observations: NDArray[Any]
    actions: NDArray[Any]
    total_reward: float


@torch.no_grad()
def play(environment: Blocking, network: nn.Module, seeds: list[int]) -> tuple[list[Episode], float, float]:
    """Plays one episode per seed. Returns them with the start and end times, on a clock that all processes share."""
    begin, episodes = time.monotonic(), []
    torch.set_num_threads(1)
    for seed in seeds:
        generator = torch.Generator().manual_seed(seed)
        observations, actions, total, ended = [environment.reset(seed=seed)[0]], [], 0.0, False
        while not ended:
            probabilities = network(torch.from_numpy(observations[-1])).softmax(-1)
            actions.append(int(torch.multinomial(probabilities, 1, generator=generator)))
            observation, reward, terminated, truncated, _ = environment.step(actions[-1])
            observations.append(observation)
            total, ended = total + float(reward), terminated or truncated
        episodes.append(Episode(np.stack(observations[:-1]), np.array(actions), total))
    return episodes, begin, time.monotonic()


def update(network: nn.Module, adam: torch.optim.Adam, episodes: list[Episode]) -> None:
    columns = zip(*((*one[:2], np.full(len(one.actions), one.total_reward, "f")) for one in episodes), strict=True)
    observations, actions, returns = (torch.from_numpy(np.concatenate(column)) for column in columns)
    loss: Any = (nn.functional.cross_entropy(network(observations), actions, reduction="none") * returns).mean()
    adam.zero_grad()
    loss.backward()
    adam.step()


def _epochs(options: argparse.Namespace, pool: multiprocessing.pool.Pool | None) -> Document:
    torch.manual_seed(options.seed)
    network = nn.Sequential(nn.Linear(4, WIDTH), nn.ReLU(), nn.Linear(WIDTH, 2))
    adam, rounds = torch.optim.Adam(network.parameters(), LEARNING_RATE), Rounds()
    environment = Blocking(gymnasium.make("CartPole-v1"))
    for epoch in range(options.warmup_rounds + options.rounds):
        counted = epoch >= options.warmup_rounds
        environment.step_seconds = options.step_cost if counted else 0.0
        seeds = np.random.SeedSequence([options.seed, epoch]).generate_state(EPISODES)
        tasks = [(environment, network, share.tolist()) for share in np.array_split(seeds, options.workers)]
        begin = time.monotonic()
        parts, begun, ended = zip(*(pool.starmap if pool else itertools.starmap)(play, tasks), strict=True)
        collected, episodes = time.monotonic(), [episode for part in parts for episode in part]
        update(network, adam, episodes)
        if counted:
            # Weights count until the last worker has them, and trajectories from when the last one is complete.
            transfers = {"weights": max(begun) - begin, "trajectories": collected - max(ended)} if pool else {}
            steps = sum(len(episode.actions) for episode in episodes)
            rounds.add(steps, collected - begin, time.monotonic() - collected, transfers)
            rounds.curve[-1]["training_return"] = float(np.mean([episode.total_reward for episode in episodes]))
    return rounds.document()


def train(options: argparse.Namespace) -> Document:
    torch.set_num_threads(1)
    if options.collect == "serial":
        return _epochs(options, None)
    with multiprocessing.get_context("fork").Pool(options.workers) as pool:
        document = _epochs(options, pool)
        # Leaving the block sends SIGTERM, which a worker can miss if it inherited a Python handler for it.
        pool.close()
        pool.join()
    return document


def main() -> None:
    parser = subject_parser("experiments.subjects.d0", __doc__, ("serial", "processes"))
    parser.add_argument("--rounds", type=at_least(1), default=200, help="epochs (default: 200)")
    parser.add_argument("--warmup-rounds", type=at_least(0), default=0, help="epochs before them, without a step cost")
    write_records(parser, parse_runs(parser), train)


if __name__ == "__main__":
    main()
