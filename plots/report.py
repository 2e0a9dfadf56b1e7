"""The report of a profile, rebuilt from its records alone: its pages, figures, tables and verdicts. `make plots` calls it.

    python -m plots.report --profile smoke|default|full
    python -m plots.report --records DIR --output DIR

The same records give the same bytes. Exit status: 0; 2 for missing, torn or foreign records.
"""

from __future__ import annotations

import argparse
import json
import re
import sys
import textwrap
from collections import Counter
from collections.abc import Iterable, Iterator
from dataclasses import replace
from pathlib import Path

from experiments.running.freshness import write_json, write_whole
from plots.amendments import amendments_of
from plots.comparing.export import estimates_document
from plots.material import Material, gather
from plots.pages.headline import answered_tables
from plots.pages.overview import TITLE, claim_tables, overview_blocks
from plots.pages.released import *  # noqa: F403
from plots.pages.run import run_page
from plots.pages.stale import stale_blocks, stale_text
from plots.pages.study import commands_table, study_page
from plots.render.blocks import Block, Details, Figure, Paragraph, Table
from plots.render.data import render_csv
from plots.render.html import render_html
from plots.render.markdown import FIGURE_FOLDER, render_markdown
from plots.render.terminal import render_table
from plots.verdict_data import verdict_data
from prl.records import void_timings

ROOT = Path(__file__).resolve().parent.parent
# These tables are wider than a terminal, so each group of their columns is printed as a table of its own.
_HALVES = {
    "speedup": (("steps/s",), ("speedup", "verdict")),
    "convergence": (("steps to", "seeds"), ("final", "verdict")),
    "communication": (("ms,",), ("% of", "verdict")),
    "reinforce": (("return", "verdict"), ("minutes", "speedup")),
}


def _for_terminal(table: Table) -> list[Table]:
    if table.id not in _HALVES:
        return [table]
    left, right = _HALVES[table.id]
    return [table.without(*right), replace(table.without(*left), title=f"{table.title}, continued")]


def terminal_text(material: Material, with_claims: bool = True) -> str:
    claims = claim_tables(material, None) if with_claims else []
    tables = [part for one in answered_tables(material) for part in _for_terminal(one.table)]
    return "\n\n".join(map(render_table, [*claims, *tables]))


def _all_blocks(blocks: Iterable[Block]) -> Iterator[Block]:
    for block in blocks:
        yield from _all_blocks(block.blocks) if isinstance(block, Details) else [block]


def _files(page: str, title: str, blocks: list[Block]) -> dict[str, str | bytes]:
    """A page in both formats, with its figures and its tables as CSV."""
    root, seen = "../" * page.count("/"), Counter[str]()
    files: dict[str, str | bytes] = {
        f"{page}.md": render_markdown(blocks, root),
        f"{page}.html": render_html(title, blocks, root),
    }
    for block in _all_blocks(blocks):
        if isinstance(block, Figure):
            files[f"{FIGURE_FOLDER}/{block.name}.svg"] = block.svg
        elif isinstance(block, Table):
            name = re.sub(r"[^\w.]", "_", block.id)
            seen[name] += 1
            files[f"tables/{Path(page).name}/{name}{f'-{seen[name]}' if seen[name] > 1 else ''}.csv"] = render_csv(block)
    return files


def write_report(records: Path, output: Path, with_claims: bool = True) -> str:
    """Writes the report of the records in `records` into `output`; returns its tables for a terminal."""
    material = gather(records)
    amendments = amendments_of(material)
    void = void_timings(material.records.plan["machine"])
    warning = [Paragraph(f"**{void}**")] if void else []

    def page(name: str, title: str, blocks: list[Block]) -> dict[str, str | bytes]:
        return _files(name, title, [*blocks[:1], *warning, *blocks[1:]])

    files, figures = page("run", TITLE, run_page(material)), {}
    for study in material.studies:
        blocks = study_page(material, amendments, study)
        figures |= {block.name: block for block in blocks if isinstance(block, Figure)}
        files |= page(f"studies/{study.name}", study.title, blocks)
        files[f"tables/{study.name}/commands.csv"] = render_csv(commands_table(material, study))
    overview = overview_blocks(material, amendments, figures)
    files |= page("report", TITLE, [*overview[:2], *stale_blocks(material.records), *overview[2:]])
    for name, content in files.items():
        (output / name).parent.mkdir(parents=True, exist_ok=True)
        write_whole(output / name, content)
    write_json(output / "estimates.json", estimates_document(material.records, material.estimates))
    write_json(output / "verdicts.json", verdict_data(material, amendments))
    stale = textwrap.fill(stale_text(material.records), width=100)
    parts = terminal_text(material, with_claims), void, stale, f"report: {output}/report.html, {output}/report.md"
    return "\n\n".join(filter(None, parts))


def open_claims(records: Path) -> dict[str, list[str]]:
    """By claim with a close verdict, the configurations of which further runs might change it."""
    return {claim.id: sorted(claim.verdict.open_cells) for claim in gather(records).claims if claim.verdict.open_cells}


def main(arguments: list[str] | None = None) -> int:
    parser = argparse.ArgumentParser(prog="plots.report", description=__doc__.splitlines()[0])
    parser.add_argument("--profile", default="default", help="the profile whose records are read (default: default)")
    parser.add_argument("--records", type=Path, help="folder of records (default: results/PROFILE/records)")
    parser.add_argument("--output", type=Path, help="folder of the report (default: results/PROFILE)")
    parser.add_argument("--tables-only", action="store_true", help="print the documents' tables without the claims")
    parser.add_argument("--open-claims", action="store_true", help="only print, as JSON, the configurations behind close verdicts")
    options = parser.parse_args(arguments)
    folder = ROOT / "results" / options.profile
    try:
        if options.open_claims:
            print(json.dumps(open_claims(options.records or folder / "records")))
            return 0
        print(write_report(options.records or folder / "records", options.output or folder, not options.tables_only))
    except ValueError as error:
        print(f"plots.report: {error}", file=sys.stderr)
        return 2
    except OSError as error:
        print(f"plots.report: {error.filename or 'writing'}: {error.strerror or error}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
