"""prl diagnose on scripts whose time goes where they say."""

import contextlib
import json
import os
import shutil
import signal
import socket
import subprocess
import sys
from pathlib import Path

import pytest
from patience import HANG_SECONDS, eventually, slowdown
from program import PRL, ROOT, expect_usage_error, run

from prl import plot
from prl.advice.sections import text_of
from prl.diagnosis import answer, command, edits, race, watch
from prl.diagnosis.page import page
from prl.diagnosis.sampler import find_py_spy
from prl.diagnosis.script import Script, scratch_folder, why_no_overlay
from prl.diagnosis.system import cpu_quota
from prl.errors import Error
from prl.measuring.clock import Budget
from prl.watchdog import send
from tests.quality.diagnosis.__main__ import edited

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
# An update returns at once and keeps the device busy for 0.5 s, which the next inference then has to wait for.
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
        busy_until = time.monotonic() + 0.5
env, policy, optimiser = gymnasium.make("CartPole-v1"), Policy(), Optimiser()
while True:
    env.reset()
    for _ in range(5):
        policy()
        env.step(0)
    policy()
    optimiser.step()
"""
GAME = """\
import multiprocessing, os, sys, threading, time
class Game:
    def reset(self): pass
    def step(self, action): time.sleep(0.001)
class Learner:
    def reset(self): pass
    def step(self, state, action): pass
def play(steps=20):
    game = Game()
    game.reset()
    for _ in range(steps):
        Learner().step(game.step(0), 0)
def evaluate():
    play(90)
"""
WORKERS = """
if __name__ == "__main__":
    kinds = [threading.Thread, *(multiprocessing.get_context(name).Process for name in ("fork", "spawn"))]
    workers = [kind(target=play, daemon=True) for kind in reversed(kinds)]
    for worker in workers: worker.start()
    for worker in workers: worker.join()
    os._exit(0)
"""
# The second client has to wait, as do workers that fetch tensors from a queue.
FULL_BACKLOG = """
import socket
server, first, second = (socket.socket(socket.AF_UNIX) for _ in range(3))
server.bind("")
server.listen(0)
first.connect(server.getsockname())
play(1)
threading.Timer(0.3, server.accept).start()
second.connect(server.getsockname())
second.send(b"connected")
"""
SHARED_STATE = """\
import itertools, gymnasium
from gymnasium.vector import SyncVectorEnv
rewards = itertools.count()
make = lambda: gymnasium.wrappers.TransformReward(gymnasium.make("CartPole-v1"), lambda _: next(rewards))
envs = SyncVectorEnv([make] * 2)
"""
TO_ITS_END = ("--budget", str(HANG_SECONDS))
needs_py_spy = pytest.mark.skipif(not find_py_spy(sys.executable), reason="py-spy is not installed")


@pytest.fixture
def diagnose(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    shutil.copy(ROOT / "tests/support/watched_script.py", "train.py")
    # A library's pool of threads competes for the cores on a busy machine, which would be the first cause.
    monkeypatch.setenv("OMP_NUM_THREADS", "1")
    monkeypatch.setenv("OPENBLAS_NUM_THREADS", "1")
    follow = watch._follow

    def call(*words, after_steps=1):
        """The budget begins once the script has taken so many steps, however long the machine needs for them."""

        def follow_later(child, folder, *others):
            assert eventually(lambda: not child.alive or steps_taken(folder) >= after_steps)
            return follow(child, folder, *others)

        monkeypatch.setattr(watch, "_follow", follow_later)
        assert command.main(["--json", "--yes", "--python", sys.executable, "--budget", "1.3", *words]) == 0
        return json.loads(capsys.readouterr().out)

    return call


def steps_taken(folder):
    _, content = watch._read_counters(folder)
    return sum(row["steps"] for row in watch._counters(content, set()))


def script_the_speeds(monkeypatch):
    """The race's launches still run and must succeed, but subprocesses are always the faster by the same factor."""
    real_trial = race.ScriptRace._trial

    def trial(self, setup, share):
        assert real_trial(self, setup, share).keys() == {"steps_per_second"}
        return {"steps_per_second": 400.0 if setup.subprocesses else 100.0}

    monkeypatch.setattr(race.ScriptRace, "_trial", trial)


def processes_with(word):
    found = []
    for file in Path("/proc").glob("[0-9]*/cmdline"):
        with contextlib.suppress(OSError):
            found += [file] * (word.encode() in file.read_bytes())
    return found


