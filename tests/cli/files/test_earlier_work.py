"""A run destroys no earlier work: policies, checkpoints, records, the modes of files, and an environment's logs."""

import os
import signal

import pytest
from program import LONG_WAIT, ROOT, Program, run, train
from workloads import MPI, PROCESSES, evaluated, training_words

pytestmark = pytest.mark.preloaded("gymnasium")

ENV = f"--env py:{ROOT}/tests/support/saved_envs.py"
FILES = "--save-policy last --checkpoint state"
NETWORK = "--hidden 8 --envs 2 --steps-per-round 32 --evaluate-every 1 --evaluation-episodes 2 --save-best-policy best"
TABLE = "--algorithm q-learning --env FrozenLake-v1 --epsilon 0.5"


def succeed(folder, *options):
    outcome = run(" ".join(("train --progress none", *options)).split(), folder)
    assert outcome.status == 0, outcome.errors


def contents(folder, pattern="*"):
    return {path.name: path.read_bytes() for path in folder.glob(pattern) if path.is_file()}


@pytest.mark.parametrize(
    "options",
    [
        f"{NETWORK} --env CartPole-v1 --checkpoint-every 1",
        f"{NETWORK} --env CartPole-v1 {MPI} --agreement all-reduce",
        f"{TABLE} --look-every 32 --checkpoint-every 1",
        f"{TABLE} {PROCESSES} --agents 2 --agreement server",
    ],
)
def test_replaced_files_are_kept_once_and_a_resumed_run_leaves_them(tmp_path, options):
    succeed(tmp_path, options, FILES, "--steps 128")
    first = {f"{name}.previous": content for name, content in contents(tmp_path).items()}
    succeed(tmp_path, options, FILES, "--steps 128 --seed 2")
    assert contents(tmp_path, "*.previous") == first
    succeed(tmp_path, options, FILES, "--steps 256 --seed 2 --resume state")
    assert contents(tmp_path, "*.previous") == first


@pytest.mark.parametrize("resume", ["", "--resume state"])
def test_a_run_that_is_stopped_in_its_first_round_replaces_nothing(tmp_path, resume):
    options = PROCESSES, "--checkpoint state --trace trace --rounds 4"
    assert run(training_words(*options, "--stop-after 1"), tmp_path).status == 0
    before = contents(tmp_path)
    program = Program(training_words(*options, resume, *LONG_WAIT), tmp_path)
    program.await_workers(1)
    os.kill(program.process.pid, signal.SIGTERM)
    assert program.finish().status == 130
    assert contents(tmp_path) == before


@pytest.mark.parametrize("resume", ["", "--resume state"])
def test_a_divergence_leaves_a_whole_checkpoint(tmp_path, resume):
    options = f"{ENV}:Counted --preset d4 --checkpoint state --rounds 30"
    train(tmp_path, options, "--stop-after 1")
    whole = (tmp_path / "state").read_bytes()
    (tmp_path / "huge").touch()
    assert run(training_words(options, resume), tmp_path).status == 1
    assert (tmp_path / "state").read_bytes() == whole
    assert (tmp_path / "state.parameters").is_file()


def test_a_replaced_file_keeps_its_mode(tmp_path):
    options = TABLE, FILES, "--steps 100 --record record"
    succeed(tmp_path, *options)
    modes = {"last": 0o600, "state": 0o664, "record": 0o440}
    for name, mode in modes.items():
        (tmp_path / name).chmod(mode)
    succeed(tmp_path, *options)
    assert {name: (tmp_path / name).stat().st_mode & 0o777 for name in modes} == modes


@pytest.mark.parametrize("base", [0, 1])
def test_evaluating_a_policy_leaves_the_logs_of_its_run(tmp_path, base):
    logged = f"{ENV}:Logged --worker-index-base {base}"
    train(tmp_path, logged, "--envs 2 --rounds 1 --final-episodes 2 --save-policy run.policy")
    logs = contents(tmp_path, "*.log")
    assert evaluated(tmp_path, logged, "--episodes 2") == [4, 4]
    assert logs.items() < contents(tmp_path, "*.log").items()


def test_an_evaluation_without_free_numbers_fails_after_saving(tmp_path):
    options = f"{ENV}:Logged --env-arg files=3 --envs 2 --rounds 1 --final-episodes 8"
    assert run(training_words(options), tmp_path).status == 1
    assert (tmp_path / "run.policy").is_file()
    assert [(tmp_path / f"{number}.log").read_text().count("\n") for number in (1, 2)] == [33, 33]
