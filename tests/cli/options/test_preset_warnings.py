"""A run names the preset that its user probably wants."""

import pytest
from program import ROOT, read_json, run


def warnings_of(folder, options):
    words = ["train", "--env", "CartPole-v1", "--steps-per-round", "64", "--rounds", "1", *options.split()]
    outcome = run([*words, "--record", "r.json"], folder)
    assert outcome.status == 0, outcome.errors
    return [warning for warning in read_json(folder / "r.json")["warnings"] if "--preset" in warning]


@pytest.mark.parametrize(
    ("options", "preset"),
    [
        ("--batch_size 32 --gamma 0.98", "sb3-defaults"),
        ("--n-epochs 2", "sb3-defaults"),
        ("--algorithm dqn --buffer_size 1000", "sb3-defaults"),
        ("--clip-coef 0.1 --ent-coef 0.1", "cleanrl"),
    ],
)
def test_another_librarys_options_without_a_preset_name_that_librarys(tmp_path, options, preset):
    (warning,) = warnings_of(tmp_path, options)
    assert f"--preset {preset}" in warning
    assert warnings_of(tmp_path, f"{options} --preset {preset}") == []


@pytest.mark.parametrize(
    "options", ["--gamma 0.9 --lr 1e-3 --seed 2", "--n_epochs 2 --policy MlpPolicy", "--n_epochs 2 --preset d4"]
)
def test_own_options_and_a_chosen_preset_get_no_warning(tmp_path, options):
    assert warnings_of(tmp_path, options) == []


@pytest.mark.parametrize(
    ("task", "remedy"), [("Hopper-v5", "--preset zoo"), (f"py:{ROOT}/examples/my_env.py:MyEnv", "prl tune")]
)
def test_a_preset_of_another_task_names_a_remedy(tmp_path, task, remedy):
    (warning,) = warnings_of(tmp_path, f"--preset solve --env {task}")
    assert remedy in warning
    assert bool(warnings_of(tmp_path, f"--preset zoo --env {task}")) == (remedy != "--preset zoo")
