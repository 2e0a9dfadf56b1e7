"""--workers auto times a Python environment's steps, and starts more interpreters than cores only if they block."""

import pytest
from imitated_machine import imitated
from program import read_json, run
from record_schema import faults_of

pytestmark = pytest.mark.preloaded("gymnasium")

SIMULATORS = '''
import concurrent.futures
import os
import time
from pathlib import Path

import gymnasium
import numpy as np
from gymnasium.spaces import Box, Discrete

# It is no keyword argument, so that a run can be compared with one whose steps are fast.
SECONDS = float(os.environ.get("STEP_SECONDS", 0))


class Remote(gymnasium.Env):
    """Its number of steps outlasts resets, and is kept in a file for any later instance with the same index."""

    observation_space = Discrete(4)
    action_space = Discrete(3)

    def __init__(self, worker_index):
        self.file = Path(f"steps-{worker_index}")
        self.steps = len(self.file.read_text()) if self.file.exists() else 0

    def action_masks(self):
        return np.arange(3) != self.steps % 3

    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        return self.steps % 4, {}

    def step(self, action):
        assert self.action_masks()[action]
        self.simulate()
        self.steps += 1
        self.file.write_text("." * self.steps)
        return self.steps % 4, self.np_random.random() * action + self.steps / 100, self.steps % 5 == 0, False, {}

    def simulate(self):
        time.sleep(SECONDS)


def compute():
    end = time.thread_time() + SECONDS
    while time.thread_time() < end:
        pass


class Computing(Remote):
    def simulate(self):
        compute()


class ComputingInChild(Remote):
    child = None

    def simulate(self):
        self.child = self.child or concurrent.futures.ProcessPoolExecutor(1)
        self.child.submit(compute).result()


class Untimable(Remote):
    def simulate(self):
        assert self.file.name != "steps-0"


class Team:
    possible_agents = agents = ["a", "b"]

    def observation_space(self, agent):
        return Box(0, 9, (1,))

    def action_space(self, agent):
        return Discrete(3)

    def observe(self):
        observations = {agent: np.float32([self.illegal]) for agent in self.agents}
        return observations, {agent: {"action_mask": np.arange(3) != self.illegal} for agent in self.agents}

    def reset(self, seed=None, options=None):
        self.illegal = 0
        return self.observe()

    def step(self, actions):
        assert self.illegal not in actions.values()
        time.sleep(SECONDS)
        self.illegal = int(actions["a"])
        observations, infos = self.observe()
        never = dict.fromkeys(self.agents, False)
        return observations, {agent: float(action) for agent, action in actions.items()}, never, never, infos
'''
ROUNDS = "--envs 4 --steps-per-round 32 --rounds 2"
SLOW = {"PRL_ASSUME_CORES": "2", "STEP_SECONDS": "0.08"}


def train(folder, *options, **how):
    outcome = run(["train", "--final-episodes", "0", "--record", "run.json", *" ".join(options).split()], folder, **how)
    assert outcome.status == 0, outcome.errors
    return read_json(folder / "run.json")


@pytest.fixture
def folders(tmp_path):
    """One folder for the run with --workers auto, and one for the serial run."""
    made = [tmp_path / "auto", tmp_path / "serial"]
    for folder in made:
        folder.mkdir()
        (folder / "simulators.py").write_text(SIMULATORS)
    return made


@pytest.mark.parametrize(
    "options",
    [
        "--env py:simulators.py:Remote",
        "--env py:simulators.py:Remote --algorithm sarsa",
        "--env py:simulators.py:Team --algorithm mappo",
    ],
)
def test_steps_that_block_get_more_interpreters_and_the_serial_digest(folders, options):
    auto, serial = folders
    record = train(auto, options, ROUNDS, "--workers auto", environment=SLOW)
    assert record["thread_changes"][0]["collecting"] == record["configuration"]["workers"] == 4
    assert not record["oversubscribed"]
    assert record["parameters_digest"] == train(serial, options, ROUNDS)["parameters_digest"]
    assert faults_of(record, "train") == []


def test_a_resumed_run_times_its_steps_again(folders):
    records = []
    for folder, workers in zip(folders, ["auto", "1"], strict=True):
        options = f"--env py:simulators.py:Remote {ROUNDS} --rounds 3 --workers {workers}"
        train(folder, options, "--stop-after 1 --checkpoint saved", environment={"PRL_ASSUME_CORES": "2"})
        machine = SLOW if workers == "auto" else {}
        records.append(
            train(folder, f"--resume saved --env py:simulators.py:Remote --workers {workers}", environment=machine)
        )
    assert records[0]["configuration"]["workers"] == 4
    assert records[0]["parameters_digest"] == records[1]["parameters_digest"]


@pytest.mark.parametrize("name", ["Computing", "ComputingInChild", "Untimable"])
def test_other_steps_get_no_more_interpreters_than_cores(folders, name):
    # Many steps would pay for more interpreters, and the first evaluation ends the run.
    options = f"--env py:simulators.py:{name} --envs 4 --steps-per-round 8 --rounds 10000 --workers auto"
    ending = "--evaluate-every 1 --evaluation-episodes 1 --stop-at-return=-1"
    record = train(folders[0], options, ending, environment=SLOW | {"STEP_SECONDS": "0.005"})
    assert record["configuration"]["workers"] == 2


def test_a_run_that_has_no_choice_takes_no_further_steps(folders):
    options = "--envs 2 --workers auto --replay-check false"
    train(folders[0], "--env py:simulators.py:Remote", ROUNDS, options, environment=SLOW)
    assert not (folders[0] / "steps-0").exists()


def test_the_interpreters_of_evaluations_count_towards_the_memory(tmp_path):
    # Each interpreter holds 0.1 to 0.2 GB, so a quarter of the memory is enough for four to eight of them.
    (tmp_path / "simulators.py").write_text(f"{SIMULATORS}\nBALLAST = np.ones(12_500_000)")
    (tmp_path / "limit").write_text(str(36 * 10**8))
    machine = imitated(0, 2) | SLOW | {"FAKE_MEMORY_MAX": str(tmp_path / "limit")}
    options = f"--env py:simulators.py:Remote {ROUNDS} --workers auto"
    assert train(tmp_path, options, environment=machine)["configuration"]["workers"] == 4
    # Beside four workers, each of the evaluation's six instances would get an interpreter.
    assert train(tmp_path, options, "--final-episodes 6", environment=machine)["configuration"]["workers"] == 2
    one_instance = "--final-episodes 6 --evaluation-envs 1"
    assert train(tmp_path, options, one_instance, environment=machine)["configuration"]["workers"] > 2
