"""Writes the first page's tables of the reference run into README.md, between the comments that name them."""

from __future__ import annotations

import argparse
import re
import sys
from pathlib import Path

from experiments.running.freshness import write_whole
from plots.material import gather
from plots.pages.headline import answered_tables
from plots.render.markdown import render_markdown
from plots.what_pays import fastest_table

ROOT = Path(__file__).resolve().parent.parent
REFERENCE = ROOT / "results" / "reference" / "amd-epyc-avx2-2-cores"


def with_tables(text: str, records: Path) -> str:
    material = gather(records)
    answered = [(one.table, f"{one.answer}\n\n") for one in answered_tables(material)]
    for table, answer in [(fastest_table(material.records), ""), *answered]:
        place = re.search(rf"<!-- table: {table.id} -->\n(.*?)<!-- end -->", text, re.DOTALL)
        if place is None:
            raise ValueError(f"README.md lacks <!-- table: {table.id} --> and its <!-- end -->")
        body = answer + render_markdown([table]).replace(f" <!-- {table.id} -->", "", 1)
        body = body.replace("](studies/", f"]({REFERENCE.relative_to(ROOT)}/studies/")
        text = f"{text[: place.start(1)]}\n{body}\n{text[place.end(1) :]}"
    return text


def main(arguments: list[str] | None = None) -> int:
    parser = argparse.ArgumentParser(prog="plots.readme", description=__doc__)
    parser.add_argument("--records", type=Path, default=REFERENCE / "records", help="default: the reference run's")
    records, readme = parser.parse_args(arguments).records, ROOT / "README.md"
    try:
        write_whole(readme, with_tables(readme.read_text(encoding="utf-8"), records))
    except (ValueError, OSError) as error:
        print(f"plots.readme: {error}", file=sys.stderr)
        return 2
    return 0


if __name__ == "__main__":
    sys.exit(main())
