"""The study's declared tables as functions."""

from __future__ import annotations

from functools import partial

from plots.released.studies import declared_table
from plots.render.blocks import Block
from plots.studies.learning_at_scale.results import Results


def _declared(name: str, results: Results) -> Block:
    return declared_table("learning_at_scale", f"learning_at_scale.{name}", None, results.records)


final_return_table = partial(_declared, "final_return")
rule_table = partial(_declared, "rule")
cost_table = partial(_declared, "costs")
settings_table = partial(_declared, "settings")
