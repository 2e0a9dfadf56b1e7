"""Writes the stored results into README.md and the manual.

It fills the parts between comments (plots/pages/parts.py), refreshes the figures that sentences quote
(plots/pages/quoted_figures.py), and draws the manual's figure of the stopwatch's stored run.
"""

from __future__ import annotations

import argparse
import re
import sys
from pathlib import Path

from plots.pages import front_page, manual, quick
from plots.pages.headline import answered_tables
from plots.pages.parts import with_parts
from plots.pages.quoted_figures import figures_without_estimate, linked_pages, with_current_figures
from plots.pages.standard import whole_runs
from plots.pages.summary_figures import figures_of_parts, figures_of_run
from plots.render.blocks import Block, Paragraph
from plots.render.markdown import render_markdown
from plots.verdicts.amendments import Amendments, amendments_of
from plots.verdicts.material import Material
from plots.verdicts.material import gather as gather
from prl.report.estimates.declared import built_in_studies

from experiments import freeze
from plots import own_function
from prl.advice import answer
from prl.modes import names_table
from prl.study.planning.quick import ALGORITHMS_STUDY, SEEDS_STUDY
from prl.study.running.freshness import read_json, write_whole

ROOT = Path(__file__).resolve().parent.parent
README = ROOT / "README.md"
_FIGURE = ROOT / "docs/stopwatch.svg"
REFERENCE = freeze.REFERENCE
_STOPWATCH = ROOT / "results/reference/stopwatch"
_MANY_WORKERS = ROOT / "results/reference/many_workers"
_ZOO = ROOT / "results/reference/zoo"
BENCH_SAMPLES = REFERENCE.with_name("bench-amd-epyc-avx2-2-cores")
# The folder is named after the machine that measured the libraries last.
COMPARE_SAMPLES = next(REFERENCE.parent.glob("compare-*"), REFERENCE.with_name("compare-MACHINE"))
_ADVICE = BENCH_SAMPLES / "advice-example.json"
_PARTS_PAGE = "docs/benchmark-results.md"


def part_text(*blocks: Block) -> str:
    """Markdown without the tables' ids, since a part cannot hold comments."""
    return re.sub(r" <!-- [\w.]+ -->", "", render_markdown(blocks))


def _advice() -> str:
    """A recorded answer up to its recommendation, unwrapped, so that the terminal's width does not matter."""
    sections = answer.sections(read_json(_ADVICE, "advice"))
    # Any doubts about the measurement come before the bottleneck, and the recommendation follows it.
    del sections[[sentence.startswith("Bottleneck") for sentence, _ in sections].index(True) + 2 :]
    return "```text\n" + "\n\n".join("\n  ".join([sentence, *lines]) for sentence, lines in sections) + "\n```\n"


def sample_parts() -> dict[str, str]:
    return {
        "table: libraries": part_text(*manual.libraries(COMPARE_SAMPLES)),
        "table: overheads": part_text(*manual.overheads(BENCH_SAMPLES)),
        "table: modes": names_table(),
        "text: advice": _advice(),
    }


def document_parts(reference: Material) -> dict[str, str]:
    """The run's tables. The report has more columns, the intervals, and each table's limit."""
    parts = {}
    for answered in answered_tables(reference):
        parts[f"short: {answered.table.id}"] = part_text(front_page.timed_table(answered, reference))
    tables_of_study = own_function(built_in_studies()[ALGORITHMS_STUDY], "readme_tables")
    for name, table in tables_of_study(reference.records).items():
        parts[f"short: {name}"] = part_text(front_page.algorithms_table(table, ROOT / "docs/algorithms.md"))
    return parts


def front_page_parts() -> dict[str, str]:
    headline = front_page.first_training(_STOPWATCH)
    return {
        "text: quick": f"```text\n{front_page.quick_output(quick.REFERENCE)}\n```\n",
        "text: saving": part_text(Paragraph(front_page.study_findings(REFERENCE.with_name(SEEDS_STUDY)))),
        # The README omits the mean, which counts a seed that misses the target with its whole step budget.
        "short: seeds": part_text(front_page.seeds_table(REFERENCE.with_name(SEEDS_STUDY)).without("prl, mean")),
        "short: stopwatch": part_text(whole_runs.table(headline), whole_runs.command(headline)),
        "short: libraries": part_text(front_page.libraries_table(COMPARE_SAMPLES)),
    }


def _filled(page: Path, parts: dict[str, str]) -> str:
    return with_parts(str(page.relative_to(ROOT)), page.read_text(encoding="utf-8"), parts)


def manual_pages() -> dict[Path, str]:
    """The manual's pages, with the parts that come from the samples of benchmarks. Raises ValueError."""
    parts = sample_parts()
    return {page: _filled(page, parts) for page in sorted(ROOT.glob("docs/*.md"))}


def published_files(reference: Material, amendments: Amendments) -> dict[Path, str]:
    """The README, the manual's pages and the stopwatch's figure, as the stored results give them. Raises ValueError."""
    stored = {
        "docs/other-libraries.md": manual.library_speedups(COMPARE_SAMPLES),
        _PARTS_PAGE: figures_of_parts(ROOT / _PARTS_PAGE),
        str(REFERENCE.relative_to(ROOT)): [*reference.estimates, *figures_of_run(reference, amendments)],
        str(_ZOO.relative_to(ROOT)): front_page.quotable_figures(_ZOO),
        str(_MANY_WORKERS.relative_to(ROOT)): gather(_MANY_WORKERS / "records").estimates,
    }
    stopwatch = gather(_STOPWATCH / "records")
    stored[str(_STOPWATCH.relative_to(ROOT))] = stopwatch.estimates
    parts = {**sample_parts(), **document_parts(reference), **front_page_parts()}
    files = {}
    for page in (README, *sorted(ROOT.glob("docs/*.md"))):
        files[page] = with_current_figures(_filled(page, parts), stored)
        if missing := [target for target in linked_pages(files[page]) if not (ROOT / target).exists()]:
            raise ValueError(f"{page.name} links a figure to {missing[0]}, which does not exist")
    if loose := figures_without_estimate(files[README]):
        raise ValueError(f"README.md links these figures to no estimate: {', '.join(loose)}")
    figure = front_page.seeds_figure(stopwatch)
    return files | {_FIGURE: figure.svg.decode()}


def main(arguments: list[str] | None = None) -> int:
    parser = argparse.ArgumentParser(prog="tools.readme", description=__doc__)
    records = REFERENCE / "records"
    parser.add_argument("--records", type=Path, default=records, help="default: the reference run's")
    parser.add_argument("--manual-only", action="store_true", help="write only what comes from benchmarks' samples")
    options = parser.parse_args(arguments)
    try:
        if options.manual_only:
            files = manual_pages()
        else:
            reference = gather(options.records)
            files = published_files(reference, amendments_of(reference))
        for path, text in files.items():
            write_whole(path, text)
    except (ValueError, OSError) as error:
        print(f"tools.readme: {error}", file=sys.stderr)
        return 2
    return 0


if __name__ == "__main__":
    sys.exit(main())
