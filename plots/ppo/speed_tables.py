"""D4.speed and D4.scaling: our speeds and speedups by regime, beside the document's."""

from __future__ import annotations

import math
from collections.abc import Iterator
from dataclasses import dataclass

from prl.study.definitions import REGIME_NAMES, REGIMES, Experiment
from prl.study.definitions import Row as Definition
from prl.study.documents import Documents
from plots.tables.host_column import with_hosts
from prl.report.records import RecordSet
from plots.render.blocks import Row, Table
from plots.render.formats import NOTHING, estimate_cells, number, whole
from plots.ppo import amdahl
from plots.ppo.subjects import summary_row
from plots.ppo.timing import Timing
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


def amdahl_remark(timing: Timing, cell: str, baseline: str) -> str:
    """The limit comes from other launches than the cell's, whose share of learning differs, so it is only a prediction."""
    limit, beaten = amdahl_bound(timing, cell, baseline)
    return f"clearly beats Amdahl's prediction of {limit}" if beaten else f"Amdahl's law predicts {limit}"


def _verdict(timing: Timing, row: Definition, workers: int, baseline: str, figure: float) -> Verdict:
    """Never matched or exceeded: only the document's own program is like for like (side_by_side.py)."""
    if row.baseline:
        return not_judged("base" if timing.regime == "as_is" else "calibrated")
    if timing.oversubscribed(row.cell):
        return OVERSUBSCRIBED
    if timing.regime != "as_is" and workers > 1 and not row.cell.endswith("-split"):
        return not_judged(f"emulated, {amdahl_remark(timing, row.cell, baseline)}")
    if math.isnan(figure):
        return NO_FIGURE
    return not_judged("base") if workers == 1 else Verdict(Kind.NOT_COMPARABLE, "the steps are cheaper than the document's")


def speed_rows(experiment: Experiment, documents: Documents, records: RecordSet, regime: str) -> list[SpeedRow]:
    timing = Timing(records, regime)
    common_baseline = next(row.cell for row in experiment.rows if row.baseline)
    rows = []
    for row in experiment.rows:
        if regime not in row.regimes or not timing.exists(row.cell):
            continue
        baseline = experiment.parameters.get("baselines", {}).get(row.cell, common_baseline)
        if not timing.exists(baseline):
            baseline = common_baseline
        workers = timing.workers(row.cell)
        reported = documents.row(experiment.id, *row.document) if row.document else {}
        figures = (float(reported.get("fps", math.nan)), float(reported.get("speedup", math.nan)))
        speed, speedup = timing.speed(row.cell), timing.estimates.of("ppo.speedup", row.cell, baseline)
        if speed and row.baseline:
            speedup = Estimate(1.0, 1.0, 1.0, speed.n)
        if speed is None:
            verdict = not_run(timing.why_missing(row.cell))
        elif speedup is None:
            verdict = not_run(f"no serial launch to compare it with: {timing.why_missing(baseline)}")
        else:
            verdict = _verdict(timing, row, workers, baseline, figures[1])
        rows.append(SpeedRow(row, workers, *figures, speed, speedup, verdict, timing.hosts(row.cell)))
    return rows


def _cells(row: SpeedRow) -> Row:
    known = (row.definition.label, str(row.workers), whole(row.document_rate), number(row.document_speedup, 2))
    speedup, bounds, _ = estimate_cells(row.speedup)
    speed, launches = (whole(row.speed.value), row.speed.n) if row.speed else (NOTHING, 0)
    measured = (speed, speedup, NOTHING if row.definition.baseline else bounds, str(launches))
    return Row((*known, *measured, row.verdict), measured=launches > 0)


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
    by_definition: dict[Definition, dict[str, SpeedRow]] = {}
    for regime in REGIMES:
        for row in speed_rows(experiment, documents, records, regime):
            if row.definition.document and row.workers > 1:
                by_definition.setdefault(row.definition, {})[regime] = row
    found = []
    for rows in by_definition.values():
        regime, verdict = decide({name: row.verdict for name, row in rows.items()}, experiment.parameters["decides"])
        if row := rows.get(regime):
            reported = (row.definition.label, row.workers, row.document_speedup)
            found.append(Decision(*reported, REGIME_NAMES[regime], row.speedup, verdict, row))
    return found


def summary_rows(experiment: Experiment, documents: Documents, records: RecordSet) -> Iterator[Row]:
    for decision in decisions(experiment, documents, records):
        name, reported = f"speedup, {decision.label}, W = {decision.workers}", number(decision.document_speedup, 2)
        yield summary_row(experiment.id, name, reported, estimate_cells(decision.speedup), decision.verdict, decision.regime)
