"""Runs the benchmarks of a build, one program at a time, and prints a table of each. `make bench` calls it.

    python -m benchmarks.run_all [--filter REGEX] [--build DIR] [--output DIR]

Writes one JSON document a program, Google Benchmark's own with every repetition, of what the last call ran of it, and a
figure and summary.json of all that it ran; their times are those of the fastest repetition. Where `make limits` has measured this machine,
both have the benchmarks' share of the limit. Exit status: 0, 1 if a benchmark failed, 2 on bad input, 130 after Ctrl-C.
"""

from __future__ import annotations

import argparse
import json
import re
import sys
import textwrap
from functools import partial
from itertools import groupby
from pathlib import Path
from typing import TYPE_CHECKING, Any

from benchmarks.ending import end_with
from benchmarks.filters import LARGE, matching, nearest_names
from benchmarks.limits.shares import Shares
from benchmarks.narrowing import MOST_ROWS, TIME_LIMIT_SECONDS, launch_until_narrow, longer_command, width_note
from benchmarks.needed_programs import build_rows
from benchmarks.parts.rows import FILTER as PARTS
from benchmarks.programs import Benchmark, BenchmarkError, find_benchmarks, launches, run_launch
from prl.machine_load import Load, LoadWatch
from benchmarks.repetitions import REPETITIONS, fastest, in_order, is_measurement, repeated
from benchmarks.serial_turns import time_in_turns
from benchmarks.speedup import summarise, with_serial_rows
from benchmarks.summary_file import SUMMARY, write_summary
from benchmarks.table import COLUMNS, render, short_name, speedup_sentence, was_not_run
from prl.study.running.freshness import write_json, write_whole
from prl.own_files import ForeignFileError, check_own, is_own
from prl.redaction import redacted
from prl.text_table import line_width

if TYPE_CHECKING:
    from benchmarks.matrix_figure import Matrix

ROOT = Path(__file__).resolve().parent.parent
_TIMEOUT_SECONDS = 1800.0
# Hundreds of rows, and those that start interpreters for one figure, run only where a filter asks for them.
_BY_FILTER = re.compile(
    r"^(?!ppo/)[^/]+/round/|^gpu/|^ppo/round/gpu|/update/(lstm|masks)|/dict/|gym:(Taxi|CartPole)|/vector:|/module"
    rf"|/round/.*{LARGE}|/step_cost/|^plain_ppo/|/floats:|^simulator/collect/"
)
_MIN_SECONDS = 0.1
# The five modes have well over a hundred rows, and should take only a few minutes.
_MIN_SECONDS_OF_FIVE_MODES = 0.03
_MIN_SECONDS_OF_FILTER = {"five-modes": _MIN_SECONDS_OF_FIVE_MODES, PARTS: 0.015}
_FILE_OF_PICTURE = {"five-modes": "speedups.svg", "variants": "variants.svg"}
_NO_ROUNDS = "{} has no rounds with two workers: measure them with --filter=five-modes"


class _ExactRepetitions(argparse.Action):
    def __call__(self, parser: Any, namespace: argparse.Namespace, values: Any, option_string: Any = None) -> None:
        namespace.repetitions = values
        namespace.exact_repetitions = True


def measuring_parser(name: str, output: Path) -> argparse.ArgumentParser:
    """The options that `prl bench` has too."""
    parser = argparse.ArgumentParser(prog=name, description="Runs benchmarks, and prints a table for each program.")
    parser.add_argument("--filter", default=".", metavar="REGEX",
                        help="run the names that this matches, and their serial rows; --filter=-REGEX excludes")  # fmt: skip
    parser.add_argument("--output", type=Path, default=output, metavar="DIR", help="default: results/bench")
    parser.add_argument("--repetitions", type=int, default=REPETITIONS, action=_ExactRepetitions, metavar="N",
                        help=f"repetitions of each benchmark (default: {REPETITIONS}, and more for up to {MOST_ROWS} rows); for parts, its launches")  # fmt: skip
    parser.set_defaults(exact_repetitions=False)
    parser.add_argument("--time-limit", type=float, metavar="SECONDS",
                        help=f"stop repeating after this time; needs a filter of at most {MOST_ROWS} rows (default: {TIME_LIMIT_SECONDS:g})")  # fmt: skip
    parser.add_argument("--min-time", type=float, metavar="SECONDS",
                        help=f"least time of a repetition (default: {_MIN_SECONDS}, and {_MIN_SECONDS_OF_FIVE_MODES} for five-modes)")  # fmt: skip
    parser.add_argument("--list", action="store_true", help="only print the names, and their programs on standard error")
    return parser


