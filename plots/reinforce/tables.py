"""D0.reinforce: returns after the last epoch, minutes and speedups by regime, and the step cost from which processes pay."""

from __future__ import annotations

from dataclasses import dataclass, replace
from math import nan
from typing import Any

import numpy as np

from prl.study.definitions import REGIME_NAMES, REGIMES, Experiment
from prl.study.documents import Documents
from prl.study.costs.reinforce_cost import epoch_at
from prl.report.estimates.pairing import pairs_of
from prl.report.records import RecordSet
from plots.render.blocks import Row, Table, figures_table
from plots.render.formats import NOTHING, estimate_cells, interval, number, percent, seconds, whole
from plots.ppo import amdahl
from plots.ppo.subjects import summary_row
from plots.reinforce.runs import Reinforce, Trainings, break_even_seconds, busiest_worker_steps
from plots.verdicts import NO_FIGURE, Kind, Verdict, beats_bound, decide, judge_figure, not_judged, not_run
from prl.statistics import Estimate


@dataclass(frozen=True)
class TimeRow:
    """One row in one regime. Estimates are None where it was not run."""

    regime: str
    definition: dict[str, Any]
    workers: int
    minutes: Estimate | None
    speedup: Estimate | None
    held_out_error: float
    minutes_verdict: Verdict
    speedup_verdict: Verdict


def _serial_of(row: dict[str, Any]) -> str:
    """The row that it is held against: of equal shards, so that both compute the same bits."""
    return str(row["cell"] if row.get("baseline") else row.get("serial", "serial"))


def _document_epochs(documents: Documents) -> int:
    return int(documents.tables["D0.reinforce"]["setting"]["epochs"])


def _figure(documents: Documents, row: dict[str, Any], column: str) -> float:
    return float(documents.row("D0.reinforce", *row["document"])[column]) if "document" in row else float("nan")


def short_of(reinforce: Reinforce, cell: str, documents: Documents) -> Verdict | None:
    """Why runs of fewer epochs than the document's decide nothing."""
    epochs, wanted = reinforce.epochs(cell), _document_epochs(documents)
    return Verdict(Kind.INCONCLUSIVE, f"{epochs} of {wanted} epochs") if epochs < wanted else None


def trainings(experiment: Experiment, records: RecordSet, regime: str) -> Trainings:
    """The rows of one regime. The held-out epoch is the last that paid in the records, whichever release planned them."""
    reinforce = Reinforce(records)
    paid = (run["configuration"]["cost_rounds"] for run in reinforce.runs(f"{regime}-serial").values())
    planned = epoch_at(experiment.parameters["held_out_epoch"], reinforce.planned_epochs)
    return Trainings(reinforce, regime, max(next(paid, []), default=planned))


def why_not_judged(experiment: Experiment, documents: Documents, rows: Trainings, cells: list[str]) -> Verdict | None:
    """Why these rows of a regime give no verdict, if they don't."""
    if why := rows.reinforce.why_not_timed([rows.cell(row) for row in cells]):
        return why
    for row in cells:
        if short := short_of(rows.reinforce, rows.cell(row), documents):
            return short
    error = max(rows.held_out_error(row) for row in cells)
    if error > experiment.parameters["held_out_tolerance"]:
        open_cells = frozenset(f"reinforce.{rows.cell(row)}" for row in cells)
        return Verdict(Kind.INCONCLUSIVE, f"held-out epoch off by {percent(error)}", open_cells=open_cells)
    return None


