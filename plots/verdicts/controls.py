"""Whether workers that communicate learn sooner than a control that does not.

Steps are counted for each worker. Workers run side by side, so fewer steps for each is what further workers can gain.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from statistics import fmean

from prl.study.kinds import STEPS_TO_TARGET, measures
from prl.report.estimates.measured import FAILED_CHECK, Measured
from prl.report.estimates.quantities import quantity_of
from prl.report.records import Record
from plots.render.blocks import Row, Table
from plots.render.formats import NOTHING, estimate_cells, whole
from plots.verdicts import REPLICATES_AT_LEAST, Kind, judge_above
from plots.verdicts.rules import Rules, steps_taken, steps_to

GAIN = "gain shown"
LOSS = "worse than the control"
NO_GAIN = "no gain shown"
_COLUMNS = ("parallel mode", "steps per worker", "steps per worker of the control", "gain", "95 % interval", "seeds")


def per_worker(record: Record, steps: float) -> float:
    """A worker's part of the steps, capped at the planned ones, so that two runs that miss the target tie."""
    configuration = record["configuration"]
    planned = configuration.get("steps") or steps_taken(record)
    return float(min(steps, planned) / configuration["workers"])


@measures(STEPS_TO_TARGET)
def steps_per_worker(record: Record, target: float, in_a_row: int) -> float:
    return per_worker(record, steps_to(record, target, in_a_row))


def outcome_of(gain: Measured) -> str:
    if gain.faults:
        return FAILED_CHECK
    if gain.n < REPLICATES_AT_LEAST:
        return "too few seeds"
    return {Kind.CONFIRMED: GAIN, Kind.REFUTED: LOSS}.get(judge_above(gain, 1.0).kind, NO_GAIN)


def control_table(rules: Rules, comparison: str, entries: Iterable[Mapping[str, str]], control: str) -> Table:
    """A table of each mode's mean steps, its control's, and their ratio. `entries` have a `cell` and a `label`."""
    prefix = rules.estimates.prefix
    labels = {prefix + entry["cell"]: entry["label"] for entry in entries}
    rows = []
    for declaration in rules.estimates.declared(comparison):
        quantity = quantity_of(declaration, rules.method)
        for subject, baseline in declaration.rows(labels):
            cells = [subject.removeprefix(prefix), baseline.removeprefix(prefix)]
            gain = rules.estimates.of(comparison, *cells)
            if gain is None:
                blanks = [NOTHING] * (len(_COLUMNS) - 1)
                rows.append(Row((labels[subject], *blanks, rules.why_not(cells) or NOTHING), measured=False))
                continue
            steps = [whole(fmean(rules.values(cell, quantity))) for cell in cells]
            rows.append(Row((labels[subject], *steps, *estimate_cells(gain), outcome_of(gain))))
    title = f"Mean steps to the target, compared with {control}"
    return Table(comparison, title, (*_COLUMNS, "result"), tuple(rows), frozenset(range(1, len(_COLUMNS))))
