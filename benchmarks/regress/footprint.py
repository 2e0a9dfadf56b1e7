"""What `prl train` costs apart from its rounds: the time to start and end, and the peak memory."""

from __future__ import annotations

import sys
from pathlib import Path

from prl.launcher import OUTPUT, run_for_document

_ONE_ROUND = "--algorithm a2c --env CartPole-v1 --preset tuned --steps 80"
START_UP = {
    "start-up/serial": _ONE_ROUND,
    "start-up/processes": f"{_ONE_ROUND} --collect processes --workers 2",
    "start-up/mpi": f"{_ONE_ROUND} --collect mpi --workers 2",
}

# The buffers are large enough to outweigh the program itself.
_ROLLOUTS = "--env Acrobot-v1 --preset fast --hidden 8,8 --envs 64 --epochs 1 --steps-per-round 524288 --steps 524288"
MEMORY = {
    "peak memory: smallest run": _ONE_ROUND,
    "peak memory: rollouts, threads": f"{_ROLLOUTS} --collect threads --workers 2",
    "peak memory: rollouts, processes": f"{_ROLLOUTS} --collect processes --workers 2",
    "peak memory: rollouts, mpi": f"{_ROLLOUTS} --collect mpi --workers 2",
    "peak memory: replay": "--algorithm dqn --env Acrobot-v1 --preset tuned --hidden 8,8 --replay-capacity 500000 "
    "--learning-starts 499000 --steps 500000",
}
_TIMEOUT_SECONDS = 120.0

# Linux carries a process's peak over into the program that it executes, so a small interpreter has to start prl.
_WATCHER = """
import os, sys, time
start = time.monotonic()
_, status, usage = os.wait4(os.posix_spawn(sys.argv[2], sys.argv[2:], os.environ), 0)
seconds = time.monotonic() - start
with open(sys.argv[1], "w") as output:
    output.write('{"seconds": %r, "bytes": %d}' % (seconds, 1024 * usage.ru_maxrss))
sys.exit(os.waitstatus_to_exitcode(status))
"""


def _watch(prl: Path, options: str) -> dict[str, float]:
    training = [str(prl), "train", *options.split(), "--progress", "none"]
    watcher = [sys.executable, "-I", "-S", "-c", _WATCHER, OUTPUT]
    return run_for_document("prl train", [*watcher, *training], _TIMEOUT_SECONDS)


def start_up_seconds(prl: Path, row: str) -> float:
    """Wall time of a whole run of one tiny round. Raises BenchmarkError."""
    return _watch(prl, START_UP[row])["seconds"]


def peak_bytes(prl: Path, row: str) -> float:
    """Peak resident memory of the run's largest process. Raises BenchmarkError."""
    return _watch(prl, MEMORY[row])["bytes"]
