"""The outlines of all built-in studies at once."""

from __future__ import annotations

from experiments.planning.page import Outline
from plots.estimates.declared import built_in_studies


def outlines() -> dict[str, Outline]:
    return {name: study.outline for name, study in built_in_studies().items() if study.outline}
