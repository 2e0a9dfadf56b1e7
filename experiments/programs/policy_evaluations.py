"""Evaluates several policies with one call of `prl evaluate`, whose seconds are the record's. Trains them before, untimed.

    python -m experiments.programs.policy_evaluations --prl build/prl --policies 4 --workers 2 --episodes 800
        --train "env=Pendulum-v1 algorithm=ppo preset=tuned" --rounds 2 --seed 1 --record evaluations.json
"""

from __future__ import annotations

import argparse
import json
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

from prl.study.machine.build import describe_build
from prl.study.running.freshness import write_json


def training_words(train: str, rounds: int, seed: int, policy: str) -> list[str]:
    options = {**dict(word.split("=", 1) for word in train.split()), "rounds": str(rounds), "seed": str(seed)}
    words = [word for key, value in options.items() for word in (f"--{key.replace('_', '-')}", value)]
    return ["train", *words, "--final-episodes", "0", "--progress", "none", "--save-policy", policy]


def evaluated(prl: str, folder: Path, arguments: argparse.Namespace) -> dict[str, Any]:
    """Raises subprocess.CalledProcessError. Seeds, and so the policies, are the launch's own."""
    names = [f"policy-{i}" for i in range(arguments.policies)]
    for i, name in enumerate(names):
        words = training_words(arguments.train, arguments.rounds, arguments.seed * arguments.policies + i, name)
        subprocess.run([prl, *words], check=True, cwd=folder, stdout=subprocess.DEVNULL)
    command = [prl, "evaluate", *names, "--workers", str(arguments.workers), "--episodes", str(arguments.episodes)]
    start = time.monotonic()
    subprocess.run([*command, "--record", "record.json"], check=True, cwd=folder, stdout=subprocess.DEVNULL)
    seconds = time.monotonic() - start
    record: dict[str, Any] = json.loads((folder / "record.json").read_text(encoding="utf-8"))
    # With the process's start, as for a search.
    return {**record, "seconds": {"total": seconds, "evaluating": record["seconds"]}}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--prl", type=Path, required=True)
    parser.add_argument("--policies", type=int, required=True)
    parser.add_argument("--workers", type=int, required=True)
    parser.add_argument("--episodes", type=int, required=True, help="episodes of each policy")
    parser.add_argument("--train", required=True, help="options of prl train: key=value, with spaces between")
    parser.add_argument("--rounds", type=int, required=True, help="rounds of each training")
    parser.add_argument("--seed", type=int, required=True)
    parser.add_argument("--record", type=Path, required=True)
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        try:
            record = evaluated(str(arguments.prl.resolve()), Path(folder), arguments)
        except subprocess.CalledProcessError as error:
            return error.returncode
    write_json(arguments.record, {**record, "machine": describe_build(arguments.prl).machine})
    return 0


if __name__ == "__main__":
    sys.exit(main())
