"""The findings as one HTML file, with the scaling curve."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial
from itertools import cycle, groupby

from prl.advice.answer import heading, is_code, sections
from prl.advice.phrases import Section
from prl.measuring.load_guard import DISTURBED
from prl.modes import with_usual_names
from prl.records import Record
from prl.report.figures import Figure
from prl.report.figures.canvas import Canvas, new_canvas
from prl.report.figures.drawing import BLACK, BLUE
from prl.report.pages import page_files


@dataclass(frozen=True)
class Paragraph:
    text: str
    is_code: bool


def scaling_curve(found: Record) -> Canvas:
    canvas = new_canvas((6.4, 3.8 + 0.2 * len(found["measured"])))
    (axes,) = canvas.panels
    curve = found["this_machine"]["curve"]
    workers = [point["workers"] for point in curve]
    axes.plot(workers, [point["speedup"] for point in curve], "--", color=BLUE, label="predicted for this machine")
    # As in the text, rivals are placed by their speed over the advised mode's.
    advised = found["advised"] and found["advised"]["speedup"]["value"]
    for marker, row in zip(cycle("osD^v<>PX"), found["measured"]):
        rival = row.get("speed_over_leader") if row["mode"] != "serial" else None
        gain = advised * rival["value"] if advised and rival else row["speedup"]["value"]
        label = f"{DISTURBED if row.get('disturbed') else 'measured'}: {with_usual_names(row['mode'])}"
        axes.plot(row["workers"], gain, marker, color=BLACK, fillstyle="none", label=label)
    axes.set_xscale("log", base=2)
    axes.set_xticks(workers, [str(count) for count in workers])
    axes.set(xlabel="rollout workers", ylabel="speedup over the serial run", ylim=(0, None))
    canvas.legend(columns=1)
    return canvas


def _encodable(text: str) -> str:
    """A user's file name may have bytes that are no UTF-8."""
    return text.encode(errors="replace").decode()


def _paragraphs(lines: Sequence[str]) -> list[Paragraph]:
    """Lines of code that follow each other become one block."""
    paragraphs = []
    for are_code, group in groupby(lines, is_code):
        texts = list(group)
        if are_code:
            texts = ["\n".join(texts)]
        paragraphs += [Paragraph(_encodable(text), are_code) for text in texts]
    return paragraphs


def answer_html(template: str, title: str, answer: Sequence[Section], figure: Figure | None) -> str:
    parts = [(_encodable(sentence), _paragraphs(lines)) for sentence, lines in answer]
    data = {"title": _encodable(title), "sections": parts, "picture": figure}
    return page_files("answer", template, data)["answer.html"].decode()


def page(found: Record) -> str:
    figure = Figure("scaling", partial(scaling_curve, found)) if "this_machine" in found else None
    return answer_html("advice/advice", heading(found), sections(found), figure)
