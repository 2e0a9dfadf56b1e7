"""The columns that no single estimate fills in the tables on real simulators."""

from __future__ import annotations

from prl.study.planning.table import Values
from plots.render.formats import whole, with_interval
from plots.verdicts.rules import Rules


def speedup_cell(rules: Rules, row: Values) -> str:
    """A stand-in's or a simulator's speedup. The CSV file has it in one column with its interval."""
    if row["mode_key"] == "serial":
        return whole(1)
    comparison = "stand_in_speedup" if "-busy-" in row["cell"] else "speedup"
    return with_interval(rules.estimates.of(f"real_workloads.{comparison}", row["cell"]))
