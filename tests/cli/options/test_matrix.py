"""prl list shows the matrix: what it calls available runs, what it does not is refused for the reason it gives."""

from __future__ import annotations

import itertools
import json
import re
import subprocess
import tomllib
from pathlib import Path
from typing import Any

import pytest
from accounting_check import check_accounting
from program import PRL, ROOT, expect_usage_error, run, small, train
from record_schema import faults_of

from prl.modes import option_value

PARTS = ("algorithm", "collect", "inference", "agreement", "schedule")
LIST: dict[str, Any] = json.loads(subprocess.run([PRL, "list", "--json"], capture_output=True, check=True).stdout)


def name_of(cell: dict[str, Any]) -> str:
    return "-".join(str(cell[part]) for part in PARTS)


def options_of(cell: dict[str, Any]) -> str:
    workers = 1 if cell["collect"] in ("serial", "gpu") else 2
    parts = " ".join(f"--{part} {option_value(cell[part])}" for part in PARTS)
    # The kernels know layers of 64 units, and run on the processor where there is no GPU.
    gpu = " --gpu-kernels host --hidden 64,64 --sde false" if cell["collect"] == "gpu" else ""
    world = " --env simple_spread_v4 --minibatch 64" if cell["algorithm"] in ("ippo", "mappo") and not gpu else ""
    return f"{parts} --workers {workers} --steps 256{gpu}{world}"


@pytest.mark.parametrize("cell", [cell for cell in LIST["cells"] if cell["available"]], ids=name_of)
def test_available_cells_run(tmp_path: Path, cell: dict[str, Any]) -> None:
    record = train(tmp_path, options_of(cell))
    assert {part: record["configuration"][part] for part in PARTS} == {
        part: cell[part] for part in PARTS
    }
    assert cell["reason"] == ""
    assert record["counts"]["updates"] > 0
    assert faults_of(record, "train") == []
    check_accounting(record)


# One of each rule and reason: several hundred cells are refused, by the code that fills the list.
REFUSED = {(cell["algorithm"], cell["reason"]): cell for cell in LIST["cells"] if not cell["available"]}


@pytest.mark.parametrize("cell", REFUSED.values(), ids=name_of)
def test_other_cells_are_refused_for_the_reason_given(tmp_path: Path, cell: dict[str, Any]) -> None:
    assert cell["reason"]
    words = options_of(cell).split()
    outcome = run(["train", *small(words), *words, "--record", "record.json"], tmp_path)
    expect_usage_error(outcome, cell["reason"])


def test_the_list_has_every_combination_once() -> None:
    assert faults_of(LIST, "list") == []
    listed = [tuple(cell[part] for part in PARTS) for cell in LIST["cells"]]
    values = {part: {cell[part] for cell in LIST["cells"]} for part in PARTS}
    assert sorted(listed) == sorted(itertools.product(*values.values()))
    offered = subprocess.check_output([PRL, "train", "--help-all"], text=True)
    for part in PARTS[1:]:
        choices = re.search(rf"--{part} (\S+\|\S+)", offered)[1]
        assert len(values[part]) == len(choices.split("|")), part


@pytest.mark.parametrize("known", LIST["known_names"], ids=lambda known: known["name"])
def test_a_name_of_the_literature_is_a_cell(tmp_path: Path, known: dict[str, Any]) -> None:
    configuration = train(tmp_path, known["options"], "--steps 256")["configuration"]
    assert any(all(cell[part] == configuration[part] for part in PARTS) for cell in LIST["cells"] if cell["available"])


@pytest.mark.parametrize(
    "preset", LIST["presets"], ids=lambda preset: f"{preset['algorithm']}-{preset['name']}-{preset['environment']}"
)
def test_a_preset_is_what_the_list_says(tmp_path: Path, preset: dict[str, Any]) -> None:
    named = ["--algorithm", preset["algorithm"], "--env", preset["environment"], "--preset", preset["name"]]
    arguments = ["train", *named, "--steps", "1", "--progress", "none"]
    assert run([*arguments, "--record", "record.json"], tmp_path).status == 0
    configuration = json.loads((tmp_path / "record.json").read_text())["configuration"]
    settings = {**configuration["hyperparameters"], "steps_per_round": configuration["steps_per_round"]}
    # Stable-Baselines3's epsilon falls over a tenth of the run, and the list has it for a run of the default length.
    scaled = {"epsilon_steps": 1} if preset["algorithm"] == "dqn" and preset["name"].startswith("sb3") else {}
    assert settings == preset["settings"] | scaled