def _time_row(experiment: Experiment, documents: Documents, rows: Trainings, row: dict[str, Any]) -> TimeRow:
    cell, serial = row["cell"], _serial_of(row)
    workers = int(rows.reinforce.definition(rows.cell(cell))["workers"])
    if verdict := rows.reinforce.why_not([rows.cell(cell)]):
        return TimeRow(rows.regime, row, workers, None, None, 0.0, verdict, verdict)
    minutes, speedup = rows.total(cell).scaled(1 / 60), rows.speedup(cell, serial)
    why = why_not_judged(experiment, documents, rows, [cell, serial])
    if row.get("baseline"):
        verdicts = (not_judged("base" if rows.regime == "as_is" else "calibrated"),) * 2
    elif why is not None or speedup is None:
        verdicts = (why or not_run("no serial launch to hold it against"),) * 2
    elif "document" not in row:
        verdicts = (NO_FIGURE, NO_FIGURE)
    elif rows.regime == "as_is":
        verdicts = (Verdict(Kind.NOT_COMPARABLE, "the steps are cheaper than the document's"),) * 2
    else:
        runs = rows.reinforce.runs(rows.cell(serial)).values()
        learning = np.median([sum(one["learn"] for one in run["seconds"]["rounds"]) / rows.seconds(run) for run in runs])
        bound = amdahl.speedup(workers, float(learning))
        beaten = beats_bound(speedup.scaled(1 / bound))
        verdicts = (not_judged("emulated"), not_judged(f"{'beats its' if beaten else 'emulated,'} Amdahl bound {number(bound)}"))
    return TimeRow(rows.regime, row, workers, minutes, speedup, rows.held_out_error(cell), *verdicts)


def time_rows(experiment: Experiment, documents: Documents, records: RecordSet) -> list[TimeRow]:
    """Of every regime in which the row's cell is defined."""
    found = []
    for regime in REGIMES:
        rows = trainings(experiment, records, regime)
        for row in experiment.parameters["rows"]:
            if rows.reinforce.exists(rows.cell(row["cell"])):
                found.append(_time_row(experiment, documents, rows, row))
    return found


def _time_cells(documents: Documents, row: TimeRow, what: str) -> Row:
    """`what` is minutes or speedup."""
    regime = REGIME_NAMES[row.regime] + ("" if row.regime == "as_is" else " (composed)")
    reported = number(_figure(documents, row.definition, what), 2 if what == "minutes" else 3)
    cells = list(estimate_cells(getattr(row, what)))
    if what == "minutes":
        cells.append(percent(row.held_out_error) if row.minutes and row.regime != "as_is" else NOTHING)
    elif row.definition.get("baseline"):
        cells[1] = NOTHING
    known = (regime, row.definition["label"], str(row.workers), reported)
    return Row((*known, *cells, getattr(row, f"{what}_verdict")), measured=bool(getattr(row, what)))


@dataclass(frozen=True)
class ReturnRow:
    label: str
    figure: float
    value: Estimate | None
    episodes: int
    verdict: Verdict


def return_rows(experiment: Experiment, documents: Documents, records: RecordSet) -> list[ReturnRow]:
    reinforce, rows = Reinforce(records), []
    cell, tolerance = experiment.parameters["curve"], experiment.parameters["tolerance"]
    value = reinforce.estimates.of("reinforce.last_return", cell)
    capped = reinforce.estimates.of("reinforce.last_return", experiment.parameters["capped_curve"])
    for row in experiment.parameters["rows"]:
        if "document" not in row:
            continue
        figure = _figure(documents, row, "mean_return_after_200_epochs")
        if value is None:
            rows.append(ReturnRow(row["label"], figure, None, 0, not_run(reinforce.why_missing(cell))))
            continue
        episodes = sum(record["curve"][-1]["training_episodes"] for record in reinforce.runs(cell).values())
        verdict = short_of(reinforce, cell, documents) or judge_figure(value, figure, tolerance)
        if verdict.kind is Kind.EXCEEDED and capped and judge_figure(capped, figure, tolerance).kind is Kind.MATCHED:
            verdict = replace(verdict, reason="compatible with a cap of 200 steps")
        rows.append(ReturnRow(row["label"], figure, value, episodes, verdict))
    return rows


def _return_cells(row: ReturnRow) -> Row:
    episodes = whole(row.episodes) if row.value else NOTHING
    return Row((row.label, whole(row.figure), *estimate_cells(row.value, 4), episodes, row.verdict), measured=bool(row.value))


@dataclass(frozen=True)
class BreakEven:
    """Seconds of the whole training as is, and the step cost in seconds from which the processes are faster; a step waits."""

    row: dict[str, Any]
    serial: Estimate
    pool: Estimate
    steps_saved: float  # of the training's environment steps, those that the busiest workers do not take
    cost_seconds: Estimate


