"""The rows of whole rounds are those of `prl list`, and they run."""

import json
import re
import subprocess
import sys

import pytest
from patience import HANG_SECONDS
from program import PRL, missing_gpu

from prl.bench.filters import select
from prl.bench.matrix_figure import matrix_figure, speedups
from prl.bench.passes import launch_rows
from prl.bench.programs import find_benchmarks, run_launch
from prl.bench.results import short_name, was_not_run
from prl.bench.speedup import serial_name


@pytest.fixture(scope="module")
def rows():
    return find_benchmarks(PRL.parent / "benchmarks")


def test_every_pair_of_prl_list_has_a_row_and_no_other(rows):
    listed = json.loads(subprocess.run([PRL, "list", "--json"], capture_output=True, check=True).stdout)
    words = {"learner": "remote", "all-reduce": "split", "free-running": "free"}
    plain = ("workers", "none", "lock-step")
    wanted = {("ppo", "gpu_kernels")}
    wanted |= {(cell["algorithm"], "gpu_learner") for cell in listed["cells"]}
    places = ("serial", "threads", "processes", "mpi")
    wanted |= {(cell["algorithm"], f"{place}_rollouts") for cell in listed["tabular_cells"] for place in places}
    for cell in listed["cells"] + listed["tabular_cells"]:
        parts = [cell.get(key) for key in ("collect", "experience", "inference", "agreement", "schedule")]
        if cell["available"]:
            wanted.add((cell["algorithm"], "_".join(words.get(p, p) for p in parts if p and p not in plain)))
            if cell.get("experience") == "agents" and cell["agreement"] in ("server", "gossip"):
                wanted.add((cell["algorithm"], f"{cell['collect']}_agents_{cell['agreement']}_free"))
    found = (re.match(r"([^/]+)/round/([^/]+)/workers:\d", row.name) for row in rows)
    assert {match.groups() for match in found if match} == wanted


def test_rows_of_each_kind_run_and_are_drawn(rows):
    pattern = r"^(dqn/round/(serial|processes_split|mpi_free)|q-learning/round/(serial_model|mpi_model_gradients))/"
    pattern += r"workers:[12](/ranks:3)?$"
    launched = launch_rows(select(rows, pattern), 1, 0.001)
    matrix = speedups(launched.results)
    assert launched.failures == []
    assert {column: set(modes) for column, modes in matrix.items()} == {
        "dqn": {"processes, all-reduce", "mpi, async"},
        "q-learning, model": {"mpi, gradients"},
    }
    assert matrix_figure(matrix).axes


@pytest.mark.parametrize("algorithm", ["q-learning", "sarsa"])
def test_a_tables_agents_have_every_parallel_mode_and_its_serial_row(rows, algorithm):
    names = [row.name for row in select(rows, "five-modes") if re.match(rf"{algorithm}/round/\w+_agents", row.name)]
    assert {re.split("[/_]", name)[2] for name in names} >= {"threads", "processes", "mpi", "gpu"}
    assert set(map(serial_name, names)) <= {short_name(row.name) for row in rows}


def test_a_modules_rows_run_and_say_why_they_do_not_without_pytorch(rows, monkeypatch, tmp_path):
    chosen = select(rows, "^ppo/(update/d4|round/serial/workers:1)/module:mlp")
    update, whole_round = run_launch(chosen, ["--benchmark_min_time=0.001"], HANG_SECONDS)["benchmarks"]
    assert update["updates/s"] > 0 and 0 < whole_round["share_transfer"] < 1
    (tmp_path / "torch.py").write_text("raise ModuleNotFoundError(\"No module named 'torch'\")")
    (tmp_path / "python").write_text(f'#!/bin/sh\nPYTHONPATH={tmp_path} exec {sys.executable} "$@"')
    (tmp_path / "python").chmod(0o755)
    monkeypatch.setenv("PRL_PYTHON", str(tmp_path / "python"))
    for row in run_launch(chosen, ["--benchmark_min_time=0.001"], HANG_SECONDS)["benchmarks"]:
        assert was_not_run(row) and "torch" in row["error_message"]


@pytest.mark.parametrize(
    "pattern",
    [
        "^gpu/sarsa_agents/states:16(/|$)",
        "^a2c/round/gpu/workers:1(/kernels:host)?$",
        "^sarsa/round/gpu_",
        "^sac/round/gpu_learner/workers:1(/kernels:host)?$",
    ],
)
def test_a_gpu_row_runs_on_the_host_and_says_why_it_does_not_on_a_device(rows, pattern):
    device, host = run_launch(select(rows, pattern), ["--benchmark_min_time=0.001"], HANG_SECONDS)["benchmarks"]
    assert was_not_run(device) == bool(missing_gpu()) and not host.get("error_occurred")
    assert "kernels:host" in host["name"] and host["label"] and host["real_time"] > 0
