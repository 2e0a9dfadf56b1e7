"""CleanRL: its scripts ppo.py and ppo_continuous_action.py as they are published (command_line.py has the usage).

They are run unchanged, out of the installed package, with an own SummaryWriter in the place of TensorBoard's: what the
scripts log at the end of an update tells when a round ends. CleanRL 1.2.0 has the Gym and Gymnasium of its time in an
environment of its own, inside that of the other peers, whose PyTorch it takes. `reach --published` has the settings that
ppo.py comes with, which are for CartPole-v1.
"""

from __future__ import annotations

import argparse
import runpy
import sys
from functools import partial
from importlib.resources import files
from pathlib import Path
from types import ModuleType
from typing import Any

sys.path += map(str, Path(sys.prefix).parent.glob("lib/python3*/site-packages"))

import numpy  # noqa: E402
import torch  # noqa: E402

from benchmarks.peers.command_line import Work, run_peer  # noqa: E402
from experiments.subjects.launch import Document
from benchmarks.peers.evaluation import Evaluation  # noqa: E402
from benchmarks.peers.fast_preset import ADJUSTED, FAST, FastPreset  # noqa: E402
from benchmarks.peers.training import GOALS, STEPS_PER_ROUND, CountedRounds, Search  # noqa: E402

_LAST_OF_AN_UPDATE = "charts/SPS"
_CARTPOLE_STEPS = 500_000


class GoalReached(Exception):
    """Ends a script from within."""


class Writer:
    """What a script sees as its SummaryWriter; made and first used when it begins."""

    def __init__(self, *_: object):
        pass

    def add_text(self, *_: object) -> None:
        pass

    def close(self) -> None:
        pass


class RoundWriter(Writer):
    rounds: CountedRounds

    def add_text(self, *_: object) -> None:
        RoundWriter.rounds = CountedRounds()

    def add_scalar(self, tag: str, *_: object) -> None:
        if tag == _LAST_OF_AN_UPDATE:
            self.rounds.end_round()


def most_probable_actions(script: dict[str, Any], observations: numpy.ndarray) -> numpy.ndarray:
    """`script`: the variables of ppo.py."""
    with torch.no_grad():
        return script["agent"].actor(torch.Tensor(observations)).argmax(dim=1).numpy()


def mean_actions(script: dict[str, Any], observations: numpy.ndarray) -> numpy.ndarray:
    """`script`: the variables of ppo_continuous_action.py. Each of its environments normalises what the policy sees by moments
    of its own; an evaluation takes their mean."""
    moments = [environment.get_wrapper_attr("obs_rms") for environment in script["envs"].envs]
    mean, variance = numpy.mean([(one.mean, one.var) for one in moments], axis=0)
    seen = numpy.clip((observations - mean) / numpy.sqrt(variance + 1e-8), -10, 10)
    with torch.no_grad():
        return script["agent"].actor_mean(torch.Tensor(seen)).numpy()


_SCRIPTS = {"CartPole-v1": ("ppo.py", most_probable_actions), "Pendulum-v1": ("ppo_continuous_action.py", mean_actions)}


class SearchWriter(Writer):
    search: Search

    def add_text(self, *_: object) -> None:
        script = sys._getframe(1).f_globals
        environment = script["args"].env_id
        _, act = _SCRIPTS[environment]
        SearchWriter.search = Search(GOALS[environment], Evaluation(environment, partial(act, script)))

    def add_scalar(self, tag: str, _: object, steps: int) -> None:
        if tag == _LAST_OF_AN_UPDATE and self.search.ends_after(steps):
            raise GoalReached


def run_script(name: str, writer: type[Writer], options: dict[str, Any], arguments: argparse.Namespace) -> None:
    torch.set_num_threads(arguments.threads)
    tensorboard = ModuleType("torch.utils.tensorboard")
    tensorboard.SummaryWriter = writer  # type: ignore[attr-defined]
    sys.modules[tensorboard.__name__] = tensorboard
    options |= {"seed": arguments.seed, "cuda": False}
    sys.argv = [name, *(word for option, value in options.items() for word in (f"--{option}", str(value)))]
    script = files("cleanrl") / name
    try:
        runpy.run_path(str(script), run_name="__main__")
    except GoalReached:
        pass


def train(arguments: argparse.Namespace) -> Document:
    (environments,) = arguments.environments
    steps = arguments.steps_per_round or STEPS_PER_ROUND
    options = {
        "env-id": "Pendulum-v1",
        "num-envs": environments,
        "num-steps": steps // environments,
        "total-timesteps": (arguments.rounds + 1) * steps,
        "num-minibatches": steps // 64,
        "update-epochs": 10,
        "learning-rate": 3e-4,
        "anneal-lr": False,
        "clip-vloss": False,
    }
    run_script("ppo_continuous_action.py", RoundWriter, options, arguments)
    return {**RoundWriter.rounds.document(), "steps_per_round": steps}


def fast_options(preset: FastPreset) -> dict[str, Any]:
    return {
        "total-timesteps": preset.steps,
        "num-envs": preset.environments,
        "num-steps": preset.steps_per_round // preset.environments,
        "num-minibatches": preset.steps_per_round // preset.minibatch,
        "update-epochs": preset.epochs,
        "learning-rate": preset.learning_rate,
        "gamma": preset.gamma,
        "gae-lambda": preset.gae_lambda,
        "clip-coef": preset.clip,
        "clip-vloss": False,
        "ent-coef": 0.0,
        "vf-coef": 2 * preset.value_coefficient,  # the scripts halve the squared error
        "max-grad-norm": preset.max_gradient_norm,
    }


def reach(arguments: argparse.Namespace) -> Document:
    preset = ADJUSTED.get(("CleanRL", arguments.environment), FAST[arguments.environment])
    options = {"total-timesteps": _CARTPOLE_STEPS} if arguments.published else fast_options(preset)
    script, _ = _SCRIPTS[arguments.environment]
    run_script(script, SearchWriter, {"env-id": arguments.environment, **options}, arguments)
    return SearchWriter.search.document()


_WORKS = {
    "train": Work(train, "two networks of 64x64, which the script has written in, as in preset cleanrl; preset d4 has one trunk of 256x256"),
    "reach": Work(
        reach,
        "the scripts have written in tanh, no bootstrap value at the time limit, and for Pendulum-v1 a log standard deviation "
        "of 0 and normalised observations and rewards; adjusted is fast with gamma 0.98, lambda 0.7, 20 epochs and clip 0.4, "
        "from a small search; published are the defaults of ppo.py, 500,000 steps",
    ),
}

if __name__ == "__main__":
    run_peer("CleanRL", ("cleanrl", "gym", "gymnasium", "numpy", "torch"), _WORKS)
