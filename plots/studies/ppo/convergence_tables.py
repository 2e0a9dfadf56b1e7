"""D4.convergence: steps to the threshold and final returns by seeds; seconds composed of steps and measured rounds."""

from __future__ import annotations

import math
from dataclasses import dataclass
from typing import Any

import numpy as np

from experiments.criteria.definitions import REGIME_NAMES, REGIMES, Experiment
from experiments.criteria.documents import Documents
from plots.studies.ppo.learning import HELD, Crossing, Learning
from plots.records import Record, RecordSet
from plots.render.blocks import Row, Table
from plots.render.formats import NOTHING, censored, censored_interval, interval, number, seconds, whole
from plots.studies.ppo.settings import network_of
from plots.studies.ppo.timing import Timing, rate, round_seconds
from plots.verdicts import NO_FIGURE, Kind, Verdict, judge_figure, not_run

WITHIN_SEEDS = Verdict(Kind.NOT_COMPARABLE, "within the range of our seeds")
SMALL_SAMPLE = Verdict(Kind.NOT_COMPARABLE, "possible only as a small sample")


def measured_rows(experiment: Experiment, records: RecordSet) -> list[dict[str, Any]]:
    """The experiment's rows. Records of a release without a row's configuration show the one that stood for it then."""
    rows = experiment.parameters["rows"]
    earlier = {row["earlier_cell"] for row in rows if "earlier_cell" in row and not records.cell(row["cell"])}
    rows = [row for row in rows if row["cell"] not in earlier]
    return [{**row, "cell": row["earlier_cell"]} if row.get("earlier_cell") in earlier else row for row in rows]


def _figures(documents: Documents, row: dict[str, Any]) -> tuple[float, float]:
    if "document" not in row:
        return math.nan, math.nan
    figures = documents.row("D4.convergence", *row["document"])
    return float(figures["steps_to_minus_200"]), float(figures["final_mean_reward"])


def judge_row(experiment: Experiment, documents: Documents, learning: Learning, row: dict[str, Any]) -> tuple[Verdict, Verdict]:
    """Verdicts on the steps and on the final return."""
    if not learning.seeds(row["cell"]):
        reason = not_run(learning.why_missing(row["cell"]))
        return reason, reason
    if "document" not in row:
        return NO_FIGURE, NO_FIGURE
    steps, final = _figures(documents, row)
    tolerance = experiment.parameters["tolerance"]
    crossing = learning.crossing(row["cell"], experiment.parameters["threshold_return"], HELD)
    of_steps = judge_figure(crossing.steps, steps, tolerance, higher_is_better=False)
    of_final = judge_figure(learning.final_return(row["cell"]), final, tolerance)
    fewest, most = learning.steps_range(row["cell"], experiment.parameters["threshold_return"])
    if fewest <= steps <= most:
        of_steps = WITHIN_SEEDS
    if row.get("deviates"):
        of_steps = of_final = Verdict(Kind.NOT_COMPARABLE)
    optimum = learning.optimum
    beyond = optimum is not None and final > optimum["mean_return"] + optimum["error"]
    return of_steps, SMALL_SAMPLE if beyond else of_final


def deviations(record: Record) -> list[str]:
    """Of a run of prl from the network that the document gives."""
    used = record["configuration"]["hyperparameters"]
    log_std = used.get("initial_log_std", 0)
    trunk = [] if used["trunk"] == "shared" else ["separate networks"]
    return [*trunk, *([f"log std {log_std:g}"] if log_std else []), "linear value head"]


@dataclass(frozen=True)
class Runs:
    """The experiment's rows that are the same runs, as one."""

    label: str
    cell: str
    steps: str  # the document's, of each row
    final: str
    verdicts: tuple[Verdict, Verdict]
    first: dict[str, Any]


def _together(verdicts: tuple[Verdict, ...]) -> Verdict:
    """Figures that share a row keep their own verdicts."""
    if len(set(verdicts)) == 1:
        return verdicts[0]
    return Verdict(Kind.MIXED, words="; ".join(verdict.short() for verdict in verdicts))


def distinct_runs(experiment: Experiment, documents: Documents, learning: Learning) -> list[Runs]:
    by_cell: dict[str, list[dict[str, Any]]] = {}
    for row in measured_rows(experiment, learning.records):
        by_cell.setdefault(row["cell"], []).append(row)
    found = []
    for cell, rows in by_cell.items():
        label = " and ".join(row["label"].partition(",")[0] for row in rows) if len(rows) > 1 else rows[0]["label"]
        if rows[0].get("deviates") and learning.seeds(cell):
            label += f", with {', '.join(deviations(learning.seeds(cell)[0]))}"
        steps, finals = zip(*(_figures(documents, row) for row in rows), strict=True)
        judged = zip(*(judge_row(experiment, documents, learning, row) for row in rows), strict=True)
        of_steps, of_final = map(_together, judged)
        theirs = ("; ".join(map(whole, steps)), "; ".join(number(final, 4) for final in finals))
        found.append(Runs(label, cell, *theirs, (of_steps, of_final), rows[0]))
    return found


