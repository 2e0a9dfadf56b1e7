"""The comparisons on a GPU, with prl on the stand-in at small sizes, and with a script in the peers' place."""

import json
import shlex
from dataclasses import replace

import pytest
import torch
from fake_tools import script
from program import PRL
from stand_in import FOLDER

from benchmarks.compare import __main__ as compare
from benchmarks.compare import gpu, gpu_cartpole, groups
from benchmarks.compare.entrants import OURS, Taken
from benchmarks.peers import gpu_work, torch_sac

NAMES = [f"{task}, 8 environments" for task in gpu_work.ENVIRONMENTS]
DEVICE = {"device": "H200", "precision": "TF32"}


def compare_on_gpu(build, output, *words):
    return compare.main(["--only=gpu,gpu-cartpole", "--quick", f"--build={build}", f"--output={output}", *words])


def test_without_a_gpu_every_row_is_not_run(tmp_path, monkeypatch):
    monkeypatch.setenv("CUDA_VISIBLE_DEVICES", "")
    assert compare_on_gpu(PRL.parent, tmp_path) == 0
    lines = [line for name in ("gpu", "gpu-cartpole") for line in groups.read_measured(name, tmp_path / "quick").lines]
    assert [line.ratio for line in lines] == [None] * 3
    assert not list(tmp_path.rglob("*.json"))


def test_every_row_has_both_sides_and_names_their_precision(tmp_path, monkeypatch):
    monkeypatch.setattr(gpu, "_COUNTS", [8])
    monkeypatch.setattr(gpu_cartpole, "TO_TARGET", replace(gpu_work.TO_TARGET, environments=8, rounds=2))
    for name, value in (("TIMED_STEPS", 256), ("SAC_STEPS_PER_ROUND", 4), ("SAC_ROUNDS", 1), ("SAC_HIDDEN", 16)):
        monkeypatch.setattr(gpu_work, name, value)
    answer = DEVICE | {"rates": dict.fromkeys(NAMES, 1e6), "rate": 1e3, "steps": 1024, "held": True}
    python = script(
        tmp_path / "peers/bin/python", f"for last; do :; done; echo {shlex.quote(json.dumps(answer))} >$last"
    )
    assert compare_on_gpu(FOLDER, tmp_path, f"--peer-python={python}") == 0

    speeds = groups.read_measured("gpu", tmp_path / "quick").lines
    seconds, steps = groups.read_measured("gpu-cartpole", tmp_path / "quick").lines
    assert [line.other.value for line in speeds] == pytest.approx([1e6, 1e6, 1e3])
    assert (steps.own.value, steps.other.value) == (512, 1024)
    assert "0 of 1" in seconds.remark and "1 of 1" in seconds.remark
    for line in (*speeds, seconds, steps):
        assert line.ratio.value > 0 and "float32" in line.own_variant and "TF32" in line.peer_variant


def test_each_training_is_set_against_its_own_rate_in_rejaxs_one_launch():
    work = "PPO 64x64"
    own = [Taken(work, OURS, name, [], [{"rate": 600.0}] * 2) for name in NAMES]
    rates = dict(zip(NAMES, (200.0, 100.0), strict=True))
    lines = gpu.judge([*own, Taken(work, "Rejax", "", [], [{"rates": rates}] * 2)], "Rejax")
    assert [line.ratio.value for line in lines] == pytest.approx([3, 6])
    lines = gpu.judge([*own, Taken(work, "Rejax", "", [], [], "no GPU")], "Rejax")
    assert [(line.ratio, line.remark) for line in lines] == [(None, "no GPU")] * 2


def test_pytorchs_sac_learns_the_best_action_of_a_bandit():
    torch.manual_seed(1)
    observations = torch.zeros(256, torch_sac.OBSERVATION)
    actions = torch.linspace(-1, 1, 256)[:, None]
    rewards = -20 * (actions - 0.5).square()
    sac = torch_sac.Sac(torch.device("cpu"), 256)
    sac.store(torch.cat((observations, actions, rewards, torch.zeros_like(rewards), observations), dim=1))
    for _ in range(150):
        sac.update()
    assert sac.policy(observations)[0, 0].tanh().item() == pytest.approx(0.5, abs=0.15)
