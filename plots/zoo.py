"""Final returns with published hyperparameters, beside the published returns."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from prl.report.estimates.measured import Measured
from prl.report.figures.canvas import Canvas
from prl.report.figures.interval_figure import Dot, dots_figure
from prl.report.results import StudyResults
from prl.statistics import Estimate
from prl.study.planning.table import Values


def rows(study: StudyResults, parameters: Values) -> Iterator[Values]:
    for cell in study.file.cells:
        name = cell.name.removeprefix(f"{study.name}.")
        options = dict(cell.options)
        published = parameters["published"].get(name.partition("-")[2], "")
        yield options | {"cell": name, "steps": f"{int(options['steps']):,}", "published": published}


def _gaps(study: StudyResults) -> dict[str, Estimate]:
    """Each median's difference from the published return, as a share of that. A return in quotes is not compared."""
    gaps = {}
    for row in rows(study, study.parameters):
        theirs = row["published"]
        median = study.estimate("final_return", row["cell"])
        if median and not isinstance(theirs, str):
            gap = Estimate(
                median.value - theirs, median.low - theirs, median.high - theirs, median.n, median.confidence
            )
            gaps[row["cell"]] = gap.scaled(1 / abs(theirs))
    return gaps


def derived(study: StudyResults) -> Iterator[Measured]:
    gaps = _gaps(study)
    if not gaps:
        return
    values = [gap.value for gap in gaps.values()]
    figures = {
        "comparisons": len(values),
        "reached": sum(value >= 0 for value in values),
        "largest_shortfall": max(0, -min(values)),
    }
    for name, value in figures.items():
        figure = study.derived(name, Estimate(value, value, value, len(values)), list(gaps))
        yield replace(figure, id=f"{figure.comparison}:returns")


def gaps_figure(study: StudyResults) -> Canvas | None:
    labels = {row["cell"]: f"{row['algorithm'].upper()} on {row['env']}" for row in rows(study, study.parameters)}
    dots = [Dot(labels[cell], gap.scaled(100)) for cell, gap in _gaps(study).items()]
    if not dots:
        return None
    # One seed that fails to learn widens an interval by hundreds of per cent, so the medians alone set the scale.
    reach = 1.5 * max(1.0, *(abs(dot.estimate.value) for dot in dots))
    axis = "median return's difference from the published one, in per cent"
    return dots_figure({("", ""): dots}, axis, mark=0, limits=(-reach, reach))
