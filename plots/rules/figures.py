"""Figures of the algorithms: steps and seconds to the target, learning curves, and V-trace at enforced lags."""

from __future__ import annotations

import math
from collections.abc import Mapping

from matplotlib.axes import Axes

from prl.study.definitions import Experiment
from prl.report.estimates.measured import Measured
from prl.report.figures.canvas import open_canvas, plain_ticks
from prl.report.figures.curve_panels import curve_panels
from prl.report.figures.curves import Panel, lines_figure, line_through
from prl.report.figures.drawing import SALMON, SLATE
from prl.report.figures.stacked_bars import label_rows
from prl.report.records import RecordSet
from plots.render.blocks import Figure
from plots.rules.tables import at_target, rows_that_ran
from plots.verdicts.rules import Rules


def _median_and_seeds(axes: Axes, median: Measured, seeds: list[float], place: int) -> None:
    """What lies beyond the end of the runs is drawn up to that end."""
    limit = median.limit or math.inf
    axes.plot([min(median.low, limit), min(median.high, limit)], [place, place], color=SLATE, linewidth=2)
    axes.plot(median.value, place, "D", color=SLATE, markersize=5.5)
    axes.plot(seeds, [place + 0.22] * len(seeds), "o", color=SLATE, markersize=3.2, alpha=0.55)
    if never := sum(map(math.isinf, seeds)):
        axes.plot(limit, place, ">", color=SLATE, markerfacecolor="none")
        axes.annotate(f"{never} never", (limit, place - 0.15), ha="right", fontsize=8)


def passage_figure(experiment: Experiment, records: RecordSet) -> Figure | None:
    rules = Rules(records)
    rows = rows_that_ran(rules, experiment.parameters)
    if not rows:
        return None
    labels = []
    for row in rows:
        caveat = ", more busy workers than cores" if rules.oversubscribed(row["cell"]) else ""
        labels.append(f"{row['label']}\n{row['task']}, target {row['threshold_return']:g}{caveat}")
    units = {"steps": rules.steps_to, "seconds": rules.seconds_to}
    with open_canvas("rules-passage", (11, 0.45 * len(rows) + 1.2), ncols=2, sharey=True) as canvas:
        for axes, (unit, to_target) in zip(canvas.panels, units.items(), strict=True):
            for place, row in enumerate(rows):
                if median := at_target(f"{unit}_to_target", rules, row):
                    seeds = [to_target(run, row["threshold_return"]) for run in rules.seeds(row["cell"])]
                    _median_and_seeds(axes, median, seeds, place)
            axes.set(xscale="log", xlabel=f"training {unit} (logarithmic)")
            plain_ticks(axes.xaxis)
            label_rows(axes, labels)
        caption = "Steps and seconds until the target is held: medians with 95 % intervals, and single seeds (dots). "
        caption += "Each algorithm has its own preset. Seconds leave out start-up and evaluations."
        return canvas.figure(caption, "Steps and seconds to the target by algorithm.")


def curves_figure(experiment: Experiment, records: RecordSet, axis: str) -> Figure | None:
    """`axis`: 'steps' or 'seconds'."""
    labels = {row["cell"]: row["curve"] for row in experiment.parameters["rows"] if "curve" in row}
    return curve_panels(f"rules-curves-over-{axis}", "CartPole-v1", Rules(records), labels, axis, 475.0)


def lag_figure(experiment: Experiment, records: RecordSet) -> Figure | None:
    rules, parameters = Rules(records), experiment.parameters
    forms = (("corrected", "with importance ratios", SLATE), ("uncorrected", "all ratios set to 1", SALMON))
    lags = [lag for lag in parameters["lags"] if all(rules.seeds(f"{parameters[form]}-{lag}") for form, _, _ in forms)]
    if not lags:
        return None
    titles = {"mean_over_run": "return over the run (mean)", "final_return": "final return (interquartile mean)"}
    across = {"xlabel": "enforced lag (rounds)", "xticks": range(len(lags)), "xticklabels": lags}
    panels = []
    for comparison, title in titles.items():
        lines = []
        for form, label, colour in forms:
            points = [rules.estimates.of(f"rules.{comparison}", f"{parameters[form]}-{lag}") for lag in lags]
            lines.append(line_through(label, colour, dict(enumerate(points))))
        panels.append(Panel(lines, title=title, ylim=(0, 520), **across))
    caption = "V-trace on CartPole-v1, with 95 % intervals over seeds. "
    caption += "The acting parameters are kept a fixed number of updates behind the learner's."
    return lines_figure("rules-lag", "", panels, caption, "Return by policy lag, with and without correction.")


def all_figures(experiments: Mapping[str, Experiment], records: RecordSet) -> list[Figure | None]:
    learning = experiments["rules.learning"]
    curves = [curves_figure(learning, records, axis) for axis in ("steps", "seconds")]
    return [passage_figure(learning, records), *curves, lag_figure(experiments["D3.c4"], records)]
