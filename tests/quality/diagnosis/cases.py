"""Training scripts of three styles, each healthy or with one planted cause. They are text, since remedies edit them."""

from __future__ import annotations

_HEAD = """\
import json
import gymnasium as gym
import numpy as np
import torch
from torch import nn
from tests.quality.diagnosis.planted import Planted, Stopwatch

def make():
    return {environment}

def network(outputs):
    return nn.Sequential(nn.Linear(4, 64), nn.Tanh(), nn.Linear(64, 64), nn.Tanh(), nn.Linear(64, outputs))
"""
_SB3 = """
from stable_baselines3 import PPO
from stable_baselines3.common.callbacks import CheckpointCallback, EvalCallback
from stable_baselines3.common.env_util import make_vec_env
from stable_baselines3.common.vec_env import DummyVecEnv, SubprocVecEnv

class Timed(PPO):
    def collect_rollouts(self, *arguments, **keywords):
        watch.end_iteration()
        return super().collect_rollouts(*arguments, **keywords)

if __name__ == "__main__":
    watch = Stopwatch()
    {setup}
    env = {vector}
    model = Timed("MlpPolicy", env, n_steps=32, batch_size=128, n_epochs=4, learning_rate=1e-5, seed=1)
    model.learn(10**9, callback={callback})
    model.save("model")
"""
_VECTOR_LOOP = """
if __name__ == "__main__":
    watch = Stopwatch()
    {setup}
    envs = {vector}
    actor, critic = network(2), network(1)
    optimiser = torch.optim.Adam([*actor.parameters(), *critic.parameters()], 1e-5)
    seen = torch.zeros(32, {count}, 4)
    actions, rewards = torch.zeros(32, {count}), torch.zeros(32, {count})
    observation, _ = envs.reset(seed=1)
    while True:
        for t in range(32):
            seen[t] = torch.Tensor(observation)
            with torch.no_grad():
                actions[t] = action = torch.distributions.Categorical(logits=actor(seen[t])).sample()
                value = critic(seen[t])
            observation, reward, terminated, truncated, info = envs.step(action.numpy())
            rewards[t] = torch.tensor(reward)
        for epoch in range(4):
            errors = rewards - critic(seen).squeeze(-1)
            chosen = torch.distributions.Categorical(logits=actor(seen)).log_prob(actions)
            optimiser.zero_grad()
            (errors.square() - errors.detach() * chosen).mean().backward()
            optimiser.step()
        watch.end_iteration()
"""
_PLAIN_LOOP = """
env, actor, watch = make(), network(2), Stopwatch()
optimiser = torch.optim.Adam(actor.parameters(), 1e-5)
observation, _ = env.reset(seed=1)
{setup}
while True:
    chosen = []
    for t in range(200):
        distribution = torch.distributions.Categorical(logits=actor(torch.from_numpy(observation)))
        action = distribution.sample()
        chosen.append(distribution.log_prob(action))
        observation, reward, terminated, truncated, info = env.step(action.item())
        if terminated or truncated:
            observation, _ = env.reset()
        {each_step}
    optimiser.zero_grad()
    torch.stack(chosen).mean().backward()
    optimiser.step()
    watch.end_iteration()
"""


def _head(costs: str) -> str:
    return _HEAD.format(environment=f"Planted({costs})" if costs else 'gym.make("CartPole-v1")')


def sb3(vector: str = "make_vec_env(make, n_envs=8)", costs: str = "", callback: str = "None", setup: str = "") -> str:
    return _head(costs) + _SB3.format(vector=vector, callback=callback, setup=setup)


def vector_loop(kind: str = "Sync", count: int = 8, costs: str = "", setup: str = "") -> str:
    vector = f"gym.vector.{kind}VectorEnv([make for _ in range({count})])"
    return _head(costs) + _VECTOR_LOOP.format(vector=vector, count=count, setup=setup)


def plain_loop(setup: str = "", each_step: str = "") -> str:
    return _head("") + _PLAIN_LOOP.format(setup=setup, each_step=each_step)


# The faulty scripts, by the cause that must be named first.
PLANTED = {
    "messages": sb3("make_vec_env(make, n_envs=8, vec_env_cls=SubprocVecEnv)"),
    "serial steps": sb3(costs="computes=2e-3"),
    "evaluation": sb3(callback="EvalCallback(make_vec_env(make), n_eval_episodes=10, eval_freq=32, verbose=0)"),
    "logging": sb3(callback='CheckpointCallback(4, "checkpoints")'),
    "rendering": sb3(costs="renders=1"),
    "blocking steps": vector_loop(costs="blocks=2e-3"),
    "threads": vector_loop("Async", 4, "matrix=300"),
    "resets": vector_loop("Async", 2, "computes=3e-4, resets=0.04"),
    "stragglers": vector_loop("Async", 8, "blocks=1e-3, rarely=0.03"),
    "slowing": plain_loop("history = np.zeros((0, 4))", "history = np.concatenate([history, [observation] * 4])"),
    "memory": plain_loop("frames = []", "frames.append(np.ones(1000))"),
    "own code": plain_loop("settings = list(range(5000))", "text = json.dumps(settings)"),
}
HEALTHY = {
    "Stable-Baselines3": sb3(),
    "Stable-Baselines3, subprocesses": sb3(
        "SubprocVecEnv([make] * 2)", "computes=2e-3", setup="torch.set_num_threads(1)"
    ),
    "vector loop": vector_loop(),
    "plain loop": plain_loop(),
}
# Scripts that a race should be able to mend.
CURABLE = {
    **{name: PLANTED[name] for name in ("messages", "serial steps", "blocking steps", "threads")},
    "SubprocVecEnv by name": sb3('SubprocVecEnv([make] * 4, "fork")'),
    "DummyVecEnv by name, blocking": sb3("DummyVecEnv([make] * 4)", "blocks=1e-3"),
    "torch's threads": sb3(setup="torch.set_num_threads(16)"),
    "AsyncVectorEnv, cheap steps": vector_loop("Async"),
    "SyncVectorEnv, computing": vector_loop(count=4, costs="computes=3e-3"),
    "AsyncVectorEnv and torch's threads": vector_loop("Async", 4, setup="torch.set_num_threads(8)"),
}
