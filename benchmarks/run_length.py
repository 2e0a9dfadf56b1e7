"""Whether a run's cost grows faster than its length: time, peak memory and files for ten times the steps.

    python -m benchmarks.run_length

Goal: at most 11 times the time and 1.2 times the memory. Short and long runs alternate; ratios are medians.
"""

from __future__ import annotations

import argparse
import ctypes
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from prl.measuring.estimates import speedup
from prl.measuring.series import in_turns
from prl.report.numbers import size
from prl.report.pages import table_text
from prl.report.tables import Row, Table

_PR_SET_CHILD_SUBREAPER = 36
_ROUNDS = 12_500
_FILES = "--record record.json --checkpoint saved --checkpoint-every {rounds}"
_WORKLOADS = {
    "A2C": "train --algorithm a2c --env CartPole-v1 --hidden 16 --rounds {rounds} " + _FILES,
    "Q-learning": "train --algorithm q-learning --look-every 100 --steps {rounds}00 " + _FILES,
    "tune": "tune --study study.toml --output found --trials 1",
}
_STUDY = """study = {{ rounds = {rounds} }}
train = {{ algorithm = "a2c", env = "CartPole-v1", hidden = 16, final_episodes = 10 }}
space.gamma = {{ kind = "uniform", low = 0.9, high = 0.99 }}
"""


def measure(prl: Path, words: str, rounds: int) -> tuple[float, float, float]:
    """Runs a workload and returns its seconds, its peak bytes of memory, and the bytes written.

    A child's peak memory includes that of its parent at the fork. So a small shell starts the run, and this process
    adopts it.
    """
    ctypes.CDLL(None).prctl(_PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "study.toml").write_text(_STUDY.format(rounds=rounds), encoding="utf-8")
        command = [str(prl), *words.format(rounds=rounds).split(), "--progress", "none"]
        started = time.monotonic()
        pid = subprocess.check_output(["sh", "-c", '"$@" >/dev/null & echo $!', "sh", *command], cwd=folder)
        _, status, usage = os.wait4(int(pid), 0)
        seconds = time.monotonic() - started
        if status:
            raise ChildProcessError(f"{' '.join(command)} failed")
        return seconds, 1024.0 * usage.ru_maxrss, sum(path.stat().st_size for path in Path(folder).rglob("*"))


def _row(prl: Path, name: str, launches: int) -> Row:
    short, long = in_turns((_ROUNDS, 10 * _ROUNDS), launches, lambda n, _: measure(prl, _WORKLOADS[name], n)).values()
    seconds, memory, files = (speedup([one[i] for one in long], [one[i] for one in short]) for i in range(3))
    return Row([name, seconds, memory.value, files.value, *map(size, long[-1][1:])])


def main(arguments: list[str] | None = None) -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--prl", type=Path, default=Path("build/prl"))
    parser.add_argument("--launches", type=int, default=5)
    options = parser.parse_args(arguments)
    if options.launches < 1 or not options.prl.is_file():
        parser.error("give at least one launch, and a --prl that is built")
    try:
        rows = tuple(_row(options.prl.resolve(), name, options.launches) for name in _WORKLOADS)
    except OSError as error:
        print(f"run_length: {error}", file=sys.stderr)
        return 1
    columns = ("run", "time", "memory", "files", "long run's memory", "its files")
    print(table_text(Table("run_length", columns, rows, "A run with ten times the steps, over the short run")))
    return 0


if __name__ == "__main__":
    sys.exit(main())