def _steps_row(experiment: Experiment, learning: Learning, runs: Runs) -> Row:
    if not learning.seeds(runs.cell):
        return Row((runs.label, runs.steps, NOTHING, NOTHING, NOTHING, NOTHING, runs.verdicts[0]), measured=False)
    crossing = learning.crossing(runs.cell, experiment.parameters["threshold_return"], HELD)
    cells = (
        censored(crossing.steps.value, crossing.budget),
        censored_interval(crossing.steps, crossing.budget),
        f"{crossing.reached}/{crossing.steps.n}",
        censored(learning.crossing(runs.cell, experiment.parameters["threshold_return"], 1).steps.value, crossing.budget),
    )
    return Row((runs.label, runs.steps, *cells, runs.verdicts[0]), strong="document" in runs.first)


def _final_row(learning: Learning, runs: Runs) -> Row:
    if not learning.seeds(runs.cell):
        return Row((runs.label, runs.final, NOTHING, NOTHING, "0", NOTHING, runs.verdicts[1]), measured=False)
    final = learning.final_return(runs.cell)
    cells = (number(final.value, 4), interval(final, 4), str(final.n), whole(learning.final_episodes(runs.cell)))
    return Row((runs.label, runs.final, *cells, runs.verdicts[1]), strong="document" in runs.first)


def composed_seconds(crossing: Crossing, steps_per_second: float) -> str:
    """Median seconds to the threshold: steps of the curve by the measured rate of the mode."""
    limit = crossing.budget / steps_per_second
    if math.isinf(crossing.steps.value):
        return f"> {seconds(limit)}"
    return seconds(crossing.steps.value / steps_per_second)


def _composed_row(experiment: Experiment, records: RecordSet, row: dict[str, Any]) -> Row:
    learning = Learning(records)
    if not learning.seeds(row["cell"]):
        return Row((row["label"], NOTHING, *["not run"] * len(REGIMES)), measured=False)
    crossing = learning.crossing(row["cell"], experiment.parameters["threshold_return"], HELD)
    cells = []
    for regime in REGIMES:
        timing, cell = Timing(records, regime), row["rounds"][regime]
        if not timing.launches(cell):
            cells.append("not run")  # why stands in the speed table
            continue
        mark = " (oversubscribed)" if timing.oversubscribed(cell) else ""
        if network_of(records, row["cell"]) != network_of(records, f"{regime}.{cell}"):
            mark += " (speed of another network)"
        cells.append(composed_seconds(crossing, timing.typical(cell, rate)) + mark)
    return Row((row["label"], f"{crossing.reached}/{crossing.steps.n}", *cells))


def direct_table(records: RecordSet) -> Table | None:
    """Seconds of whole trainings that paid the step cost, against the composed ones. None where none were run."""
    rows = []
    for name, launches in records.runs.items():
        if not name.startswith("direct."):
            continue
        timing, cell = Timing(records, "wait"), name.removeprefix("direct.")
        if not timing.launches(cell):
            continue
        direct = float(np.mean([round_seconds(record) * len(record["seconds"]["rounds"]) for record in launches.values()]))
        steps = float(np.mean([record["counts"]["environment_steps"] for record in launches.values()]))
        composed = steps / timing.typical(cell, rate)
        rows.append(
            Row((cell, whole(steps), seconds(composed), seconds(direct), number(direct / composed), str(len(launches))))
        )
    columns = ("configuration", "steps", "composed", "measured directly", "ratio", "n")
    title = "Composed seconds checked directly, wait"
    return Table("D4.convergence", title, columns, tuple(rows), frozenset(range(1, 6))) if rows else None


def convergence_tables(experiment: Experiment, documents: Documents, records: RecordSet) -> list[Table]:
    learning = Learning(records)
    definitions = measured_rows(experiment, records)
    threshold = number(experiment.parameters["threshold_return"])
    title = documents.tables[experiment.id]["title"]
    distinct = distinct_runs(experiment, documents, learning)
    steps = tuple(_steps_row(experiment, learning, runs) for runs in distinct)
    final = tuple(_final_row(learning, runs) for runs in distinct)
    composed = tuple(_composed_row(experiment, records, row) for row in definitions if "rounds" in row)
    tables = [
        Table(
            experiment.id,
            f"{title}: steps until {threshold} is held, median over seeds",
            ("configuration", "doc. steps", "steps", "95 % interval", "held", "first touch", "verdict"),
            steps,
            frozenset(range(1, 6)),
        ),
        Table(
            experiment.id,
            f"{title}: mean return of the final policy, interquartile mean over seeds",
            ("configuration", "doc. return", "return", "95 % interval", "n", "episodes", "verdict"),
            final,
            frozenset(range(1, 6)),
        ),
        Table(
            experiment.id,
            f"Seconds to {threshold}, composed of the median steps and the measured steps/s",
            ("configuration", "held", *(f"{REGIME_NAMES[regime]} (composed)" for regime in REGIMES)),
            composed,
            frozenset(range(1, 2 + len(REGIMES))),
        ),
    ]
    direct = direct_table(records)
    return [*tables, direct] if direct else tables
