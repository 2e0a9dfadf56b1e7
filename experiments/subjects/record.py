"""The options and the record of a document's own program. Both are a subset of `prl train`'s, so studies plan and
report these runs as they do prl's. The record's kind is 'subject'."""

from __future__ import annotations

import argparse
import gc
import shlex
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field
from functools import partial
from itertools import groupby
from pathlib import Path
from typing import Any, SupportsFloat

import gymnasium

from experiments.hosts.link import parse_delay
from experiments.subjects.launch import Document, Work, run_subject
from prl.measuring import turns
from prl.records import SCHEMA_VERSION
from prl.study.machine.build import Build, BuildError, describe_build
from prl.study.planning.runs import THEN

ROOT = Path(__file__).resolve().parents[2]
Training = Callable[[argparse.Namespace], Document]


class Blocking(gymnasium.Wrapper[Any, Any, Any, Any]):
    """Each step also sleeps for `step_seconds`, as with `prl train --step-cost wait:T`."""

    step_seconds = 0.0

    def step(self, action: Any) -> tuple[Any, SupportsFloat, bool, bool, dict[str, Any]]:
        if self.step_seconds:
            time.sleep(self.step_seconds)
        return super().step(action)


@dataclass
class Rounds:
    """The times of the counted rounds. Collection includes the communication."""

    seconds: list[dict[str, float]] = field(default_factory=list)
    curve: list[dict[str, Any]] = field(default_factory=list)
    communication: dict[str, dict[str, float]] = field(default_factory=dict)  # only what was measured
    steps: int = 0

    @property
    def total(self) -> float:
        return sum(one["total"] for one in self.seconds)

    def add(self, steps: int, collect: float, learn: float, transfers: dict[str, float]) -> None:
        self.steps += steps
        self.seconds.append({"total": collect + learn, "collect": collect, "learn": learn})
        self.curve.append({"steps": self.steps, "seconds": self.total})
        for purpose, seconds in transfers.items():
            self.communication.setdefault(purpose, {"transfer_seconds": 0.0})["transfer_seconds"] += seconds

    def add_deliveries(self, deliveries: dict[str, float]) -> None:
        """Takes the deliveries of the round that was added last into their means."""
        for purpose, seconds in deliveries.items():
            mean = self.communication[purpose].get("mean_delivery_seconds", 0.0)
            self.communication[purpose]["mean_delivery_seconds"] = mean + (seconds - mean) / len(self.seconds)

    def document(self) -> Document:
        phases = {phase: sum(one[phase] for one in self.seconds) for phase in ("total", "collect", "learn")}
        return {
            "counts": {"rounds": len(self.seconds), "environment_steps": self.steps},
            "steps_per_second": self.steps / self.total,
            "seconds": {**phases, "rounds": self.seconds},
            "communication": self.communication,
            "curve": self.curve,
        }


def at_least(lowest: int) -> Callable[[str], int]:
    def whole_number(text: str) -> int:
        if int(text) < lowest:
            raise argparse.ArgumentTypeError(f"{text} is less than {lowest}")
        return int(text)

    return whole_number


def _step_cost(text: str) -> float:
    if text != "none" and not text.startswith("wait:"):
        raise argparse.ArgumentTypeError(f"'{text}' is not a step cost: give none, or wait: and a time, as in wait:4ms")
    return 0.0 if text == "none" else parse_delay(text.removeprefix("wait:"))


def subject_parser(module: str, description: str | None, modes: Sequence[str]) -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog=module,
        description=description,
        epilog=f"{THEN} begins the options of a further run, which shares this one's start-up.",
        formatter_class=argparse.RawDescriptionHelpFormatter,
        allow_abbrev=False,
    )
    parser.add_argument("--collect", choices=modes, default="serial")
    parser.add_argument("--workers", type=at_least(1), default=1)
    parser.add_argument("--step-cost", type=_step_cost, default=0.0, help="none (default), or wait:T such as wait:4ms")
    parser.add_argument("--seed", type=at_least(0), default=1)
    parser.add_argument("--prl", type=Path, default=ROOT / "build" / "prl", help="describes the machine")
    parser.add_argument("--record", type=Path, required=True, help="the JSON file to write")
    return parser


def parse_runs(parser: argparse.ArgumentParser, given: Sequence[str] = ()) -> list[argparse.Namespace]:
    """Parses the options of each run on a command line, where THEN separates runs."""
    runs: list[argparse.Namespace] = []
    for words in [list(part) for then, part in groupby(given or sys.argv[1:], THEN.__eq__) if not then] or [[]]:
        options = parser.parse_args(words)
        if options.collect == "serial" and options.workers > 1:
            parser.error(f"--collect serial has one worker, not {options.workers}")
        if any(options.record == other.record for other in runs):
            parser.error(f"two runs would write {options.record}: give each its own --record")
        pairs = zip(["", *words], words, strict=False)
        without_paths = [word for before, word in pairs if not {before, word} & {"--prl", "--record"}]
        options.command = shlex.join(["python", "-m", parser.prog, *without_paths])
        runs.append(options)
    return runs


def _record(build: Build, train: Training, options: argparse.Namespace) -> Document:
    # Training comes first, since it settles the options that were left to it.
    measured = train(options)
    configuration = {key: value for key, value in vars(options).items() if key not in ("prl", "record", "command")}
    configuration["step_cost"] = f"wait:{1e6 * options.step_cost:g}us" if options.step_cost else "none"
    # The main process of a vector environment chooses every action, so it needs a core beside its workers.
    vector = "envs" in options and options.collect in ("processes", "ray-vector")
    processes = options.workers + 1 if vector else options.workers
    return {
        "schema_version": SCHEMA_VERSION,
        "kind": "subject",
        "command": options.command,
        "configuration": configuration,
        "provenance": build.build,
        "machine": build.machine,
        "oversubscribed": processes > build.physical_cores and not options.step_cost,
        **measured,
    }


def write_records(
    parser: argparse.ArgumentParser,
    runs: Sequence[argparse.Namespace],
    train: Training,
    check: Callable[[argparse.Namespace], None] = lambda _: None,
) -> None:
    """Does the runs and writes their records. A warm program takes them from jobs, which `check` may refuse."""
    try:
        build = describe_build(runs[0].prl)
    except BuildError as error:
        parser.error(str(error))
    packages = ["torch", "gymnasium", "numpy", *{"ray"} & {options.collect.partition("-")[0] for options in runs}]

    def in_turns() -> Iterator[tuple[Path, Work]]:
        for words in turns.jobs():
            (options,) = parse_runs(parser, words)
            check(options)
            # Otherwise a full collection of the earlier turns' garbage would stall one round for a third of a second.
            gc.collect()
            yield options.record, partial(_record, build, train, options)
            turns.answer(None)

    works = {options.record: partial(_record, build, train, options) for options in runs}
    run_subject(parser, in_turns() if turns.is_warm() else works, packages)
