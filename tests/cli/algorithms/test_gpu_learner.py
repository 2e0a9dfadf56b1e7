"""LibTorch's learner on the kernels' memory, with the processor in the device's place: the run beside the processor's own."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import numpy as np
import pytest
from numpy.typing import NDArray
from program import ENVIRONMENTS, ROUND_STEPS, train_with_first_preset
from record_schema import faults_of

LEARNING_RATE = 1e-3


def trained(folder: Path, learner: str, options: str) -> tuple[dict[str, Any], NDArray[np.float32]]:
    """The record, and the parameters of the saved policy."""
    record = train_with_first_preset(
        folder,
        f"--collect gpu --gpu-kernels host --gpu-learner {learner} --hidden 64,64 --learning-rate {LEARNING_RATE}",
        f"--save-policy policy {options}",
    )
    return record, np.frombuffer((folder / "policy").read_bytes().split(b"\n", 1)[1], np.float32)


@pytest.mark.parametrize("environment", ["CartPole-v1", "Pendulum-v1"])
@pytest.mark.parametrize("rule", ["ppo", "a2c", "vtrace"])
def test_one_round_ends_where_the_processors_learner_ends(tmp_path: Path, environment: str, rule: str) -> None:
    options = f"--algorithm {rule} --env {environment} --steps {ROUND_STEPS}"
    if rule == "ppo":
        # The GPU shuffles in another order than the CPU.
        options += f" --minibatch {ROUND_STEPS}"
    own, parameters = trained(tmp_path, "libtorch", options)
    other, expected = trained(tmp_path, "processor", options)
    assert (own["gpu"]["learner"], other["gpu"]["learner"]) == ("libtorch", "processor")
    for record in (own, other):
        for point in record["curve"]:
            del point["seconds"]
    assert own["counts"] == other["counts"]
    assert own["curve"] == other["curve"]
    # The round has moved them by fifty times as much.
    assert np.linalg.norm(parameters - expected) < 1e-4 * np.linalg.norm(expected)


def test_the_record_has_the_documented_fields(tmp_path: Path) -> None:
    steps = 4 * ROUND_STEPS
    record, _ = trained(tmp_path, "libtorch", f"--env CartPole-v1 --steps {steps} --solved-return 20 --evaluate-every 2")
    assert faults_of(record, "train") == []
    assert record["counts"]["environment_steps"] == steps
    # Where the processor runs the kernels, nothing crosses.
    assert all(record["communication"][what]["bytes"] == 0 for what in ("weights", "trajectories", "control"))
    first = record["first_episode_above"]
    assert 20 <= first["steps"] / ENVIRONMENTS <= steps / ENVIRONMENTS
    assert first["steps"] % ENVIRONMENTS == 0
