"""A cut and resumed run ends where the uncut one does, and a solved one trains no more."""

import checkpoint_file
import pytest
from program import ROOT, expect_usage_error, read_json, run, train

# Every policy reaches this target, so the uncut run ends after 10 rounds.
STOP = "--env CartPole-v1 --rounds 30 --evaluate-every 2 --evaluation-episodes 2 --stop-at-return 1"
TWO = "--workers 2 --collect"
TABLE = "--algorithm q-learning --experience model --gamma 0.8 --steps 1e6 --look-every 4096 --stop-at-error 0.1"


def record_of(folder, options):
    outcome = run(["train", *options.split(), "--record", "again.json"], folder)
    assert outcome.status == 0, outcome.errors
    return read_json(folder / "again.json")


def ending_of(record):
    return record["counts"]["rounds"], record["target"]["steps"], record["parameters_digest"]


@pytest.mark.parametrize("cut", [1, 3, 4, 9, 10, 11])
def test_a_cut_at_any_round_does_not_move_the_end(tmp_path, cut):
    whole = train(tmp_path, STOP)
    train(tmp_path, STOP, f"--stop-after {cut} --checkpoint kept")
    assert ending_of(record_of(tmp_path, "--resume kept")) == ending_of(whole)
    assert ending_of(train(tmp_path, STOP, "--resume kept")) == ending_of(whole)


def test_a_bad_evaluation_at_the_cut_does_not_break_the_row(tmp_path):
    train(tmp_path, STOP, "--stop-after 7 --checkpoint kept")
    kept = checkpoint_file.read(tmp_path / "kept")
    kept.header["measured"]["curve"][-1][5] = [0.0, 0.0]
    checkpoint_file.write(tmp_path / "kept", kept)
    assert record_of(tmp_path, "--resume kept")["counts"]["rounds"] == 10


@pytest.mark.parametrize(
    "mode",
    [
        "--algorithm dqn",
        f"{TWO} threads --schedule pipelined",
        f"{TWO} processes --inference learner",
        f"{TWO} threads --agreement all-reduce",
        f"{TWO} processes --agreement server --agree-every 3",
        f"{TWO} processes --agreement gossip",
        f"{TWO} mpi",
        f"{TWO} mpi --agreement all-reduce",
    ],
)
def test_an_exact_mode_stops_stays_and_goes_on_as_the_uncut_run(tmp_path, mode):
    whole = train(tmp_path, STOP, mode)
    train(tmp_path, STOP, mode, "--stop-after 3 --checkpoint kept")
    assert ending_of(record_of(tmp_path, "--resume kept --checkpoint kept")) == ending_of(whole)
    assert ending_of(record_of(tmp_path, "--resume kept --checkpoint kept")) == ending_of(whole)
    higher = "--stop-at-return 501 --stop-after 12"
    assert ending_of(record_of(tmp_path, f"--resume kept {higher}")) == ending_of(train(tmp_path, STOP, mode, higher))


@pytest.mark.parametrize(
    "mode",
    [
        "threads",
        "mpi",
        "threads --agreement hogwild",
        "processes --agreement server",
        "processes --agreement gossip",
        "mpi --agreement server",
        "mpi --agreement gossip",
    ],
)
def test_an_asynchronous_run_keeps_its_target_and_its_solved_policy(tmp_path, mode):
    train(tmp_path, STOP, f"--algorithm a2c --schedule async {TWO} {mode} --stop-after 3 --checkpoint kept")
    solved = record_of(tmp_path, "--resume kept --checkpoint kept")
    assert solved["counts"]["rounds"] == 10
    assert ending_of(record_of(tmp_path, "--resume kept")) == ending_of(solved)


@pytest.mark.parametrize(
    "mode",
    [
        "",
        f"{TWO} threads",
        f"{TWO} threads --agreement shared",
        f"{TWO} processes --agreement server --local-updates 64",
        f"{TWO} mpi --agreement experience",
    ],
)
def test_a_solved_table_learns_no_more(tmp_path, mode):
    solved = record_of(tmp_path, f"{TABLE} {mode} --checkpoint kept")
    again = record_of(tmp_path, "--resume kept --checkpoint copy")
    assert solved["reached"] and again["reached"]
    assert again["values_digest"] == solved["values_digest"]
    assert again["counts"]["updates"] == solved["counts"]["updates"]
    assert record_of(tmp_path, "--resume copy --stop-at-error 0")["counts"]["updates"] > solved["counts"]["updates"]


def test_another_mode_keeps_the_options_that_are_not_of_the_mode(tmp_path):
    whole = train(tmp_path, STOP, "--preset fast --record-points 2")
    train(tmp_path, STOP, "--preset fast --record-points 2 --stop-after 2 --checkpoint kept")
    again = record_of(tmp_path, f"--resume kept {TWO} threads")
    assert ending_of(again) == ending_of(whole)
    assert (again["configuration"]["preset"], len(again["curve"])) == ("fast", len(whole["curve"]))
    table = record_of(tmp_path, f"{TABLE} --agreement partition --checkpoint table")
    again = record_of(tmp_path, f"--resume table {TWO} threads")
    for key in ("steps", "evaluation"):
        assert again["configuration"][key] == table["configuration"][key]


def test_a_python_environment_keeps_its_options(tmp_path):
    environment = f"--env py:{ROOT}/examples/my_env.py:MyEnv"
    given = "--log-info won --env-timeout 77 --evaluation-instances 2 --first-worker-index 5"
    train(tmp_path, environment, given, "--rounds 2 --stop-after 1 --checkpoint kept")
    record_of(tmp_path, f"{environment} --resume kept --checkpoint kept")
    options = checkpoint_file.read(tmp_path / "kept").header["options"]
    keys = ("log_info", "env_timeout", "evaluation_instances", "first_worker_index")
    assert [options[key] for key in keys] == ["won", 77, 2, 5]


def test_a_lower_target_was_held_where_a_run_with_that_target_stops(tmp_path):
    train(tmp_path, STOP, "--stop-at-return 501 --stop-after 14 --checkpoint kept")
    lowered = record_of(tmp_path, "--resume kept --stop-at-return 1")
    assert lowered["target"]["steps"] == train(tmp_path, STOP)["target"]["steps"]


def test_a_run_without_evaluations_needs_them_for_a_target(tmp_path):
    train(tmp_path, "--env CartPole-v1 --rounds 2 --stop-after 1 --checkpoint kept")
    expect_usage_error(run(["train", "--resume", "kept", "--stop-at-return", "5"], tmp_path), "--evaluate-every")


@pytest.mark.parametrize(
    ("cut", "options", "rounds"),
    [
        (0, "--rounds 40", 40),
        (0, "--steps 10.24k", 40),
        (0, "--stop-at-return none", 30),
        (0, "--rounds 30", 10),
        (0, "--rounds 40 --stop-at-return 1", 10),
        (9, "--rounds 40", 10),
    ],
)
def test_only_a_run_that_holds_its_target_drops_it_when_it_is_extended(tmp_path, cut, options, rounds):
    train(tmp_path, STOP, f"--steps-per-round 256 --stop-after {cut} --checkpoint kept")
    assert record_of(tmp_path, f"--resume kept {options}")["counts"]["rounds"] == rounds
