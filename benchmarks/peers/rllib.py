"""RLlib: PPO of its new API stack, on the processor (command_line.py has the usage).

With one thread it collects and learns in one process; with more, as many processes of its own collect beside the learner.
`reach --published` has the settings of its example cartpole_ppo.py, and that example's budget.
"""

from __future__ import annotations

import argparse
import math
import os

from experiments.subjects.launch import RESOURCES, Document
from experiments.subjects.local_ray import confine, local_ray

# Before ray is imported: no progress bars or advice in our output.
os.environ.setdefault("PYTHONWARNINGS", "ignore")
if __name__ == "__main__":
    confine()

import numpy  # noqa: E402
import torch  # noqa: E402
from ray.rllib.algorithms.algorithm import Algorithm  # noqa: E402
from ray.rllib.algorithms.ppo import PPOConfig  # noqa: E402
from ray.rllib.core.rl_module.default_model_config import DefaultModelConfig  # noqa: E402

from benchmarks.peers.command_line import Work, run_peer  # noqa: E402
from benchmarks.peers.evaluation import Evaluation  # noqa: E402
from benchmarks.peers.fast_preset import FAST, FastPreset  # noqa: E402
from benchmarks.peers.training import GOALS, STEPS_PER_ROUND, CountedRounds, Search  # noqa: E402

_CARTPOLE_STEPS = 300_000
_MAX_TORQUE = 2.0  # of Pendulum-v1, to which RLlib stretches an action of 1


def _built(config: PPOConfig, arguments: argparse.Namespace, environments: int) -> Algorithm:
    """With `environments` shared out over the processes that collect."""
    torch.set_num_threads(arguments.threads)
    collecting = arguments.threads if arguments.threads > 1 else 0
    config = config.env_runners(num_env_runners=collecting, num_envs_per_env_runner=environments // max(1, collecting))
    config = config.learners(num_learners=0).debugging(seed=arguments.seed, log_level="ERROR")
    RESOURCES.enter_context(local_ray(1 + collecting))
    return config.build_algo()


def train(arguments: argparse.Namespace) -> Document:
    (environments,) = arguments.environments
    config = PPOConfig().environment("Pendulum-v1")
    config = config.training(
        train_batch_size_per_learner=STEPS_PER_ROUND,
        minibatch_size=64,
        num_epochs=10,
        lr=3e-4,
        gamma=0.99,
        lambda_=0.95,
        clip_param=0.2,
        vf_clip_param=math.inf,
        vf_loss_coeff=0.5,
        entropy_coeff=0.0,
        grad_clip=0.5,
        use_kl_loss=False,
    )
    config = config.rl_module(
        model_config=DefaultModelConfig(
            fcnet_hiddens=[256, 256], fcnet_activation="tanh", vf_share_layers=True, free_log_std=True
        )
    )
    algorithm = _built(config, arguments, environments)
    rounds = CountedRounds()
    for _ in range(arguments.rounds + 1):
        algorithm.train()
        rounds.end_round()
    return rounds.document()


def _published_config() -> PPOConfig:
    network = DefaultModelConfig(fcnet_hiddens=[32], fcnet_activation="linear", vf_share_layers=True)
    return PPOConfig().training(lr=3e-4, num_epochs=6, vf_loss_coeff=0.01).rl_module(model_config=network)


def _fast_config(preset: FastPreset, continuous: bool) -> PPOConfig:
    """Its log standard deviation begins at 0, which is the preset's 0.7 once actions are stretched."""
    network = DefaultModelConfig(
        fcnet_hiddens=[*preset.hidden], fcnet_activation="relu", vf_share_layers=False, free_log_std=continuous
    )
    config = PPOConfig().rl_module(model_config=network)
    return config.training(
        train_batch_size_per_learner=preset.steps_per_round,
        minibatch_size=preset.minibatch,
        num_epochs=preset.epochs,
        lr=[[0, preset.learning_rate], [preset.steps, 0.0]],
        gamma=preset.gamma,
        lambda_=preset.gae_lambda,
        clip_param=preset.clip,
        vf_clip_param=math.inf,
        vf_loss_coeff=preset.value_coefficient,
        grad_clip=preset.max_gradient_norm,
        use_kl_loss=False,
    )


def reach(arguments: argparse.Namespace) -> Document:
    environment = arguments.environment
    preset, continuous = FAST[environment], environment == "Pendulum-v1"
    config = _published_config() if arguments.published else _fast_config(preset, continuous)
    algorithm = _built(config.environment(environment), arguments, preset.environments)

    def act(observations: numpy.ndarray) -> numpy.ndarray:
        with torch.no_grad():
            outputs = algorithm.get_module().forward_inference({"obs": torch.from_numpy(observations)})["action_dist_inputs"]
        return (_MAX_TORQUE * outputs[:, :1] if continuous else outputs.argmax(dim=1)).numpy()

    search = Search(GOALS[environment], Evaluation(environment, act))
    steps = 0
    while steps < (_CARTPOLE_STEPS if arguments.published else preset.steps):
        steps = algorithm.train()["num_env_steps_sampled_lifetime"]
        if search.ends_after(int(steps)):
            break
    return search.document()


_WORKS = {
    "train": Work(train, "the same network; advantages are normalised over a whole round"),
    "reach": Work(
        reach,
        "fast has PyTorch's initial weights and Adam's epsilon, and advantages normalised over a whole round; published are "
        "the settings of its example cartpole_ppo.py, 300,000 steps",
    ),
}

if __name__ == "__main__":
    run_peer("RLlib", ("ray", "gymnasium", "numpy", "torch"), _WORKS)
