"""PPO with its gradients from the GPU's kernel, which the host runs here."""

import pytest
from program import expect_usage_error, missing_gpu, run, train
from record_schema import faults_of
from workloads import evaluated, training_words

KERNELS = "--env CartPole-v1 --collect gpu --gpu-learner kernels --gpu-kernels host --preset fast --hidden 64,64"


@pytest.mark.parametrize("kernels", ["host", "device"])
def test_it_learns_and_the_policy_is_saved(tmp_path, kernels):
    if kernels == "device" and missing_gpu():
        pytest.skip(missing_gpu())
    options = f"--gpu-kernels {kernels} --envs 128 --steps-per-round 2048 --rounds 8 --minibatch 256 --epochs 2"
    record = train(tmp_path, KERNELS, options, "--solved-return 50 --save-policy run.policy")
    assert record["gpu"]["learner"] == "kernels" and faults_of(record, "train") == []
    assert record["counts"]["updates"] == 8 * 2 * 8 and record["first_episode_above"]["steps"] > 0
    # A random policy gets 22.
    assert sum(evaluated(tmp_path, "--episodes 10")) > 10 * 80


@pytest.mark.parametrize(
    ("options", "named"),
    [
        ("--algorithm a2c --preset tuned", "ppo"),
        ("--hidden 256,256", "64"),
        ("--value-hidden 64", "--value-hidden"),
        ("--schedule pipelined", "--schedule"),
    ],
)
def test_what_the_kernels_cannot_do_is_refused(tmp_path, options, named):
    expect_usage_error(run(training_words(KERNELS, options), tmp_path), named)
