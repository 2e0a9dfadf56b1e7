"""The table of gains over a control, together with its finding and its explanation."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from plots.render.blocks import Block, Paragraph
from plots.verdicts.controls import GAIN, LOSS, NO_GAIN, control_table
from plots.verdicts.rules import Rules

_SENTENCES = {
    GAIN: "A gain over the control was shown for",
    NO_GAIN: "No gain over the control was shown for",
    LOSS: "The control learned sooner than",
}


def control_blocks(rules: Rules, comparison: str, entries: Iterable[Mapping[str, str]], control: str) -> list[Block]:
    table = control_table(rules, comparison, entries, control)
    findings = []
    for outcome, words in _SENTENCES.items():
        if labels := [str(row.cells[0]) for row in table.rows if row.cells[-1] == outcome]:
            findings.append(f"{words}: {'; '.join(labels)}.")
    if not findings:
        return [table, Paragraph("These records cannot tell whether there is a gain over the control.")]
    explanation = Paragraph("The gain is the control's steps per worker divided by the mode's.")
    return [table, Paragraph(" ".join(findings)), explanation]