def test_blocking_steps_are_named_and_the_printed_change_cures_them(diagnose, monkeypatch):
    for name, value in (
        ("TURN_SECONDS", 0.1),
        ("MOST_FRESH_PAIRS", 5),
        ("_CHOOSING_PASSES", 1),
        ("_MORE_ENVIRONMENTS", 2),
        ("_HANG", HANG_SECONDS),
    ):
        monkeypatch.setattr(race, name, value)
    script_the_speeds(monkeypatch)
    found = diagnose("--race", "--race-budget", "30m", "train.py", "blocks", "<b>", after_steps=24)
    assert sum(found["run"]["phases"].values()) == pytest.approx(found["run"]["seconds"], rel=1e-3)
    assert found["causes"][0]["name"] == "blocking steps" and 1.5 < found["causes"][0]["at_most"] <= 4
    advised = found["race"]["advised"]
    assert advised["transitions"]["result"] == "equal"
    assert advised["edits"][0]["new"] in text_of("", answer.sections(found)) and "<b>" not in page(found)
    Path("train.py").write_text(edited(Path("train.py").read_text(), advised["edits"]))
    assert diagnose("train.py", "blocks", after_steps=80)["run"]["environment"]["class"] == "AsyncVectorEnv"


def test_spawned_workers_are_watched_and_traced(diagnose):
    found = diagnose("--trace", "trace.json", "train.py", "spawn", "resets", after_steps=10)
    assert found["causes"][0]["name"] == "resets"
    events = json.loads(Path("trace.json").read_text())["traceEvents"]
    resets = [event for event in events if event["name"] == "resets"]
    assert len({event["pid"] for event in resets}) == 2 and min(event["dur"] for event in resets) >= 50_000
    assert plot.main(["trace.json", "--until", "0.2"]) == 0


def test_stable_baselines3_is_told_from_its_evaluation_and_its_tracker_is_off(diagnose):
    pytest.importorskip("stable_baselines3")
    Path("train.py").write_text(SB3)
    Path("wandb.py").write_text("def init(mode=None): return mode")
    found = diagnose(*TO_ITS_END, "train.py")
    assert found["causes"][0]["name"] == "evaluation"
    assert found["run"]["steps"] == 32 * found["run"]["iterations"] > 0
    assert found["run"]["phases"]["learning"] > 0 and found["run"]["phases"]["inference"] > 0
    assert found["run"]["network"]["threads_set_at"].endswith("train.py:7")


@pytest.mark.parametrize("overlay", [True, False])
def test_no_handler_runs_no_process_stays_and_an_overlay_takes_the_writes(diagnose, overlay):
    if overlay and (why := why_no_overlay()):
        pytest.skip(why)
    Path("model").write_text("trained")
    sleep = f"999.{os.getpid()}"
    diagnose(*["--no-overlay"] * (not overlay), "train.py", "writes", sleep)
    assert Path("model").read_text() == ("trained" if overlay else "untrained")
    assert set(os.listdir()) == {"model", "train.py", *["logs"] * (not overlay)}
    assert eventually(lambda: not processes_with(sleep))


def test_a_gpus_time_goes_to_the_phase_that_launched_the_work(diagnose):
    Path("gpu.py").write_text(MOCK_GPU)
    found = diagnose("gpu.py", after_steps=16)
    assert found["run"]["phases"]["learning"] > 3 * found["run"]["phases"]["inference"]
    assert "small network on a GPU" in [cause["name"] for cause in found["causes"]]


def test_a_first_update_that_outlasts_the_budget_gives_no_verdict(diagnose):
    steps = "for _ in range(8):\n    env.reset()\n    env.step(0)\n    time.sleep(0.1)\n"
    Path("long.py").write_text(f"import time, gymnasium\nenv = gymnasium.make('CartPole-v1')\n{steps}time.sleep(600)")
    found = diagnose("--budget", "2", "long.py", after_steps=8)
    assert found["uncounted_seconds"] > 1 and "--budget" in answer.sections(found)[-1][0]


def test_every_step_of_short_lived_processes_and_threads_is_counted(diagnose):
    Path("train.py").write_text(GAME + WORKERS)
    found = diagnose(*TO_ITS_END, "--trace", "trace.json", "--race", "train.py")
    assert found["total_steps"] == found["run"]["steps"] == 60
    assert sum(group["steps"] for group in found["groups"] if group["kind"] == "thread") == 20
    assert found["race"] is None and page(found)


@pytest.mark.parametrize(("calls", "training"), [("play(10); evaluate()", 10), ("evaluate()", 90)])
def test_evaluation_is_told_by_its_callers_unless_it_is_all_there_is(diagnose, calls, training):
    Path("train.py").write_text(GAME + calls)
    assert diagnose(*TO_ITS_END, "train.py")["run"]["steps"] == training


def test_the_scripts_own_threads_are_no_librarys_pool_and_its_alarms_are_its_own(diagnose):
    Path("train.py").write_text(
        GAME + "import signal\nplay(1)\nsignal.signal(signal.SIGALRM, lambda *_: sys.exit(3))\n"
        "def spin():\n    while True: pass\n"
        "for _ in range(4): threading.Thread(target=spin, daemon=True).start()\nplay(1000)"
    )
    assert diagnose("--budget", "0.4", "train.py", after_steps=2)["system"]["pool_threads_waiting"] == 0


def test_the_timer_does_not_break_a_connection_that_has_to_wait(diagnose):
    Path("train.py").write_text(GAME + FULL_BACKLOG)
    assert diagnose(*TO_ITS_END, "train.py")["finished"]


