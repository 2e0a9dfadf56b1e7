"""Measures exchanges alone, of each agreement, between ranks of one machine or of two hosts joined by a link.

    python -m experiments.hosts.exchanges --workers 2,4 --forms ring,server,fp16 --exchanges 10 --record FILE
    python -m experiments.hosts.exchanges --bandwidth 100mbit --delay 1ms ...

The ranks are those of `exchange_seconds`, half of them on either host. The record, of kind 'exchanges', has its entries for
each number of workers, and what the link was measured to be.
Exit status: 0, that of mpirun or 1 where it fails, 2 on bad input, 3 if two hosts cannot be had here.
"""

from __future__ import annotations

import argparse
import json
import re
import subprocess
import sys
import tempfile
from collections.abc import Callable
from dataclasses import asdict
from pathlib import Path
from typing import Any

from prl.study.machine.build import Build, BuildError, describe_build
from prl.records import SCHEMA_VERSION
from prl.study.running.freshness import write_json
from . import isolation, run
from .link import Link, measure, parse_bandwidth, parse_delay, two_hosts
from prl.launcher import one_host_environment
from prl.mpi_launcher import launcher_of

MODULE = "experiments.hosts.exchanges"
PROGRAM = "exchange_seconds"
AGREEMENTS = ("direct", "ring", "halving-doubling", "server", "gossip-ring", "gossip-exponential")
_CODECS = r"fp16|bf16|int8|(top-k|random-k):0\.\d+"
_TIMEOUT_SECONDS = 120

# Runs the program with so many ranks and these arguments, and returns mpirun's exit status.
Launch = Callable[[int, list[str]], int]


def parse_forms(text: str) -> str:
    for form in text.split(","):
        if form not in AGREEMENTS and not re.fullmatch(_CODECS, form):
            expected = f"{', '.join(AGREEMENTS)}, or a codec as fp16, int8 and top-k:0.01"
            raise argparse.ArgumentTypeError(f"'{form}' is no form; expected {expected}")
    return text


def parse_arguments(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog=MODULE, description=__doc__.splitlines()[0])
    parser.add_argument("--prl", type=Path, default=run.ROOT / "build" / "prl", help="the runner; the program beside it is run")
    parser.add_argument("--bandwidth", type=parse_bandwidth, help="between two hosts: 100mbit, unlimited (default: one machine)")
    parser.add_argument("--delay", type=parse_delay, default=0.0, help="one way, between two hosts: 1ms (default: 0)")
    parser.add_argument("--workers", required=True, help="numbers of ranks, with commas between")
    parser.add_argument("--forms", type=parse_forms, required=True, help="agreements and codecs, with commas between")
    parser.add_argument("--exchanges", default="10", help="timed exchanges of each form (default: 10)")
    parser.add_argument("--seed", help="number of the launch; nothing is random")
    parser.add_argument("--record", type=Path, required=True, help="the JSON document to write")
    return parser.parse_args(arguments)


def why_not(build: Build, options: dict[str, str]) -> str:
    """For python/prl/study/planning/study.py."""
    if not build.program.with_name(PROGRAM).is_file():
        return f"{PROGRAM} is not built"
    return run.why_not(build, options) if "bandwidth" in options else ""


def _measured(options: argparse.Namespace, folder: Path, launch: Launch) -> tuple[int, list[dict[str, Any]]]:
    """Exit status and entries of all numbers of workers."""
    entries: list[dict[str, Any]] = []
    for workers in map(int, options.workers.split(",")):
        output = folder / f"{workers}.json"
        words = ["--forms", options.forms, "--exchanges", options.exchanges, "--output", str(output)]
        if status := launch(workers, words):
            return status, []
        entries += json.loads(output.read_text(encoding="utf-8"))
    return 0, entries


def _write(options: argparse.Namespace, entries: list[dict[str, Any]], more: dict[str, Any]) -> None:
    build = describe_build(options.prl)
    document = {"schema_version": SCHEMA_VERSION, "kind": "exchanges", "provenance": build.build, "machine": build.machine}
    write_json(options.record, {**document, **more, "exchanges": entries})


def on_one_machine(options: argparse.Namespace) -> int:
    program = options.prl.with_name(PROGRAM).resolve()

    def launch(ranks: int, arguments: list[str]) -> int:
        words = [*launcher_of(program).on_this_host(ranks), str(program), *arguments]
        return subprocess.run(words, env=one_host_environment(words), timeout=_TIMEOUT_SECONDS, check=False).returncode

    with tempfile.TemporaryDirectory(prefix="prl-exchanges-") as folder:
        status, entries = _measured(options, Path(folder), launch)
    if status == 0:
        _write(options, entries, {"link": None, "measured_link": None})
    return status


def on_two_hosts(options: argparse.Namespace, link: Link) -> int:
    program = options.prl.with_name(PROGRAM)
    with isolation.private_folder() as folder:
        with two_hosts(link, options.prl.with_name("delay_relay")) as host_b:
            found = measure(link, host_b)

            def launch(ranks: int, arguments: list[str]) -> int:
                return run.run_on(host_b, str(folder), program, ranks, arguments, _TIMEOUT_SECONDS)

            status, entries = _measured(options, folder, launch)
    if status == 0:
        _write(options, entries, {"link": asdict(link), "measured_link": asdict(found)})
    return status


def main(arguments: list[str]) -> int:
    options = parse_arguments(arguments)
    if not run.has_folder(MODULE, options.record):
        return 2
    if options.bandwidth is not None:
        link = Link(options.bandwidth, options.delay)
        return run.isolated_run(MODULE, arguments, link, lambda: on_two_hosts(options, link), options.prl)
    try:
        return on_one_machine(options)
    except (BuildError, subprocess.TimeoutExpired) as error:
        print(f"{MODULE}: {error}", file=sys.stderr)
        return 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
