"""An environment whose module, constructor and episode ends run the lines that a test gives."""

import textwrap
from pathlib import Path

from program import Outcome, run
from workloads import training_words

OPTION = "--instances-per-process"
SHORT = "--env py:task.py:Env --envs 4 --steps-per-round 80 --minibatch 80 --epochs 1 --rounds 1"
TASK = """
import atexit, ctypes, functools, gzip, itertools, logging, os, random, shutil, signal, tempfile, uuid
import warnings, gymnasium, numpy as np
{top}

class Env(gymnasium.Env):
    observation_space = gymnasium.spaces.Box(0, 1, (1,))
    action_space = gymnasium.spaces.Discrete(2)
    count = 0

    def __init__(self):
        self.pay = 1
{made}

    def reset(self, seed=None, options=None):
        self.steps = 0
        return np.zeros(1, np.float32), {{}}

    def step(self, action):
        self.steps += 1
        if self.steps == 2:
{ended}
        return np.zeros(1, np.float32), float(self.pay), self.steps == 2, False, {{}}
"""


def write_task(folder: Path, top: str = "", made: str = "", ended: str = "pass") -> None:
    parts = {"made": textwrap.indent(made, 8 * " "), "ended": textwrap.indent(ended, 12 * " ")}
    (folder / "task.py").write_text(TASK.format(top=top, **parts))


def attempt(folder: Path, *options: str) -> Outcome:
    return run(training_words(SHORT, *options), folder)
