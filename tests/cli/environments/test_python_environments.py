"""Gymnasium environments through the bridge: naming them, training on them, and going on from their files."""

import shlex
import shutil
import sys
from importlib.util import find_spec

import pytest
from program import ROOT, expect_usage_error, read_json, run, train
from record_schema import faults_of
from workloads import MPI, NORMALISE, PROCESSES, SYNCHRONOUS, THREADS, evaluated, training_words, user_env

pytestmark = pytest.mark.preloaded("gymnasium")


def learned(record):
    curve = [(point["training_return"], point.get("evaluation_return")) for point in record["curve"]]
    return record["parameters_digest"], curve


def test_synchronous_modes_are_bitwise_identical(tmp_path):
    options = user_env(tmp_path, "Walk", actions="box"), NORMALISE, "--rescale-actions false --rounds 3 --shards 2"
    results = {mode: learned(train(tmp_path, *options, mode)) for mode in (*SYNCHRONOUS, f"{THREADS} --grain 3")}
    assert results == dict.fromkeys(results, results["--collect serial"])
    assert learned(train(tmp_path, *options, "--seed 2")) != results["--collect serial"]


@pytest.mark.parametrize(
    ("algorithm", "arguments"),
    [
        ("a2c", {"actions": "multi"}),
        ("vtrace", {"actions": "multi", "truncation": 1}),
        ("dqn", {"truncation": 1}),
        ("reinforce", {}),
    ],
)
def test_every_algorithm_trains_alike_in_parallel_and_any_step_may_truncate(tmp_path, algorithm, arguments):
    options = f"--algorithm {algorithm} --rounds 2 --max-episode-steps 1000 --evaluate-every 2 --evaluation-episodes 11"
    environment = user_env(tmp_path, "Walk", **arguments)
    serial = train(tmp_path, options, environment)
    parallel = train(tmp_path, options, environment, "--collect processes --workers 3 --evaluation-threads 2")
    assert learned(serial) == learned(parallel)
    assert faults_of(serial, "train") == []
    if "truncation" in arguments:
        assert serial["counts"]["episodes"] == serial["counts"]["environment_steps"]


def test_a_multi_discrete_policy_learns_the_optimum_and_is_saved(tmp_path):
    environment = user_env(tmp_path, "Echo")
    train(tmp_path, environment, "--rounds 10 --epochs 4 --learning-rate 0.01 --save-policy run.policy")
    assert evaluated(tmp_path, environment, "--episodes 30") == [2.0] * 30


def test_the_example_learns_the_shortest_way(tmp_path):
    words = ["--env-arg", "size=8", "--preset", "cleanrl", "--final-episodes", "300", "--record", "run.json"]
    assert run(["train", "--env", f"py:{ROOT}/examples/my_env.py:MyEnv", *words], tmp_path).status == 0
    assert read_json(tmp_path / "run.json")["final_evaluation"]["mean"] == pytest.approx(-16 / 3, abs=0.6)


@pytest.mark.parametrize(
    ("options", "steps"),
    [
        ("--env py:user_envs:Noise --max-episode-steps 3", 3),
        ("--env gym:user_envs:Noise-v0 --algorithm reinforce", 4),
        ("--env gym:user_envs:Noise-v0 --env-arg length=2", 2),
        ("--env gym:user_envs:Noise-v0 --max-episode-steps 6", 6),
    ],
)
def test_modules_registrations_and_time_limits(tmp_path, options, steps):
    user_env(tmp_path, "Noise")
    record = train(tmp_path, options, "--rounds 1 --final-episodes 1")
    assert record["curve"][0]["training_return"] == record["final_evaluation"]["mean"] == 7 * steps


@pytest.mark.parametrize("name", ["LunarLander-v3", "HalfCheetah-v5", "Blackjack-v1"])
@pytest.mark.preloaded(None)
def test_gymnasiums_own_environments_train_and_leave_no_file(tmp_path, name):
    if name.startswith("LunarLander") and not find_spec("Box2D"):
        pytest.skip("Box2D is not installed")
    assert train(tmp_path, f"--env gym:{name} --rounds 1", PROCESSES)["counts"]["updates"] > 0
    assert [path.name for path in tmp_path.iterdir()] == ["record.json"]


