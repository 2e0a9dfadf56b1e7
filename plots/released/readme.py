"""Fills in a README that has generated sentences as well as generated tables."""

from __future__ import annotations

from pathlib import Path

from plots import readme
from plots.pages.headline import answered_tables
from plots.pages.parts import names_of_parts, with_parts
from plots.released.pages.answers import answers, tally_text
from plots.render.blocks import Bullets, Paragraph

GRID_FIGURE = readme.ROOT / "docs/stopwatch.svg"
LONG_GRID = readme.REFERENCE.with_name("grid")


def with_tables(text: str, records: Path) -> str:
    """Fills in the generated parts. Raises ValueError if the text has none, an unknown one, or one without an end."""
    names = names_of_parts("README.md", text)
    if not names:
        raise ValueError("README.md has no comment such as <!-- table: speedup -->")
    material = readme.gather(records)
    tables = answered_tables(material)
    parts = readme.document_parts(material) | readme.front_page_parts()
    parts["text: tally"] = readme.part_text(Paragraph(tally_text(material)))
    parts["text: answers"] = readme.part_text(Bullets(answers(material, tables)))
    for hook in material.hooks("readme_tables"):
        parts |= {f"table: {name}": readme.part_text(table) for name, table in hook(material.records).items()}
    for answered in tables:
        parts[f"table: {answered.table.id}"] = readme.part_text(Paragraph(answered.answer), answered.table)
    if "text: advice" in names:
        parts |= readme.sample_parts()
    studies = f"]({readme.REFERENCE.relative_to(readme.ROOT)}/studies/"
    return with_parts("README.md", text, {name: part.replace("](studies/", studies) for name, part in parts.items()})
