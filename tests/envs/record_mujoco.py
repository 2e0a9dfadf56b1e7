"""Records real Gymnasium's MuJoCo tasks for mujoco_test.cpp, as rows of doubles: record_mujoco.py FOLDER.

NAME.steps has x, MuJoCo's state and the action before a step, then observation, reward and terminated after it.
NAME.resets has the mean and the deviation of first observations.
"""

import sys
from pathlib import Path

import gymnasium
import mujoco
import numpy as np

STATE = mujoco.mjtState.mjSTATE_INTEGRATION


def record(name, folder):
    environment = gymnasium.wrappers.ClipAction(gymnasium.make(name))
    inner, random = environment.unwrapped, np.random.default_rng(1)
    environment.reset(seed=1)
    first = np.array([environment.reset()[0] for _ in range(2000)])
    np.stack([first.mean(axis=0), first.std(axis=0)]).tofile(folder / f"{name}.resets")
    state, rows = np.empty(mujoco.mj_stateSize(inner.model, STATE)), []
    for _ in range(1500):
        x = inner.data.body(1).xpos[0] if name == "Ant-v5" else inner.data.qpos[0]
        mujoco.mj_getState(inner.model, inner.data, state, STATE)
        action = random.normal(0, inner.action_space.high).astype(np.float32)
        observation, reward, terminated, truncated, _ = environment.step(action)
        rows.append([x, *state, *action, *observation, reward, terminated])
        if terminated or truncated:
            environment.reset()
    np.array(rows, np.float64).tofile(folder / f"{name}.steps")


if __name__ == "__main__":
    mujoco.set_mju_user_warning(print)
    Path(sys.argv[1]).mkdir(parents=True, exist_ok=True)
    for task in ("HalfCheetah", "Hopper", "Walker2d", "Ant", "InvertedPendulum"):
        record(f"{task}-v5", Path(sys.argv[1]))
