"""D4.speed and D4.scaling: our speeds and speedups by regime, beside the document's."""

from __future__ import annotations

import math
from dataclasses import dataclass

from experiments.criteria.definitions import REGIME_NAMES, REGIMES, Experiment
from experiments.criteria.definitions import Row as Definition
from experiments.criteria.documents import Documents
from plots.tables.host_column import with_hosts
from plots.records import RecordSet
from plots.render.blocks import Row, Table
from plots.render.formats import NOTHING, interval, number, whole
from plots.studies.ppo import amdahl
from plots.studies.ppo.timing import Timing
from plots.verdicts import NO_FIGURE, OVERSUBSCRIBED, Kind, Verdict, beats_bound, decide, not_judged, not_run
from prl.statistics import Estimate


@dataclass(frozen=True)
class SpeedRow:
    """One cell in one regime. `speed` and `speedup` are None where it was not run."""

    definition: Definition
    workers: int
    document_rate: float
    document_speedup: float
    speed: Estimate | None
    speedup: Estimate | None
    verdict: Verdict
    hosts: int = 1


def regime_title(records: RecordSet, regime: str) -> str:
    if regime == "as_is":
        return "native cost"
    cost = f"{1e3 * records.calibration['step_cost_seconds']:.2f} ms"
    return f"CPU-bound steps of {cost}" if regime == "busy" else f"blocking steps of {cost}"


def _document_figures(experiment: Experiment, documents: Documents, row: Definition) -> tuple[float, float]:
    if not row.document:
        return math.nan, math.nan
    figures = documents.row(experiment.id, *row.document)
    return float(figures["fps"]), float(figures["speedup"])


def amdahl_limit(timing: Timing, workers: int, baseline: str) -> float:
    """The most that rollout workers can gain on the baseline; not a number without its runs."""
    learning = timing.estimates.of("ppo.learning_share", baseline)
    return amdahl.speedup(workers, learning.value) if learning else math.nan


def amdahl_bound(timing: Timing, cell: str, baseline: str) -> tuple[str, bool]:
    """The most that the cell's rollout workers can gain on the baseline, and whether its speedup clearly beats that."""
    speedup = timing.estimates.of("ppo.speedup", cell, baseline)
    if speedup is None:
        return NOTHING, False
    limit = amdahl_limit(timing, timing.workers(cell), baseline)
    return number(limit), beats_bound(speedup.scaled(1 / limit))


def _verdict(timing: Timing, row: Definition, workers: int, baseline: str, figure: float) -> Verdict:
    """Never matched or exceeded: only the document's own program is like for like (side_by_side.py)."""
    if row.baseline:
        return not_judged("base" if timing.regime == "as_is" else "calibrated")
    if timing.oversubscribed(row.cell):
        return OVERSUBSCRIBED
    if timing.regime != "as_is" and workers > 1 and not row.cell.endswith("-split"):
        bound, beaten = amdahl_bound(timing, row.cell, baseline)
        if timing.regime == "wait" and not beaten:
            # The serial run may have shorter rounds, so its share of learning gives no strict bound.
            return not_judged(f"emulated, Amdahl's law predicts {bound}")
        return not_judged(f"{'beats its' if beaten else 'emulated,'} Amdahl bound {bound}")
    if math.isnan(figure):
        return NO_FIGURE
    return not_judged("base") if workers == 1 else Verdict(Kind.NOT_COMPARABLE, "cheaper steps")


def speed_rows(experiment: Experiment, documents: Documents, records: RecordSet, regime: str) -> list[SpeedRow]:
    timing = Timing(records, regime)
    baseline = next(row.cell for row in experiment.rows if row.baseline)
    rows = []
    for row in experiment.rows:
        if regime not in row.regimes or not timing.exists(row.cell):
            continue
        workers = timing.workers(row.cell)
        figures = _document_figures(experiment, documents, row)
        speed = timing.speed(row.cell)
        if speed is None:
            verdict = not_run(timing.why_missing(row.cell))
            rows.append(SpeedRow(row, workers, *figures, None, None, verdict, timing.hosts(row.cell)))
            continue
        speedup = Estimate(1.0, 1.0, 1.0, speed.n) if row.baseline else timing.estimates.of("ppo.speedup", row.cell, baseline)
        if speedup is None:
            verdict = not_run(f"no serial launch to hold it against: {timing.why_missing(baseline)}")
        else:
            verdict = _verdict(timing, row, workers, baseline, figures[1])
        rows.append(SpeedRow(row, workers, *figures, speed, speedup, verdict, timing.hosts(row.cell)))
    return rows


def _cells(row: SpeedRow) -> Row:
    figures = (whole(row.document_rate), number(row.document_speedup, 2))
    label = row.definition.label
    strong = bool(row.definition.document) and not row.definition.baseline
    if row.speed is None:
        return Row((label, str(row.workers), *figures, NOTHING, NOTHING, NOTHING, "0", row.verdict), measured=False)
    speedup = number(row.speedup.value) if row.speedup else NOTHING
    bounds = interval(row.speedup) if row.speedup and not row.definition.baseline else NOTHING
    measured = (whole(row.speed.value), speedup, bounds, str(row.speed.n))
    return Row((label, str(row.workers), *figures, *measured, row.verdict), strong=strong)


def speed_table(experiment: Experiment, title: str, rows: list[SpeedRow]) -> Table:
    columns = ("configuration", "W", "doc. steps/s", "doc. speedup", "steps/s", "speedup", "95 % interval", "n", "verdict")
    table = Table(experiment.id, title, columns, tuple(map(_cells, rows)), frozenset(range(1, 8)))
    return with_hosts(table, [row.hosts for row in rows], 2)


def speed_tables(experiment: Experiment, documents: Documents, records: RecordSet) -> list[Table]:
    name = documents.tables[experiment.id]["title"]
    return [
        speed_table(experiment, f"{name}: {regime_title(records, regime)}", speed_rows(experiment, documents, records, regime))
        for regime in REGIMES
    ]


@dataclass(frozen=True)
class Decision:
    """A document's row, with the verdict of the regime that decides."""

    label: str
    workers: int
    document_speedup: float
    regime: str
    speedup: Estimate | None
    verdict: Verdict
    row: SpeedRow | None = None


def decisions(experiment: Experiment, documents: Documents, records: RecordSet) -> list[Decision]:
    by_regime = {regime: speed_rows(experiment, documents, records, regime) for regime in REGIMES}
    order = experiment.parameters["decides"]
    out = []
    for definition in experiment.rows:
        if not definition.document or definition.baseline:
            continue
        rows = {name: next((r for r in rows if r.definition == definition), None) for name, rows in by_regime.items()}
        present = {name: row for name, row in rows.items() if row is not None}
        regime, verdict = decide({name: row.verdict for name, row in present.items()}, order)
        row = present.get(regime)
        if row is None or row.workers == 1:
            continue
        out.append(Decision(definition.label, row.workers, row.document_speedup, REGIME_NAMES[regime], row.speedup, verdict, row))
    return out
