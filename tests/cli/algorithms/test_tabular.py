"""prl train with tabular rules: records, cells, equal bits, refusals, Ctrl-C."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
from program import mpirun, read_json, run
from record_schema import faults_of

QUIET = ["--progress", "none"]
PLACES = ("threads", "processes", "mpi")
TABLE_BYTES = 64 * 8  # of FrozenLake-v1
TRANSITION_BYTES = 24
SERVER = "--algorithm q-learning --experience model --collect threads --workers 2 --agreement server"


def learn(folder: Path, options: str) -> dict[str, Any]:
    outcome = run(["train", "--algorithm", "q-learning", *options.split(), *QUIET, "--record", "record.json"], folder)
    assert outcome.status == 0, outcome.errors
    return read_json(folder / "record.json")


def refused(folder: Path, options: str) -> str:
    """The one line of a usage error; nothing is written."""
    outcome = run(["train", *options.split(), "--record", "record.json"], folder)
    assert outcome.status == 2
    assert outcome.output == ""
    assert len(outcome.errors.splitlines()) == 1
    assert not list(folder.glob("*.part"))
    return outcome.errors


@pytest.mark.parametrize(
    "options",
    [
        "--env Taxi-v4",
        "--env RandomMdp-S64-A8 --experience model --collect threads --workers 2 --subsets 4 --steps 20000",
        "--env CliffWalking-v1 --experience pool --collect processes --workers 3 --agreement shared --stop-at-error 1e9",
        "--env FrozenLake-v1 --experience model --collect processes --workers 2 --agreement server --schedule async",
        "--env FrozenLake-v1 --experience model --collect mpi --workers 2 --agreement gossip",
        "--algorithm sarsa --env FrozenLake-v1 --collect threads --workers 2 --agents 4 --step-cost busy:1us --steps 2000",
    ],
)
def test_record_has_the_documented_fields(tmp_path: Path, options: str) -> None:
    assert faults_of(learn(tmp_path, options), "tabular") == []


@pytest.mark.parametrize("experience", ["model", "pool"])
def test_a_partition_has_the_same_bits_for_any_workers(tmp_path: Path, experience: str) -> None:
    teams = ["serial --workers 1", *(f"{place} --workers {w}" for place in ("threads", "processes") for w in (1, 2, 3, 4))]
    options = f"--env FrozenLake8x8-v1 --preset basic --experience {experience} --agreement partition --batch 500"
    records = [learn(tmp_path, f"{options} --collect {team}") for team in teams]
    assert len({record["values_digest"] for record in records}) == 1
    assert {record["counts"]["updates"] for record in records} == {100_000}
    assert records[0]["counts"]["received_transitions"] == 0
    curves = [[(point["steps"], point["error"]) for point in record["curve"]] for record in records]
    assert all(curve == curves[0] for curve in curves)
    other = learn(tmp_path, f"--env FrozenLake8x8-v1 --experience {experience} --agreement partition --batch 500 --seed 2")
    assert other["values_digest"] != records[0]["values_digest"]


def test_servers_in_lock_step_have_the_same_bits_wherever_workers_run(tmp_path: Path) -> None:
    options = "--env FrozenLake-v1 --experience model --steps 20000 --look-every 2000"
    serial = learn(tmp_path, options)
    assert learn(tmp_path, f"{options} --collect threads --agreement server")["values_digest"] == serial["values_digest"]
    for workers in (2, 3):
        average, sent = (
            [learn(tmp_path, f"{options} --collect {place} --workers {workers} {agreement}") for place in PLACES]
            for agreement in ("--agreement server --local-updates 5", "--agreement experience --batch 500")
        )
        assert len({record["values_digest"] for record in average} | {serial["values_digest"]}) == 2
        assert {record["values_digest"] for record in sent} == {serial["values_digest"]}
        rounds = -(-20_000 // (5 * workers))
        moved = 2 * (workers - 1) * rounds * TABLE_BYTES
        assert {(record["counts"]["merges"], record["counts"]["server_bytes"]) for record in average} == {(rounds, moved)}
        received = 40 * (500 - 500 // workers)
        for record in sent:
            counts = record["counts"]
            assert (counts["received_transitions"], counts["server_bytes"]) == (received, received * TRANSITION_BYTES)
            assert [point["error"] for point in record["curve"]] == [point["error"] for point in serial["curve"]]


# What a round moves: parallel/agree/gossip/gossip_exchange.hpp.
@pytest.mark.parametrize(
    ("graph", "workers", "bytes_of_round", "one_table"),
    [
        ("ring", 2, 2 * TABLE_BYTES, True),
        ("hypercube", 4, 8 * TABLE_BYTES, False),
        ("random-pairs", 3, 2 * TABLE_BYTES, False),
        ("one-peer", 4, 4 * (TABLE_BYTES + 8), False),
    ],
)
def test_tables_that_gossip_have_the_same_bits_wherever_workers_run(
    tmp_path: Path, graph: str, workers: int, bytes_of_round: int, one_table: bool
) -> None:
    options = f"--env FrozenLake-v1 --experience model --steps 12000 --look-every 3000 --workers {workers} --local-updates 5"
    records = [learn(tmp_path, f"{options} --agreement gossip --graph {graph} --collect {place}") for place in PLACES]
    assert len({record["values_digest"] for record in records}) == 1
    curves = [[(point["steps"], point["error"], point["disagreement"]) for point in record["curve"]] for record in records]
    assert curves[0] == curves[1] == curves[2]
    rounds = 12_000 // (5 * workers)
    for record in records:
        assert (record["counts"]["merges"], record["counts"]["server_bytes"]) == (rounds, rounds * bytes_of_round)
        assert (record["disagreement"] == 0) == one_table
    # Two that take half of each other hold what a server would make of them, but for rounding.
    server = learn(tmp_path, f"{options} --agreement server --collect threads")
    assert (abs(server["error"] - records[0]["error"]) < 1e-12) == one_table


@pytest.mark.parametrize("mode", ["threads", *(f"{place} --schedule async" for place in PLACES)])
def test_a_table_that_gossips_alone_has_the_serial_bits(tmp_path: Path, mode: str) -> None:
    options = "--env FrozenLake-v1 --experience model --steps 5000"
    alone = learn(tmp_path, f"{options} --agreement gossip --collect {mode}")
    assert alone["values_digest"] == learn(tmp_path, options)["values_digest"]


@pytest.mark.parametrize("place", PLACES)
def test_tables_that_are_averaged_in_pairs_count_averages_and_lags(tmp_path: Path, place: str) -> None:
    options = "--env FrozenLake-v1 --experience model --steps 60000 --look-every 20000 --workers 3 --local-updates 20"
    record = learn(tmp_path, f"{options} --collect {place} --agreement gossip --schedule async")
    assert record["counts"]["merges"] == sum(each["merges"] for each in record["lag"]["bins"]) == 3_000
    assert record["counts"]["server_bytes"] == 2 * 3_000 * TABLE_BYTES
    # An average is a lag of the neighbour's next one at most.
    assert 0 < record["lag"]["mean"] <= 1
    assert record["disagreement"] > 0
    together = learn(tmp_path, f"{options} --collect threads --agreement gossip")
    assert abs(record["error"] - together["error"]) < 0.1


def test_a_free_server_counts_every_merge_and_its_lag(tmp_path: Path) -> None:
    record = learn(
        tmp_path,
        "--env FrozenLake-v1 --experience model --steps 400000 --collect threads --workers 2 --agreement server "
        "--schedule async --local-updates 10",
    )
    assert record["counts"]["merges"] == sum(each["merges"] for each in record["lag"]["bins"]) == 40_000
    assert record["counts"]["server_bytes"] == 2 * 40_000 * 64 * 8
    assert record["configuration"]["merge_rate"] == 0.5


def test_a_free_server_merges_as_it_is_told(tmp_path: Path) -> None:
    """One worker alone, whose merges have an order."""
    mode = "--agreement server --schedule async --local-updates 10"
    options = f"--env FrozenLake-v1 --experience model --steps 5000 {mode}"
    digests = [
        {learn(tmp_path, f"{options} --collect {place} {merging}")["values_digest"] for place in PLACES}
        for merging in ("--merge-rate 1", "--merge-rate 0.5", "--merge-rate 0.5 --refresh-after-merge false")
    ]
    assert [len(same) for same in digests] == [1, 1, 1]
    assert len(set.union(*digests)) == 3


# What a meeting moves: the table there and back, or ten changes of a cell there and the table back.
@pytest.mark.parametrize(
    ("agreement", "bytes_of_meeting"), [("server", 2 * TABLE_BYTES), ("gradients", 10 * 16 + TABLE_BYTES)]
)
def test_ranks_serve_a_table_as_shared_memory_does(tmp_path: Path, agreement: str, bytes_of_meeting: int) -> None:
    options = "--env FrozenLake-v1 --experience model --steps 20000 --look-every 5000 --local-updates 10"
    mode = f"{options} --agreement {agreement} --schedule async"
    shared = learn(tmp_path, f"{mode} --collect threads")
    for shards in (1, 3):
        alone = learn(tmp_path, f"{mode} --collect mpi --server-shards {shards}")
        assert alone["values_digest"] == shared["values_digest"]
        assert (alone["counts"], alone["lag"]) == (shared["counts"], shared["lag"])
        curves = [[(point["steps"], point["error"]) for point in record["curve"]] for record in (alone, shared)]
        assert curves[0] == curves[1]
    record = learn(tmp_path, f"{mode} --collect mpi --workers 2 --server-shards 2")
    assert record["counts"]["updates"] == 20_000
    assert record["counts"]["server_bytes"] == 2_000 * bytes_of_meeting
    assert sum(each["merges"] for each in record["lag"]["bins"]) == 2_000
    assert record["lag"]["largest"] > 0
    assert record["error"] < 0.8 * record["optimum"]["largest_value"]


def test_ranks_that_run_freely_stop_at_the_error_that_was_asked_for(tmp_path: Path) -> None:
    options = "--env FrozenLake-v1 --experience model --steps 100000000 --look-every 2000 --stop-at-error 0.5"
    record = learn(tmp_path, f"{options} --collect mpi --workers 2 --agreement server --schedule async --local-updates 50")
    assert record["reached"]
    assert record["counts"]["environment_steps"] < 100_000_000


def test_agents_in_turn_have_the_same_bits_again(tmp_path: Path) -> None:
    first, second = (learn(tmp_path, "--env FrozenLake-v1 --agents 4 --steps 5000") for _ in range(2))
    assert first["values_digest"] == second["values_digest"]
    assert learn(tmp_path, "--env FrozenLake-v1 --agents 2 --steps 5000")["values_digest"] != first["values_digest"]


def test_a_run_stops_at_the_error_that_was_asked_for(tmp_path: Path) -> None:
    record = learn(tmp_path, "--env Taxi-v4 --experience model --step-size constant:1 --steps 9000000 --stop-at-error 1e-9")
    assert record["reached"]
    assert record["error"] <= 1e-9
    assert record["counts"]["environment_steps"] == record["curve"][-1]["steps"] < 9_000_000
    assert all(point["error"] > 1e-9 for point in record["curve"][:-1])
    unasked = learn(tmp_path, "--env Taxi-v4 --experience model --step-size constant:1 --steps 200000")
    assert unasked["counts"]["environment_steps"] == 200_000
    assert not unasked["reached"]


def test_subsets_are_off_by_what_their_equation_says(tmp_path: Path) -> None:
    record = learn(
        tmp_path,
        "--env RandomMdp-S64-A8 --experience model --gamma 0.8 --steps 4000000 --subsets 4 --collect threads --workers 2 "
        "--preset basic --agreement shared --look-every 4000000",
    )
    bias = record["optimum"]["own_bias"]
    assert bias > 0.5
    assert record["own_error"] < 0.06
    assert abs(record["error"] - bias) < 0.06


def test_every_cell_runs_or_is_refused_for_the_reason_given(tmp_path: Path) -> None:
    cells = json.loads(run(["list", "--json"], tmp_path).output)["tabular_cells"]
    assert len(cells) == 2 * 5 * 3 * 8
    reasons = set()
    for cell in cells:
        parts = ("algorithm", "collect", "experience", "agreement")
        workers = 1 if cell["collect"] in ("serial", "gpu") else 2
        options = " ".join(f"--{part} {cell[part]}" for part in parts) + f" --workers {workers} --steps 500"
        if cell["collect"] == "gpu":
            options += " --gpu-kernels host"
        if cell["available"]:
            record = learn(tmp_path, options)
            assert {part: record["configuration"][part] for part in parts} == {part: cell[part] for part in parts}
            (tmp_path / "record.json").unlink()
        elif cell["reason"] not in reasons:
            reasons.add(cell["reason"])
            assert cell["reason"] in refused(tmp_path, options)
    assert len(reasons) == 8


def test_a_file_can_name_the_rule(tmp_path: Path) -> None:
    (tmp_path / "run.toml").write_text('algorithm = "sarsa"\nenv = "CliffWalking-v1"\nstep_size = "constant:0.5"\n')
    outcome = run(["train", "--config", "run.toml", "--steps", "1000", "--record", "record.json"], tmp_path)
    assert outcome.status == 0, outcome.errors
    configuration = read_json(tmp_path / "record.json")["configuration"]
    assert (configuration["algorithm"], configuration["hyperparameters"]["step_size"]) == ("sarsa", "constant:0.5")
    assert outcome.output.startswith("sarsa CliffWalking-v1 serial workers=1: 1000 updates")
    (tmp_path / "run.toml").write_text('algorithm = "sarsa"\nclip = 0.2\n')
    assert "clip" in refused(tmp_path, "--config run.toml --steps 1000")


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ("--algorithm q-learning --env Pendulum-v1", "is no table: give one of those that prl list calls tables"),
        ("--algorithm q-learning --env RandomMdp-S2-A8", "is no table"),
        ("--algorithm q-learning --gamma 1", "give a number from 0 to below 1"),
        ("--algorithm q-learning --step-size fast", "expected constant:A"),
        ("--algorithm q-learning --epsilon constant:2", "expected constant:E"),
        ("--algorithm q-learning --steps 0", "give a whole number from 1 to"),
        ("--algorithm q-learning --look-every 0", "--look-every is 0"),
        ("--algorithm q-learning --subsets 3", "give a number that divides them"),
        ("--algorithm sarsa --subsets 2", "takes no maximum over actions"),
        ("--algorithm sarsa --replay 10", "use q-learning"),
        ("--algorithm q-learning --replay 10 --replay-batch 11", "from 1 to --replay, 10"),
        ("--algorithm q-learning --collect serial --workers 2", "--collect serial has one worker"),
        ("--algorithm q-learning --collect threads --workers 0", "--workers is 0"),
        ("--algorithm q-learning --collect threads --workers 2 --agents 3", "give a multiple"),
        ("--algorithm q-learning --experience pool --pool 0", "--pool is 0"),
        ("--algorithm q-learning --experience model --batch 0", "--batch is 0"),
        (f"{SERVER} --schedule async --merge-rate 0", "give a number above 0, at most 1"),
        (f"{SERVER} --local-updates 0", "--local-updates is 0"),
        (f"{SERVER} --refresh-after-merge false", "give --agreement server --schedule async"),
        ("--algorithm q-learning --schedule async", "it is always sync; only server and gossip have both"),
        (f"{SERVER} --schedule async --server-shards 2", "give --collect mpi --schedule async with it"),
        (f"{SERVER} --server-shards 0", "--server-shards is 0"),
        (f"{SERVER} --graph hypercube", "give --agreement gossip with it"),
        (f"{SERVER} --agreement gossip --schedule async --graph one-peer", "give --graph ring, hypercube"),
        ("--algorithm q-learning --local-updates 2", "use server, gossip or gradients"),
        ("--algorithm q-learning --experience model --step-cost wait:1ms", "give --experience agents"),
        ("--algorithm q-learning --experience model --replay 5", "give --experience agents"),
        ("--algorithm q-learning --clip 0.2", "has no option '--clip'"),
        ("--algorithm q-learning --episode-limit -1", "--episode-limit"),
        ("--algorithm q-learning --stop-at-error -1", "--stop-at-error is -1"),
    ],
)
def test_bad_input_is_refused_in_one_line(tmp_path: Path, options: str, message: str) -> None:
    assert message in refused(tmp_path, options)


@pytest.mark.parametrize(
    ("options", "message"),
    [
        (f"{SERVER} --collect mpi --workers 3", "--workers 3 but the launcher started 2 ranks: give --workers 2 or start 3"),
        (SERVER, "--collect is threads: give --collect mpi, or start prl without the launcher"),
    ],
)
def test_ranks_that_do_not_fit_are_refused(tmp_path: Path, options: str, message: str) -> None:
    outcome = run(["train", *options.split(), "--record", "record.json"], tmp_path, launcher=mpirun(2))
    assert outcome.status == 2
    assert len(outcome.own_errors) == 1
    assert message in outcome.own_errors[0]
