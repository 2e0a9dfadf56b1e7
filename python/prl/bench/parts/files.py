"""Measures the parts into a folder, and draws the page from such a folder."""

from __future__ import annotations

import argparse
import shutil
from collections.abc import Sequence
from pathlib import Path

from prl.bench.limits.document import FILE as LIMITS_FILE
from prl.bench.limits.document import machine_of
from prl.bench.limits.shares import Shares
from prl.bench.parts import measuring, rows
from prl.bench.parts.samples import Samples
from prl.bench.passes import Launched
from prl.bench.programs import Benchmark, rows_of_programs
from prl.bench.results import Document, busy_programs, short_name
from prl.bench.summary_file import write_summary
from prl.measuring.load_guard import DISTURBED_WARNING
from prl.output_file import replace_file
from prl.own_files import check_own
from prl.redaction import redacted
from prl.report.pages import Files, page_files, screen_text
from prl.study.running.freshness import write_json

SAMPLES = "parts.json"
PAGE = "benchmark-results.md"
_TEMPLATE = "bench/parts"


def files_of_page(document: Document) -> Files:
    """The page as Markdown, and its figures."""
    warning = DISTURBED_WARNING if busy_programs(document["benchmarks"]) else ""
    files = page_files(PAGE.removesuffix(".md"), _TEMPLATE, {"samples": Samples(document)}, warning=warning)
    return {name: content for name, content in files.items() if name.endswith((".md", ".svg"))}


def _check_page(folder: Path) -> None:
    figures = list(folder.glob("figures/parts-*.svg"))
    for figure in figures:
        check_own(figure)
    check_own(folder / PAGE, folder / SAMPLES, *figures)


def write_page(document: Document, folder: Path) -> Path:
    _check_page(folder)
    files = files_of_page(document)
    (folder / "figures").mkdir(parents=True, exist_ok=True)
    for name, content in files.items():
        replace_file(folder / name, content)
    return folder / PAGE


def _peak_rows(build: Path) -> list[Benchmark]:
    program = build / "benchmarks/limits/multiply_add"
    return [row for row in rows_of_programs([program] if program.exists() else []) if short_name(row.name) == rows.PEAK]


def measure_parts(chosen: Sequence[Benchmark], arguments: argparse.Namespace) -> Launched:
    """Runs the passes, prints the answers, and returns the launches. Every finished pass is kept."""
    folder = arguments.output
    check_own(folder / SAMPLES)
    check_own(folder / LIMITS_FILE.name)
    _check_page(folder)
    timed = [*chosen, *_peak_rows(arguments.build)]
    shares = Shares(arguments.build)
    cpu = machine_of(arguments.build)["cpu"]
    passes = arguments.repetitions
    print(f"bench: {passes or f'up to {measuring.PASSES}'} passes over {len(timed)} benchmarks", flush=True)
    for number, launched in enumerate(measuring.passes_over(timed, passes, arguments.min_time, shares), 1):
        launched.context["cpu"] = cpu
        document = redacted(launched.document)
        write_json(folder / SAMPLES, document)
        print(f"bench: pass {number} is done", flush=True)
    if write_summary(folder, [document]):
        if not shares.why_not:
            shutil.copy(LIMITS_FILE, folder)
        print("\n" + screen_text(_TEMPLATE, {"samples": Samples(document)}))
        print(f"\nbench: the page with its figures is {write_page(document, folder)}")
    return launched
