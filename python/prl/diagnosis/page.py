"""A diagnosis as one HTML file, with a bar for each phase."""

from __future__ import annotations

from functools import partial

from prl.advice.page import answer_html
from prl.diagnosis.answer import heading, sections
from prl.diagnosis.evidence import has_loop
from prl.diagnosis.phases import NAMES
from prl.records import Record
from prl.report.figures import Figure
from prl.report.figures.canvas import Canvas, new_canvas
from prl.report.figures.drawing import BLUE


def _bars(run: Record) -> Canvas:
    canvas = new_canvas((6.4, 3.2))
    (axes,) = canvas.panels
    axes.barh(list(NAMES.values()), [100 * run["phases"][name] / run["seconds"] for name in NAMES], color=BLUE)
    axes.invert_yaxis()
    axes.set_xlabel("% of the wall time")
    return canvas


def page(found: Record) -> str:
    figure = Figure("phases", partial(_bars, found["run"])) if has_loop(found) else None
    return answer_html("advice/diagnosis", heading(found), sections(found), figure)
