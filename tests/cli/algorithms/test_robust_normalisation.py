"""The default's normalisation keeps the signal, in every mode and in stored files."""

import numpy as np
import pytest
import unscaled_envs
from program import ROOT, expect_usage_error, read_json, run, train
from workloads import ASYNCHRONOUS, OTHERS, PROCESSES, SYNCHRONOUS, THREADS

import prl

pytestmark = pytest.mark.preloaded("gymnasium", shared=True)

ENVS = f"--env py:{ROOT}/tests/support/unscaled_envs.py"
TINY = 1e-9
INVALID = -(2**30)
TINY_WITH_OUTLIERS = f"{ENVS}:FaultyGauge --env-arg unit={TINY} --env-arg price={TINY} --env-arg invalid={INVALID}"
SPARSE_WITH_OUTLIERS = TINY_WITH_OUTLIERS.replace("FaultyGauge", "SparseGauge")
OLD_DEFAULT = ROOT / "tests/stored/9016447d/ppo"


def learned_policy(folder, options):
    outcome = run(f"train {options} --instances-per-process 16 --save-policy run.policy".split(), folder)
    assert outcome.status == 0, outcome.errors
    return prl.load_policy(folder / "run.policy")


def tells_high_from_low(policy, unit=1.0):
    return policy.predict(np.float32([[-unit], [unit]])).tolist() == [0, 1]


@pytest.mark.parametrize(("unit", "invalid"), [(TINY, None), (1.0, INVALID), (TINY, 3e38), (1e15, None)])
def test_any_unit_is_learned_despite_outliers(tmp_path, unit, invalid):
    task = f"{ENVS}:FaultyGauge --env-arg unit={unit} --env-arg price={unit} --env-arg invalid={invalid}"
    policy = learned_policy(tmp_path, f"{task} --steps 10k")
    assert tells_high_from_low(policy, unit)


def test_a_sparse_and_tiny_signal_is_learned_despite_outliers_in_the_first_round(tmp_path):
    policy = learned_policy(tmp_path, f"{SPARSE_WITH_OUTLIERS} --steps 10k")
    assert tells_high_from_low(policy, TINY)


def test_scores_that_differ_little_are_learned(tmp_path):
    task = f"{ENVS}:FaultyGauge --env-arg fee=0.9 --env-arg price=0.05 --gamma 0"
    final = "--evaluation-action sampled --final-episodes 200 --record run.json"
    learned_policy(tmp_path, f"{task} --steps 20k {final}")
    assert read_json(tmp_path / "run.json")["final_evaluation"]["mean"] > 4 * 0.94


def test_the_size_of_a_rare_reward_reaches_the_learner(tmp_path):
    digests = set()
    for jackpot in (2000, 4000):
        learned_policy(tmp_path, f"{ENVS}:Lottery --env-arg jackpot={jackpot} --steps 4k --record run.json")
        digests.add(read_json(tmp_path / "run.json")["parameters_digest"])
    assert len(digests) == 2


def test_a2c_does_not_give_up_a_rare_jackpot_that_pays_more(tmp_path):
    task = f"{ENVS}:Lottery --env-arg jackpot=2000 --algorithm a2c --steps 15k"
    policies = [learned_policy(tmp_path, f"{task} --seed {seed}") for seed in range(1, 6)]
    assert sum(policy.predict(np.float32([[-1], [1]])).any() for policy in policies) >= 4


def test_ppo_does_not_give_up_a_huge_jackpot(tmp_path):
    task = f"{ENVS}:Lottery --env-arg jackpot=200000 --steps 30k"
    policies = [learned_policy(tmp_path, f"{task} --seed {seed}") for seed in range(1, 6)]
    assert sum(policy.predict(np.float32([[-1], [1]])).any() for policy in policies) >= 3


def test_a_reward_after_300_steps_is_learned(tmp_path):
    assert tells_high_from_low(learned_policy(tmp_path, f"{ENVS}:LateGauge"))


@pytest.mark.parametrize(
    "mode",
    [
        "--algorithm dqn",
        f"{PROCESSES} --agreement all-reduce",
        "--collect threads --workers 1 --schedule async --agreement server",
        *OTHERS,
        *ASYNCHRONOUS,
    ],
)
def test_every_mode_finds_a_tiny_deviation_among_outliers(tmp_path, mode):
    train(tmp_path, mode, TINY_WITH_OUTLIERS, "--rounds 20 --save-policy run.policy")
    policy = prl.load_policy(tmp_path / "run.policy")
    assert TINY * policy.scale == pytest.approx([1], rel=0.5)
    assert abs(policy.mean) < 0.2 * TINY


@pytest.mark.parametrize("task", [TINY_WITH_OUTLIERS, SPARSE_WITH_OUTLIERS], ids=["dense", "sparse"])
def test_exact_modes_clip_the_same_samples(tmp_path, task):
    modes = ["--collect serial", THREADS, *(mode for mode in SYNCHRONOUS if "all-reduce" in mode)]
    records = [train(tmp_path, mode, task, "--shards 2 --rounds 4") for mode in modes]
    assert len({record["parameters_digest"] for record in records}) == 1


def test_a_feature_that_never_varied_is_only_centred(tmp_path):
    train(tmp_path, f"{ENVS}:Gauge --env-arg level=1e9 --rounds 2 --save-policy run.policy")
    policy = prl.load_policy(tmp_path / "run.policy")
    assert unscaled_envs.Gauge(level=1e9).reset()[0] == policy.mean
    assert policy.scale == 1


@pytest.mark.parametrize(
    ("options", "kind"),
    [
        ("", "robust"),
        ("--recurrent lstm", "robust"),
        ("--algorithm ape-x", "robust"),
        ("--preset stable", "standard"),
        ("--preset lstm", "standard"),
        ("--preset stable --normalisation robust", "robust"),
    ],
)
def test_named_presets_keep_the_standard_statistics(tmp_path, options, kind):
    assert train(tmp_path, options, "--rounds 1")["configuration"]["hyperparameters"]["normalisation"] == kind


@pytest.mark.parametrize(("option", "suffix"), [("--initial-policy", "policy"), ("--learner-from", "checkpoint")])
def test_a_run_keeps_the_kind_of_statistics_that_it_starts_from(tmp_path, option, suffix):
    words = f"train --env CartPole-v1 --hidden 8 --envs 2 --rounds 1 {option} {OLD_DEFAULT}.{suffix}".split()
    outcome = run([*words, "--record", "run.json"], tmp_path)
    assert outcome.status == 0, outcome.errors
    assert read_json(tmp_path / "run.json")["configuration"]["hyperparameters"]["normalisation"] == "standard"
    expect_usage_error(run([*words, "--normalisation", "robust"], tmp_path), "normalisation")
