"""RLtools: PPO on its own C++ pendulum, compiled for this CPU, with OpenBLAS (command_line.py has the usage)."""

from __future__ import annotations

import argparse
import os
import shlex
import sysconfig
from pathlib import Path

import rltools
import scipy_openblas32

from benchmarks.peers.command_line import Work, run_peer
from benchmarks.peers.equal_ppo import BATCHES, EPOCHS
from benchmarks.peers.training import CountedRounds
from experiments.subjects.launch import Document

ROUNDS_AT_ONCE = 32
_ENVIRONMENT = """#include <rl_tools/rl/environments/pendulum/operations_cpu.h>
namespace pendulum = rl_tools::rl::environments::pendulum;
template <typename T, typename TI>
using ENVIRONMENT_FACTORY = rl_tools::rl::environments::Pendulum<pendulum::Specification<T, TI>>;
"""


def _compiler() -> str:
    """The compiler command, with the flags for the wheel's OpenBLAS, since RLtools looks only for a system's BLAS."""
    folder = scipy_openblas32.get_lib_dir()
    names = (f"-Dcblas_{kind}gemm=scipy_cblas_{kind}gemm" for kind in "sd")
    backend = ("-DRL_TOOLS_BACKEND_ENABLE_OPENBLAS", "-DRL_TOOLS_DISABLE_UNALIGNED_MEMORY_ALLOCATIONS")
    library = ("-Wl,--no-as-needed", f"-L{folder}", f"-Wl,-rpath,{folder}", f"-l{scipy_openblas32.get_library()}")
    # RLtools links with libpython, whose folder the dynamic loader may not search.
    python_library = f"-Wl,-rpath,{sysconfig.get_config_var('LIBDIR')}"
    return shlex.join(["g++", *names, *backend, *library, python_library])


def train(arguments: argparse.Namespace) -> Document:
    (environments,) = arguments.environments
    batches = BATCHES[environments]
    folder = Path(rltools.CACHE_PATH) / "pendulum"
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "environment.h").write_text(_ENVIRONMENT, encoding="utf-8")
    os.environ.update(RL_TOOLS_COMPILER=_compiler(), OPENBLAS_NUM_THREADS="1")
    module = rltools.PPO(
        {"path": str(folder)},
        enable_evaluation=False,
        enable_blas=False,
        N_ENVIRONMENTS=environments,
        ON_POLICY_RUNNER_STEPS_PER_ENV=batches.steps,
        BATCH_SIZE=batches.minibatch,
        N_EPOCHS=EPOCHS,
        EPISODE_STEP_LIMIT=200,
        STEP_LIMIT=10**6,
    )
    state, rounds = module.State(arguments.seed), CountedRounds()
    for _ in range(arguments.rounds + 1):
        for _ in range(ROUNDS_AT_ONCE):
            state.step()
        rounds.end_round()
    return {**rounds.document(), "steps_per_round": ROUNDS_AT_ONCE * environments * batches.steps}


if __name__ == "__main__":
    semantics = "the same networks and batches; -ffast-math; no gradient clipping"
    run_peer("RLtools", ["rltools", "scipy-openblas32"], {"train": Work(train, semantics)})
