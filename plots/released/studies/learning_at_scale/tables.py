"""The study's declared tables as functions."""

from __future__ import annotations

from functools import partial

from plots.released.studies import declared_tables
from plots.render.blocks import Block
from plots.studies.learning_at_scale.results import Results


def _declared(name: str, results: Results) -> Block:
    return declared_tables("learning_at_scale", f"learning_at_scale.{name}", results.records)[0]


final_return_table = partial(_declared, "final_return")
rule_table = partial(_declared, "rule")
cost_table = partial(_declared, "costs")
settings_table = partial(_declared, "settings")
