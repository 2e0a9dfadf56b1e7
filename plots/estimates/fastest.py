"""Which of a comparison's configurations is fastest.

Every two configurations, the baseline among them, are compared in all their own pairs. One that beats each rival is the
fastest. Otherwise those that nobody beats are named together. The intervals are widened for the number of rivals, so
that this set contains the truly fastest one (subset selection; Gupta, Technometrics 7, 1965).
"""

from __future__ import annotations

import math
from dataclasses import dataclass, replace
from itertools import permutations

from experiments.planning.comparison import Declaration
from plots.estimates.estimates import Estimates
from plots.estimates.measured import Measured
from plots.estimates.quantities import quantity_of
from prl.measuring.decisions import Side, compared
from prl.measuring.estimates import FEWEST


@dataclass(frozen=True)
class Fastest:
    """Configurations are named in full."""

    speedup: Measured  # the highest of a subject that nobody beats, with its interval widened for that choice
    tied: tuple[str, ...]  # the other subjects that nobody beats
    qualified: bool  # false if no subject meets the comparison's `only_if`
    winner: str = ""  # the subject or the baseline that beats each rival, if there is one
    baseline_is_beaten: bool = False

    @property
    def named(self) -> tuple[str, ...]:
        """The subjects that nobody beats. None is named unless the baseline is beaten."""
        return (self.speedup.subject, *self.tied) if self.baseline_is_beaten else ()


def _victories(estimates: Estimates, declaration: Declaration, cells: list[str]) -> set[tuple[str, str]]:
    """Each pair of these configurations in which the first is shown to be faster than the second."""
    found = set()
    for first, second in permutations(cells, 2):
        ratio = estimates.head_to_head(declaration, first, second, among=len(cells) - 1)
        if ratio is not None and compared(ratio) is Side.ABOVE:
            found.add((first, second))
    return found


def _qualifies(estimates: Estimates, declaration: Declaration, cell: str) -> bool:
    if not declaration.only_if:
        return True
    # Only a study's own function shares the quantity's arguments.
    arguments = declaration.arguments if ":" in declaration.only_if else {}
    condition = quantity_of(replace(declaration, quantity=declaration.only_if, arguments=arguments), estimates.method)
    runs = estimates.records.runs[cell].values()
    return 2 * sum(map(condition, runs)) > len(runs)


def _gain(row: Measured) -> float:
    """A ratio is not a number where both sides miss their target, and such a row comes last."""
    return -math.inf if math.isnan(row.value) else row.value


def _fastest_baseline(rows: list[Measured]) -> str:
    """The baseline over which the best subject gains least."""
    best: dict[str, float] = {}
    for row in rows:
        best[row.baseline] = max(best.get(row.baseline, -math.inf), _gain(row))
    return min(best, key=best.__getitem__)


def fastest(estimates: Estimates, comparison: str) -> Fastest | None:
    """Ranks a comparison with `fastest = true`; None without runs. Rows that fail a check compete only if all do."""
    (declaration,) = (entry for entry in estimates.declared(comparison) if entry.fastest)
    all_rows = estimates.rows(declaration)
    rows = [row for row in all_rows if not row.faults] or all_rows
    qualified = [row for row in rows if _qualifies(estimates, declaration, row.subject)]
    rows = qualified or rows
    rows = [row for row in rows if row.n >= FEWEST] or rows
    if not rows:
        return None
    baseline = _fastest_baseline(rows)
    by_subject = {row.subject: row for row in rows if row.baseline == baseline}
    rivals = [*by_subject, baseline]
    victories = _victories(estimates, declaration, rivals)
    beaten = {second for _, second in victories}
    unbeaten = [cell for cell in by_subject if cell not in beaten]
    best = max((by_subject[cell] for cell in unbeaten or by_subject), key=_gain)
    winners = [cell for cell in rivals if all((cell, other) in victories for other in rivals if other != cell)]

    widened = estimates.measure(replace(declaration, among=declaration.among * len(rows)), best.subject, baseline)
    assert widened is not None
    cells = tuple(dict.fromkeys(cell for row in all_rows for cell in row.cells))
    return Fastest(
        speedup=replace(widened, id=f"{comparison}:fastest", cells=cells, faults=best.faults),
        tied=tuple(cell for cell in unbeaten if cell != best.subject),
        qualified=bool(qualified),
        winner=winners[0] if winners else "",
        baseline_is_beaten=baseline in beaten,
    )
