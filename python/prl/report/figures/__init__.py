"""Figures. A function draws one from estimates, and a page gives it its caption."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any


@dataclass(frozen=True)
class Figure:
    """A figure that is drawn only when a page shows it."""

    name: str  # of its files
    draw: Callable[[], Any]  # returns a Canvas or a Matplotlib figure, or None if there is nothing to draw
    caption: str = ""  # a template may give another

    def files(self, warning: str = "") -> dict[str, bytes]:
        """The figure's files by their paths in the report, or none if there is nothing to draw.

        A figure travels without its page, so it repeats the page's `warning`.
        """
        # Matplotlib is imported here, so that tables and terminals do not wait for it.
        from prl.report.figures.canvas import Canvas
        from prl.report.figures.drawing import saved_forms, style

        with style(self.name):
            drawn = self.draw()
            if drawn is None:
                return {}
            canvas = drawn if isinstance(drawn, Canvas) else Canvas(drawn, [])
            for axes in canvas.panels:
                if not axes.has_data() and not axes.get_xlabel():
                    axes.remove()  # a grid's last row may have panels to spare
            if warning:
                # A legend moves to the lower edge of all that is saved, so it would cover a line below the figure.
                canvas.drawing.text(0.01, 1.01, warning, va="bottom", fontsize=9, style="italic")
            forms = saved_forms(canvas.drawing, fit=canvas.fit)
        return {f"figures/{self.name}.{suffix}": content for suffix, content in forms.items()}