def test_presets_of_the_documents_are_what_these_state() -> None:
    documents = tomllib.loads((ROOT / "experiments" / "documents.toml").read_text(encoding="utf-8"))
    stated = {entry["id"]: entry.get("setting", {}) for entry in (*documents["table"], *documents["listing"])}
    preset = {(each["name"], each["environment"]): each["settings"] for each in LIST["presets"]}

    ppo, speed = preset["d4", "Pendulum-v1"], stated["D4.speed"]
    assert [ppo[name] for name in ("learning_rate", "gae_lambda", "gamma", "clip", "steps_per_round")] == [
        speed[name] for name in ("lr", "gae_lambda", "gamma", "clip", "steps_per_round")
    ]
    assert (ppo["hidden"], ppo["trunk"]) == ([speed["hidden"]] * 2, "shared")

    reinforce, epochs = preset["d0", "CartPole-v1"], stated["D0.reinforce"]
    assert [reinforce[name] for name in ("learning_rate", "activation", "episodes", "hidden")] == [
        epochs["lr"], epochs["activation"], epochs["episodes_per_epoch"], [epochs["hidden"]]
    ]
    assert (reinforce["returns"], reinforce["gamma"], reinforce["baseline"]) == ("whole-episode", 1, False)

    # Greedy, without a target network; of all agents' queues once, what D1.c4's note says.
    dqn, agents = preset["d1", "CartPole-v1"], stated["D1.agents"]
    batch = agents["agents"] * agents["queue_per_agent"]
    assert (dqn["learning_rate"], dqn["hidden"]) == (agents["lr"], [agents["hidden"]])
    assert [dqn[name] for name in ("batch", "replay_capacity", "train_every", "steps_per_round")] == [batch] * 4
    assert (dqn["replay"], dqn["target_interval"], dqn["double_q"], dqn["dueling"]) == ("newest", 1, False, False)
    assert (dqn["exploration"], dqn["epsilon_start"], dqn["epsilon_end"]) == ("scheduled", 0, 0)


def test_a_gpu_is_named_or_its_absence_explained(tmp_path: Path) -> None:
    text, gpu = run(["list"], tmp_path).output, LIST["gpu"]
    toolkit = LIST["build"]["libraries"]["cuda"]
    assert f"GPU kernels: {f'of CUDA {toolkit}' if toolkit else 'none in this build'}\n" in text
    assert (gpu["device"] is None) == gpu["reason"].startswith("no CUDA device: ")
    assert (gpu["reason"] or gpu["device"]["name"]) in text
    assert toolkit or gpu["device"] is None


def test_people_see_the_same(tmp_path: Path) -> None:
    text = run(["list", "--reasons"], tmp_path).output
    lines = {tuple(line.split()[:6]): line for line in text.splitlines()}
    for cell in LIST["cells"]:
        words = ["+" if cell["available"] else "-", *(option_value(cell[part]) for part in PARTS)]
        assert cell["reason"] in lines[tuple(words)]
    text = run(["list"], tmp_path).output
    for named in (*LIST["environments"], *LIST["presets"], *LIST["known_names"]):
        assert named["name"] in text


def test_the_matrix_shows_which_algorithms_take_device_cuda(tmp_path: Path) -> None:
    row = next(line for line in run(["list"], tmp_path).output.splitlines() if line.startswith("  --device cuda "))
    algorithms = dict.fromkeys(cell["algorithm"] for cell in LIST["cells"])
    for algorithm, initials in zip(algorithms, row.split()[2:], strict=True):
        environment = "Pendulum-v1" if algorithm == "sac" else "CartPole-v1"
        words = f"train --algorithm {algorithm} --env {environment} --device cuda --rounds 1"
        # Without a GPU, a run that is not refused as a usage error ends with status 1.
        assert (run(words.split(), tmp_path).status != 2) == initials.startswith("stpm"), algorithm


def test_the_compact_matrix_agrees_with_the_json(tmp_path: Path) -> None:
    row = next(line for line in run(["list"], tmp_path).output.splitlines() if line.startswith("  async "))
    initials: dict[str, str] = {}
    for cell in LIST["cells"]:
        if (cell["inference"], cell["agreement"], cell["schedule"]) == ("workers", "none", "free-running"):
            initials[cell["algorithm"]] = initials.get(cell["algorithm"], "") + (cell["collect"][0] if cell["available"] else ".")
    assert row.split()[1:] == list(initials.values())
