"""Trains on a built-in environment whose steps burn as much CPU time as a real simulator's do.

    python -m experiments.programs.stand_in --prl build/prl --env HalfCheetah-v5 --stand-in Pendulum-v1 --preset cleanrl
        --envs 8 --collect threads --workers 2 --record run.json

Short serial runs of both give T, the difference in collection time per step. The record is that of the stand-in with
--step-cost busy:T and all further options of `prl train`. It also has `serial_steps_per_second`, of a serial run with
the same T: T differs between launches, so a speedup has to be taken within one.
"""

from __future__ import annotations

import argparse
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from prl.study.running.freshness import read_run_record, write_json

# Later options override earlier ones, so these go last.
_SERIAL = ["--collect", "serial", "--workers", "1", "--schedule", "lock-step"]
_SERIAL += ["--agreement", "none", "--all-reduce", "direct"]
_PROBE = [*_SERIAL, "--rounds", "3"]


def record_of(command: Sequence[str]) -> dict[str, Any]:
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run([*command, "--progress", "none", "--record", "run.json"], cwd=folder, check=True)
        return read_run_record(Path(folder, "run.json"))


def collection_seconds_per_step(command: Sequence[str]) -> float:
    record = record_of([*command, *_PROBE])
    return float(record["seconds"]["collect"] / record["counts"]["environment_steps"])


def imitate(train: Sequence[str], real: str, stand_in: str) -> dict[str, Any]:
    slow, fast = (collection_seconds_per_step([*train, "--env", name]) for name in (real, stand_in))
    cost = f"busy:{1e6 * (slow - fast):.6g}us" if slow > fast else "none"
    command = [*train, "--env", stand_in, "--step-cost", cost]
    record = record_of(command)
    serial = record if record["configuration"]["collect"] == "serial" else record_of([*command, *_SERIAL])
    return {**record, "serial_steps_per_second": serial["steps_per_second"]}


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter, allow_abbrev=False
    )
    parser.add_argument("--prl", type=Path, required=True)
    parser.add_argument("--record", type=Path, required=True)
    parser.add_argument("--env", required=True, help="the real simulator; a file needs its full path")
    parser.add_argument("--stand-in", required=True, help="a built-in environment with the same kind of actions")
    arguments, options = parser.parse_known_args()
    train = [str(arguments.prl.resolve()), "train", *options]
    try:
        write_json(arguments.record, imitate(train, arguments.env, arguments.stand_in))
    except subprocess.CalledProcessError as error:
        return error.returncode
    except OSError as error:
        parser.error(str(error))
    return 0


if __name__ == "__main__":
    sys.exit(main())
