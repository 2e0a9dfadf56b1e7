"""prl diagnose on scripts whose time goes where they say."""

import contextlib
import json
import os
import shutil
import subprocess
import sys
import time
from pathlib import Path

import pytest
from program import PRL, ROOT, expect_usage_error, run

from benchmarks.diagnosis.__main__ import edited
from prl import plot
from prl.advice.answer import text_of
from prl.diagnosis import answer, command, edits, race
from prl.diagnosis.page import page
from prl.diagnosis.script import why_no_overlay
from prl.diagnosis.system import cpu_quota
from prl.errors import Error

SB3 = """
import torch, wandb
from stable_baselines3 import PPO
from stable_baselines3.common.callbacks import EvalCallback
from stable_baselines3.common.env_util import make_vec_env
assert wandb.init(mode="online") == "disabled"
torch.set_num_threads(1)
model = PPO("MlpPolicy", make_vec_env("CartPole-v1", 2), n_steps=16, batch_size=32, n_epochs=1)
model.learn(160, callback=EvalCallback(make_vec_env("CartPole-v1"), n_eval_episodes=20, eval_freq=16))
"""
# An update returns at once and keeps the device busy for 50 ms, which the next inference then has to wait for.
MOCK_GPU = """
import time, types, gymnasium, torch
busy_until = 0.0
torch.cuda.synchronize = lambda: time.sleep(max(0.0, busy_until - time.monotonic()))
class Policy(torch.nn.Module):
    def forward(self):
        torch.cuda.synchronize()
class Optimiser(torch.optim.Optimizer):
    def __init__(self):
        weight = types.SimpleNamespace(numel=lambda: 64, dim=lambda: 2, device=types.SimpleNamespace(type="cuda"))
        self.param_groups = [{"params": [weight]}]
    def step(self):
        global busy_until
        busy_until = time.monotonic() + 0.05
env, policy, optimiser = gymnasium.make("CartPole-v1"), Policy(), Optimiser()
while True:
    env.reset()
    for _ in range(5):
        policy()
        env.step(0)
    policy()
    optimiser.step()
"""


