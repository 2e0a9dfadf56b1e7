"""TorchRL: PPO of its collector, estimator and loss, as its example ppo_mujoco.py puts them together, and its environments
alone (command_line.py has the usage)."""

from __future__ import annotations

import argparse
from dataclasses import dataclass

import gymnasium
import numpy
import torch
from tensordict import TensorDict
from tensordict.nn import AddStateIndependentNormalScale, TensorDictModule
from torch.distributions import Categorical
from torchrl.collectors import Collector
from torchrl.data import LazyTensorStorage, TensorDictReplayBuffer
from torchrl.data.replay_buffers.samplers import SamplerWithoutReplacement
from torchrl.envs import EnvBase, ExplorationType, GymWrapper, set_exploration_type
from torchrl.modules import MLP, ActorValueOperator, IndependentNormal, ProbabilisticActor, ValueOperator
from torchrl.objectives import ClipPPOLoss
from torchrl.objectives.value import GAE

from benchmarks.peers.command_line import Work, run_peer
from experiments.subjects.launch import Document
from benchmarks.peers.evaluation import Evaluation
from benchmarks.peers.fast_preset import FAST, HIDDEN_GAIN, POLICY_GAIN, VALUE_GAIN, FastPreset
from benchmarks.peers.stepping import time_stepping
from benchmarks.peers.training import GOALS, STEPS_PER_ROUND, CountedRounds, Search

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


def gaussian_actor(mean: torch.nn.Module, reads: str, log_std: float = 0.0) -> ProbabilisticActor:
    head = torch.nn.Sequential(mean, AddStateIndependentNormalScale(1, scale_lb=1e-8, init_value=log_std))
    module = TensorDictModule(head, [reads], ["loc", "scale"])
    return ProbabilisticActor(module, in_keys=["loc", "scale"], distribution_class=IndependentNormal, return_log_prob=True)


def shared_trunk(environments: EnvBase) -> ActorValueOperator:
    """Document D4's network: a policy and a value on a trunk of two tanh layers."""
    observation_size = environments.observation_spec["observation"].shape[-1]
    trunk = MLP(observation_size, _WIDTH, num_cells=[_WIDTH], activation_class=torch.nn.Tanh, activate_last_layer=True)
    actor = gaussian_actor(torch.nn.Linear(_WIDTH, 1), "hidden")
    return ActorValueOperator(
        TensorDictModule(trunk, ["observation"], ["hidden"]), actor, ValueOperator(torch.nn.Linear(_WIDTH, 1), ["hidden"])
    )


def separate_networks(environments: EnvBase, preset: FastPreset) -> tuple[ProbabilisticActor, ValueOperator]:
    def network(outputs: int, last_gain: float) -> MLP:
        inputs = environments.observation_spec["observation"].shape[-1]
        made = MLP(inputs, outputs, num_cells=[*preset.hidden], activation_class=torch.nn.ReLU)
        layers = [layer for layer in made if isinstance(layer, torch.nn.Linear)]
        for layer in layers:
            torch.nn.init.orthogonal_(layer.weight, last_gain if layer is layers[-1] else HIDDEN_GAIN)
            torch.nn.init.zeros_(layer.bias)
        return made

    value = ValueOperator(network(1, VALUE_GAIN), ["observation"])
    if environments.action_spec.dtype.is_floating_point:
        return gaussian_actor(network(1, POLICY_GAIN), "observation", preset.initial_log_std), value
    logits = TensorDictModule(network(environments.action_spec.n, POLICY_GAIN), ["observation"], ["logits"])
    return ProbabilisticActor(logits, in_keys=["logits"], distribution_class=Categorical, return_log_prob=True), value


def clipped_loss(policy: torch.nn.Module, value: torch.nn.Module, clip: float, value_coefficient: float) -> ClipPPOLoss:
    return ClipPPOLoss(policy, value, clip_epsilon=clip, entropy_bonus=False, critic_coeff=value_coefficient,
                       loss_critic_type="l2", normalize_advantage=True)  # fmt: skip


