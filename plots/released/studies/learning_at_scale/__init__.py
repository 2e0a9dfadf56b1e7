"""The section on the study `learning_at_scale` that the overview page had in earlier releases."""

from __future__ import annotations

from collections.abc import Mapping

from plots.records import RecordSet
from plots.render.blocks import Block, Figure, Heading
from plots.studies.learning_at_scale.figures import SECONDS


def overview_section(records: RecordSet, drawn: Mapping[str, Figure]) -> list[Block]:
    return [Heading(2, "How many workers are worth it"), drawn[SECONDS]] if SECONDS in drawn else []
