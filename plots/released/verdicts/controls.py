"""The table of gains over a control, together with its explanation."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from plots.render.blocks import Block, Paragraph
from plots.verdicts.controls import control_table
from plots.verdicts.rules import Rules


def control_blocks(rules: Rules, comparison: str, entries: Iterable[Mapping[str, str]], control: str) -> list[Block]:
    explanation = Paragraph("The gain is the control's steps per worker divided by the mode's.")
    return [control_table(rules, comparison, entries, control), explanation]