def parse_arguments() -> argparse.Namespace:
    parser = measuring_parser("benchmarks.run_all", ROOT / "results" / "bench")
    parser.add_argument("--build", type=Path, default=ROOT / "build", metavar="DIR", help="default: build")
    parser.add_argument("--draw", type=Path, metavar="PATH",
                        help="measure nothing, and draw the parts.json or training_round.json in this folder or .tar.xz")  # fmt: skip
    parser.add_argument("--compare", type=Path, nargs=2, metavar="PATH",
                        help="measure nothing, and say how many speedups of one such run repeat in another")  # fmt: skip
    parser.add_argument("--make", metavar="PROGRAM", help="first build what the filter needs, as `make bench` does")
    return parser.parse_args()


def select(everything: list[Benchmark], pattern: str) -> list[Benchmark]:
    """Raises BenchmarkError, which suggests the nearest names, where nothing matches."""
    try:
        chosen = matching(everything, pattern)
    except re.error as error:
        raise BenchmarkError(f"--filter '{pattern}' is no regular expression: {error}") from error
    if not chosen:
        names = "\n  ".join(nearest_names(everything, pattern))
        raise BenchmarkError(f"--filter '{pattern}' matches none of the benchmarks. The nearest names are:\n  {names}")
    return chosen


def run_program(
    benchmarks: list[Benchmark], repetitions: int, min_time_seconds: float, quiet: bool = False
) -> tuple[dict[str, Any], list[str]]:
    """The program's document and what failed in it."""
    document: dict[str, Any] = {"context": {}, "benchmarks": []}
    failures = []
    timed = time_in_turns(benchmarks, repetitions, min_time_seconds, _TIMEOUT_SECONDS, quiet)
    parts = list(timed.values())
    # These include the rows that failed in their turns, whose own launch tells why.
    for launch in launches([b for b in benchmarks if b not in timed]):
        try:
            parts.append(redacted(run_launch(launch, repeated(launch, repetitions, min_time_seconds), _TIMEOUT_SECONDS)))
        except BenchmarkError as error:
            failures.append(str(error))
    for part in parts:
        document["context"] = document["context"] or part["context"]
        results = in_order(filter(is_measurement, part["benchmarks"]))
        document["benchmarks"] += results
        failures += [
            f"{short_name(result['name'])}: {result.get('error_message')}"
            for result in fastest(results)
            if result.get("error_occurred") and not was_not_run(result)
        ]
    places = {short_name(b.name): place for place, b in enumerate(benchmarks)}
    document["benchmarks"].sort(key=lambda result: places[short_name(result["name"])])
    return document, failures


def _tell(text: str) -> None:
    print(textwrap.fill(f"bench: {text}", line_width(COLUMNS), subsequent_indent="  ", break_long_words=False, break_on_hyphens=False))


def report(programs: dict[str, list[dict[str, Any]]], shares: Shares, load: Load, folder: Path) -> None:
    """Tables and the figure of the programs' results, and what speaks against them."""
    # Takes a second to load, which --list and other scripts that choose benchmarks do not need.
    from benchmarks.limits.share_figure import benchmark_figure

    for results in programs.values():
        print(f"\n{render(results)}")
    figure = folder / "benchmarks.svg"
    write_whole(figure, benchmark_figure(programs))
    print()
    _tell(load.text())
    if shares.why_not and (ROOT / "Makefile").is_file():  # An installed package cannot measure the limits.
        _tell(f"no share of the limit: {shares.why_not}")
    if shares.doubt:
        _tell(f"shares of the limit may be too large: {shares.doubt}")
    if shares.above:
        _tell(f"faster than the limit, which is wrong then: {', '.join(shares.above)}")
    _tell(f"JSON and {figure.name} in {folder}")


