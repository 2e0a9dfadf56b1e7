"""A target: a figure with its 95 % interval, the line that it has to reach, and the verdict."""

from __future__ import annotations

import math
from dataclasses import dataclass
from typing import Any

from plots.render.formats import interval, number
from prl.measuring.decisions import Side, side_of
from prl.statistics import Estimate
from prl.text_table import text_table


def estimate_document(estimate: Estimate | None) -> dict[str, Any]:
    """A figure as sample files keep it, and as plots/pages/manual.py reads it."""
    if estimate is None:
        return {"value": None, "interval": None, "caveat": "", "n": 0}
    bounds = None if math.isnan(estimate.low) else [estimate.low, estimate.high]
    return {"value": estimate.value, "interval": bounds, "caveat": estimate.caveat.strip(" ()"), "n": estimate.n}


@dataclass(frozen=True)
class Target:
    """`estimate` is to be at least `line`, or at most where `at_most`. None where it was not run, with the reason in
    `remark`. Without a line, the figure is only reported."""

    what: str
    estimate: Estimate | None
    line: float | None
    at_most: bool = False
    remark: str = ""

    def verdict(self) -> str:
        """By the whole interval: what straddles the line, or has no interval, decides nothing."""
        if self.estimate is None:
            return "not run"
        if self.line is None:
            return "measured"
        side = side_of(self.estimate, *((-math.inf, self.line) if self.at_most else (self.line, math.inf)))
        return {Side.WITHIN: "reached", Side.UNDECIDED: "inconclusive"}.get(side, "missed")

    def cells(self) -> tuple[str, ...]:
        sign = "≤" if self.at_most else "≥"
        wanted = "–" if self.line is None else f"{sign} {number(self.line)}"
        if self.estimate is None:
            return self.what, "–", "–", "0", wanted, self.verdict(), self.remark
        e = self.estimate
        return self.what, number(e.value), interval(e), str(e.n), wanted, self.verdict(), self.remark

    def document(self) -> dict[str, Any]:
        return {
            "what": self.what,
            **estimate_document(self.estimate),
            "line": self.line,
            "direction": "at most" if self.at_most else "at least",
            "verdict": self.verdict(),
            "remark": self.remark,
        }


def render_targets(targets: list[Target]) -> str:
    lines = [("target", "measured", "95 % interval", "n", "to reach", "verdict", ""), *(t.cells() for t in targets)]
    return text_table(lines, range(1, 5))
