"""Measures the parts into a folder, and draws the page from such a folder."""

from __future__ import annotations

import argparse
import shutil
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from plots.render.blocks import Figure
from plots.render.markdown import FIGURE_FOLDER, render_markdown
from plots.render.terminal import blocks_for_terminal

from benchmarks.limits.document import FILE as LIMITS_FILE
from benchmarks.limits.document import machine_of
from benchmarks.limits.shares import Shares
from benchmarks.parts import measuring, rows
from benchmarks.parts.page import page
from benchmarks.parts.samples import Samples
from benchmarks.programs import Benchmark, rows_of_programs
from benchmarks.summary_file import write_summary
from benchmarks.table import short_name, was_not_run
from prl.machine_load import LoadWatch
from prl.redaction import redacted
from prl.study.running.freshness import write_json, write_whole

SAMPLES = "parts.json"
PAGE = "benchmark-results.md"


def page_files(document: Mapping[str, Any]) -> dict[str, bytes]:
    """The page and its figures, by their paths."""
    blocks = page(Samples(document))
    files = {f"{FIGURE_FOLDER}/{block.name}.svg": block.svg for block in blocks if isinstance(block, Figure)}
    return files | {PAGE: render_markdown(blocks).encode()}


def write_page(document: Mapping[str, Any], folder: Path) -> None:
    files = page_files(document)
    (folder / FIGURE_FOLDER).mkdir(parents=True, exist_ok=True)
    for name, content in files.items():
        write_whole(folder / name, content)
    print(f"bench: the page with its figures is {folder / PAGE}")


def _limit_rows(build: Path) -> list[Benchmark]:
    programs = [build / "benchmarks/limits" / name for name in ("multiply_add", "bare_stepping")]
    names = rows.all_names()
    return [row for row in rows_of_programs(list(filter(Path.exists, programs))) if short_name(row.name) in names]


def measure(chosen: Sequence[Benchmark], arguments: argparse.Namespace) -> int:
    """Runs the passes, prints the answers, and returns the exit status. Every finished pass is kept."""
    passes = arguments.repetitions if arguments.exact_repetitions else None
    folder = arguments.output
    timed = [*chosen, *_limit_rows(arguments.build)]
    shares = Shares(arguments.build)
    cpu = machine_of(arguments.build)["cpu"]
    watch = LoadWatch()
    document: dict[str, Any] = {"context": {}, "benchmarks": []}
    failures = []
    print(f"bench: {passes or f'up to {measuring.PASSES}'} passes over {len(timed)} benchmarks", flush=True)
    for number, failed in enumerate(measuring.in_passes(timed, passes, arguments.min_time, document)):
        failures += failed
        shares.add_to(document["benchmarks"])
        load = watch.load()
        document["context"] |= {"cpu": cpu, "other_load": load.others, "steal": load.steal}
        write_json(folder / SAMPLES, redacted(document))
        print(f"bench: pass {number + 1} is done", flush=True)
    if write_summary(folder, [document]):
        if not shares.why_not:
            shutil.copy(LIMITS_FILE, folder)
        print(f"\n{blocks_for_terminal(page(Samples(document)))}\n\nbench: {load.text()}")
        write_page(document, folder)
    for result in document["benchmarks"]:
        if result.get("error_occurred") and not was_not_run(result):
            failures.append(f"{short_name(result['name'])}: {result['error_message']}")
    for failure in dict.fromkeys(failures):
        print(f"bench: failed: {failure}", file=sys.stderr)
    return 1 if failures else 0
