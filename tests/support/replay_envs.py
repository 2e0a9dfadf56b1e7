"""Environments that share a simulator, ignore their seed, compute in a child process or render."""

import ctypes
import importlib
import os
import subprocess
import sys
import time
from pathlib import Path

import gymnasium
import numpy as np
from gymnasium import spaces

LIBRARY = ctypes.CDLL(None)


class Side(gymnasium.Env):
    """Pays 1 for naming the side that is shown, ten times. `world` says where that side is stored."""

    observation_space = spaces.Box(-1, 1, (1,), np.float32)
    action_space = spaces.Discrete(2)

    def __init__(self, world="self"):
        self.world = world
        self.stored = {"side": ""} if world == "self" else os.environ
        with open("instances.log", "a") as log:
            print(os.getpid(), file=log)

    def draw(self):
        return self.np_random.integers(2)

    def show(self):
        side = int(self.draw())
        self.stored["side"] = str(side)
        if self.world == "file":
            Path("side").write_text(str(side))
        return np.float32([2 * side - 1])

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.steps = 0
        return self.show(), {}

    def step(self, action):
        side = Path("side").read_text() if self.world == "file" else self.stored["side"]
        self.steps += 1
        return self.show(), float(int(side) == action), self.steps == 10, False, {}


class Days(Side):
    """Each reset takes the next day, which sets the pay."""

    day = -1

    def reset(self, **keywords):
        self.day += 1
        return super().reset(**keywords)

    def step(self, action):
        observation, _, *rest = super().step(action)
        return observation, self.day, *rest


class Loading(Days):
    """Only the first episode differs, as where the first reset loads a scene."""

    def reset(self, **keywords):
        self.day = min(self.day, 0)
        return super().reset(**keywords)


class Week(Days):
    """Its episodes never end, so a play of the check has as many resets as the week has days."""

    def step(self, action):
        observation, day, *_ = super().step(action)
        return observation, day % 7, False, False, {}


class OwnSeed(Side):
    def __init__(self):
        super().__init__()
        self.generator = np.random.default_rng(42)

    def draw(self):
        return self.generator.integers(2)


class Compiled(Side):
    """Draws from a generator in compiled code, which no seed of Python reaches."""

    def draw(self):
        return LIBRARY.rand() % 2


class FixedSeed(Side):
    def reset(self, *, seed=None, options=None):
        return super().reset(seed=None if seed is None else 0)

    def show(self):
        return super().show() * np.float32(self.np_random.random())


class FirstHangs(Side):
    """Only the first instance in the working folder hangs, and that is the one that is checked."""

    def step(self, action):
        if len(Path("instances.log").read_text().split()) == 1:
            time.sleep(3600)
        return super().step(action)


class Solver(Side):
    """A grandchild computes for 2 ms in each step."""

    CODE = """
import sys, time
for line in sys.stdin:
    until = time.process_time() + 0.002
    while time.process_time() < until:
        pass
    print(flush=True)
"""

    def __init__(self):
        super().__init__()
        command = ["sh", "-c", '"$@"; true', "sh", sys.executable, "-S", "-c", self.CODE]
        self.child = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def step(self, action):
        print(file=self.child.stdin, flush=True)
        self.child.stdout.readline()
        return super().step(action)

    def close(self):
        self.child.communicate()


class Drawn(Side):
    """Renders in every step without being asked to."""

    def render(self):
        time.sleep(0.02)

    def step(self, action):
        self.render()
        return super().step(action)


class Sensor(Side):
    """Computes its observation in a slow function that is named like render()."""

    def _render_depth(self):
        time.sleep(0.005)

    def show(self):
        self._render_depth()
        return super().show()


class Window(Side):
    """Has no spec that would show its render_mode, and never calls render()."""

    def __init__(self, render_mode=None):
        super().__init__()
        self.render_mode = render_mode


