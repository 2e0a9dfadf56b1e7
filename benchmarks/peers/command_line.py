"""The command line of the peers' programs, and the document that they write.

    python -m benchmarks.peers.NAME step  --environment E --environments N,... --output FILE
    python -m benchmarks.peers.NAME train --environments N --rounds R --output FILE
    python -m benchmarks.peers.NAME reach --environment E --seed S [--published] --output FILE

  step    environments alone, under random actions that were drawn beforehand (stepping.py)
  train   PPO on Pendulum-v1 with document D4's settings, R rounds of 2048 steps after one that warms up
  reach   PPO with the suite's preset (fast_preset.py), or the settings that the peer has published for the environment,
          until an evaluation has the mean return that is looked for, or its steps are used up (training.py)
"""

from __future__ import annotations

import argparse
import contextlib
import tempfile
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from benchmarks.peers.training import GOALS, PUBLISHED, SIMULATORS, CountedRounds
from experiments.subjects.launch import Document, run_subject
from prl.measuring import turns


@dataclass(frozen=True)
class Work:
    """`semantics`: where the peer does something else than the suite, in words for the report."""

    run: Callable[[argparse.Namespace], Document]
    semantics: str


def _take_turns() -> None:
    """Each counted round answers a job of the measuring engine (python/prl/measuring/warm.py)."""
    jobs = turns.jobs()

    def after_round(seconds: float | None) -> None:
        if seconds is not None:
            turns.answer(seconds)
        for _ in jobs:
            return
        raise SystemExit

    CountedRounds.after_round = after_round


def run_peer(peer: str, packages: Sequence[str], works: Mapping[str, Work]) -> None:
    """`packages`: whose versions the document names, the peer's own first; `works`: what of step, train and reach there is."""
    parser = argparse.ArgumentParser(description=f"{peer} doing the suite's work")
    parser.add_argument("work", choices=list(works))
    parser.add_argument("--environment", choices=[*GOALS, *SIMULATORS, "Taxi-v4"], default="Pendulum-v1")
    parser.add_argument("--environments", type=lambda words: [int(word) for word in words.split(",")], default=[4])
    parser.add_argument("--form", default="", help="variant of the environments or the network, where the peer has several")
    parser.add_argument("--published", action="store_true", help="train to the target with the peer's own settings")
    parser.add_argument("--threads", type=int, default=1)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--steps-per-round", type=int, help="for the works of compare/selection.py; default: the work's own")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--output", type=Path, required=True)
    arguments = parser.parse_args()
    if arguments.work == "reach" and arguments.environment not in GOALS:
        parser.error(f"{arguments.environment} has no return to reach: give one of {', '.join(GOALS)}")
    if arguments.published and peer not in PUBLISHED.get(arguments.environment, ()):
        parser.error(f"{peer} has no settings of its own for {arguments.environment}: omit --published")
    work = works[arguments.work]
    if turns.is_warm():
        _take_turns()

    def measure() -> Document:
        # MuJoCo writes a log into the working folder.
        with tempfile.TemporaryDirectory() as scratch, contextlib.chdir(scratch if arguments.environment in SIMULATORS else "."):
            return {"kind": "peer", "peer": peer, "semantics": work.semantics, **work.run(arguments)}

    run_subject(parser, {arguments.output: measure}, packages)