@pytest.mark.preloaded(None)
def test_arguments_keep_their_types_and_the_command_line_has_the_last_word(tmp_path):
    (tmp_path / "run.toml").write_text('[env_arg]\nsize = 1\ndigits = "8"\nrate = 2.0\nmap = { rows = ["SF", "FG"] }\n')
    given = ["size=8", "slippery=False", "shape=(2, 3)", "text=a, 'b'=$(c) é", "empty="]
    words = training_words(user_env(tmp_path, "Witness"), MPI, "--rounds 1 --config run.toml")
    words += [word for argument in given for word in ("--env-arg", argument)]
    assert run(words, tmp_path, environment={"LC_ALL": "C", "PYTHONUTF8": "0"}).status == 0
    received = read_json(tmp_path / "arguments.json")
    assert received == {
        **{"size": 8, "digits": "8", "rate": 2.0, "map": {"rows": ["SF", "FG"]}},
        **{"slippery": False, "shape": [2, 3], "text": "a, 'b'=$(c) é", "empty": ""},
    }
    assert isinstance(received["rate"], float)
    recorded = shlex.split(read_json(tmp_path / "record.json")["command"])
    omitted = [word for word, kept in zip(["prl", *words], recorded, strict=True) if word != kept]
    assert omitted == [given[3]]


@pytest.mark.preloaded(None)
@pytest.mark.parametrize(("option", "counts"), [("", [1] * 12), ("--instances-per-process 8", [1, 3, 4, 4])])
def test_each_worker_has_an_interpreter_and_every_environment_is_closed(tmp_path, option, counts):
    options = THREADS, option, "--rounds 2 --evaluate-every 1 --evaluation-episodes 3"
    train(tmp_path, user_env(tmp_path, "Witness"), *options)
    made, closed = (sorted((tmp_path / name).read_text().split()) for name in ("made", "closed"))
    assert made == closed
    # One environment to read the spaces, three for both evaluations, and four in each worker.
    assert sorted(made.count(process) for process in set(made)) == counts


@pytest.mark.preloaded(None)
def test_the_active_virtual_environment_is_used_unless_python_is_given(tmp_path):
    words, active = training_words("--env gym:CartPole-v1 --rounds 1"), {"VIRTUAL_ENV": str(tmp_path / "gone")}
    expect_usage_error(run(words, tmp_path, environment=active), "gone/bin/python")
    assert run([*words, "--python", sys.executable], tmp_path, environment=active).status == 0


def test_no_policy_or_checkpoint_causes_an_import(tmp_path):
    environment = user_env(tmp_path, "Noise")
    train(tmp_path, environment, "--rounds 1 --save-policy run.policy --checkpoint kept --checkpoint-every 1")
    (tmp_path / "user_envs.py").write_text("open('imported', 'w')")
    expect_usage_error(run(["evaluate", "run.policy"], tmp_path), "--env")
    for option in ("--resume kept", "--learner-from kept", "--initial-policy run.policy"):
        expect_usage_error(run(training_words(option, "--rounds 1"), tmp_path), "environment")
    assert not (tmp_path / "imported").exists()


@pytest.mark.parametrize(
    "mode", ["--algorithm dqn", f"{PROCESSES} --agreement all-reduce", f"{THREADS} --agreement server"]
)
def test_a_resumed_run_starts_new_episodes_and_says_so(tmp_path, mode):
    options = mode, user_env(tmp_path, "Noise"), NORMALISE, "--rounds 2"
    train(tmp_path, *options, "--checkpoint kept --checkpoint-every 1 --stop-after 1")
    outcome = run(training_words(*options, "--resume kept"), tmp_path)
    record = read_json(tmp_path / "record.json")
    assert "new episodes" in outcome.errors and "new episodes" in record["warnings"][-1]
    # Rewards of the abandoned episodes are not added to the new ones.
    assert [point["training_return"] for point in record["curve"]] == [70, 70]
    expect_usage_error(run(training_words(*options, "--resume kept --env-arg length=5"), tmp_path), "length=5")


@pytest.mark.parametrize("place", ["threads", "processes"])
@pytest.mark.preloaded(None)
def test_tune_searches_over_arguments(tmp_path, place):
    shutil.copy(ROOT / "tests/support/user_envs.py", tmp_path)
    (tmp_path / "study.toml").write_text(
        '[study]\nrounds = 1\n[train]\nalgorithm = "a2c"\nenv = "py:user_envs.py:Noise"\nfinal_episodes = 1\n'
        '[space.env_arg]\nkind = "choice"\nvalues = ["length=2", "length=3"]\n'
    )
    words = f"tune --study study.toml --search grid --trials 2 --workers 2 --place {place} --output found".split()
    outcome = run(words, tmp_path)
    assert outcome.status == 0, outcome.errors
    assert {read_json(path)["objective"] for path in tmp_path.glob("found/trials/*-0.json")} == {14, 21}