def minibatches(steps: int, minibatch: int) -> TensorDictReplayBuffer:
    return TensorDictReplayBuffer(storage=LazyTensorStorage(steps), sampler=SamplerWithoutReplacement(), batch_size=minibatch)


@dataclass
class Learner:
    advantages: GAE
    loss: ClipPPOLoss
    samples: TensorDictReplayBuffer
    optimiser: torch.optim.Optimizer
    epochs: int
    max_gradient_norm: float

    def learn(self, collected: TensorDict) -> None:
        with torch.no_grad():
            self.advantages(collected)
        self.samples.extend(collected.reshape(-1))
        for _ in range(self.epochs * collected.numel() // self.samples.batch_size):
            losses = self.loss(self.samples.sample())
            self.optimiser.zero_grad()
            (losses["loss_objective"] + losses["loss_critic"]).backward()
            torch.nn.utils.clip_grad_norm_(self.optimiser.param_groups[0]["params"], self.max_gradient_norm)
            self.optimiser.step()


def train(arguments: argparse.Namespace) -> Document:
    torch.set_num_threads(arguments.threads)
    torch.manual_seed(arguments.seed)
    (count,) = arguments.environments
    environments = make_environments("Pendulum-v1", count)
    network = shared_trunk(environments)
    policy, value = network.get_policy_operator(), network.get_value_operator()
    steps = arguments.steps_per_round or STEPS_PER_ROUND
    collector = Collector(environments, policy, frames_per_batch=steps, total_frames=(arguments.rounds + 1) * steps)
    learner = Learner(
        GAE(gamma=0.99, lmbda=0.95, value_network=value, average_gae=False),
        clipped_loss(policy, value, clip=0.2, value_coefficient=0.5),
        minibatches(steps, _MINIBATCH),
        torch.optim.Adam(network.parameters(), lr=3e-4),
        _EPOCHS,
        max_gradient_norm=0.5,
    )
    rounds = CountedRounds()
    for collected in collector:
        learner.learn(collected)
        rounds.end_round()
    return {**rounds.document(), "steps_per_round": steps}


def reach(arguments: argparse.Namespace) -> Document:
    torch.set_num_threads(arguments.threads)
    torch.manual_seed(arguments.seed)
    preset = FAST[arguments.environment]
    environments = make_environments(arguments.environment, preset.environments)
    environments.set_seed(arguments.seed)
    policy, value = separate_networks(environments, preset)
    steps, rounds = preset.steps_per_round, preset.steps // preset.steps_per_round
    collector = Collector(environments, policy, frames_per_batch=steps, total_frames=preset.steps)
    learner = Learner(
        GAE(gamma=preset.gamma, lmbda=preset.gae_lambda, value_network=value, average_gae=False),
        clipped_loss(policy, value, preset.clip, preset.value_coefficient),
        minibatches(steps, preset.minibatch),
        torch.optim.Adam([*policy.parameters(), *value.parameters()], lr=preset.learning_rate, eps=preset.adam_epsilon),
        preset.epochs,
        preset.max_gradient_norm,
    )
    annealing = torch.optim.lr_scheduler.LinearLR(learner.optimiser, start_factor=1.0, end_factor=0.0, total_iters=rounds)

    def act(observations: numpy.ndarray) -> numpy.ndarray:
        with torch.no_grad(), set_exploration_type(ExplorationType.MODE):
            return policy(TensorDict({"observation": observations}, [len(observations)]))["action"].numpy()

    search = Search(GOALS[arguments.environment], Evaluation(arguments.environment, act))
    for ended, collected in enumerate(collector, start=1):
        learner.learn(collected)
        annealing.step()
        if search.ends_after(ended * steps):
            break
    return search.document()


_WORKS = {
    "step": Work(step, "GymWrapper of a SyncVectorEnv; resets in the same step, as ours do"),
    "train": Work(train, "the same network; GymWrapper of a SyncVectorEnv"),
    "reach": Work(reach, "fast is as ours; GymWrapper of a SyncVectorEnv"),
}

if __name__ == "__main__":
    run_peer("TorchRL", ("torchrl", "gymnasium", "tensordict", "torch"), _WORKS)
