"""Losses, entropy, KL and clip fraction in the record, against what theory says of them; warnings of presets."""

import math

import pytest
from program import train_with_first_preset as train
from workloads import FREE, NORMALISE, PROCESSES, THREADS

MODES = ["--shards 3", f"{PROCESSES} --agreement all-reduce"]


@pytest.mark.parametrize("mode", MODES)
@pytest.mark.parametrize("algorithm", ["ppo", "a2c", "vtrace", "reinforce"])
def test_the_entropy_of_an_unchanged_policy_is_a_standard_normals(tmp_path, algorithm, mode):
    record = train(tmp_path, f"--algorithm {algorithm} --learning-rate 0 --rounds 2", mode)
    entropy = 0.5 * math.log(2 * math.pi * math.e)
    assert [point["entropy"] for point in record["diagnostics"]] == pytest.approx([entropy] * 2, abs=1e-4)


def test_a_batch_is_learned_from_with_the_statistics_that_it_was_collected_with(tmp_path):
    points = train(tmp_path, NORMALISE, "--learning-rate 0 --rounds 3 --epochs 2")["diagnostics"]
    for name in ("approximate_kl", "clip_fraction", "policy_loss"):
        assert [point[name] for point in points] == pytest.approx([0] * 3, abs=1e-6)


def test_an_annealed_clip_range_is_half_way_after_half_the_run(tmp_path):
    options = "--rounds 2 --epochs 4 --learning-rate 0.02 --clip 0.25"
    annealed = train(tmp_path, options, "--anneal-clip true")
    train(tmp_path, options, "--checkpoint kept --checkpoint-every 1 --stop-after 1")
    by_hand = train(tmp_path, options, "--resume kept --learner-from kept --clip 0.125")
    assert annealed["parameters_digest"] == by_hand["parameters_digest"]
    assert annealed["parameters_digest"] != train(tmp_path, options)["parameters_digest"]
    assert 0 < annealed["diagnostics"][-1]["clip_fraction"] < 1


def test_a_value_function_comes_to_explain_immediate_rewards(tmp_path):
    first, *_, last = train(tmp_path, "--gamma 0 --rounds 40 --epochs 4 --learning-rate 0.01")["diagnostics"]
    assert first["explained_variance"] < 0.5 and 0.9 < last["explained_variance"] <= 1
    assert last["value_loss"] < first["value_loss"] / 20


def test_a_long_run_logs_a_bounded_number_of_rounds_and_its_last(tmp_path):
    record = train(tmp_path, "--algorithm dqn --steps-per-round 8 --rounds 1201", THREADS, FREE)
    assert 250 < len(record["diagnostics"]) <= 500
    assert record["diagnostics"][-1]["round"] == 1201 and record["diagnostics"][-1]["value_loss"] > 0


@pytest.mark.parametrize(
    ("options", "warns"),
    [
        ("--preset tuned --env MountainCar-v0", True),
        ("--preset tuned --env MountainCar-v0 --algorithm a2c", True),
        ("--preset zoo --env gym:FrozenLake-v1", True),
        ("--preset zoo --env gym:MountainCar-v0", False),
        ("--preset tuned --env Acrobot-v1", False),
    ],
)
def test_a_preset_says_when_it_has_no_settings_for_the_environment(tmp_path, options, warns):
    assert any("--preset" in warning for warning in train(tmp_path, options, "--rounds 1")["warnings"]) == warns
