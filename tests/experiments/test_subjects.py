"""The documents' own programs: what they learn, what they record, and whom Ray talks to."""

import ipaddress
import json
import os
import re
import shutil
import subprocess
import sys
from argparse import Namespace

import numpy as np
import pytest
from program import PRL, ROOT, run

from experiments.hosts.isolation import loopback_prefix, remedy
from prl.policy_file import read_policy

D4 = [sys.executable, "-m", "experiments.subjects.d4"]
needs_namespace = pytest.mark.skipif(not loopback_prefix(), reason="this system allows no network namespace")

# Pendulum-v1 with short episodes, whose wide bounds let prl's actions arrive unclipped.
LOGGING = """
import json, gymnasium, numpy as np

class Logging(gymnasium.Wrapper):
    def __init__(self):
        super().__init__(gymnasium.make("Pendulum-v1", max_episode_steps=25))
        self.action_space = gymnasium.spaces.Box(-100, 100, (1,), np.float32)

    def reset(self, **options):
        self.last, info = self.env.reset(**options)
        return self.last, info

    def step(self, action):
        after, reward, terminated, truncated, info = self.env.step(action)
        with open(__file__ + ".log", "a") as log:
            print(json.dumps([self.last.tolist(), action.tolist(), float(reward), after.tolist(), truncated]), file=log)
        self.last = after
        return after, reward, terminated, truncated, info
"""
NAMES = {"hidden.0": "trunk.0", "hidden.1": "trunk.2", "head": "mean", "value_head": "value.0"}


def weights_of(path):
    renamed = {}
    for name, values in read_policy(path)[1].items():
        layer, dot, part = name.rpartition(".")
        renamed[NAMES.get(layer, layer) + dot + part] = values.copy()
    return renamed


def test_from_equal_weights_and_one_batch_its_update_is_that_of_preset_d4(tmp_path):
    torch = pytest.importorskip("torch")
    from experiments.subjects.d4.ppo import Learner, OpenSettings

    # A round of one minibatch, so that the order of the rows cannot matter.
    (tmp_path / "logged.py").write_text(LOGGING)
    one_round = "train --preset d4 --env py:logged.py:Logging --envs 1 --steps-per-round 64 --rounds 1 --save-policy"
    for words in ("before", "after --initial-policy before --seed 2"):
        (tmp_path / "logged.py.log").unlink(missing_ok=True)
        assert run(f"{one_round} {words} --rescale-actions false".split(), tmp_path).status == 0
    before, after = weights_of(tmp_path / "before"), weights_of(tmp_path / "after")
    steps = [json.loads(line) for line in (tmp_path / "logged.py.log").read_text().splitlines()]
    columns = (np.array(column, np.float32)[:, None] for column in zip(*steps, strict=True))
    rollout = dict(zip(("observations", "actions", "rewards", "successors", "ended"), columns, strict=True))
    assert len(steps) == 64 and rollout["ended"].sum() == 2

    learner = Learner(OpenSettings(value_hidden=0))
    learner.model.load_state_dict({name: torch.from_numpy(values) for name, values in before.items()})
    with torch.no_grad():
        distribution, values = learner.model(torch.from_numpy(rollout["observations"]))
        log_probs = distribution.log_prob(torch.from_numpy(rollout["actions"])).sum(-1)
    learner.update(rollout | {"ended": rollout["ended"] > 0, "values": values.numpy(), "log_probs": log_probs.numpy()})
    for name, theirs in learner.model.state_dict().items():
        moved = np.linalg.norm(after[name] - before[name])
        assert np.linalg.norm(theirs.numpy() - after[name]) < 1e-4 * moved, name


def test_running_moments_are_those_of_all_rows():
    torch = pytest.importorskip("torch")
    from experiments.subjects.d4.ppo import RunningMoments

    rows, moments = np.random.default_rng(1).normal(size=(30, 2)).cumsum(0).astype(np.float32), RunningMoments(2)
    for part in np.split(rows, [7, 20]):
        moments.add(torch.from_numpy(part))
    assert np.allclose([moments.mean.numpy(), moments.variance.numpy()], [rows.mean(0), rows.var(0)], rtol=1e-5)


def test_a_pool_learns_what_the_serial_reinforce_does(monkeypatch):
    pytest.importorskip("torch")
    from experiments.subjects import d0

    monkeypatch.setattr(d0, "EPISODES", 16)
    monkeypatch.setattr(d0, "LEARNING_RATE", 0.01)
    common = {"seed": 1, "rounds": 8, "warmup_rounds": 0, "step_cost": 0.0}
    serial, pool = (d0.train(Namespace(collect=c, workers=w, **common)) for c, w in (("serial", 1), ("processes", 3)))
    returns = [[point["training_return"] for point in record["curve"]] for record in (serial, pool)]
    assert returns[0] == returns[1] and returns[0][-1] > 1.3 * returns[0][0]
    assert not serial["communication"] and pool["communication"]["weights"]["transfer_seconds"] > 0


