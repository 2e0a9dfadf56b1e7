"""The manual's commands for GPUs, cut to one round, on the stand-ins: after `make build`, and after `make prl`."""

import re
import shlex

import pytest
from program import ROOT, read_json, run
from record_schema import faults_of
from stand_in import STAND_IN, without_libtorch


def commands_of_manual():
    commands = []
    for page in [ROOT / "README.md", *sorted((ROOT / "docs").glob("*.md"))]:
        for block in re.findall(r"```sh\n(.*?)```", page.read_text(), re.DOTALL):
            for line in block.replace("\\\n", " ").splitlines():
                if re.search(r"(prl train|slurm\.sh) .*(--collect gpu|--device cuda)", line):
                    commands.append(shlex.split(line, comments=True))
    return commands


COMMANDS = commands_of_manual()


def is_tabular(words):
    return "q-learning" in words or "sarsa" in words


def for_one_round(words):
    options = dict(zip(words[::2], words[1::2], strict=True))
    options.pop("--steps", None)
    options |= {"--steps": "10000"} if is_tabular(words) else {"--rounds": "1"}
    options["--record"] = "run.json"
    return [word for option in options.items() for word in option]


def run_command(words, folder, program):
    """Runs a command from a folder that has the examples. A job of Slurm's runs on this host."""
    (folder / "examples").symlink_to(ROOT / "examples")
    variables = {"PRL_STAND_IN_GPUS": "4"}
    if words[0] != "sbatch":
        return run(["train", *for_one_round(words[2:])], folder, program=program, environment=variables)
    variables |= {"PRL": str(program), "SLURM_JOB_ID": "1", "SLURM_NTASKS": words[words.index("--ntasks") + 1]}
    # Open MPI would take the job's id for a real allocation.
    variables |= {"OMPI_MCA_ras": "^slurm", "OMPI_MCA_plm": "^slurm"}
    options = for_one_round(words[words.index("examples/slurm.sh") + 1 :])
    return run(options, folder, program=ROOT / "examples/slurm.sh", environment=variables)


def test_both_uses_of_a_gpu_have_commands():
    assert {"gpu", "cuda", "sbatch"} <= {word for words in COMMANDS for word in words}


@pytest.mark.parametrize("words", COMMANDS, ids=shlex.join)
def test_it_trains(tmp_path, words):
    outcome = run_command(words, tmp_path, STAND_IN)
    assert outcome.status == 0, outcome.errors
    record = read_json(tmp_path / "run.json")
    assert "Stand-in" in record["gpu"]["device"]
    assert faults_of(record, "tabular" if is_tabular(words) else "train") == []


@pytest.mark.parametrize("words", COMMANDS, ids=shlex.join)
def test_without_the_libtorch_library_it_trains_or_asks_for_that(tmp_path, words):
    outcome = run_command(words, tmp_path, without_libtorch(tmp_path / "build"))
    if "libtorch" in words or ("--device" in words and "--network" not in words):
        assert outcome.status == 1 and len(outcome.own_errors) == 1 and "make build" in outcome.errors
    else:
        assert outcome.status == 0, outcome.errors
