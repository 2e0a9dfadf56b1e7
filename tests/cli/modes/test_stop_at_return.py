"""Every parallel mode ends by itself once the target return is held."""

import pytest
from program import read_json, run, small, train
from record_schema import faults_of


@pytest.mark.parametrize(
    "mode",
    [
        "serial --learner-threads 2",
        "threads --workers 2",
        "processes --workers 2",
        "mpi --workers 2",
        "threads --workers 2 --agreement all-reduce",
        "processes --workers 2 --agreement all-reduce",
        "mpi --workers 2 --agreement all-reduce",
        "mpi --workers 2 --schedule pipelined",
        "mpi --workers 2 --schedule async",
        "processes --workers 2 --schedule async",
        "processes --workers 2 --agreement server",
        "processes --workers 2 --agreement gossip --schedule async",
    ],
)
def test_a_target_that_every_policy_reaches_ends_the_run_at_the_fifth_evaluation(tmp_path, mode):
    record = train(
        tmp_path, "--env CartPole-v1 --rounds 100 --evaluate-every 2 --stop-at-return 1", f"--collect {mode}"
    )
    assert record["counts"]["rounds"] == 10
    assert not record["interrupted"]


def summary_and_record(folder, options):
    words = f"--env CartPole-v1 --evaluation-episodes 2 --progress plain --record r.json {options}".split()
    outcome = run(["train", *small(words), *words], folder)
    assert outcome.status == 0, outcome.errors
    (line,) = (line for line in outcome.output.splitlines() if line.split()[0] == "target")
    record = read_json(folder / "r.json")
    assert faults_of(record, "train") == []
    return line, record


@pytest.mark.parametrize("rounds", [9, 30])
def test_the_summary_and_the_record_say_when_the_target_was_held(tmp_path, rounds):
    line, record = summary_and_record(
        tmp_path, f"--rounds {rounds} --warmup-rounds 1 --evaluate-every 2 --stop-at-return 1"
    )
    fifth = [point for point in record["curve"] if "evaluation_return" in point][4]
    seconds = pytest.approx(fifth["seconds"], abs=1e-8)
    assert record["target"] == {"return": 1, "held": True, "steps": fifth["steps"], "seconds": seconds}
    assert f"held after {fifth['steps']} steps" in line and "warm-up" in line
    assert record["warnings"] == []


def test_they_say_that_it_was_not_reached(tmp_path):
    line, record = summary_and_record(tmp_path, "--rounds 10 --evaluate-every 2 --stop-at-return 501")
    assert record["target"] == {"return": 501, "held": False, "steps": None, "seconds": None}
    assert "not reached" in line


@pytest.mark.parametrize(("rounds", "every"), [(8, 2), (30, 10000), (4, 1)])
def test_a_run_with_too_few_evaluations_warns(tmp_path, rounds, every):
    _, record = summary_and_record(tmp_path, f"--rounds {rounds} --evaluate-every {every} --stop-at-return 1")
    (warning,) = record["warnings"]
    assert "--evaluate-every" in warning and not record["target"]["held"]
    assert f"{4 * every + 1} rounds" in warning
    assert ("not steps" in warning) == (every > rounds)
