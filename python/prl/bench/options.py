"""The options that `prl bench` and `python -m benchmarks.run_all` share."""

from __future__ import annotations

import argparse
from pathlib import Path

from prl.bench.narrowing import MOST_ROWS, TIME_LIMIT_SECONDS
from prl.bench.parts.rows import FILTER as PARTS
from prl.launcher import BenchmarkError

REPETITIONS = 5
_MIN_SECONDS = 0.1
# These filters have well over a hundred rows, and should take only a few minutes.
_MIN_SECONDS_OF_FILTER = {"five-modes": 0.03, PARTS: 0.015}


def measuring_parser(name: str, output: Path) -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog=name, description="Runs benchmarks, and prints a table for each program.")
    parser.add_argument(
        "--filter",
        default=".",
        metavar="REGEX",
        help="run the names that this matches, and their serial rows; --filter=-REGEX excludes",
    )
    parser.add_argument("--output", type=Path, default=output, metavar="DIR", help="default: results/bench")
    parser.add_argument(
        "--repetitions",
        type=int,
        metavar="N",
        help=f"repetitions of each benchmark (default: {REPETITIONS}, and more for up to {MOST_ROWS} rows); "
        "for parts, its launches",
    )
    parser.add_argument(
        "--time-limit",
        type=float,
        metavar="SECONDS",
        help=f"stop repeating after this time; needs a filter of at most {MOST_ROWS} rows "
        f"(default: {TIME_LIMIT_SECONDS:g})",
    )
    parser.add_argument(
        "--min-time",
        type=float,
        metavar="SECONDS",
        help=f"least time of a repetition (default: {_MIN_SECONDS}, "
        f"and {_MIN_SECONDS_OF_FILTER['five-modes']} for five-modes)",
    )
    parser.add_argument(
        "--list", action="store_true", help="only print the names, and their programs on standard error"
    )
    return parser


def complete(arguments: argparse.Namespace, rows: int) -> None:
    """Fills in the defaults for so many rows. Only those that are launched until they are narrow get a time limit.

    Raises BenchmarkError.
    """
    if arguments.min_time is None:
        arguments.min_time = _MIN_SECONDS_OF_FILTER.get(arguments.filter, _MIN_SECONDS)
    if (arguments.repetitions is not None and arguments.repetitions < 1) or not arguments.min_time > 0:
        raise BenchmarkError("give --repetitions of 1 or more and a --min-time above 0")
    narrows = rows <= MOST_ROWS and arguments.repetitions is None
    if arguments.time_limit is None:
        arguments.time_limit = TIME_LIMIT_SECONDS if narrows else None
    elif not arguments.time_limit > 0:
        raise BenchmarkError("give a --time-limit above 0")
    elif not narrows:
        raise BenchmarkError(f"--time-limit needs a filter of at most {MOST_ROWS} rows, and no --repetitions")
