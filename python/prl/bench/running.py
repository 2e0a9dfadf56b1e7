"""Runs the benchmarks that a filter selects, one program at a time, and prints a table of each.

It writes Google Benchmark's document of each program, with every repetition, and a figure and summary.json of all.
"""

from __future__ import annotations

import argparse
import re
import sys
from collections.abc import Mapping, Sequence
from functools import partial
from itertools import groupby
from pathlib import Path

from prl.bench import narrowing
from prl.bench.filters import LARGE, select
from prl.bench.limits.shares import Shares
from prl.bench.options import REPETITIONS, complete
from prl.bench.parts.rows import FILTER as PARTS
from prl.bench.passes import Launched, in_passes, launch_rows
from prl.bench.programs import Benchmark
from prl.bench.results import Result, busy_programs, short_name
from prl.bench.speedup import status_of_load, summarise, with_serial_rows
from prl.bench.summary_file import SUMMARY, write_summary
from prl.bench.table import benchmark_table, fitted, not_run
from prl.measuring.load_guard import busiest
from prl.own_files import check_own, is_own
from prl.report.figures import Figure
from prl.report.pages import screen_text, table_text
from prl.report.render.terminal import WIDTH
from prl.study.running.freshness import write_json
from prl.suite import SUITE
from prl.line_width import line_width

# Hundreds of rows, and those that start interpreters for one figure, run only where a filter asks for them.
_BY_FILTER = re.compile(
    r"^(?!ppo/)[^/]+/round/|^gpu/|^ppo/round/gpu|/update/(lstm|masks)|/dict/|gym:(Taxi|CartPole)|/vector:|/module"
    rf"|/round/.*{LARGE}|/step_cost/|^plain_ppo/|/floats:|^simulator/collect/"
)
_FIGURES = ("benchmarks.svg", "speedups.svg", "variants.svg")


def _by_program(rows: Sequence[Benchmark]) -> dict[Path, list[Benchmark]]:
    return {program: list(group) for program, group in groupby(rows, key=lambda row: row.program)}


def _print_names(rows: Sequence[Benchmark]) -> None:
    for program, group in _by_program(rows).items():
        # Scripts read one name a line from standard output.
        print(f"# {program}", file=sys.stderr, flush=True)
        print("\n".join(short_name(row.name) for row in group), flush=True)


def _measure_program(rows: Sequence[Benchmark], arguments: argparse.Namespace, shares: Shares) -> Launched:
    file = arguments.output / f"{rows[0].program.name}.json"
    file.unlink(missing_ok=True)  # an earlier build's would stay where every launch fails
    needs_pass = narrowing.until_narrow(arguments.time_limit) if arguments.time_limit else None
    repetitions = arguments.repetitions or REPETITIONS
    launcher = partial(launch_rows, rows, repetitions, arguments.min_time, quiet=bool(needs_pass))
    for launched in in_passes([launcher], shares, needs_pass=needs_pass):
        if launched.results:
            write_json(file, launched.document)
    return launched


def _draw(programs: Mapping[str, Launched], summaries: Mapping[str, list[Result]], folder: Path) -> list[Path]:
    from prl.bench.limits.share_figure import benchmark_figure
    from prl.bench.pictures import round_figures, write_figure

    figures = [Figure("benchmarks", partial(benchmark_figure, summaries))]
    if "training_round" in summaries:
        figures += round_figures(programs["training_round"].document)
    is_disturbed = any(map(busy_programs, summaries.values()))
    return [write_figure(figure, folder, is_disturbed) for figure in figures]


def _measure(chosen: Sequence[Benchmark], arguments: argparse.Namespace) -> list[Launched]:
    """Measures and shows the rows, and returns the launches of each program."""
    folder = arguments.output
    groups = _by_program(chosen)
    for name in (*_FIGURES, *(f"{program.name}.json" for program in groups)):
        check_own(folder / name)
    for name in _FIGURES:
        (folder / name).unlink(missing_ok=True)
    shares = Shares(arguments.build)
    duration = f", repeated for up to {arguments.time_limit:g} s" if arguments.time_limit else ""
    programs = {}
    for index, (program, rows) in enumerate(groups.items(), 1):
        print(f"bench: [{index}/{len(groups)}] {program.name}: {len(rows)} benchmarks{duration}", flush=True)
        programs[program.name] = _measure_program(rows, arguments, shares)

    summaries = {name: summarise(launched.results) for name, launched in programs.items() if launched.results}
    everything = [row for summary in summaries.values() for row in summary]
    failures = [failure for launched in programs.values() for failure in launched.failures]
    has_measured = write_summary(folder, [programs[name].document for name in summaries])
    width = line_width(WIDTH)
    for name, summary in summaries.items():
        for part in fitted(benchmark_table(name, summary), width):
            print(f"\n{table_text(part, width)}")
    notes = {
        "not_run": not_run(everything),
        "failures": failures,
        "busy": busiest(busy_programs(everything)),
        "shares": shares,
        "can_measure_limits": (SUITE / "Makefile").is_file(),
        "folder": folder,
        "figures": _draw(programs, summaries, folder) if has_measured else [],
        "speedups": {short_name(row["name"]): row["estimate"] for row in everything if "estimate" in row},
        "has_single_launch": any(row["launches"] == 1 < row["estimate"].n for row in everything if "estimate" in row),
        "longer_command": arguments.time_limit and narrowing.longer_command(arguments.filter, arguments.time_limit),
        "wide_rows": narrowing.wide_rows(everything),
        "half_width": narrowing.HALF_WIDTH,
    }
    print("\n" + screen_text("bench/notes", notes, width))
    return list(programs.values())


def run_selection(everything: Sequence[Benchmark], arguments: argparse.Namespace) -> int:
    """Lists or measures the rows of the filter, and returns the exit status. Raises BenchmarkError."""
    chosen = select(everything, arguments.filter)
    if arguments.list:
        _print_names(chosen)
        return 0
    if arguments.filter == ".":
        chosen = [row for row in chosen if not _BY_FILTER.search(row.name)]
    chosen = with_serial_rows(chosen, everything)
    complete(arguments, len(chosen))
    arguments.output.mkdir(parents=True, exist_ok=True)
    if is_own(arguments.output / SUMMARY):
        (arguments.output / SUMMARY).unlink()
    if arguments.filter == PARTS:
        from prl.bench.parts.files import measure_parts  # it loads Gymnasium and Matplotlib

        programs = [measure_parts(chosen, arguments)]
    else:
        programs = _measure(chosen, arguments)
    failures = [failure for launched in programs for failure in launched.failures]
    for failure in failures:
        print(f"bench: failed: {failure}", file=sys.stderr)
    return status_of_load([result for launched in programs for result in launched.results]) or int(bool(failures))