@needs_py_spy
def test_a_script_with_nothing_to_hook_gets_its_line(diagnose):
    Path("train.py").write_text("import time\ntime.sleep(600)")
    found = diagnose("--start-up", str(3 * max(1, slowdown())), "train.py")
    assert found["total_steps"] == 0 and "train.py:2" in answer.sections(found)[0][0]


def test_an_open_line_of_the_scripts_errors_is_ended(diagnose, capsys):
    Path("train.py").write_text("import sys\nsys.stderr.write('3/50')\nsys.exit(1)")
    with pytest.raises(Error):
        diagnose("train.py")
    assert capsys.readouterr().err.endswith("3/50\n")


def test_the_overlay_is_named_when_it_hides_a_socket(diagnose):
    if why := why_no_overlay():
        pytest.skip(why)
    Path("train.py").write_text("import socket\nsocket.socket(socket.AF_UNIX).connect('simulator')")
    with socket.socket(socket.AF_UNIX) as server, pytest.raises(Error, match="--no-overlay"):
        server.bind("simulator")
        server.listen()
        diagnose("train.py")


def test_subprocesses_are_not_advised_for_environments_that_share_state(diagnose, tmp_path, monkeypatch):
    monkeypatch.setattr(race, "TURN_SECONDS", 0.01)
    Path("making.py").write_text(SHARED_STATE)
    Path("train.py").write_text("import making")
    vector = {"class": "SyncVectorEnv", "count": 2, "subprocesses": False, "made_at": f"{tmp_path}/making.py:5"}
    seen = {"environment": vector, "network": {}, "seconds": 1, "steps": 1, "iterations": 0}
    with scratch_folder() as folder, contextlib.ExitStack() as stack:
        script = Script(sys.executable, ("train.py",), False)
        racing = race.ScriptRace(script, seen, HANG_SECONDS, Budget(HANG_SECONDS), folder, stack)
        assert racing.alters_training(race.ScriptSetup(2, 0, 0, True, 1))


def test_the_edited_text_runs_under_the_original_names(diagnose, tmp_path):
    texts = {"train.py": "import part; print(part.WORD, __file__)", "part.py": "WORD = 'edited'"}
    for name, source in texts.items():
        Path(name).write_text("raise SystemExit(3)")
        Path(f"new_{name}").write_text(source)
    files = {str(tmp_path / name): str(tmp_path / f"new_{name}") for name in texts}
    with scratch_folder() as folder:
        words = Script(sys.executable, ("train.py",), False).command(folder, edited=files)
        assert subprocess.check_output(words, text=True, start_new_session=True) == f"edited {tmp_path}/train.py\n"


def test_the_script_and_its_sampler_die_with_prl(diagnose, tmp_path):
    mark = f"mark-{os.getpid()}"
    scratch = f"{tmp_path}/prl-diagnose-"
    words = [PRL, "diagnose", "--yes", "--python", sys.executable, "train.py", mark]
    with subprocess.Popen(words, stderr=subprocess.PIPE, env={**os.environ, "TMPDIR": str(tmp_path)}) as own:
        assert any(line.startswith(b"watching") for line in own.stderr)
        # A stopped sampler stands for one that hangs while it holds the script.
        send((int(file.parent.name) for file in processes_with(scratch)), signal.SIGSTOP)
        own.kill()
    assert eventually(lambda: not processes_with(mark) and not processes_with(scratch))
    assert not Path("finally").exists()


def test_errors_of_the_script_and_of_the_user(diagnose, tmp_path, capsys):
    with pytest.raises(Error, match="exit status 1"):
        diagnose("train.py", "raises")
    said = capsys.readouterr().err
    assert "ValueError: the simulator is on fire" in said and "watching/" not in said
    for name, cause in (("empty.py", "Gymnasium"), ("train.ipynb", "nbconvert")):
        Path(name).touch()
        with pytest.raises(Error, match=cause):
            diagnose(name)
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


def test_a_line_of_the_script_is_named_although_its_workers_got_it_in_a_pickle(diagnose):
    Path("train.py").write_text(
        "import time, gymnasium\n"
        "class Slow(gymnasium.Wrapper):\n"
        "    def step(self, action):\n"
        "        time.sleep(0.01)\n"
        "        return super().step(action)\n"
        "if __name__ == '__main__':\n"
        "    envs = gymnasium.vector.AsyncVectorEnv([lambda: Slow(gymnasium.make('CartPole-v1'))], context='spawn')\n"
        "    envs.reset()\n"
        "    while True:\n"
        "        envs.step([0])\n"
    )
    assert 'train.py:4"' in json.dumps(diagnose("train.py", after_steps=50))


def test_an_interpreter_that_is_too_old_is_refused(tmp_path):
    (tmp_path / "train.py").touch()
    old = tmp_path / "python"
    old.write_text(f'#!/bin/sh\nexec "{sys.executable}" -c "import sys; sys.version_info = (3, 9); $3"\n')
    old.chmod(0o755)
    expect_usage_error(run(["diagnose", "--python", str(old), "train.py"], tmp_path), "3.10")
