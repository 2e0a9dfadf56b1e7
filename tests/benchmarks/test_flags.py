"""Google Benchmark's flags in every program, with and without MPI, as strict JSON and CSV readers see the results."""

import csv
import io
import json
import os
import subprocess
from collections import Counter

import pytest
from program import PRL

from prl.bench.programs import Benchmark, mpirun, run_launch
from prl.bench.results import SECONDS, short_name, was_not_run
from prl.bench.speedup import serial_name

FOLDER = PRL.parent / "benchmarks"
# Cheap rows of each program, with different counters where it has such.
ROWS = {
    "agreement": "all_reduce/(threads|processes|mpi|mpi_shared_memory)/members:2",
    "codecs": "fp16/10000$",
    "collection": "unchanged|rollouts",
    "dqn_update": "tuned/flat/batch:32",
    "environment_stepping": "CartPole-v1/float/environments:16$",
    "gpu_launches": "sarsa_agents/states:16/",
    "images": "forward/rows/batch:1$",
    "layer_products": "ppo_64",
    "parameter_meetings": "(server|ring)/.*members:2",
    "parameter_server": "merge|messages",
    "plain_rounds": "serial/workers:1/prl",
    "policy_inference": "sb3/kernel/batch:1$",
    "policy_update": "a2c/update/tuned/flat",
    "ppo_update": "fast/flat/threads:1",
    "replay": "capacity:10000(/batch:32)?$",
    "returns": "/16$",
    "round_update": "sac/update/fast",
    "schedule": "publish|pick_up",
    "shared_steps": "pull",
    "simulator_stepping": "step/InvertedPendulum",
    "table_agreements": "server_free/threads/workers:2|experience/mpi/workers:2",
    "tabular_updates": "serial/model",
    "thread_team": "rollouts/steps:5/",
    "training_round": "^(a2c/round/(serial|processes|mpi|mpi_split|mpi_gossip_free)"
    "|q-learning/round/mpi_model_experience)/workers:[12](/[im]|$)",
    "transport": "round_trip/.*/bytes:(1|16)/",
    "user_module": "module:mlp/batch:16/",
    "limits/bare_stepping": "stepping/CartPole.*environments:256/.*threads:1$",
    "limits/hand_over": "sleeping",
    "limits/matrix_product": "rows:64/units:64/.*threads:1$",
    "limits/memory": "read/bytes:8192/.*threads:1$",
    "limits/message_passing": "bytes:(0|4096)/",
    "limits/multiply_add": "threads:1$",
}
WITH_MPI = (
    "agreement",
    "collection",
    "parameter_meetings",
    "parameter_server",
    "table_agreements",
    "training_round",
    "transport",
    "limits/message_passing",
)
MIN_TIME = 0.002


def launch(program, ranks=0, variables=None, **flags):
    command = mpirun(ranks, FOLDER / program) if ranks else []
    command += [FOLDER / program, *(f"--benchmark_{flag}={value}" for flag, value in flags.items())]
    environment = os.environ | (variables or {})
    return subprocess.run(command, env=environment, capture_output=True, text=True, timeout=900, check=False)


def json_rows(text):
    return json.loads(text, parse_constant=lambda word: pytest.fail(f"{word} is not JSON"))["benchmarks"]


def csv_rows(text):
    header, *lines = csv.reader(io.StringIO(text), strict=True)
    return [dict(zip(header, line, strict=True)) for line in lines]


def seconds(row, clock="real_time"):
    return row[clock] * SECONDS[row["time_unit"]]


def built_programs():
    paths = [*FOLDER.glob("*"), *FOLDER.glob("limits/*")]
    return sorted(str(path.relative_to(FOLDER)) for path in paths if path.is_file() and os.access(path, os.X_OK))


@pytest.mark.parametrize(
    ("program", "ranks"), [(name, 0) for name in built_programs()] + [(name, 2) for name in WITH_MPI]
)
def test_flags_and_variables_work_together(program, ranks, tmp_path):
    file = tmp_path / "out.json"
    variables = {"BENCHMARK_OUT": str(file), "BENCHMARK_REPETITIONS": "2", "BENCHMARK_MIN_WARMUP_TIME": "0.0001"}
    flags = {"filter": ROWS[program], "min_time": MIN_TIME, "enable_random_interleaving": "true", "format": "csv"}
    ended = launch(program, ranks, variables, **flags)
    assert ended.returncode == 0, ended.stderr
    rows = json_rows(file.read_text())
    repetitions = Counter(row["name"] for row in rows if row["run_type"] == "iteration")
    assert set(repetitions.values()) == {2}
    for row, line in zip(rows, csv_rows(ended.stdout), strict=True):
        assert line["name"] == row["name"]
        if row.get("error_occurred"):
            assert was_not_run(row)
            assert not ranks
            continue
        for key in row:
            if key.endswith(("/s", "_time")) or key.startswith("work_"):
                assert float(line[key]) == pytest.approx(row[key], rel=1e-4)
        # The library goes on until the first repetition has reached the minimum time, however fast the machine is.
        if ranks and row.get("repetition_index") == 0:
            assert seconds(row) * row["iterations"] >= 0.999 * MIN_TIME


