"""Trains our reconstruction of the PPO document's program, and writes its record. Options mean what `prl train`'s do.

--collect serial                 single process; with --envs 4, the loop of the document's parallel listing
--collect processes --workers 4  parallel: one process for each environment, behind Gymnasium's AsyncVectorEnv
--collect ray-vector --workers 4 distributed, with the document's RayVecEnv: one remote call for each step
--collect ray --workers 4        distributed: Ray actors with a copy of the policy each
"""

from __future__ import annotations

import argparse

from experiments.subjects.launch import Document
from experiments.subjects.local_ray import confine
from experiments.subjects.record import at_least, parse_runs, subject_parser, write_records


def _boolean(text: str) -> bool:
    if text not in ("true", "false"):
        raise argparse.ArgumentTypeError(f"'{text}' is neither true nor false")
    return text == "true"


def _check(parser: argparse.ArgumentParser, options: argparse.Namespace) -> None:
    options.envs = options.envs or options.workers
    if options.collect != "serial" and options.envs != options.workers:
        parser.error(f"each worker has one environment: omit --envs, or give {options.workers}")
    if options.steps_per_round % options.envs:
        parser.error(f"--steps-per-round {options.steps_per_round} is not a multiple of {options.envs} environments")
    if options.weights == "put" and options.collect != "ray":
        parser.error("--weights put needs actors that hold the policy: give --collect ray")
    if options.trajectories == "lists" and options.collect != "ray":
        parser.error("--trajectories lists needs actors that send trajectories: give --collect ray")
    if not 0 <= options.value_coefficient < float("inf"):
        parser.error(f"--value-coefficient {options.value_coefficient} must be finite and at least 0")


def _train(options: argparse.Namespace) -> Document:
    # PyTorch takes seconds to import, so it comes after the options are checked and Ray's restart is done.
    from experiments.subjects.d4.training import train

    return train(options)


def main() -> None:
    parser = subject_parser("experiments.subjects.d4", __doc__, ("serial", "processes", "ray", "ray-vector"))
    parser.add_argument("--envs", type=at_least(1), help="default: one for each worker")
    parser.add_argument("--steps", type=at_least(1), default=8192)
    parser.add_argument("--steps-per-round", type=at_least(2), default=2048)
    parser.add_argument("--warmup-rounds", type=at_least(0), default=0, help="short rounds first, without a step cost")
    parser.add_argument("--evaluate-every", type=at_least(0), default=0, metavar="ROUNDS")
    parser.add_argument("--evaluation-episodes", type=at_least(1), default=32)
    parser.add_argument("--final-episodes", type=at_least(0), default=0)
    parser.add_argument(
        "--device", choices=("auto", "cpu"), default="auto", help="auto: learn on a GPU if there is one"
    )
    parser.add_argument("--activation", choices=("tanh", "relu"), default="tanh")
    parser.add_argument("--value-hidden", type=at_least(0), default=256, help="0: a linear value head, as in preset d4")
    parser.add_argument("--value-coefficient", type=float, default=0.5)
    parser.add_argument("--epochs", type=at_least(1), default=10)
    parser.add_argument("--minibatch", type=at_least(3), default=64)
    parser.add_argument("--normalise-observations", type=_boolean, default=False)
    parser.add_argument("--normalise-rewards", type=_boolean, default=False)
    parser.add_argument(
        "--weights", choices=("each", "put"), default="each", help="send weights to each actor, or ray.put"
    )
    parser.add_argument(
        "--trajectories", choices=("stacked", "lists"), default="stacked", help="lists: send small arrays for each step"
    )
    runs = parse_runs(parser)
    for options in runs:
        _check(parser, options)
    if any(options.collect.startswith("ray") for options in runs):
        confine()
    # Ray and its actors stay once they are started. In this order, none is idle beside a run.
    runs.sort(key=lambda options: (options.collect.startswith("ray"), options.workers))
    write_records(parser, runs, _train, lambda options: _check(parser, options))


if __name__ == "__main__":
    main()
