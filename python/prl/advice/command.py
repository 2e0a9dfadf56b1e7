"""Find the fastest parallel mode for your problem on this machine. Nothing else should run meanwhile."""

from __future__ import annotations

import argparse
import json
import math
import re
import sys
from collections.abc import Mapping
from pathlib import Path
from typing import NoReturn

from prl.advice.answer import text
from prl.advice.findings import Question, advise
from prl.advice.problem import Problem
from prl.errors import Error
from prl.executable import program
from prl.modes import worker_counts
from prl.options import given, typed
from prl.output_file import check_output, write_output
from prl.redaction import redacted

_EXAMPLES = """All other options are those of prl train. Examples:
  prl advise --env py:my_env.py:MyEnv --target-return 200 --budget 5m
  prl advise --env gym:LunarLander-v3 --preset cleanrl --envs 32 --cores 32
  prl advise --env py:my_env.py:MyEnv --for sb3 --python .venv"""
_SECONDS = {"": 1.0, "s": 1.0, "m": 60.0, "min": 60.0, "h": 3600.0}
_BYTES = {
    prefix + unit: size * bytes_each
    for prefix, size in (("k", 1e3), ("m", 1e6), ("g", 1e9))
    for unit, bytes_each in (("bit", 0.125), ("bit/s", 0.125), ("b/s", 0.125), ("bps", 0.125), ("byte/s", 1.0))
}


class Parser(argparse.ArgumentParser):
    def error(self, message: str) -> NoReturn:
        raise Error(f"{message}; see {self.prog} --help")


def _amount(option: str, amount: str, units: Mapping[str, float], example: str) -> float:
    match = re.fullmatch(r"(\d{1,9}\.?\d*) ?([a-z/]*)", amount.strip().replace("B/s", "byte/s").lower())
    if not match or match[2] not in units or float(match[1]) == 0:
        raise Error(f"{option} cannot be '{amount}': give one like {example}")
    return float(match[1]) * units[match[2]]


def seconds_of(option: str, amount: str) -> float:
    return _amount(option, amount, _SECONDS, "90s or 5m")


def _parser() -> argparse.ArgumentParser:
    parser = Parser("prl advise", description=__doc__, epilog=_EXAMPLES, allow_abbrev=False)
    parser.formatter_class = argparse.RawDescriptionHelpFormatter
    add = parser.add_argument
    add("--budget", default="2m", metavar="TIME", help="the longest it may take, like 90s or 5m [2m]")
    add("--target-return", type=float, metavar="X", help="experimental: search for the soonest way to this return")
    add("--for", dest="trainer", type=str.lower, choices=["prl", "sb3", "gymnasium"], help="the trainer [prl]")
    add("--workers", metavar="N,...", help="worker counts to consider [powers of two up to --envs]")
    add("--cores", type=int, metavar="N", help="also predict a machine with N cores in each host")
    add("--hosts", type=int, metavar="N", help="also predict N hosts")
    add("--bandwidth", metavar="RATE", help="bandwidth between those hosts, like 1gbit [10gbit]")
    add("--json", action="store_true", help="print the findings as JSON")
    add("--html", type=Path, metavar="FILE", help="write a page with the scaling curve")
    return parser


def main(words: list[str]) -> int:
    # argparse would take a number like -1e3 for an option.
    joined = (
        "\0".join(words).replace("--target_return", "--target-return").replace("--target-return\0", "--target-return=")
    )
    options, problem = _parser().parse_known_args(joined.split("\0") if words else [])
    if any(count is not None and not 1 <= count <= 1_000_000 for count in (options.cores, options.hosts)):
        raise Error("--cores and --hosts must be from 1 to 1000000")
    if options.target_return is not None and not math.isfinite(options.target_return):
        raise Error("--target-return must be a finite number")
    if options.bandwidth is not None and (options.hosts or 1) < 2:
        raise Error("--bandwidth is the bandwidth between hosts: give --hosts 2 or more")
    try:
        workers = [] if options.workers is None else worker_counts(options.workers)
    except ValueError as error:
        raise Error(str(error)) from None
    trainer, own = options.trainer or "prl", given(problem)
    if trainer != "prl" and (workers or options.cores or options.hosts or options.target_return is not None):
        raise Error(f"--for {trainer} compares steps/s here: leave out --target-return, --workers, --cores and --hosts")
    if options.html:
        sources = [own.get(name, "").removeprefix("py:").rpartition(":")[0] for name in ("--env", "--network")]
        inputs = [*sources, *(own.get(name, "") for name in ("--config", "--initial-policy", "--zoo"))]
        check_output(options.html, map(Path, inputs))
    if "--zoo" in typed(problem):
        from prl.zoo import expanded

        problem = expanded(problem)
    seconds = seconds_of("--budget", options.budget)
    link = None if options.bandwidth is None else _amount("--bandwidth", options.bandwidth, _BYTES, "100mbit or 10gbit")
    machine = options.cores, options.hosts, link
    question = Question(Problem(program(), tuple(problem)), seconds, options.target_return, workers, *machine)
    if trainer == "prl":
        found = advise(question)
    else:
        from prl.advice.other_trainers import advise_for  # it imports Gymnasium

        found = advise_for(question, trainer)
    print(json.dumps(redacted(found), indent=1) if options.json else f"\n{text(found)}", flush=True)
    if options.html:
        from prl.advice.page import page  # matplotlib takes half a second

        write_output(options.html, page(redacted(found)).encode(errors="replace"))
        print(f"wrote {options.html}", file=sys.stderr)
    return 0
