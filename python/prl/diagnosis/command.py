"""Find out why your own training script is slow. It runs unchanged for a short time, and its files are not touched."""

from __future__ import annotations

import argparse
import json
import shutil
import sys
from dataclasses import asdict
from pathlib import Path

from prl.advice.answer import text_of
from prl.advice.command import Parser, seconds_of
from prl.diagnosis import answer, causes, phases
from prl.diagnosis.race import race
from prl.diagnosis.script import Script, why_no_overlay
from prl.diagnosis.system import usable_cores
from prl.diagnosis.watch import Watched, watch
from prl.errors import Error
from prl.output_file import check_output, write_output
from prl.program import interpreter
from prl.records import Record

_EXAMPLES = """Everything after the script is the script's. Examples:
  prl diagnose --python .venv train.py --seed 1
  prl diagnose --race train.py
  prl diagnose -m rl_zoo3.train --algo ppo --env CartPole-v1"""
_UNPROTECTED = """prl: the script will run without an overlay ({why}).
It can then write every file that you can, such as logs and checkpoints, and its model if it ends within the budget."""


def _parser() -> argparse.ArgumentParser:
    parser = Parser("prl diagnose", description=__doc__, epilog=_EXAMPLES, allow_abbrev=False)
    parser.formatter_class = argparse.RawDescriptionHelpFormatter
    add = parser.add_argument
    add("--python", default="", metavar="PATH", help="the script's interpreter, or its virtual environment")
    add("--budget", default="30s", metavar="TIME", help="how long to watch, from the first step [30s]")
    add("--start-up", default="2m", metavar="TIME", help="how long to wait for the first step [2m]")
    add("--race", action="store_true", help="also time other vector classes, threads and devices in the script")
    add("--race-budget", default="3m", metavar="TIME", help="the longest that the race may take [3m]")
    add("--json", action="store_true", help="print the findings as JSON")
    add("--html", type=Path, metavar="FILE", help="write them as a page")
    add("--trace", type=Path, metavar="FILE", help="write a timeline for Perfetto or prl plot")
    add("--no-overlay", action="store_true", help="let the script write to your files")
    add("--yes", action="store_true", help="do not ask before a run without an overlay")
    add("-m", dest="module", nargs=argparse.REMAINDER, help="run the module that follows, as python -m does")
    add("script", nargs=argparse.REMAINDER, help="the script, and its arguments")
    return parser


def _script_words(options: argparse.Namespace) -> list[str]:
    if options.module:
        return ["-m", *options.module, *options.script]
    words: list[str] = options.script[options.script[:1] == ["--"] :]
    if not words:
        raise Error("name the training script, as in prl diagnose train.py")
    if not Path(words[0]).is_file():
        hint = ": name the script alone, and its interpreter with --python" * Path(words[0]).name.startswith("python")
        raise Error(f"{words[0]} is no file{hint}")
    return words


def _protected(options: argparse.Namespace) -> bool:
    if not (why := "--no-overlay" if options.no_overlay else why_no_overlay()):
        return True
    print(_UNPROTECTED.format(why=why), file=sys.stderr)
    if not options.yes:
        if not sys.stdin.isatty():
            raise Error("nothing was run: give --yes to allow that")
        print("Run it? [y/N] ", end="", file=sys.stderr, flush=True)
        if sys.stdin.readline().strip().lower() not in ("y", "yes"):
            raise Error("nothing was run")
    return False


def findings(script: Script, watched: Watched) -> Record:
    run = phases.measured(watched.training)
    count = run["environment"]["count"]
    # Without a whole iteration, a first update that outlasts the budget would be missing from every share.
    pending = watched.ended - watched.training[-1]["time"]
    cut_short = not (run["iterations"] or watched.finished) and pending > max(1.0, causes.ALARM * run["seconds"])
    named = [
        one for one in causes.causes(run, watched.system) if not cut_short or one.name in ("quota", "threads", "memory")
    ]
    return {
        "schema_version": 1,
        "kind": "diagnosis",
        "script": script.words,
        "python": script.python,
        "overlay": script.overlay,
        "start_up_seconds": watched.start_up_seconds,
        "run": run,
        "system": watched.system,
        "uncounted_seconds": pending if cut_short else None,
        "causes": [asdict(one) for one in named],
        "parallel_bound": causes.parallel_bound(run, usable_cores(), count) if count > 1 and not cut_short else None,
        "race": None,
    }


def main(words: list[str]) -> int:
    options = _parser().parse_args(words)
    own, python = _script_words(options), interpreter(options.python)
    if shutil.which(python) is None:
        raise Error(f"{python} cannot be started: give the script's interpreter as --python")
    seconds, start_up, racing = (
        seconds_of(f"--{name}", getattr(options, name.replace("-", "_")))
        for name in ("budget", "start-up", "race-budget")
    )
    for output in filter(None, (options.html, options.trace)):
        check_output(output, (Path(word) for word in own if len(word) < 255))
    script = Script(python, tuple(own), _protected(options))
    watched = watch(script, seconds, start_up, options.trace is not None)
    found = findings(script, watched)
    if options.trace:
        write_output(options.trace, json.dumps(watched.trace()).encode())
        print(f"wrote {options.trace}", file=sys.stderr)
    if options.race:
        found["race"] = race(script, found["run"], watched.start_up_seconds, racing)
    said = (
        json.dumps(found, indent=1) if options.json else "\n" + text_of(answer.heading(found), answer.sections(found))
    )
    print(said, flush=True)
    if options.html:
        from prl.diagnosis.page import page  # matplotlib takes half a second

        write_output(options.html, page(found).encode(errors="replace"))
        print(f"wrote {options.html}", file=sys.stderr)
    return 0
