"""Instances get the numbers that a factory expects, may be scarce, are all closed, and may end on any observation."""

import pytest
from program import ROOT, digest, expect_usage_error, read_json, run, train
from workloads import FREE, MPI, PROCESSES, THREADS, evaluated, training_words

pytestmark = pytest.mark.preloaded("gymnasium")


def env(name, **arguments):
    given = (f"--env-arg {key}={value}" for key, value in arguments.items())
    return " ".join([f"--env py:{ROOT}/tests/support/instance_envs.py:{name}", *given, "--rounds 1"])


def to_evaluate(name):
    return env(name).removesuffix(" --rounds 1")


def naming(record, text):
    return [warning for warning in record["warnings"] if text in warning]


@pytest.mark.parametrize("mode", ["", PROCESSES, MPI])
def test_ranks_count_from_zero_and_an_evaluation_gets_the_next_ones(tmp_path, mode):
    words = env("ranked"), mode, "--envs 2 --worker-index-base 0 --evaluation-envs 2 --final-episodes 2"
    record = train(tmp_path, *words)
    assert record["curve"][0]["training_return"] == 22
    assert record["final_evaluation"]["returns"] == [400, 4000]
    assert not naming(record, "--worker-index-base")


def test_a_saved_policy_is_evaluated_on_all_ranks_or_not_at_all(tmp_path):
    train(tmp_path, env("ranked"), "--envs 1 --worker-index-base 0 --save-policy run.policy")
    returns = evaluated(tmp_path, to_evaluate("ranked"), "--episodes 8 --worker-index-base 0 --first-worker-index 0")
    assert returns == [4, 40, 400, 4000] * 2
    outcome = run(f"evaluate run.policy {to_evaluate('ranked')} --first-worker-index 0".split(), tmp_path)
    assert outcome.status == 1 and "--worker-index-base 0 if" in outcome.errors and "--envs 1" not in outcome.errors


def test_a_base_that_reaches_no_parameter_gets_a_warning(tmp_path):
    assert naming(train(tmp_path, env("defaulted"), "--worker-index-base 0"), "--worker-index-base")


def test_ranks_count_from_one_with_a_warning_until_the_user_chooses(tmp_path):
    record = train(tmp_path, env("ranked"), "--envs 2")
    assert record["curve"][0]["training_return"] == 220 and naming(record, "--worker-index-base 0")
    record = train(tmp_path, env("ranked"), "--envs 2 --worker-index-base 1")
    assert record["curve"][0]["training_return"] == 220 and not naming(record, "--worker-index-base")
    outcome = run(training_words(env("ranked"), "--envs 4"), tmp_path)
    assert outcome.status == 1 and "rank was 4" in outcome.errors


def test_a_resumed_run_keeps_its_numbers(tmp_path):
    train(tmp_path, env("ranked"), "--envs 4 --worker-index-base 0 --checkpoint run.checkpoint")
    words = f"train {to_evaluate('ranked')} --resume run.checkpoint --rounds 2 --record resumed.json"
    assert run(words.split(), tmp_path).status == 0
    assert read_json(tmp_path / "resumed.json")["curve"][-1]["training_return"] == 1111


@pytest.mark.parametrize("options", ["", "--env-arg crash=true", f"--collect threads --workers 1 {FREE}"])
def test_one_instance_on_a_machine_trains_and_evaluates(tmp_path, options):
    record = train(tmp_path, env("Licensed"), options, "--envs 1 --final-episodes 3 --save-policy run.policy")
    assert record["final_evaluation"]["returns"] == [4] * 3 and naming(record, "--evaluation-envs 1")
    assert evaluated(tmp_path, to_evaluate("Licensed"), "--episodes 3") == [4] * 3


def test_a_constructor_that_waits_for_the_licence_gets_it_from_the_training(tmp_path):
    record = train(tmp_path, env("Queued"), "--envs 1 --evaluation-envs 1 --final-episodes 3")
    assert record["final_evaluation"]["returns"] == [4] * 3 and not naming(record, "evaluation")


