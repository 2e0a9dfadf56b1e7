"""`make test-quick`: every algorithm in every CPU mode, and a report. It needs only what `make prl` builds."""

import json
import subprocess
import sys

import pytest
from program import PRL, ROOT, digest, environments_of, read_json, run

LISTED = json.loads(subprocess.check_output([PRL, "list", "--json"]))
MODES = [f"--collect {place} --workers 2" for place in ("threads", "processes", "mpi")]
ENVIRONMENTS = {"ippo": "simple_spread_v4", "mappo": "simple_spread_v4"}


def algorithms(table):
    return sorted({cell["algorithm"] for cell in LISTED[table]})


@pytest.mark.parametrize("algorithm", algorithms("cells"))
def test_a_network_is_trained_alike_in_every_mode(tmp_path, algorithm):
    options = f"--algorithm {algorithm} --env {ENVIRONMENTS.get(algorithm, environments_of(algorithm)[0])} --shards 2"
    serial = digest(tmp_path, options, "--rounds 3")
    assert digest(tmp_path, options, "--rounds 2") != serial, "the third round changed no parameter"
    for mode in [*MODES, *(f"{mode} --agreement all-reduce" for mode in MODES)]:
        assert digest(tmp_path, options, "--rounds 3", mode) == serial, mode


@pytest.mark.parametrize("algorithm", algorithms("tabular_cells"))
def test_a_table_is_trained_alike_in_every_mode(tmp_path, algorithm):
    # SARSA's workers can only race on a shared table, so only a single one repeats the serial run.
    shared = [f"--collect {place} --workers 1 --agreement shared" for place in ("threads", "processes")]
    served = [f"{mode} --agreement experience --batch 500" for mode in MODES]
    experience, modes = ("agents", shared) if algorithm == "sarsa" else ("model", served)

    def trained(mode, steps=20_000):
        words = f"train --algorithm {algorithm} --env FrozenLake-v1 --experience {experience} --steps {steps} {mode}"
        outcome = run([*words.split(), "--record", "table.json"], tmp_path)
        assert outcome.status == 0, outcome.errors
        return read_json(tmp_path / "table.json")["values_digest"]

    serial = trained("")
    assert trained("", steps=10_000) != serial
    for mode in modes:
        assert trained(mode) == serial, mode


def test_a_study_is_measured_and_reported(tmp_path):
    words = ["--profile", "smoke", "--only", "workers.native", "--prl", PRL, "--output", tmp_path]
    subprocess.run([sys.executable, "-m", "prl", "reproduce", *words], cwd=ROOT, check=True)
    assert any(
        row["id"].startswith("workers.speedup:native") for row in read_json(tmp_path / "estimates.json")["estimates"]
    )
    assert 'href="studies/workers.html"' in (tmp_path / "report.html").read_text()
