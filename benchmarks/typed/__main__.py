"""Returns and speeds with masks, an LSTM, symbolic and nested images, and an EnvPool. Prints a line of JSON for each.

    .venv-peers/bin/pip install -r benchmarks/typed/requirements.txt
    .venv-peers/bin/python -m benchmarks.typed [PART ...]

No setting was chosen on these seeds. Speeds are of one core, with the two sides in turns.
"""

from __future__ import annotations

import argparse
import contextlib
import json
import os
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from typing import Any

import numpy as np
import torch
from sb3_contrib import MaskablePPO, RecurrentPPO
from sb3_contrib.common.maskable.evaluation import evaluate_policy
from stable_baselines3.common.env_util import make_vec_env
from stable_baselines3.common.vec_env import VecNormalize

from benchmarks.typed import environments
from prl.measuring.estimates import typical
from prl.measuring.series import in_turns
from prl.study.machine.build import describe_build

SEEDS = range(11, 16)
PRL = Path(__file__).resolve().parents[2] / "build" / "prl"
Samples = dict[str, list[float]]


def train(environment: str, seed: int, options: str) -> Any:
    with tempfile.TemporaryDirectory() as folder:
        words = ["--env", f"py:{environments.__file__}:{environment}", "--python", sys.executable, "--seed", str(seed)]
        words += [*options.split(), "--progress", "none", "--record", "record.json"]
        subprocess.run([PRL, "train", *words], cwd=folder, check=True)
        return json.loads(Path(folder, "record.json").read_text(encoding="utf-8"))


def rate(record: Any, phase: str = "total") -> float:
    """A record's steps/s without its first round, which waits for interpreters."""
    seconds = statistics.mean(own[phase] for own in record["seconds"]["rounds"][1:])
    return float(record["configuration"]["steps_per_round"] / seconds)


def peer_rate(model: Any, steps: int) -> float:
    torch.set_num_threads(1)
    begin = time.perf_counter()
    model.learn(steps)
    return steps / (time.perf_counter() - begin)


@contextlib.contextmanager
def one_core() -> Iterator[None]:
    cores = os.sched_getaffinity(0)
    os.sched_setaffinity(0, {min(cores)})
    try:
        yield
    finally:
        os.sched_setaffinity(0, cores)


def returns(environment: str, options: str) -> list[float]:
    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as workers:
        records = workers.map(lambda seed: train(environment, seed, f"{options} --final-episodes 20"), SEEDS)
        return [record["final_evaluation"]["mean"] for record in records]


def _sides(ours: Callable[[int], Any], theirs: Callable[[int], Any]) -> tuple[Any, Any]:
    """What each side gives for every seed, as arrays."""
    with one_core():
        taken = in_turns((ours, theirs), len(SEEDS), lambda side, index: side(SEEDS[index]))
    return np.array(taken[ours]), np.array(taken[theirs])


def masks() -> Samples:
    def ours(seed: int) -> tuple[float, float]:
        options = "--preset sb3-defaults --envs 8 --steps-per-round 2048 --steps 12288 --final-episodes 10"
        record = train("masked", seed, options)
        return rate(record), record["final_evaluation"]["mean"]

    def theirs(seed: int) -> tuple[float, float]:
        model = MaskablePPO("MlpPolicy", make_vec_env(environments.masked, 8), n_steps=256, seed=seed)
        return peer_rate(model, 12288), evaluate_policy(model, model.get_env(), 10)[0]

    (own_rates, own), (rates, peer) = (side.T for side in _sides(ours, theirs))
    return {"return": own.tolist(), "MaskablePPO's": peer.tolist(), "steps/s over its": (own_rates / rates).tolist()}


def lstm_speed() -> Samples:
    def theirs(seed: int) -> float:
        batch = VecNormalize(make_vec_env(environments.no_velocities, 16))
        network = {"lstm_hidden_size": 64, "net_arch": [64]}
        return peer_rate(RecurrentPPO("MlpLstmPolicy", batch, 2e-3, 64, 256, 4, policy_kwargs=network, seed=seed), 4096)

    own, peer = _sides(lambda seed: rate(train("no_velocities", seed, "--recurrent lstm --steps 16384")), theirs)
    return {"steps/s over RecurrentPPO's": (own / peer).tolist()}


def pool() -> Samples:
    """Compares prl's collection with a bare EnvPool. One hidden unit makes inference negligible; reset steps count."""

    def ours(count: int, seed: int) -> float:
        options = f"--preset d4 --envs {count} --hidden 1 --epochs 1 --steps-per-round {256 * count} --rounds 9"
        return rate(train("pool", seed, options), "collect")

    def alone(count: int, seed: int) -> float:
        batch, actions = environments.pool(count), np.random.default_rng(seed).integers(2, size=(2048, count))
        batch.reset()
        begin = time.perf_counter()
        for action in actions:
            batch.step(action)
        return actions.size / (time.perf_counter() - begin)

    sides = {count: _sides(partial(ours, count), partial(alone, count)) for count in (16, 256)}
    return {f"steps/s over its own, {n} environments": (own / peer).tolist() for n, (own, peer) in sides.items()}


def doom() -> Samples:
    """Trains one seed, and gives the mean returns of training episodes in the first and in the last round."""
    options = "--preset atari --steps 32768 --steps-per-round 1024 --minibatch 128 --epochs 2 --normalise-rewards true"
    record = train(
        "doom",
        SEEDS[0],
        f"{options} --normalise-observations true --collect threads --workers 2 --agreement all-reduce",
    )
    first, *_, last = (point["training_return"] for point in record["curve"])
    return {"parameters": [record["counts"]["parameters"]], "first": [first], "last": [last]}


PARTS: dict[str, Callable[[], Samples]] = {
    "masks": masks,
    "memory": lambda: {
        "RepeatPreviousEasy": returns("repeat_previous", "--recurrent lstm --steps 300000"),
        "CartPole without velocities": returns("no_velocities", "--recurrent lstm --steps 300000"),
        "the same by an MLP": returns("no_velocities", "--preset lstm --recurrent none --steps 300000"),
    },
    "lstm-speed": lstm_speed,
    "grid": lambda: {"return": returns("grid", "--preset symbols")},
    "doom": doom,
    "pool": pool,
}

if __name__ == "__main__":
    parser = argparse.ArgumentParser(prog="benchmarks.typed", description=__doc__.splitlines()[0])
    parser.add_argument("parts", nargs="*", metavar="PART", help=f"some of {', '.join(PARTS)}; default: all")
    chosen = parser.parse_args().parts or list(PARTS)
    if unknown := set(chosen) - PARTS.keys():
        parser.error(f"there is no part {min(unknown)}: give some of {', '.join(PARTS)}")
    commit = describe_build(PRL).build["commit"]
    for part in chosen:
        for figure, values in PARTS[part]().items():
            middle = typical(values)
            bounds = [middle.low, middle.high, middle.confidence] if middle.n > 1 else None
            line = {
                "commit": commit,
                "part": part,
                "figure": figure,
                "median": middle.value,
                "low, high, coverage": bounds,
                "samples": values,
            }
            print(json.dumps(line), flush=True)