def _stored_speedups(samples: Path, picture: str = "") -> tuple[Matrix, str, int]:
    """The speedups in a folder or an archive, where they were measured, and on how many cores. Raises BenchmarkError."""
    from benchmarks.matrix_figure import origin_of, speedups
    from prl.report.records.archive import unpacked

    if samples.suffix == ".json":
        raise BenchmarkError(f"{samples} is no folder or archive: give the one that holds training_round.json")
    try:
        with unpacked(samples) as files:
            document = json.loads((files / "training_round.json").read_text(encoding="utf-8"))
        cores = int(document["context"]["usable_cores"])
        return speedups(document["benchmarks"], picture, cores), origin_of(document), cores
    except (OSError, ValueError, KeyError, TypeError) as error:
        raise BenchmarkError(f"{samples} has no readable training_round.json: {error}") from error


def stored_pictures(samples: Path) -> dict[str, bytes]:
    """The pictures for which a folder or an archive has rounds, by the names of their files. Raises BenchmarkError."""
    from benchmarks.matrix_figure import five_modes_figure, matrix_figure

    pictures = {}
    for picture, draw in (("five-modes", five_modes_figure), ("variants", matrix_figure)):
        matrix, origin, _ = _stored_speedups(samples, picture)
        if matrix:
            pictures[_FILE_OF_PICTURE[picture]] = draw(matrix, origin)
    return pictures


def _write_pictures(pictures: dict[str, bytes], folder: Path) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    for file, picture in pictures.items():
        check_own(folder / file)
        write_whole(folder / file, picture)
        _tell(f"speedup by algorithm and mode in {folder / file}")


def _check_page_of_parts(folder: Path) -> None:
    from benchmarks.parts.files import PAGE

    figures = list(folder.glob("figures/parts-*.svg"))
    for figure in figures:
        check_own(figure)
    check_own(folder / PAGE, folder / "parts.json", *figures)


def _draw(samples: Path, folder: Path) -> None:
    """Draws the page of the parts and the pictures of rounds, where the samples have them. Raises BenchmarkError."""
    from benchmarks.parts import files as parts
    from prl.report.records.archive import unpacked

    try:
        with unpacked(samples) as files:
            has_rounds = (files / "training_round.json").exists()
            if (files / parts.SAMPLES).exists():
                _check_page_of_parts(folder)
                parts.write_page(json.loads((files / parts.SAMPLES).read_text(encoding="utf-8")), folder)
                if not has_rounds:
                    return
    except ForeignFileError:
        raise
    except (ValueError, KeyError, TypeError) as error:
        raise BenchmarkError(f"{samples} has no readable {parts.SAMPLES} or training_round.json: {error}") from error
    pictures = stored_pictures(samples)
    if not pictures:
        raise BenchmarkError(_NO_ROUNDS.format(samples))
    _write_pictures(pictures, folder)


def main() -> int:
    arguments = parse_arguments()
    if arguments.draw:
        _draw(arguments.draw, arguments.output)
        return 0
    if arguments.compare:
        from benchmarks.repeatability import comparison

        (first, _, cores), (second, _, _) = map(_stored_speedups, arguments.compare)
        print(comparison(first, second, cores))
        return 0
    folder = arguments.build / "benchmarks"
    everything = build_rows(arguments.filter, folder, arguments.make) if arguments.make else find_benchmarks(folder)
    return run_selection(everything, arguments)


