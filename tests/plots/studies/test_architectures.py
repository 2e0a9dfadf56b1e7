"""The study `architectures`: its bytes against theory, its search, and its stored run."""

import csv
from statistics import geometric_mean, mean

import pytest
from program import ROOT, ROUND_STEPS, train

from plots.estimates.estimates import Estimates
from plots.records import load_records
from plots.studies.architectures import speedup_with_a_core_each, step_bytes_of_all_workers
from plots.verdicts.rules import Rules

STORED = ROOT / "results/reference/architectures"
# The group of the search that chose each row's settings.
SEARCHES = {
    "ppo-serial": "serial",
    "ppo-pipelined-2": "pipelined",
    "ppo-asynchronous-2": "actors",
    "ppo-server-2": "server",
    "ppo-gossip-2": "server",
    "ppo-hogwild-2": "hogwild",
    "ppo-gradients-2": "gradients",
    "ppo-parameters-2": "parameters",
    "ppo-eight-server": "server_8",
    "ppo-eight-gossip": "gossip_8",
    "actor_critic-a3c": "a3c",
    "actor_critic-impala": "impala",
    "easy-a3c": "easy_a3c",
    "easy-impala": "easy_impala",
    "replay-apex": "apex",
}
PAIRS = [
    ("actor_critic-a3c", "actor_critic-a2c"),
    ("actor_critic-impala", "actor_critic-vtrace"),
    ("easy-a3c", "easy-a2c"),
    ("easy-impala", "easy-vtrace"),
    ("replay-apex", "replay-dqn"),
]
WORKERS = 4
# Two minibatches make a round of a synchronous run. Each value is the number of parameter vectors that a round sends.
VECTORS_IN_A_ROUND = {
    "--agreement all-reduce --all-reduce auto": 2 * 2 * (WORKERS - 1),
    "--agreement server": 2 * (WORKERS - 1),
    "--agreement gossip --graph ring": 2 * WORKERS,
    "--agreement server --schedule async": 2 * WORKERS,
    "--agreement hogwild --schedule async": 2 * WORKERS,
}


@pytest.mark.parametrize(("options", "vectors"), VECTORS_IN_A_ROUND.items())
def test_the_bytes_are_those_that_all_workers_send(options, vectors, tmp_path):
    sizes = f"--rounds 4 --minibatch {ROUND_STEPS // 2} --value-hidden 256"
    record = train(tmp_path, sizes, f"--collect processes --workers {WORKERS}", options)
    vector_bytes = 4 * record["counts"]["parameters"]
    assert step_bytes_of_all_workers(record) * ROUND_STEPS == pytest.approx(vectors * vector_bytes, rel=0.02)


@pytest.fixture(scope="module")
def records():
    return load_records(STORED / "records")


def first_run(records, cell):
    return records.runs[f"architectures.{cell}"][1]


def winner_of(group):
    with (STORED / "search.csv").open() as file:
        rows = [row for row in csv.DictReader(file) if row["configuration"].startswith(f"{group}-")]
    if all(int(row["missed"]) == len(row["steps_by_seed"].split()) for row in rows):
        return max(rows, key=lambda row: mean(map(float, row["last_evaluation_by_seed"].split())))
    return min(
        rows, key=lambda row: geometric_mean(map(float, (row["seconds_by_seed"] or row["steps_by_seed"]).split()))
    )


@pytest.mark.parametrize(("cell", "group"), SEARCHES.items())
def test_each_row_ran_with_the_winner_of_its_search(records, cell, group):
    setting, _, rate = winner_of(group)["configuration"].removeprefix(f"{group}-").rpartition("-at-")
    configuration = first_run(records, cell)["configuration"]
    used = configuration["hyperparameters"]
    assert used["learning_rate"] == pytest.approx(float(rate))
    lag = f"lag-{configuration['max_lag']}" if configuration["max_lag"] else "unbounded"
    assert setting in (f"minibatch-{used.get('minibatch')}", used.get("lag_correction"), configuration["averages"], lag)


@pytest.mark.parametrize(("parallel", "serial"), PAIRS)
def test_an_asynchronous_algorithm_has_the_serial_batch_and_settings(records, parallel, serial):
    runs = [first_run(records, cell) for cell in (parallel, serial)]
    assert runs[0]["configuration"]["hyperparameters"] == runs[1]["configuration"]["hyperparameters"]
    steps_per_update = [run["counts"]["environment_steps"] / run["counts"]["updates"] for run in runs]
    assert steps_per_update[0] == pytest.approx(steps_per_update[1], rel=0.05)


@pytest.mark.parametrize("cell", ["ppo-synchronous-2", "ppo-all-reduce-2", "ppo-hogwild-2"])
def test_the_two_parts_of_a_bar_give_its_speedup(records, cell):
    estimates = Estimates(records, "architectures.")
    speedup, speed, steps = (
        estimates.of(f"architectures.{name}", cell).value for name in ("speedup", "step_speedup", "steps_ratio")
    )
    assert speedup == pytest.approx(speed / steps)


def test_eight_workers_on_two_cores_get_no_speedup(records):
    rules = Rules(records, "architectures")
    assert speedup_with_a_core_each(rules, {"cell": "ppo-eight-all-reduce"}) is None
    assert speedup_with_a_core_each(rules, {"cell": "ppo-all-reduce-2"}).value > 0
