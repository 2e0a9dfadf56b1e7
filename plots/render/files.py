"""A page as the files of a report's folder."""

from __future__ import annotations

import json
import re
from collections import Counter
from dataclasses import replace
from pathlib import Path
from typing import Any

from prl.study.running.freshness import write_whole
from prl.report.figures.drawing import SvgWithPdf
from plots.render.blocks import Block, Figure, Paragraph, Table, all_blocks
from plots.render.data import table_csv
from plots.render.footnote import ROUGH_NOTE, with_rough_marks
from plots.render.html import render_html
from prl.report.render.latex import render_latex
from plots.render.markdown import FIGURE_FOLDER, render_markdown
from prl.own_files import check_own, is_own

Files = dict[str, str | bytes]


def page_files(page: str, title: str, blocks: list[Block]) -> Files:
    root = "../" * page.count("/")
    return {f"{page}.md": render_markdown(blocks, root), f"{page}.html": render_html(title, blocks, root)}


def footnoted_page_files(page: str, title: str, blocks: list[Block]) -> Files:
    """The files of a page on which most intervals are rough, so that one footnote says it for all."""
    text = render_markdown(blocks)
    if with_rough_marks(text) != text:
        blocks = [*blocks, Paragraph(ROUGH_NOTE)]
    return {name: with_rough_marks(str(content)) for name, content in page_files(page, title, blocks).items()}


def figure_and_table_files(page: str, blocks: list[Block], latex: bool, warning: str = "") -> Files:
    """A LaTeX table is read without its page, so its caption repeats the page's `warning`."""
    files: Files = {}
    folder = Path(page).name
    seen = Counter[str]()
    for block in all_blocks(blocks):
        if isinstance(block, Figure):
            files[f"{FIGURE_FOLDER}/{block.name}.svg"] = block.svg
            if isinstance(block.svg, SvgWithPdf):
                files[f"{FIGURE_FOLDER}/{block.name}.pdf"] = block.svg.pdf
        elif isinstance(block, Table):
            name = re.sub(r"[^\w.]", "_", block.id)
            seen[name] += 1
            if seen[name] > 1:
                name += f"-{seen[name]}"
            files[f"tables/{folder}/{name}.csv"] = table_csv(block)
            if latex:
                added = f"{block.explanation} {warning}".strip()
                table = replace(block, title=f"{block.title}. {added}") if added else block
                label = re.sub(r"[^\w.:-]", "_", ":".join(filter(None, (folder, name, block.workload))))
                files[f"tables/{folder}/{name}.tex"] = render_latex(table, label)
    return files


def json_file(name: str, document: dict[str, Any]) -> Files:
    return {f"{name}.json": json.dumps(document, indent=1, sort_keys=True) + "\n"}


def write_files(output: Path, files: Files) -> None:
    """Raises ValueError, and writes nothing, if a name belongs to a user's file or leads out of the folder."""
    pages = list(filter(is_own, [*output.glob("*.html"), *output.glob("studies/*.html")]))
    earlier_report = pages[0] if pages else output / "estimates.json"
    for name, content in files.items():
        path = output / name
        if ".." in Path(name).parts:
            raise ValueError(f"{name} is no name for a file of the report")
        if not path.is_file() or path.read_bytes() == (content.encode() if isinstance(content, str) else content):
            continue
        companions = []
        if path.suffix in (".md", ".csv"):
            companion = path.with_suffix(".html") if pages and path.suffix == ".md" else earlier_report
            companions = [companion, output / "records/plan.tar.xz"]  # Git has no HTML of a stored report.
        check_own(path, *companions, note=". The records of the runs are kept.")
    for name, content in files.items():
        (output / name).parent.mkdir(parents=True, exist_ok=True)
        write_whole(output / name, content)
