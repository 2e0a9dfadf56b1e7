"""--steps counts the steps that whole episodes have really taken."""

import pytest
from program import expect_usage_error, read_json, run

REINFORCE = "train --algorithm reinforce --env CartPole-v1 --episodes 2 --envs 2 --hidden 8"


def trained(folder, options):
    outcome = run([*options.split(), "--record", "record.json"], folder)
    assert outcome.status == 0, outcome.errors
    return read_json(folder / "record.json")


@pytest.mark.parametrize(
    "mode",
    [
        "",
        "--collect processes --workers 2 --schedule pipelined",
        "--collect mpi --workers 2 --agreement all-reduce",
        "--collect threads --workers 2 --agreement server --agree-every 7",
    ],
)
def test_a_run_ends_with_the_round_that_reaches_its_steps(tmp_path, mode):
    *_, before, last = trained(tmp_path, f"{REINFORCE} --steps 3000 --evaluate-every 1000 {mode}")["curve"]
    assert before["steps"] < 3000 <= last["steps"]
    assert last["evaluation_return"] is not None


@pytest.mark.parametrize("length", ["--steps 3000", "--rounds 3"])
def test_a_resumed_run_keeps_its_length(tmp_path, length):
    whole = trained(tmp_path, f"{REINFORCE} {length}")
    trained(tmp_path, f"{REINFORCE} {length} --stop-after 2 --checkpoint run.checkpoint")
    resumed = trained(tmp_path, "train --resume run.checkpoint")
    assert resumed["parameters_digest"] == whole["parameters_digest"]


def test_annealing_needs_rounds(tmp_path):
    expect_usage_error(run(f"{REINFORCE} --steps 3000 --anneal-learning-rate true".split(), tmp_path), "--rounds")
