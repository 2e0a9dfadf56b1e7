"""TorchRL: PPO of its collector, estimator and loss, as its example ppo_mujoco.py puts them together, and its environments
alone (command_line.py has the usage)."""

from __future__ import annotations

import argparse

import gymnasium
import torch
from tensordict.nn import AddStateIndependentNormalScale, TensorDictModule
from torchrl.collectors import Collector
from torchrl.data import LazyTensorStorage, TensorDictReplayBuffer
from torchrl.data.replay_buffers.samplers import SamplerWithoutReplacement
from torchrl.envs import EnvBase, GymWrapper
from torchrl.modules import MLP, ActorValueOperator, IndependentNormal, ProbabilisticActor, ValueOperator
from torchrl.objectives import ClipPPOLoss
from torchrl.objectives.value import GAE

from benchmarks.peers.command_line import Document, Work, run_peer
from benchmarks.peers.stepping import time_stepping
from benchmarks.peers.training import STEPS_PER_ROUND, CountedRounds

_WIDTH = 256
_EPOCHS = 10
_MINIBATCH = 64


def make_environments(name: str, count: int) -> EnvBase:
    """Not a SerialEnv of GymEnv, which makes a TensorDict for each of them and is the slower for it."""
    batch = gymnasium.make_vec(name, count, "sync", {"autoreset_mode": gymnasium.vector.AutoresetMode.SAME_STEP})
    return GymWrapper(batch, categorical_action_encoding=True)


def step(arguments: argparse.Namespace) -> Document:
    rates = []
    for environments in arguments.environments:
        batch = make_environments(arguments.environment, environments)
        state = batch.reset()
        actions = [batch.rand_action()["action"] for _ in range(16)]

        def step_once(action: torch.Tensor) -> None:
            nonlocal state
            _, state = batch.step_and_maybe_reset(state.set("action", action))

        rates.append(time_stepping(step_once, actions, environments))
        batch.close()
    return {"rates": rates}


def shared_trunk(environments: EnvBase) -> ActorValueOperator:
    """Document D4's network: a policy and a value on a trunk of two tanh layers."""
    observation_size = environments.observation_spec["observation"].shape[-1]
    trunk = MLP(observation_size, _WIDTH, num_cells=[_WIDTH], activation_class=torch.nn.Tanh, activate_last_layer=True)
    head = torch.nn.Sequential(torch.nn.Linear(_WIDTH, 1), AddStateIndependentNormalScale(1, scale_lb=1e-8))
    actor = ProbabilisticActor(
        TensorDictModule(head, ["hidden"], ["loc", "scale"]),
        in_keys=["loc", "scale"],
        distribution_class=IndependentNormal,
        return_log_prob=True,
    )
    return ActorValueOperator(
        TensorDictModule(trunk, ["observation"], ["hidden"]), actor, ValueOperator(torch.nn.Linear(_WIDTH, 1), ["hidden"])
    )


def train(arguments: argparse.Namespace) -> Document:
    torch.set_num_threads(arguments.threads)
    torch.manual_seed(arguments.seed)
    (count,) = arguments.environments
    environments = make_environments("Pendulum-v1", count)
    network = shared_trunk(environments)
    policy, value = network.get_policy_operator(), network.get_value_operator()
    collector = Collector(
        environments, policy, frames_per_batch=STEPS_PER_ROUND, total_frames=(arguments.rounds + 1) * STEPS_PER_ROUND
    )
    advantages = GAE(gamma=0.99, lmbda=0.95, value_network=value, average_gae=False)
    loss = ClipPPOLoss(policy, value, clip_epsilon=0.2, entropy_bonus=False, critic_coeff=0.5, loss_critic_type="l2",
                       normalize_advantage=True)  # fmt: skip
    samples = TensorDictReplayBuffer(
        storage=LazyTensorStorage(STEPS_PER_ROUND), sampler=SamplerWithoutReplacement(), batch_size=_MINIBATCH
    )
    optimiser = torch.optim.Adam(network.parameters(), lr=3e-4)
    rounds = CountedRounds()
    for collected in collector:
        with torch.no_grad():
            advantages(collected)
        samples.extend(collected.reshape(-1))
        for _ in range(_EPOCHS * STEPS_PER_ROUND // _MINIBATCH):
            losses = loss(samples.sample())
            optimiser.zero_grad()
            (losses["loss_objective"] + losses["loss_critic"]).backward()
            torch.nn.utils.clip_grad_norm_(network.parameters(), 0.5)
            optimiser.step()
        rounds.end_round()
    return rounds.document()


_WORKS = {
    "step": Work(step, "GymWrapper of a SyncVectorEnv; resets in the same step, as ours do"),
    "train": Work(train, "the same network; GymWrapper of a SyncVectorEnv"),
}

if __name__ == "__main__":
    run_peer("TorchRL", ("torchrl", "gymnasium", "tensordict", "torch"), _WORKS)
