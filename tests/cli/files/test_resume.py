"""A stopped run leaves a checkpoint, and --resume needs nothing but that file."""

import checkpoint_file
import pytest
from kept_runs import what_is_learned
from program import LONG_WAIT, ROOT, Program, read_json, run, small, train

ENDLESS = "--steps 1e12"
FREE = "--algorithm a2c --schedule async --workers 2 --collect"
TABLE = "--algorithm q-learning --experience model --workers 2 --collect"


def record_of(folder, words):
    outcome = run(["train", *words.split(), "--record", "again.json"], folder)
    assert outcome.status == 0, outcome.errors
    return read_json(folder / "again.json")


def stopped(folder, words):
    program = Program(["train", *words, "--checkpoint", "saved", "--record", "stopped.json"], folder)
    program.await_workers(2 if "mpi" in words else 0)
    program.process.terminate()
    outcome = program.finish()
    assert outcome.errors == ""
    assert outcome.status == 130
    return read_json(folder / "stopped.json")


@pytest.mark.parametrize(
    "mode",
    [
        "serial",
        "serial --algorithm dqn --n-step 3",
        "serial --algorithm reinforce",
        "threads --workers 2 --schedule pipelined",
        "processes --workers 2 --inference learner",
        "processes --workers 2 --agreement all-reduce",
        "mpi --workers 2",
        "mpi --workers 2 --agreement all-reduce --codec int8",
    ],
)
def test_a_run_stopped_within_a_round_resumes_bitwise(tmp_path, mode):
    words = f"--env CartPole-v1 --rounds 3 --warmup-rounds 2 --seed 5 --collect {mode}".split()
    assert stopped(tmp_path, [*small(words), *words, *LONG_WAIT])["counts"]["rounds"] == 0
    again, whole = record_of(tmp_path, "--resume saved --step-cost none"), train(tmp_path, *words)
    assert what_is_learned(again) == what_is_learned(whole)
    assert again["configuration"] == whole["configuration"]


@pytest.mark.parametrize("agreement", ["none", "all-reduce", "server --agree-every 3", "gossip"])
def test_a_worker_that_had_finished_the_stopped_round_takes_it_back(tmp_path, agreement):
    mode = f"--collect processes --workers 2 --agreement {agreement}"
    words = f"--env CartPole-v1 --rounds 3 --warmup-rounds 2 {mode}".split()
    stopped(tmp_path, [*small(words), *words, "--step-cost", "wait:100us", "--slow-worker", "1:1000"])
    assert what_is_learned(train(tmp_path, *words, "--resume saved")) == what_is_learned(train(tmp_path, *words))


@pytest.mark.parametrize(
    "mode", ["threads", "mpi", "processes --agreement hogwild", "mpi --agreement server", "mpi --agreement gossip"]
)
def test_a_stopped_asynchronous_run_saves_its_last_parameters(tmp_path, mode):
    words = f"{ENDLESS} --env CartPole-v1 {FREE} {mode}".split()
    record = stopped(tmp_path, [*small(words), *words])
    assert (
        checkpoint_file.digest_of(checkpoint_file.read(tmp_path / "saved").items["parameters"])
        == record["parameters_digest"]
    )
    rounds = record["counts"]["rounds"] + 2
    again = record_of(tmp_path, f"--resume saved --stop-after {rounds}")
    assert (again["counts"]["rounds"], again["configuration"]) == (rounds, record["configuration"])


@pytest.mark.parametrize(
    "mode",
    [
        "--algorithm sarsa --agents 3",
        f"{TABLE} threads",
        f"{TABLE} processes --agreement server",
        f"{TABLE} mpi --agreement experience",
    ],
)
def test_a_stopped_table_resumes_bitwise(tmp_path, mode):
    mode += " --preset basic"  # Its epsilon does not depend on the run's length.
    steps = stopped(tmp_path, f"{mode} {ENDLESS}".split())["counts"]["environment_steps"]
    assert checkpoint_file.read(tmp_path / "saved").header["measured"]["steps"] == steps
    again, whole = (record_of(tmp_path, f"{words} --steps {steps + 5000}") for words in ("--resume saved", mode))
    assert [again[key] for key in ("values_digest", "counts", "configuration")] == [
        whole[key] for key in ("values_digest", "counts", "configuration")
    ]


@pytest.mark.parametrize(
    "mode", ["serial", "threads --workers 2 --schedule pipelined", "processes --workers 2 --agreement all-reduce"]
)
def test_a_finished_run_is_extended(tmp_path, mode):
    mode += " --anneal-learning-rate false"
    train(tmp_path, f"--collect {mode} --rounds 2 --checkpoint saved")
    record_of(tmp_path, "--resume saved --checkpoint copy")
    assert what_is_learned(record_of(tmp_path, "--resume copy --steps 1280")) == what_is_learned(
        train(tmp_path, f"--collect {mode} --rounds 5")
    )


def test_an_evaluation_that_was_stopped_is_made_up(tmp_path):
    whole = train(tmp_path, "--rounds 2 --evaluate-every 1 --checkpoint saved")
    saved = checkpoint_file.read(tmp_path / "saved")
    saved.header["measured"]["curve"][-1][5] = None
    checkpoint_file.write(tmp_path / "saved", saved)
    assert what_is_learned(record_of(tmp_path, "--resume saved")) == what_is_learned(whole)


@pytest.mark.parametrize("name", ["ppo", "a2c", "vtrace", "dqn", "reinforce"])
def test_a_released_checkpoint_needs_no_options(tmp_path, name):
    released = ROOT / "tests/stored/f21396c9" / name
    (tmp_path / "saved").symlink_to(released.with_suffix(".checkpoint"))
    assert record_of(tmp_path, "--resume saved")["counts"] == read_json(released.with_suffix(".json"))["counts"]


def test_a_checkpoint_names_no_code_and_no_file(tmp_path):
    (tmp_path / "mine.py").symlink_to(ROOT / "examples/my_env.py")
    train(tmp_path, "--env py:mine.py:MyEnv --env-arg size=3 --rounds 1 --checkpoint saved")
    saved = checkpoint_file.read(tmp_path / "saved")
    saved.header["options"] |= {"save_policy": "planted", "python": "missing"}
    saved.header["settings"]["/hyperparameters/save_policy"] = "planted"
    checkpoint_file.write(tmp_path / "saved", saved)
    refused = run(["train", "--resume", "saved"], tmp_path)
    assert refused.status == 2 and "--env" in refused.errors
    again = record_of(tmp_path, "--resume saved --env py:mine.py:MyEnv --rounds 2")
    assert again["configuration"]["environment_arguments"] == ["size=3"]
    assert not (tmp_path / "planted").exists()


def test_a_large_network_announces_its_initialisation_and_can_be_stopped(tmp_path):
    program = Program(["train", "--hidden", "4096,4096", "--save-policy", "policy"], tmp_path)
    program.await_condition(lambda: "initialising" in program.errors(), "announce it")
    program.process.terminate()
    assert program.finish().status == 130
    assert not (tmp_path / "policy").exists()
