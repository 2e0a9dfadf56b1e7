"""A training script for prl diagnose, without a network. Its words choose what it does wrong.

Its sleeps are far longer than a wait for a core, so that they take most of the time on a busy machine too.
"""

import atexit
import subprocess
import sys
import time
from pathlib import Path

import gymnasium as gym


class Slow(gym.Wrapper):
    def __init__(self):
        super().__init__(gym.make("CartPole-v1", max_episode_steps=1 if "resets" in sys.argv else None))

    def step(self, action):
        if "blocks" in sys.argv:
            time.sleep(0.03)
        if "raises" in sys.argv:
            raise ValueError("the simulator is on fire")
        return self.env.step(action)

    def reset(self, **keywords):
        if "resets" in sys.argv:
            time.sleep(0.5)
        return self.env.reset(**keywords)


def main():
    if "spawn" in sys.argv:
        envs = gym.vector.AsyncVectorEnv([Slow] * 2, context="spawn")
    else:
        envs = gym.vector.SyncVectorEnv([Slow] * 4)
    envs.reset(seed=1)
    try:
        while True:
            envs.step(envs.action_space.sample())
    finally:
        Path("finally").touch()


if __name__ == "__main__":
    atexit.register(Path("atexit").touch)
    if "writes" in sys.argv:
        Path("model").write_text("untrained")
        Path("logs").mkdir()
        assert Path("model").read_text() == "untrained"
        subprocess.Popen(["sleep", sys.argv[-1]], start_new_session=True)
    main()