def run_selection(everything: list[Benchmark], arguments: argparse.Namespace) -> int:
    """Lists or measures the rows of the filter, and returns the exit status. Raises BenchmarkError."""
    chosen = select(everything, arguments.filter)
    if arguments.list:
        for program, rows in groupby(chosen, key=lambda b: b.program):
            # Scripts read one name a line from standard output.
            print(f"# {program}", file=sys.stderr, flush=True)
            print("\n".join(short_name(b.name) for b in rows), flush=True)
        return 0
    if arguments.filter == ".":
        chosen = [b for b in chosen if not _BY_FILTER.search(b.name)]
    chosen = with_serial_rows(chosen, everything)
    if arguments.min_time is None:
        arguments.min_time = _MIN_SECONDS_OF_FILTER.get(arguments.filter, _MIN_SECONDS)
    if arguments.repetitions < 1 or not arguments.min_time > 0:
        raise BenchmarkError("give --repetitions of 1 or more and a --min-time above 0")
    time_limit = TIME_LIMIT_SECONDS if arguments.time_limit is None else arguments.time_limit
    if not time_limit > 0:
        raise BenchmarkError("give a --time-limit above 0")
    narrows = len(chosen) <= MOST_ROWS and not arguments.exact_repetitions
    if arguments.time_limit is not None and not narrows:
        raise BenchmarkError(f"--time-limit needs a filter of at most {MOST_ROWS} rows, and no --repetitions")
    arguments.output.mkdir(parents=True, exist_ok=True)
    figures = ("benchmarks.svg", *_FILE_OF_PICTURE.values())
    written = {*figures, *(f"{b.program.name}.json" for b in chosen)}
    for name in ("parts.json", "limits.json") if arguments.filter == PARTS else sorted(written):
        check_own(arguments.output / name)
    if is_own(arguments.output / SUMMARY):
        (arguments.output / SUMMARY).unlink()
    if arguments.filter == PARTS:
        from benchmarks.parts.files import measure

        _check_page_of_parts(arguments.output)
        return measure(chosen, arguments)
    for figure in figures:
        (arguments.output / figure).unlink(missing_ok=True)
    documents = []
    shares, watch = Shares(arguments.build), LoadWatch()
    programs: dict[str, list[dict[str, Any]]] = {}
    failures: list[str] = []
    groups = [(program, list(group)) for program, group in groupby(chosen, key=lambda b: b.program)]
    duration = f", repeated for up to {time_limit:g} s" if narrows else ""
    for index, (program, group) in enumerate(groups, 1):
        print(f"bench: [{index}/{len(groups)}] {program.name}: {len(group)} benchmarks{duration}", flush=True)
        file = arguments.output / f"{program.name}.json"
        file.unlink(missing_ok=True)  # an earlier build's would stay where every launch fails
        launch = partial(run_program, group, arguments.repetitions, arguments.min_time, quiet=narrows)
        program_watch = LoadWatch()
        document, failed = launch_until_narrow(launch, partial(write_json, file), time_limit) if narrows else launch()
        failures += failed
        if document["benchmarks"]:
            load = program_watch.load()
            document.setdefault("context", {}).update(other_load=load.others, steal=load.steal)
            shares.add_to(document["benchmarks"])
            write_json(file, document)
            documents.append(document)
            programs[program.name] = summarise(document["benchmarks"])
    has_measured = write_summary(arguments.output, documents)
    if programs:
        report(programs, shares, watch.load(), arguments.output)
    for summary in programs.values():
        if narrows and (note := width_note(summary)):
            _tell(f"{note} To measure for longer, run:")
            print(longer_command(arguments.filter, time_limit))
    speedups = [row for summary in programs.values() for row in summary if "estimate" in row]
    if any(row["launches"] == 1 and row["estimate"].n > 1 for row in speedups):
        _tell("an interval from only one launch may be too narrow, because speed also varies between launches")
    if "training_round" in programs and has_measured:
        _write_pictures(stored_pictures(arguments.output), arguments.output)
    # On a small terminal, the notes have scrolled the first table away.
    if narrows:
        for row in speedups:
            _tell(speedup_sentence(row))
    for failure in failures:
        print(f"bench: failed: {failure}", file=sys.stderr)
    if not has_measured and not failures:
        _tell("nothing was measured, because no row of this filter can run here")
    return 1 if failures else 0


if __name__ == "__main__":
    end_with("bench", main, (BenchmarkError,), "what was finished is written")