@pytest.fixture
def diagnose(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    shutil.copy(ROOT / "tests/support/watched_script.py", "train.py")

    def call(*words):
        assert command.main(["--json", "--yes", "--python", sys.executable, "--budget", "1.3", *words]) == 0
        return json.loads(capsys.readouterr().out)

    return call


def processes_with(word):
    found = []
    for file in Path("/proc").glob("[0-9]*/cmdline"):
        with contextlib.suppress(OSError):
            found += [file] * (word.encode() in file.read_bytes())
    return found


def eventually(condition):
    deadline = time.monotonic() + 20
    while not condition() and time.monotonic() < deadline:
        time.sleep(0.05)
    return condition()


def test_blocking_steps_are_named_and_the_printed_change_cures_them(diagnose, monkeypatch):
    for name, value in (
        ("TURN_SECONDS", 0.1),
        ("MOST_FRESH_PAIRS", 5),
        ("_CHOOSING_PASSES", 1),
        ("_MORE_ENVIRONMENTS", 2),
    ):
        monkeypatch.setattr(race, name, value)
    found = diagnose("--race", "train.py", "blocks", "<b>")
    assert sum(found["run"]["phases"].values()) == pytest.approx(found["run"]["seconds"], rel=1e-3)
    assert found["causes"][0]["name"] == "blocking steps" and 1.5 < found["causes"][0]["at_most"] <= 4
    advised = found["race"]["advised"]
    assert advised["edits"][0]["new"] in text_of("", answer.sections(found)) and "<b>" not in page(found)
    Path("train.py").write_text(edited(Path("train.py").read_text(), advised["edits"]))
    assert diagnose("train.py", "blocks")["run"]["environment"]["class"] == "AsyncVectorEnv"


def test_spawned_workers_are_watched_and_traced(diagnose):
    found = diagnose("--trace", "trace.json", "train.py", "spawn", "resets")
    assert found["causes"][0]["name"] == "resets"
    events = json.loads(Path("trace.json").read_text())["traceEvents"]
    resets = [event for event in events if event["name"] == "resets"]
    assert len({event["pid"] for event in resets}) == 2 and min(event["dur"] for event in resets) >= 50_000
    assert plot.main(["trace.json", "--until", "0.2"]) == 0


def test_stable_baselines3_is_told_from_its_evaluation_and_its_tracker_is_off(diagnose):
    pytest.importorskip("stable_baselines3")
    Path("train.py").write_text(SB3)
    Path("wandb.py").write_text("def init(mode=None): return mode")
    found = diagnose("--budget", "60", "train.py")
    assert found["causes"][0]["name"] == "evaluation"
    assert found["run"]["steps"] == 32 * found["run"]["iterations"] > 0
    assert found["run"]["phases"]["learning"] > 0 and found["run"]["phases"]["inference"] > 0
    assert found["run"]["network"]["threads_set_at"].endswith("train.py:7")


@pytest.mark.parametrize("overlay", [True, False])
def test_no_handler_runs_no_process_stays_and_an_overlay_takes_the_writes(diagnose, overlay):
    if overlay and (why := why_no_overlay()):
        pytest.skip(why)
    Path("model").write_text("trained")
    sleep = f"600.{os.getpid()}"
    diagnose(*["--no-overlay"] * (not overlay), "train.py", "writes", sleep)
    assert Path("model").read_text() == ("trained" if overlay else "untrained")
    assert set(os.listdir()) == {"model", "train.py", *["logs"] * (not overlay)}
    assert eventually(lambda: not processes_with(sleep))


def test_a_gpus_time_goes_to_the_phase_that_launched_the_work(diagnose):
    Path("gpu.py").write_text(MOCK_GPU)
    found = diagnose("gpu.py")
    assert found["run"]["phases"]["learning"] > 3 * found["run"]["phases"]["inference"]
    assert "small network on a GPU" in [cause["name"] for cause in found["causes"]]


def test_a_first_update_that_outlasts_the_budget_gives_no_verdict(diagnose):
    steps = "for _ in range(8):\n    env.reset()\n    env.step(0)\n    time.sleep(0.1)\n"
    Path("long.py").write_text(f"import time, gymnasium\nenv = gymnasium.make('CartPole-v1')\n{steps}time.sleep(60)")
    found = diagnose("--budget", "2.5", "long.py")
    assert found["uncounted_seconds"] > 1 and "--budget" in answer.sections(found)[-1][0]


def test_the_script_dies_with_prl(diagnose, tmp_path):
    mark = f"mark-{os.getpid()}"
    words = [PRL, "diagnose", "--yes", "--python", sys.executable, "train.py", mark]
    with subprocess.Popen(words, stderr=subprocess.PIPE, env={**os.environ, "TMPDIR": str(tmp_path)}) as own:
        assert any(line.startswith(b"watching") for line in own.stderr)
        own.kill()
    assert eventually(lambda: not processes_with(mark)) and not Path("finally").exists()


def test_errors_of_the_script_and_of_the_user(diagnose, tmp_path, capsys):
    with pytest.raises(Error, match="exit status 1"):
        diagnose("train.py", "raises")
    said = capsys.readouterr().err
    assert "ValueError: the simulator is on fire" in said and "watching/" not in said
    for source in ("", "import time; time.sleep(60)"):
        Path("other.py").write_text(source)
        with pytest.raises(Error, match="Gymnasium"):
            diagnose("--start-up", "0.5", "other.py")
    with pytest.raises(Error, match=r"missing\.py"):
        diagnose("missing.py")
    expect_usage_error(run(["diagnose", "--budget", "soon", "train.py"], tmp_path), "--budget")
    with pytest.raises(Error, match="--yes"):
        command.main(["--no-overlay", "train.py", "writes", "0"])
    assert not Path("model").exists()


@pytest.mark.parametrize(
    ("made", "before", "after"),
    [
        ("gym.make_vec('CartPole-v1', 2,\n  vectorization_mode='sync')", "SyncVectorEnv", "AsyncVectorEnv"),
        ("gym.vector.AsyncVectorEnv([make] * 2, context='fork', copy=False)", "AsyncVectorEnv", "SyncVectorEnv"),
    ],
)
def test_an_edited_line_makes_the_other_vector_class(tmp_path, made, before, after):
    source = f"import gymnasium as gym\nmake = lambda: gym.make('CartPole-v1')\nenvs = {made}\n"
    (tmp_path / "own.py").write_text(source)
    edit = edits.vector_edit({"class": before, "made_at": f"{tmp_path}/own.py:3"}, after == "AsyncVectorEnv")
    names = {}
    exec(edited(source, [edit]), names)
    names["envs"].close()
    assert type(names["envs"]).__name__ == after


def test_the_tightest_quota_of_either_version_counts(tmp_path):
    files = {"a/cpu.max": "150000 100000", "a/b/cpu.max": "max 100000"}
    files |= {"cpu/c/cpu.cfs_quota_us": "50000", "cpu/c/cpu.cfs_period_us": "100000"}
    for name, content in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(content)
    assert cpu_quota("0::/a/b", tmp_path) == (1.5, tmp_path / "a")
    assert cpu_quota("3:cpu,cpuacct:/c\n2:memory:/a", tmp_path)[0] == 0.5
