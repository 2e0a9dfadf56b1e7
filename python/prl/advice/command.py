"""Find the fastest parallel mode for your problem on this machine."""

from __future__ import annotations

import argparse
import json
import math
import re
import sys
from pathlib import Path
from typing import NoReturn

from prl.advice.answer import lacks_quiet_comparison, text
from prl.advice.findings import advise
from prl.advice.problem import Problem
from prl.advice.question import Question
from prl.errors import Error
from prl.executable import program
from prl.measuring.load_guard import status_without_quiet
from prl.modes import worker_counts
from prl.options import given, typed
from prl.output_file import check_output, write_output
from prl.redaction import redacted

_EXAMPLES = """All other options are those of prl train. Examples:
  prl advise --env py:my_env.py:MyEnv --target-return 200 --budget 5m
  prl advise --env gym:LunarLander-v3 --preset cleanrl --envs 32
  prl advise --env py:my_env.py:MyEnv --for sb3 --python .venv"""
_SECONDS = {"": 1.0, "s": 1.0, "m": 60.0, "min": 60.0, "h": 3600.0}


class Parser(argparse.ArgumentParser):
    def error(self, message: str) -> NoReturn:
        raise Error(f"{message}; see {self.prog} --help")


def seconds_of(option: str, amount: str) -> float:
    match = re.fullmatch(r"(\d{1,9}\.?\d*) ?([a-z]*)", amount.strip().lower())
    if not match or match[2] not in _SECONDS or float(match[1]) == 0:
        raise Error(f"{option} cannot be '{amount}': give one like 90s or 5m")
    return float(match[1]) * _SECONDS[match[2]]


def _parser() -> argparse.ArgumentParser:
    parser = Parser("prl advise", description=__doc__, epilog=_EXAMPLES, allow_abbrev=False)
    parser.formatter_class = argparse.RawDescriptionHelpFormatter
    add = parser.add_argument
    add("--budget", default="2m", metavar="TIME", help="the longest it may take, like 90s or 5m [2m]")
    add("--target-return", type=float, metavar="X", help="experimental: search for the soonest way to this return")
    add("--for", dest="trainer", type=str.lower, choices=["prl", "sb3", "gymnasium"], help="the trainer [prl]")
    add("--workers", metavar="N,...", help="worker counts to consider [powers of two up to --envs]")
    add("--json", action="store_true", help="print the findings as JSON")
    add("--html", type=Path, metavar="FILE", help="write a page with the scaling curve")
    return parser


def main(words: list[str]) -> int:
    # argparse would take a number like -1e3 for an option.
    joined = (
        "\0".join(words).replace("--target_return", "--target-return").replace("--target-return\0", "--target-return=")
    )
    options, problem = _parser().parse_known_args(joined.split("\0") if words else [])
    if options.target_return is not None and not math.isfinite(options.target_return):
        raise Error("--target-return must be a finite number")
    try:
        workers = [] if options.workers is None else worker_counts(options.workers)
    except ValueError as error:
        raise Error(str(error)) from None
    trainer, own = options.trainer or "prl", given(problem)
    if trainer != "prl" and (workers or options.target_return is not None):
        raise Error(f"--for {trainer} compares steps/s here: leave out --target-return and --workers")
    if options.html:
        sources = [own.get(name, "").removeprefix("py:").rpartition(":")[0] for name in ("--env", "--network")]
        inputs = [*sources, *(own.get(name, "") for name in ("--config", "--initial-policy", "--zoo"))]
        check_output(options.html, map(Path, inputs))
    if "--zoo" in typed(problem):
        from prl.zoo import expanded

        problem = expanded(problem)
    seconds = seconds_of("--budget", options.budget)
    question = Question(Problem(program(), tuple(problem)), seconds, options.target_return, workers)
    if trainer == "prl":
        found = advise(question)
    else:
        from prl.advice.other_trainers import advise_for  # it imports Gymnasium

        found = advise_for(question, trainer)
    print(json.dumps(redacted(found), indent=1) if options.json else f"\n{text(found)}", flush=True)
    if options.html:
        from prl.advice.page import page  # matplotlib takes half a second

        write_output(options.html, page(redacted(found)).encode())
        print(f"wrote {options.html}", file=sys.stderr)
    return status_without_quiet(found["disturbed_by"]) if lacks_quiet_comparison(found) else 0