def test_a_policy_from_many_instances_is_evaluated_on_one(tmp_path):
    train(tmp_path, env("Paid"), "--save-policy run.policy")
    assert evaluated(tmp_path, to_evaluate("Licensed"), "--episodes 3 --evaluation-envs 1") == [4] * 3


@pytest.mark.parametrize("options", ["", "--env-arg crash=true", f"{THREADS} --envs 2", "--envs 1 --evaluate-every 1"])
def test_a_later_constructor_that_fails_gets_advice(tmp_path, options):
    assert run(training_words(env("Licensed"), options), tmp_path).status == 1
    error = read_json(tmp_path / "record.json")["error"]
    assert "worker_index" in error and "--envs 1" in error


def test_a_first_constructor_that_fails_gets_none(tmp_path):
    outcome = run(training_words(env("Ends", last="unknown")), tmp_path)
    assert outcome.status == 2 and "--envs 1" not in outcome.errors


# Closing takes 2.4 s in each interpreter, which is more than a forked worker used to get.
@pytest.mark.parametrize("mode", ["--envs 8", f"{PROCESSES} --envs 16"])
def test_every_instance_has_its_own_time_to_close(tmp_path, mode):
    record = train(tmp_path, env("SlowToClose", seconds=0.3), mode, "--env-close-timeout 2")
    assert not list(tmp_path.glob("*.lock")) and not naming(record, "close()")


@pytest.mark.parametrize(("mode", "seconds"), [("", 1), (PROCESSES, 3)])
def test_a_stuck_close_does_not_keep_the_others_open(tmp_path, mode, seconds):
    record = train(tmp_path, env("SlowToClose", stuck=7), mode, f"--env-close-timeout {seconds}")
    assert [lock.name for lock in tmp_path.glob("*.lock")] == ["7.lock"] and naming(record, "--env-close-timeout")


@pytest.mark.parametrize("option", ["--env-close-timeout nan", "--evaluation-envs -1", "--worker-index-base 2"])
def test_values_out_of_range_are_refused(tmp_path, option):
    expect_usage_error(run(training_words(env("Paid"), option), tmp_path), option.split()[0])


@pytest.mark.parametrize(
    ("name", "options", "lasts"),
    [
        ("Ends", "--final-episodes 2", "nan none short"),
        ("Ends", "--algorithm dqn", "nan"),
        ("vector", "--env-arg mode=SameStep", "nan none short"),
        ("vector", "--env-arg mode=NextStep --normalise-observations true", "nan"),
        ("Pair", "--algorithm ippo", "nan none nothing"),
    ],
)
def test_a_terminal_observation_changes_nothing(tmp_path, name, options, lasts):
    digests = {digest(tmp_path, env(name, last=last), options) for last in ["valid", *lasts.split()]}
    assert len(digests) == 1


@pytest.mark.parametrize(("name", "options"), [("vector", "--env-arg mode=NextStep"), ("Pair", "--algorithm mappo")])
def test_a_huge_terminal_observation_gets_no_warning(tmp_path, name, options):
    assert not naming(train(tmp_path, env(name, last="huge"), options), "3e+38")


@pytest.mark.parametrize(("last", "named"), [("nan", "NaN"), ("none", "None")])
def test_a_truncated_episode_still_needs_its_last_observation(tmp_path, last, named):
    outcome = run(training_words(env("Ends", last=last, truncates=True)), tmp_path)
    assert outcome.status == 1 and named in outcome.errors


@pytest.mark.parametrize("name", [env("Paid"), env("vector", mode="SameStep"), env("vector", mode="NextStep")])
def test_a_key_that_was_non_zero_only_earlier_gets_a_warning(tmp_path, name):
    record = train(tmp_path, name, "--final-episodes 2 --log-info late,always")
    assert record["final_evaluation"]["info"] == {"late": 1, "always": 1} and not naming(record, "--log-info")
    record = train(tmp_path, name, "--final-episodes 2 --log-info late,early")
    assert record["final_evaluation"]["info"] == {"late": 1, "early": 0} and naming(record, "'early'")
