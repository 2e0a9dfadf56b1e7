"""The programs and the quantities of the study of task and hybrid parallelism."""

from __future__ import annotations

import math
import tomllib
from argparse import Namespace
from typing import Any

from prl.suite.experiments.programs import model_search, policy_evaluations
from prl.suite.plots import task_parallelism as section


def record(seconds: float, steps: int, reached: tuple[float | None, ...] = (1.0, 2.0)) -> dict[str, Any]:
    return {
        "configuration": {"workers": 2, "trials": 8},
        "seconds": {"total": seconds},
        "counts": {"environment_steps": steps, "repeated_steps": 0, "saved_steps": steps // 3},
        "steps_per_second": steps / seconds,
        "reached": {"steps": steps // 2, "seconds": seconds / 2},
        "workers": 2,
        "policies": [{"mean": 200.0}] * 4,
        "models": [{"trial": i, "stage": 0, "started": 0.0, "reached": value} for i, value in enumerate(reached)],
    }


def test_policies_are_trained_with_the_options_of_the_cell() -> None:
    words = policy_evaluations.training_words("env=CartPole-v1 learning_rate=1e-3", 24, 7, "policy-1")
    options = dict(zip(words[1::2], words[2::2], strict=True))
    assert (options["--learning-rate"], options["--rounds"], options["--seed"]) == ("1e-3", "24", "7")
    assert options["--save-policy"] == "policy-1"


def test_a_set_is_there_when_its_last_model_is() -> None:
    assert section.seconds_to_all(record(8.0, 100, (3.0, 7.0, 5.0))) == 7.0
    assert math.isinf(section.seconds_to_all(record(8.0, 100, (3.0, None))))


def test_a_model_is_there_with_its_first_evaluation_above_the_target() -> None:
    curve = [{"seconds": 1.0}, {"seconds": 2.0, "evaluation_return": 400.0}, {"seconds": 3.0, "evaluation_return": 480.0}]
    run = {"curve": [{"steps": 80 * i, **point} for i, point in enumerate(curve, 1)], "seconds": {"start_up": 0.25}}
    assert model_search.reached_seconds(run, 475.0) == 3.25
    assert model_search.reached_seconds(run, 500.0) is None
    assert model_search.reached_seconds(run, 475.0, steps_before=160) == 1.25


def test_saved_steps_are_a_share_of_all_that_would_have_been_taken() -> None:
    assert section.saved_share(record(8.0, 96_000)) == 0.25


def test_a_study_file_has_the_options_of_its_cell() -> None:
    train = "env=CartPole-v1 hidden=64,64 learning_rate=1e-3 envs=16"
    text = model_search.study_text(Namespace(rounds=18, seed=3, target=475.0, train=train, space="models"))
    study = tomllib.loads(text)
    assert study["study"] == {"rounds": 18, "first_rounds": 2, "reduction": 3, "seed": 3, "target": 475.0}
    # 133 would leave a rung of 3 rounds above 1197.
    long = model_search.study_text(Namespace(rounds=1200, seed=3, target=475.0, train=train, space="models"))
    assert tomllib.loads(long)["study"]["first_rounds"] == 134
    assert study["train"] == {"env": "CartPole-v1", "hidden": "64,64", "learning_rate": 1e-3, "envs": 16}
    assert study["space"]["seed"]["values"] == [1, 2, 3, 4]
