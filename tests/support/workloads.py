"""What the tests of real workloads share: the users' environments, the parallel modes, and a reader of policies."""

import json
import shutil

import numpy as np
from program import ROOT, read_json, run, small

THREADS, PROCESSES, MPI = (f"--collect {place} --workers 2" for place in ("threads", "processes", "mpi"))
FREE = "--schedule async"
NORMALISE = "--normalise-observations true --normalise-rewards true"

# One mode for each piece of code that drives actors or learners.
SYNCHRONOUS = [
    "--collect serial",
    THREADS,
    PROCESSES,
    MPI,
    f"{PROCESSES} --inference learner",
    f"{MPI} --inference learner",
    f"{PROCESSES} --threads-per-worker 2",
    f"{PROCESSES} --agreement all-reduce",
    f"{MPI} --agreement all-reduce",
]
ASYNCHRONOUS = [
    f"{THREADS} {FREE}",
    f"{MPI} {FREE}",
    f"{PROCESSES} {FREE} --agreement hogwild",
    f"{THREADS} {FREE} --agreement server",
    f"{MPI} {FREE} --agreement gossip",
    f"{MPI} {FREE} --agreement server --server-takes gradients",
]
OTHERS = [f"{PROCESSES} --schedule pipelined", f"{THREADS} --agreement server", f"{MPI} --agreement gossip"]


def user_env(folder, name, **arguments):
    """The options that name an environment of tests/support/user_envs.py, which is put into `folder`."""
    shutil.copy(ROOT / "tests/support/user_envs.py", folder)
    given = [f"--env-arg {key}={value}" for key, value in arguments.items()]
    return " ".join([f"--env py:user_envs.py:{name}", *given])


def training_words(*options):
    words = " ".join(options).split()
    return ["train", *small(words), *words, "--record", "record.json", "--save-policy", "run.policy"]


def evaluated(folder, *options):
    outcome = run(["evaluate", "run.policy", *" ".join(options).split(), "--record", "evaluation.json"], folder)
    assert outcome.status == 0, outcome.errors
    return read_json(folder / "evaluation.json")["returns"]


def read_policy(path):
    header, _, values = path.read_bytes().partition(b"\n")
    return json.loads(header), np.frombuffer(values, "<f4")


def odd_env(name, **arguments):
    """The options that name an environment of tests/support/odd_envs.py."""
    given = (f"--env-arg {key}={value}" for key, value in arguments.items())
    return " ".join([f"--env py:{ROOT}/tests/support/odd_envs.py:{name}", *given])
