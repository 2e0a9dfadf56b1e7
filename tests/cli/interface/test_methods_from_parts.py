"""Each example ends with the parameters of the `prl train` command that its opening comment prints."""

import re

import pytest
from program import PRL, ROOT, mpirun, read_json, run


def _digest_of_example(method, folder, arguments=(), launcher=()):
    outcome = run(arguments, folder, program=PRL.with_name(f"{method}_from_parts"), launcher=launcher)
    assert outcome.status == 0, outcome.errors
    (digest,) = re.findall(r"^digest: (\w+)$", outcome.output, re.MULTILINE)
    return digest


def _digest_of_its_command(method, folder):
    source = (ROOT / "examples" / f"{method}_from_parts.cpp").read_text()
    options = re.search(r"^// +prl train (.*?)^#include", source, re.MULTILINE | re.DOTALL)[1].replace("//", "")
    outcome = run(["train", *options.split(), "--record", "record.json"], folder)
    assert outcome.status == 0, outcome.errors
    return read_json(folder / "record.json")["parameters_digest"]


@pytest.mark.parametrize(
    ("method", "how"),
    [
        ("reinforce", {}),
        ("dqn", {}),
        ("a3c", {"arguments": ["1"]}),
        ("parameter_server", {"launcher": mpirun(3)}),
    ],
)
def test_an_example_ends_with_the_parameters_of_prl_train(tmp_path, method, how):
    assert _digest_of_example(method, tmp_path, **how) == _digest_of_its_command(method, tmp_path)


def test_racing_a3c_workers_finish(tmp_path):
    assert len(_digest_of_example("a3c", tmp_path)) == 16


@pytest.mark.parametrize("arguments", [["0"], ["two"], ["2x"], ["1", "1"]])
def test_a3c_refuses_what_is_no_number_of_workers(tmp_path, arguments):
    outcome = run(arguments, tmp_path, program=PRL.with_name("a3c_from_parts"))
    assert outcome.status == 1
    assert "number of workers" in outcome.errors


def test_a_parameter_server_without_workers_says_so(tmp_path):
    outcome = run([], tmp_path, program=PRL.with_name("parameter_server_from_parts"), launcher=mpirun(1))
    assert outcome.status != 0
    assert "two ranks" in outcome.errors
