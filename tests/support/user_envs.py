"""Environments as users write them, good and bad, for the tests of the bridge to Python."""

import ctypes
import json
import os
import signal
import subprocess
import time
from pathlib import Path

import gymnasium
import numpy as np
from gymnasium import spaces

_skipped_seconds = 0.0

ACTIONS = {
    "discrete": lambda: spaces.Discrete(3, start=-1),
    "box": lambda: spaces.Box(np.array([[0.1, -np.inf]]), np.array([[0.3, 0.0]]), dtype=np.float64),
    "multi": lambda: spaces.MultiDiscrete([[2, 3]], start=[[5, -1]], dtype=np.int8),
}


class Walk(gymnasium.Env):
    """Episodes of random length with no time limit. It reuses its observation array and checks what it is given."""

    def __init__(self, actions="discrete", truncation=0.1):
        self.observation_space = spaces.Box(-np.inf, np.inf, (2,))
        self.action_space = ACTIONS[actions]()
        self.truncation = truncation
        self.state = np.zeros(2, np.float32)
        self.running = False

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.state[:] = self.observation_space.sample()
        self.running = True
        return self.state, {}

    def step(self, action):
        assert self.running and action in self.action_space, action
        self.state += 0.1 * np.sum(action) + self.np_random.normal(size=2)
        terminated, truncated = self.np_random.random(2) < (0.05, self.truncation)
        self.running = not (terminated or truncated)
        return self.state, -abs(self.state[0]), terminated, truncated, {}


class Noise(gymnasium.Env):
    """Observations of known mean and deviation, and a reward of 7 for each of 10 steps."""

    observation_space = spaces.Box(-np.inf, np.inf, (2,))
    action_space = spaces.Discrete(2)

    def __init__(self, length=10):
        self.length = length

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.steps = 0
        return self.observe(), {}

    def observe(self):
        return self.np_random.normal((1000, -0.01), (20, 0.002))

    def step(self, action):
        self.steps += 1
        return self.observe(), 7, self.steps == self.length, False, {}


class Echo(gymnasium.Env):
    """One step, with a reward of 1 for each dimension in which the action repeats the observation."""

    def __init__(self):
        self.observation_space, self.action_space = ACTIONS["multi"](), ACTIONS["multi"]()

    def reset(self, *, seed=None, options=None):
        self.shown = self.observation_space.sample()
        return self.shown, {}

    def step(self, action):
        return self.shown, np.sum(action == self.shown), True, False, {}


class Aim(gymnasium.Env):
    """One step, which costs the squared distance between the action and the observation."""

    observation_space = action_space = spaces.Box(-1, 1, (1,))

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.shown = self.np_random.uniform(-1, 1, 1).astype(np.float32)
        return self.shown, {}

    def step(self, action):
        return self.shown, -float(np.sum((action - self.shown) ** 2)), True, False, {}


class Witness(Noise):
    """Leaves its arguments, and a line for each instance made and closed, in the working folder."""

    def __init__(self, **arguments):
        super().__init__()
        Path("arguments.json").write_text(json.dumps(arguments))
        self.note("made")

    def close(self):
        self.note("closed")

    def note(self, name):
        with open(name, "a") as file:
            print(os.getpid(), file=file)


def first_to_claim(name):
    try:
        Path(name).touch(exist_ok=False)
    except FileExistsError:
        return False
    return True


def held_by_worker_0():
    parent = Path(f"/proc/{os.getppid()}")
    variables = (parent / "environ").read_bytes().split(b"\0")
    if any(variable.startswith(b"PMI_RANK=") for variable in variables):
        return b"PMI_RANK=0" in variables  # Each of MPICH's ranks leads a session.
    return b"OMPI_COMM_WORLD_RANK=0" in variables or os.getppid() == os.getsid(0)


class Faulty(Noise):
    """Fails in its step number `at`: every instance, or only the first to get there, or the first outside worker 0."""

    def __init__(self, fault, at=75, who="all", length=10):
        super().__init__(length)
        self.fault, self.left, self.who = fault, at, who

    def step(self, action):
        observation, *rest = super().step(action)
        self.left -= 1
        spared = self.left != 0 or (self.who == "other" and held_by_worker_0())
        if spared or (self.who != "all" and not first_to_claim("failed")):
            return observation, *rest
        if self.fault == "exception":
            raise RuntimeError("the reactor overheated")
        if self.fault == "crash":
            os.kill(os.getpid(), signal.SIGKILL)
        if self.fault == "hang":
            subprocess.Popen(["sleep", "600"])
            Path("hanging").touch()
            ctypes.PyDLL(None).sleep(600)  # holds the GIL
        return {
            "shape": (observation[:1], *rest),
            "nan": (observation * np.nan, *rest),
            "reward": (observation, np.inf, *rest[1:]),
            "old": (observation, 0.0, False, {}),
        }[self.fault]


class OldReset(Noise):
    def reset(self, *, seed=None):
        return super().reset(seed=seed)[0]


class Ragged(Noise):
    observation_space = spaces.Sequence(spaces.Discrete(2))


class Talker(Noise):
    action_space = spaces.Text(4)


def needs_package():
    import no_such_simulator

    return no_such_simulator.make()


def same_object(made=[]):  # noqa: B006
    made.append(Noise())
    return made[0]


def vector():
    return gymnasium.make_vec("CartPole-v1", 2)


gymnasium.register("Noise-v0", Noise, max_episode_steps=4)


def same_start(name):
    """A registered environment whose every episode has the same seed."""

    class SameStart(gymnasium.Wrapper):
        def reset(self, *, seed=None, options=None):
            return self.env.reset(seed=7)

    return SameStart(gymnasium.make(name))


def slow_by_the_clock():
    """Each step moves perf_counter an hour ahead in the process that takes it, which no load can rival."""

    def pause(observation):
        global _skipped_seconds
        _skipped_seconds += 3600.0
        time.perf_counter = lambda: time.monotonic() + _skipped_seconds
        time.sleep(2e-3)  # prl's own profile has another clock, and must find blocking steps too
        return observation

    return gymnasium.wrappers.TransformObservation(gymnasium.make("CartPole-v1"), pause, None)


def sleeper(busy=False):
    """Steps of 2 ms, blocked or on the CPU."""

    def pause(observation):
        end = time.process_time() + 2e-3
        while busy and time.process_time() < end:
            pass
        time.sleep(0 if busy else 2e-3)
        return observation

    return gymnasium.wrappers.TransformObservation(gymnasium.make("CartPole-v1"), pause, None)
