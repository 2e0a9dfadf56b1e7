"""Which of a comparison's subjects is fastest.

The best of several was partly lucky in the passes that chose it, so its speedup comes from the later passes. A subject
counts among the fastest until another is shown to be faster in their own pairs. Those intervals are widened for the
number of rivals, so that the set contains the truly fastest one (subset selection; Gupta, Technometrics 7, 1965).
"""

from __future__ import annotations

from dataclasses import dataclass, replace

from experiments.planning.comparison import Declaration
from plots.comparing.estimates import Estimates
from plots.comparing.measured import Measured
from plots.comparing.pairing import ratio_in_pairs
from plots.comparing.quantities import quantity_of
from prl.measuring.decisions import Side, compared
from prl.measuring.estimates import FEWEST, choose

# The speed of a run that never reaches its target. The choice takes logarithms, so it is not 0.
_NO_SPEED = 1e-30


@dataclass(frozen=True)
class Fastest:
    speedup: Measured  # of the chosen subject over the chosen baseline
    tied: tuple[str, ...]  # the full names of the other subjects that are not shown to be slower
    qualified: bool  # false if no subject meets the comparison's `only_if`


def _choose(estimates: Estimates, declaration: Declaration, cells: list[str]) -> tuple[str, int]:
    """The fastest, and the last replicate that chose it. That is 0 if all of them did."""
    quantity = quantity_of(declaration, estimates.method)
    power = -1 if declaration.inverse else 1
    speeds = {}
    for cell in cells:
        runs = estimates.records.runs[cell]
        speeds[cell] = [max(_NO_SPEED, quantity(runs[number]) ** power) for number in sorted(runs)]
    chosen, passes = choose(speeds)
    return chosen, sorted(estimates.records.runs[chosen])[passes - 1] if passes else 0


def _unbeaten(estimates: Estimates, declaration: Declaration, cells: list[str]) -> list[str]:
    quantity = quantity_of(declaration, estimates.method)

    def beats(rival: str, cell: str) -> bool:
        above, below = (cell, rival) if declaration.inverse else (rival, cell)
        runs = estimates.records.runs
        ratio = ratio_in_pairs(estimates.method, runs[above], runs[below], quantity, len(cells) - 1)
        return ratio is not None and compared(ratio) is Side.ABOVE

    return [cell for cell in cells if not any(beats(rival, cell) for rival in cells if rival != cell)] or cells


def _qualifies(estimates: Estimates, declaration: Declaration, cell: str) -> bool:
    if not declaration.only_if:
        return True
    # Only a study's own function shares the quantity's arguments.
    arguments = declaration.arguments if ":" in declaration.only_if else {}
    condition = quantity_of(replace(declaration, quantity=declaration.only_if, arguments=arguments), estimates.method)
    runs = estimates.records.runs[cell].values()
    return 2 * sum(map(condition, runs)) > len(runs)


def fastest(estimates: Estimates, comparison: str) -> Fastest | None:
    """Of a comparison with `fastest = true`; None without runs. Rows that fail a check compete only if all do."""
    (declaration,) = (entry for entry in estimates.declared(comparison) if entry.fastest)
    all_rows = estimates.rows(declaration)
    rows = [row for row in all_rows if not row.faults] or all_rows
    qualified = [row for row in rows if _qualifies(estimates, declaration, row.subject)]
    rows = qualified or rows
    rows = [row for row in rows if row.n >= FEWEST] or rows
    if not rows:
        return None
    subjects = list(dict.fromkeys(row.subject for row in rows))
    baselines = list(dict.fromkeys(row.baseline for row in rows))
    unbeaten = _unbeaten(estimates, declaration, subjects)
    subject, after = _choose(estimates, declaration, subjects)
    if subject not in unbeaten:
        # The later passes overturned the choice, so they have chosen too.
        subject, _ = _choose(estimates, declaration, unbeaten)
        after = 0
    baseline, baseline_after = _choose(estimates, declaration, baselines)

    among = declaration.among
    if not after:
        among *= len(subjects)
    if not baseline_after:
        among *= len(baselines)
    speedup = estimates.measure(replace(declaration, among=among), subject, baseline, max(after, baseline_after))
    if speedup is None:
        speedup = estimates.measure(replace(declaration, among=declaration.among * len(rows)), subject, baseline)
    if speedup is None:
        return None
    cells = tuple(dict.fromkeys(cell for row in all_rows for cell in row.cells))
    faults = [row.faults for row in all_rows if row.id == speedup.id and row.faults]
    speedup = replace(speedup, id=f"{comparison}:fastest", cells=cells, faults=faults[0] if faults else speedup.faults)
    return Fastest(speedup, tuple(cell for cell in unbeaten if cell != subject), bool(qualified))
