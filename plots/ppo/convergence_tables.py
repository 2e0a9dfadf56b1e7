"""D4.convergence: steps to the threshold and final returns by seeds; seconds composed of steps and measured rounds."""

from __future__ import annotations

import math
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

import numpy as np

from prl.study.definitions import REGIME_NAMES, REGIMES, Experiment
from prl.study.documents import Documents
from plots.ppo.learning import HELD, Crossing, Learning, evaluations
from prl.report.records import Record, RecordSet
from plots.render.blocks import Row, Table, figures_table
from plots.render.formats import NOTHING, estimate_cells, number, seconds, whole
from plots.ppo.settings import network_of
from plots.ppo.subjects import summary_row
from plots.ppo.timing import Timing, rate, round_seconds
from plots.verdicts import NO_FIGURE, Kind, Verdict, judge_figure

WITHIN_SEEDS = Verdict(Kind.NOT_COMPARABLE, "single seeds come within one evaluation of the reported steps")
SMALL_SAMPLE = Verdict(Kind.NOT_COMPARABLE, "the reported return is above the best possible mean")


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
    if reason := learning.why_not([row["cell"]]):
        return reason, reason
    if "document" not in row:
        return NO_FIGURE, NO_FIGURE
    steps, final = _figures(documents, row)
    tolerance = experiment.parameters["tolerance"]
    crossing = learning.crossing(row["cell"], experiment.parameters["threshold_return"], HELD)
    of_steps = judge_figure(crossing.steps, steps, tolerance, higher_is_better=False)
    of_final = judge_figure(learning.final_return(row["cell"]), final, tolerance)
    fewest, most = learning.steps_range(row["cell"], experiment.parameters["threshold_return"])
    # The quickest seed crossed at some time after the evaluation before the one that showed it.
    before = max((at for at, _ in evaluations(learning.seeds(row["cell"])[0]) if at < fewest), default=0)
    if fewest <= steps <= most or (before < steps < fewest < math.inf and of_steps.kind is not Kind.MATCHED):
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


def _listed(figures: list[str]) -> str:
    """A single figure stays a number for the CSV file."""
    return figures[0] if len(figures) == 1 else "; ".join(figures)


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
        theirs = (_listed(list(map(whole, steps))), _listed([number(final, 4) for final in finals]))
        found.append(Runs(label, cell, *theirs, (of_steps, of_final), rows[0]))
    return found


def _final_cells(learning: Learning, cell: str) -> tuple[str, str, str]:
    return estimate_cells(learning.estimates.of("ppo.final_return", cell), 4)


def summary_rows(experiment: Experiment, documents: Documents, records: RecordSet) -> Iterator[Row]:
    learning = Learning(records)
    for row in measured_rows(experiment, records):
        if "document" in row and not row.get("deviates"):
            steps, final = _figures(documents, row)
            of_steps, of_final = judge_row(experiment, documents, learning, row)
            held = learning.steps_cells(row["cell"], experiment.parameters["threshold_return"], HELD)
            yield summary_row(experiment.id, f"steps to -200, {row['label']}", whole(steps), held, of_steps, "seeds")
            end = _final_cells(learning, row["cell"])
            yield summary_row(experiment.id, f"final return, {row['label']}", number(final, 4), end, of_final, "seeds")


def composed_seconds(crossing: Crossing, steps_per_second: float) -> str:
    """Median seconds to the threshold: steps of the curve by the measured rate of the mode."""
    if math.isinf(crossing.steps.value):
        return f"> {seconds(crossing.budget / steps_per_second)}"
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
    timing = Timing(records, "wait")
    for name, launches in records.runs.items():
        cell = name.removeprefix("direct.")
        if cell == name or not timing.launches(cell):
            continue
        direct = float(np.mean([round_seconds(record) * len(record["seconds"]["rounds"]) for record in launches.values()]))
        steps = float(np.mean([record["counts"]["environment_steps"] for record in launches.values()]))
        composed = steps / timing.typical(cell, rate)
        rows.append(Row((cell, whole(steps), seconds(composed), seconds(direct), number(direct / composed), str(len(launches)))))
    columns = ("configuration", "steps", "composed", "measured directly", "ratio", "n")
    title = "Projected seconds beside those of whole trainings with blocking steps"
    return figures_table("D4.convergence", title, columns, rows) if rows else None


def convergence_tables(experiment: Experiment, documents: Documents, records: RecordSet) -> list[Table]:
    learning, target = Learning(records), experiment.parameters["threshold_return"]
    steps, final = [], []
    for runs in distinct_runs(experiment, documents, learning):
        ran = bool(learning.seeds(runs.cell))
        held = (*learning.steps_cells(runs.cell, target, HELD)[:2], learning.held_cell(runs.cell, target))
        first_touch = learning.steps_cells(runs.cell, target, 1)[0]
        steps.append(Row((runs.label, runs.steps, *held, first_touch, runs.verdicts[0]), ran))
        episodes = whole(learning.final_episodes(runs.cell)) if ran else NOTHING
        final.append(Row((runs.label, runs.final, *_final_cells(learning, runs.cell), episodes, runs.verdicts[1]), ran))
    composed = [_composed_row(experiment, records, row) for row in measured_rows(experiment, records) if "rounds" in row]
    of_steps = ("configuration", "doc. steps", "steps", "95 % interval", "held", "first touch", "verdict")
    of_final = ("configuration", "doc. return", "return", "95 % interval", "n", "episodes", "verdict")
    of_seconds = ("configuration", "held", *(f"{REGIME_NAMES[regime]} (composed)" for regime in REGIMES))
    return [
        figures_table(experiment.id, f"Steps until {target:g} is held, median over seeds", of_steps, steps),
        figures_table(experiment.id, "Final return, interquartile mean over seeds", of_final, final),
        figures_table(experiment.id, f"Seconds to {target:g}, projected from median steps and steps/s", of_seconds, composed),
        *filter(None, [direct_table(records)]),
    ]