def test_an_mpi_row_keeps_its_released_name_in_the_console_and_a_csv_file(tmp_path):
    name = "a2c/round/mpi/workers:2/iterations:4/manual_time"
    file = tmp_path / "out.csv"
    ended = launch("training_round", 2, filter=f"^{name}$", min_time=MIN_TIME, out=file, out_format="csv")
    assert ended.stdout.count(name) == 1
    assert [line["name"] for line in csv_rows(file.read_text())] == [name]


@pytest.mark.parametrize(("program", "name"), [("transport", "round_trip/threads/bytes:1/"), ("returns", "gae/16$")])
def test_a_row_without_mpi_is_reported_once_under_mpirun(program, name):
    ended = launch(program, 2, filter=name, min_time=MIN_TIME, format="json")
    assert ended.returncode == 0
    assert len(json_rows(ended.stdout)) == 1


@pytest.mark.parametrize("flags", [{"filter": "nothing"}, {"filter": "("}, {"format": "xml"}, {"unknown": 1}])
def test_bad_flags_are_refused(flags):
    assert launch("returns", **flags).returncode == 2


def test_a_failed_row_gives_status_1_and_the_others_are_kept(monkeypatch):
    monkeypatch.setenv("PRL_PYTHON", "/bin/false")
    assert launch("round_update", filter="masks").returncode == 1
    rows = [Benchmark(FOLDER / "round_update", name) for name in ("sac/update/fast", "ppo/update/masks")]
    results = run_launch(rows, [f"--benchmark_min_time={MIN_TIME}"], 60)["benchmarks"]
    assert [bool(result.get("error_occurred")) for result in results] == [False, True]


def test_a_round_is_the_same_work_at_any_minimum_time():
    steps = []
    for min_time in (MIN_TIME, 0.2):
        ended = launch("training_round", filter="^reinforce/round/serial/workers:1/m", min_time=min_time, format="json")
        (row,) = json_rows(ended.stdout)
        steps.append(row["steps/s"] * seconds(row))
        # No CPU takes a step in a nanosecond, so this is the time of the process that trained.
        assert seconds(row, "cpu_time") > steps[-1] * 1e-9
    assert steps[1] == pytest.approx(steps[0], rel=0.15)


def test_rounds_sweep_the_workers_up_to_the_cores():
    machine = {"PRL_ASSUME_CORES": "6"}
    listed = launch("training_round", 0, machine, filter="/round/[^g]", list_tests="true").stdout.split()
    names = set(map(short_name, listed))
    assert len(names) == len(listed)
    assert set(map(serial_name, names)) <= names
    modes = [{name.split("/workers")[0] for name in names if f"/workers:{count}" in name} for count in (2, 4, 6)]
    assert modes[0] == modes[1] == modes[2]
    pattern = "^a2c/round/(serial|processes_split)/workers:./environments:18/"
    ended = launch("training_round", 0, machine, filter=pattern, min_time=MIN_TIME, format="json")
    serial, parallel = json_rows(ended.stdout)
    assert parallel["steps/s"] * seconds(parallel) == pytest.approx(serial["steps/s"] * seconds(serial))


@pytest.mark.parametrize("value", ["0", "-1", "abc", "2x", "99999999999"])
def test_repetitions_are_a_positive_number(value):
    for ended in (launch("returns", repetitions=value), launch("returns", variables={"BENCHMARK_REPETITIONS": value})):
        assert ended.returncode == 2
        assert value in ended.stderr


def test_the_minimum_time_may_have_its_unit_with_any_version_of_the_library():
    ended = launch("returns", 0, filter="gae/16$", min_time=f"{MIN_TIME}s", format="json")
    assert ended.returncode == 0, ended.stderr
    assert json_rows(ended.stdout)
