"""Writes the stored figures into README.md and the manual, between the comments that name them.

A part begins with <!-- KIND: NAME --> and ends with <!-- end -->. The kind `table` is a table of the report's first
page, `short` is the same with fewer columns, and `text` is made of sentences. A study's module adds tables by
defining `readme_tables(records)`. The manual's tables are made in plots/pages/manual.py.
"""

from __future__ import annotations

import argparse
import re
import sys
from collections.abc import Mapping
from pathlib import Path

from experiments import freeze
from experiments.running.freshness import read_json, write_whole
from plots.pages import manual
from plots.pages.answers import answers
from plots.pages.headline import answered_tables
from plots.render.blocks import Block, Bullets, Paragraph
from plots.render.markdown import render_markdown
from plots.verdicts.material import Material, gather
from prl.advice import answer

ROOT = Path(__file__).resolve().parent.parent
REFERENCE = freeze.REFERENCE
BENCH_SAMPLES = REFERENCE.with_name(f"bench-{REFERENCE.name}")
COMPARE_SAMPLES = REFERENCE.with_name(f"compare-{REFERENCE.name}")
_ADVICE = BENCH_SAMPLES / "advice-example.json"
_PART = re.compile(r"<!-- (\w+: \w+) -->\n(?:(?!<!--).)*(<!-- end -->)?", re.DOTALL)
_ONLY_IN_THE_REPORT = ("steps/s,", "ms,", "final return,", "verdict", "reason")


def _markdown(*blocks: Block) -> str:
    text = re.sub(r" <!-- \w+ -->", "", render_markdown(blocks))
    return text.replace("](studies/", f"]({REFERENCE.relative_to(ROOT)}/studies/")


def _advice() -> str:
    """A recorded answer up to its recommendation, unwrapped, so that the terminal's width does not matter."""
    sections = answer.sections(read_json(_ADVICE, "advice"))
    # Any doubts about the measurement come before the bottleneck, and the recommendation follows it.
    del sections[[sentence.startswith("Bottleneck") for sentence, _ in sections].index(True) + 2 :]
    return "```text\n" + "\n\n".join("\n  ".join([sentence, *lines]) for sentence, lines in sections) + "\n```\n"


def _parts(material: Material) -> dict[str, str]:
    tables = answered_tables(material)
    parts = {"text: answers": _markdown(Bullets(answers(material, tables)))}
    for hook in material.hooks("readme_tables"):
        parts |= {f"table: {name}": _markdown(table) for name, table in hook(material.records).items()}
    for one in tables:
        parts[f"table: {one.table.id}"] = _markdown(Paragraph(one.answer), one.table)
        parts[f"short: {one.table.id}"] = _markdown(Paragraph(one.answer), one.table.without(*_ONLY_IN_THE_REPORT))
    return parts


def _names_of_parts(page: str, text: str) -> list[str]:
    if not (places := _PART.findall(text)):
        raise ValueError(f"{page} has no comment such as <!-- table: speedup -->")
    if endless := [name for name, end in places if not end]:
        raise ValueError(f"{page} lacks the <!-- end --> of <!-- {endless[0]} -->")
    return [name for name, _ in places]


def _filled(page: str, text: str, parts: Mapping[str, str]) -> str:
    if unknown := [name for name in _names_of_parts(page, text) if name not in parts]:
        raise ValueError(f"{page} asks for '{unknown[0]}', which is not one of {', '.join(parts)}")
    return _PART.sub(lambda place: f"<!-- {place[1]} -->\n\n{parts[place[1]]}\n{place[2]}", text)


def with_tables(text: str, records: Path) -> str:
    """Raises ValueError if the text has no part, an unknown one, or one without an end."""
    names = _names_of_parts("README.md", text)
    parts = _parts(gather(records))
    if "text: advice" in names:
        parts["text: advice"] = _advice()
    return _filled("README.md", text, parts)


def manual_pages() -> dict[Path, str]:
    """The pages that have measured tables, as the stored samples give them. Raises ValueError."""
    parts = {
        "table: libraries": _markdown(*manual.libraries(COMPARE_SAMPLES)),
        "table: overheads": _markdown(*manual.overheads(BENCH_SAMPLES)),
    }
    pages = ("docs/other-libraries.md", "docs/speed-limits.md")
    return {ROOT / page: _filled(page, (ROOT / page).read_text(encoding="utf-8"), parts) for page in pages}


def main(arguments: list[str] | None = None) -> int:
    parser = argparse.ArgumentParser(prog="plots.readme", description=__doc__)
    parser.add_argument("--records", type=Path, default=REFERENCE / "records", help="default: the reference run's")
    parser.add_argument("--manual-only", action="store_true", help="leave README.md as it is")
    options = parser.parse_args(arguments)
    readme = ROOT / "README.md"
    try:
        for page, text in manual_pages().items():
            write_whole(page, text)
        if not options.manual_only:
            write_whole(readme, with_tables(readme.read_text(encoding="utf-8"), options.records))
    except (ValueError, OSError) as error:
        print(f"plots.readme: {error}", file=sys.stderr)
        return 2
    return 0


if __name__ == "__main__":
    sys.exit(main())
