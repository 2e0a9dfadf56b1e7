"""Trains on a built-in environment whose steps burn as much CPU time as a real simulator's do.

    python -m experiments.stand_in --prl build/prl --env HalfCheetah-v5 --stand-in Pendulum-v1 --preset cleanrl
        --envs 8 --collect threads --workers 2 --record run.json

Short serial runs of both give T, the difference in collection time per step. The record is that of the stand-in with
--step-cost busy:T and all further options of `prl train`.
"""

from __future__ import annotations

import argparse
import os
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path

from experiments.freshness import read_run_record

# Later options have the last word.
_PROBE = "--collect serial --workers 1 --agreement none --schedule lock-step --rounds 3 --progress none"


def collection_seconds_per_step(train: Sequence[str], environment: str) -> float:
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder, "probe.json")
        subprocess.run([*train, *_PROBE.split(), "--env", environment, "--record", str(path)], check=True)
        record = read_run_record(path)
    return float(record["seconds"]["collect"] / record["counts"]["environment_steps"])


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter, allow_abbrev=False
    )
    parser.add_argument("--prl", required=True)
    parser.add_argument("--env", required=True, help="the real simulator")
    parser.add_argument("--stand-in", required=True, help="a built-in environment with the same kind of actions")
    arguments, options = parser.parse_known_args()
    train = [arguments.prl, "train", *options]
    try:
        real, own = (collection_seconds_per_step(train, name) for name in (arguments.env, arguments.stand_in))
    except subprocess.CalledProcessError as error:
        return error.returncode
    except OSError as error:
        parser.error(str(error))
    if real <= own:
        parser.error(f"{arguments.env} is no slower than {arguments.stand_in}: there is no cost to add")
    os.execv(arguments.prl, [*train, "--env", arguments.stand_in, "--step-cost", f"busy:{1e6 * (real - own):.3f}us"])


if __name__ == "__main__":
    sys.exit(main())