def break_evens(experiment: Experiment, records: RecordSet) -> list[BreakEven]:
    rows = trainings(experiment, records, "as_is")
    found = []
    for row in experiment.parameters["rows"]:
        pool, serial = (rows.reinforce.runs(rows.cell(cell)) for cell in (row["cell"], _serial_of(row)))
        cost = rows.reinforce.estimates.of("reinforce.break_even_seconds", rows.cell(row["cell"]), rows.cell(_serial_of(row)))
        if cost is None:
            continue
        of_pool, of_serial = pairs_of(pool, serial)[0]
        if len(pool) == 1:  # held against all of the serial code's, which differ more than the two rows
            cost = Estimate(float(np.median([break_even_seconds(of_pool, run) for run in serial.values()])), nan, nan, 1)
        saved = 1 - busiest_worker_steps(of_pool).sum() / busiest_worker_steps(of_serial).sum()
        totals = (rows.total(_serial_of(row)), rows.total(row["cell"]))
        found.append(BreakEven(row, *totals, float(saved), cost))
    return found


def _break_even_cells(reinforce: Reinforce, found: BreakEven) -> Row:
    cost, cell = found.cost_seconds.scaled(1e6), f"as_is-{found.row['cell']}"
    label = found.row["label"] + (" (oversubscribed)" if reinforce.oversubscribed(cell) else "")
    totals = (seconds(found.serial.value), seconds(found.pool.value), percent(found.steps_saved))
    faster_from = "any" if cost.value <= 0 else f"{number(cost.value, 2)} µs"
    return Row((label, str(reinforce.definition(cell)["workers"]), *totals, faster_from, interval(cost, 2), str(cost.n)))


def reinforce_tables(experiment: Experiment, documents: Documents, records: RecordSet) -> list[Table]:
    reinforce, rows = Reinforce(records), time_rows(experiment, documents, records)
    returns = map(_return_cells, return_rows(experiment, documents, records))
    minutes, speedups = ([_time_cells(documents, row, what) for row in rows] for what in ("minutes", "speedup"))
    costs = [_break_even_cells(reinforce, found) for found in break_evens(experiment, records)]
    of_returns = ("configuration", "doc. return", "return", "95 % interval", "n", "episodes", "verdict")
    of_minutes = ("regime", "configuration", "W", "doc.", "minutes", "95 % interval", "n", "held-out", "verdict")
    of_speedups = ("regime", "configuration", "W", "doc.", "speedup", "95 % interval", "n", "verdict")
    of_costs = ("configuration", "W", "serial", "processes", "steps saved", "faster from", "95 % interval, µs", "n")
    epochs = reinforce.planned_epochs
    return [
        figures_table(experiment.id, f"Mean return of epoch {epochs} on CartPole-v1, mean over seeds", of_returns, returns),
        figures_table(experiment.id, f"Minutes of {epochs} epochs", of_minutes, minutes, texts=2),
        figures_table(experiment.id, f"Speedup over the serial code, {epochs} epochs", of_speedups, speedups, texts=2),
        figures_table(experiment.id, "The projected blocking time per step from which processes are faster", of_costs, costs),
    ]


def reinforce_summary_rows(experiment: Experiment, documents: Documents, records: RecordSet) -> list[Row]:
    """Every figure of the document, with the verdict of the regime that decides."""
    found = []
    for row in return_rows(experiment, documents, records):
        name = f"mean return after {_document_epochs(documents)} epochs, {row.label}"
        found.append(summary_row(experiment.id, name, whole(row.figure), estimate_cells(row.value, 4), row.verdict, "seeds"))
    rows = time_rows(experiment, documents, records)
    by_regime = {row.regime: row for row in rows if "document" in row.definition and not row.definition.get("baseline")}
    for what in ("minutes", "speedup"):
        verdicts = {regime: getattr(row, f"{what}_verdict") for regime, row in by_regime.items()}
        regime, verdict = decide(verdicts, experiment.parameters["decides"])
        if decided := by_regime.get(regime):
            name = f"{what}, {decided.definition['label']}, W = {decided.workers}"
            figure, measured = number(_figure(documents, decided.definition, what), 3), estimate_cells(getattr(decided, what))
            found.append(summary_row(experiment.id, name, figure, measured, verdict, REGIME_NAMES[regime]))
    return found
