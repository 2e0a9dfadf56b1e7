"""Learning curves over steps and over seconds."""

from __future__ import annotations

from prl.study.definitions import Experiment
from prl.study.documents import Documents, load_documents
from plots.ppo.learning import Learning
from prl.report.records import RecordSet
from plots.render.blocks import Figure
from prl.report.figures.curves import Line, Panel, lines_figure
from prl.report.figures.drawing import BLACK, LAVENDER, LIME, MODE_COLOURS, PINE, SALMON, SAND, SLATE, TURQUOISE
from plots.ppo.convergence_tables import measured_rows
from plots.ppo.timing import Timing
from plots.ppo.timing_figures import TITLES

_CURVES = (
    ("learning.document-n1", "preset d4-faithful, 1 environment", SLATE),
    ("learning.document-n4", "preset d4-faithful, 4 environments", TURQUOISE),
    ("learning.d4-n1", "preset d4, 1 environment", LIME),
    ("learning.d4-n4", "preset d4, 4 environments", PINE),
    ("learning.d4-n16", "preset d4, 16 environments", SALMON),
    ("learning.faithful-n4", "best faithful (our reconstruction in PyTorch)", SAND),
    ("learning.best-n4", "best with deviations", LAVENDER),
)
# The last two lie on each other where processes and ranks are equally fast: dashes show both.
_LINES = ((MODE_COLOURS["serial"], "-"), (MODE_COLOURS["processes"], "-"), (MODE_COLOURS["MPI"], "--"))
_READING = "Lines are interquartile means over seeds, with 95 % bands."
_RETURN = "mean return of an evaluation"


def curves_over_steps(experiment: Experiment, records: RecordSet, documents: Documents | None = None) -> Figure | None:
    learning = Learning(records)
    lines = []
    for cell, label, colour in _CURVES:
        if (curve := learning.curve(cell)) and len(curve.steps):
            lines.append(Line(label, colour, curve.steps / 1e3, curve.value, band=(curve.low, curve.high)))
    if not lines:
        return None
    threshold, last = experiment.parameters["threshold_return"], max(line.x[-1] for line in lines)
    for row in (documents or load_documents()).rows(experiment.id):
        lines.append(Line("reported steps to −200", BLACK, row["steps_to_minus_200"] / 1e3, threshold, "x"))
        lines.append(Line("reported final returns (steps unknown)", BLACK, 1.03 * last, row["final_mean_reward"], "<"))
    if learning.optimum:
        lines.append(Line("best possible mean return", BLACK, [0, last], [learning.optimum["mean_return"]] * 2, ":"))
    panel = Panel(lines, threshold, xlabel="environment steps (thousands)", ylabel=_RETURN, xlim=(0, None))
    caption = f"{_READING} Modes with equally many environments share one curve."
    return lines_figure("learning-over-steps", "", [panel], caption, "Return over steps", narrow=True)


def curves_over_seconds(experiment: Experiment, records: RecordSet) -> Figure | None:
    learning = Learning(records)
    rows = [row for row in measured_rows(experiment, records) if "document" in row and not row.get("best_case")]
    if not any(learning.seeds(row["cell"]) for row in rows):
        return None
    settings = {"xlabel": "seconds, projected from the steps/s", "ylabel": _RETURN, "xlim": (0, None)}
    panels = []
    for timing in (Timing(records, "as_is"), Timing(records, "wait")):
        lines = []
        for row, (colour, form) in zip(rows, _LINES, strict=True):
            curve, cell = learning.curve(row["cell"]), row["rounds"][timing.regime]
            speed = timing.speed(cell)
            if curve and speed and not timing.oversubscribed(cell):
                seconds = curve.steps / speed.value
                lines.append(Line(row["label"], colour, seconds, curve.value, form, (curve.low, curve.high)))
            else:
                why = "too few cores" if curve and speed else "not run"
                lines.append(Line(f"{row['label']}, {TITLES[timing.regime]}: {why}", colour, [], [], " "))
        panels.append(Panel(lines, experiment.parameters["threshold_return"], title=TITLES[timing.regime], **settings))
    caption = f"{_READING} The seconds are the steps divided by each mode's steps/s, whose uncertainty the bands leave out."
    return lines_figure("learning-over-seconds", "", panels, caption, "Return over seconds")