class Lagging(Side):
    """Pays the previous action, which all instances of a process store in one place."""

    def reset(self, **keywords):
        self.is_fresh = True
        return super().reset(**keywords)

    def step(self, action):
        previous = 0 if self.is_fresh else int(os.environ["ACTION"])
        self.is_fresh, os.environ["ACTION"] = False, str(action)
        return self.show(), previous, False, False, {}


class HardCoded(Side):
    def reset(self, *, seed=None, options=None):
        return super().reset(seed=42)


class Deterministic(HardCoded):
    def draw(self):
        return self.steps % 2


class Gust(Side):
    """Has a physics engine, and a wind that no reset calms. Random noise would pass for drift now and then."""

    def __init__(self):
        super().__init__()
        importlib.import_module("Box2D")
        self.wind = 0.0

    def step(self, action):
        _, *rest = super().step(action)
        self.wind += 1 / 16
        return np.float32([self.wind]), *rest


class LastRow(Gust):
    """Only the last row of its image varies, and no seed controls it."""

    observation_space = spaces.Box(0, 255, (40, 40, 1), np.uint8)
    step = Side.step

    def show(self):
        super().show()
        image = np.zeros((40, 40, 1), np.uint8)
        image[-1, os.urandom(1)[0] % 40] = 255
        return image


class Numbered(Side):
    """Makes a folder for its number. Numbers above `highest` fail, or wait as for a missing server."""

    def __init__(self, worker_index, highest=10_000, waits=False, world="self"):
        if worker_index > highest:
            time.sleep(3600 * waits)
            raise IndexError(worker_index)
        super().__init__(world)
        self.folder = Path(f"instance{worker_index}")
        self.folder.mkdir(exist_ok=highest < 10_000)

    def close(self):
        (self.folder / "closed").touch()


class Unserved(Side):
    """Numbers above 99 have no server. `fault` says how that shows."""

    def __init__(self, worker_index, fault, world="self"):
        super().__init__(world)
        self.fault = fault if worker_index > 99 else None
        if self.fault == "exit":
            os._exit(1)

    def reset(self, **keywords):
        if self.fault == "reset":
            raise IndexError
        return super().reset(**keywords)

    def step(self, action):
        if self.fault == "step":
            raise IndexError
        return super().step(action)


class SecondNeverSteps(Unserved):
    """Fails to step if it is the second instance of the process that holds number 0."""

    def __init__(self, worker_index):
        super().__init__(worker_index, "step")
        if os.environ.get("HOLDS_NUMBER_0"):
            self.fault = "step"
        if worker_index == 0:
            os.environ["HOLDS_NUMBER_0"] = "yes"


class Logged(Side):
    """Writes the first letter of each call into a file that is named by its number."""

    def __init__(self, worker_index):
        super().__init__()
        self.log = Path(f"{worker_index}.calls")
        self.note("i")

    def note(self, letter):
        with self.log.open("a") as log:
            log.write(letter)

    def reset(self, **keywords):
        self.note("r")
        return super().reset(**keywords)

    def step(self, action):
        self.note("s")
        return super().step(action)

    def close(self):
        self.note("c")


class Locked(Side):
    """Holds a lock file. Its very first step waits for a program, and outlasts the check's time, which it shortens."""

    def __init__(self):
        super().__init__()
        Path("lock").touch(exist_ok=False)
        importlib.import_module("prl.env_host.replay")._SECONDS_ALONE = 0.1

    def step(self, action):
        if not Path("finished").exists():
            os.system("sleep 0.3; touch finished")
        return super().step(action)

    def close(self):
        Path("lock").unlink()


def from_one(worker_index):
    return {1: Side}[worker_index]()


def normalised(num_envs, world="self", inside=False):
    def member():
        return gymnasium.wrappers.NormalizeObservation(Side(world)) if inside else Side(world)

    return gymnasium.wrappers.vector.NormalizeReward(gymnasium.vector.SyncVectorEnv([member] * num_envs))