@needs_namespace
def test_a_program_that_starts_ray_has_only_loopback():
    script = "from experiments.subjects.local_ray import confine; confine(); print(open('/proc/net/dev').read())"
    script += "; import os; print(os.readlink('/proc/self/ns/net'))"
    said = subprocess.check_output([sys.executable, "-c", script], cwd=ROOT, text=True)
    assert "lo:" in said and said.split()[-1] != os.readlink("/proc/self/ns/net")


def test_the_remedy_names_the_setting_that_forbids_namespaces(tmp_path):
    """As on Ubuntu 24.04, which has both settings."""
    (tmp_path / "kernel").mkdir()
    for name in ("apparmor_restrict_unprivileged_userns", "unprivileged_userns_clone"):
        (tmp_path / "kernel" / name).write_text("1\n")
    assert "kernel.apparmor_restrict_unprivileged_userns=0" in remedy(tmp_path)


@needs_namespace
@pytest.mark.skipif(not shutil.which("strace"), reason="strace is not installed")
def test_without_a_namespace_of_its_own_ray_still_connects_only_to_loopback(tmp_path):
    """The test's namespace is around it. strace also sees attempts that cannot get anywhere."""
    pytest.importorskip("ray")
    (tmp_path / "unshare").symlink_to(shutil.which("false"))
    trace = ["strace", "-f", "--seccomp-bpf", "-e", "trace=connect", "-o", tmp_path / "trace"]
    modes = {
        "ray": "--workers 2 --weights put",
        "ray --trajectories lists": "--workers 2",
        "ray-vector": "--workers 2",
        "serial": "--envs 2",
        "processes": "--workers 2",
    }
    words = []
    for mode, options in modes.items():
        words += f"--then --collect {mode} {options} --steps 800 --steps-per-round 400 --epochs 1".split()
        words += ["--step-cost", "wait:100us", "--final-episodes", "2", "--prl", PRL, "--record", tmp_path / mode]
    hidden = ["env", f"PATH={tmp_path}:{os.environ['PATH']}", "RAY_USAGE_STATS_ENABLED=1", "RAY_ADDRESS=127.0.0.1:1"]
    done = subprocess.run([*loopback_prefix(), *trace, *hidden, *D4, *words], cwd=ROOT, capture_output=True, text=True)
    assert done.returncode == 0 and "namespace" in done.stderr, done.stderr

    calls = (tmp_path / "trace").read_text()
    found = re.findall(r'inet_addr\("([^"]+)"|inet_pton\(AF_INET6, "(?:::ffff:)?([^"]+)"', calls)
    assert found and all(ipaddress.ip_address(four or six).is_loopback for four, six in found)
    assert "htons(53)" not in calls  # no name is looked up, whichever address the resolver has

    ray, lists, vector, serial, processes = (json.loads((tmp_path / mode).read_text()) for mode in modes)
    assert lists["final_evaluation"] == ray["final_evaluation"]
    assert ray["counts"] == serial["counts"] == {"rounds": 2, "environment_steps": 800}
    assert serial["final_evaluation"] == processes["final_evaluation"] == vector["final_evaluation"]
    assert serial["seconds"]["collect"] > 800 * 100e-6
    transfers = [ray["communication"][purpose]["transfer_seconds"] for purpose in ("weights", "trajectories")]
    assert min(transfers) > 0 and sum(transfers) < ray["seconds"]["collect"]
    assert 0 < 2 * ray["communication"]["weights"]["mean_delivery_seconds"] < transfers[0]


def test_an_output_that_is_a_link_is_written_through(tmp_path):
    (tmp_path / "link").symlink_to(tmp_path / "target")
    script = "import pathlib, sys; from experiments.subjects.launch import run_subject;"
    script += "run_subject(None, {pathlib.Path(sys.argv[1]): lambda: {'steps': 1}}, [])"
    subprocess.run([sys.executable, "-c", script, tmp_path / "link"], cwd=ROOT, check=True)
    assert json.loads((tmp_path / "target").read_text())["steps"] == 1


def test_nothing_else_starts_ray():
    folders = ("benchmarks", "examples", "experiments", "plots", "python", "tools")
    sources = [path for folder in folders for path in (ROOT / folder).rglob("*.py")]
    assert [path.name for path in sources if "ray.init(" in path.read_text()] == ["local_ray.py"]


@pytest.mark.parametrize(
    ("words", "named"),
    [
        ("--collect processes --workers 3", "2048"),
        ("--workers 2", "serial"),
        ("--step-cost busy:1ms", "busy:1ms"),
        ("--record missing/record.json", "missing/record.json"),
        ("--then --record record.json", "record.json"),
    ],
)
def test_bad_input_is_named_before_any_training(tmp_path, words, named):
    command = [*D4, "--prl", PRL, "--record", "record.json", *words.split()]
    done = subprocess.run(command, cwd=tmp_path, env={**os.environ, "PYTHONPATH": ROOT}, capture_output=True, text=True)
    assert done.returncode == 2 and named in done.stderr.splitlines()[-1]
    assert not list(tmp_path.iterdir())
