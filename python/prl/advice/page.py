"""The findings as one HTML file, with the scaling curve."""

from __future__ import annotations

import io
from html import escape
from itertools import cycle

import matplotlib
from matplotlib.figure import Figure

from prl.advice.answer import Section, heading, is_code, sections
from prl.modes import with_usual_names
from prl.plot import COLOURS, STYLE
from prl.records import Record

_STYLE = (
    "body{font:16px/1.5 system-ui,sans-serif;max-width:46rem;margin:2rem auto;padding:0 1rem;overflow-wrap:anywhere}"
    "h1{font-size:1.4rem}h2{font-size:1rem;margin:1.5rem 0 .3rem}p{margin:.2rem 0}svg{width:100%;height:auto}"
    "pre{background:#f3f5f7;padding:.6rem;white-space:pre-wrap}"
)


def svg_of(figure: Figure) -> str:
    content = io.StringIO()
    figure.savefig(content, format="svg", metadata={"Date": None})
    return "<svg" + content.getvalue().partition("<svg")[2]


def _scaling_curve(found: Record) -> str:
    with matplotlib.rc_context(STYLE):
        figure = Figure((6.4, 3.8 + 0.2 * len(found["measured"])), layout="constrained")
        axes = figure.subplots()
        labels = {"this_machine": "predicted, this machine", "other_machine": "predicted, the other machine"}
        for colour, (name, label) in zip(COLOURS, labels.items(), strict=False):
            if found[name]:
                workers, gains = ([point[key] for point in found[name]["curve"]] for key in ("workers", "speedup"))
                axes.plot(workers, gains, "--", color=colour, label=label)
        # As in the text, rivals are placed by their speed over the advised mode's.
        advised = found["advised"] and found["advised"]["speedup"]["value"]
        for marker, row in zip(cycle("osD^v<>PX"), found["measured"]):
            rival = row.get("speed_over_leader") if row["mode"] != "serial" else None
            gain = advised * rival["value"] if advised and rival else row["speedup"]["value"]
            label = f"measured: {with_usual_names(row['mode'])}"
            axes.plot(row["workers"], gain, marker, color="black", fillstyle="none", label=label)
        axes.set_xscale("log", base=2)
        axes.set_xticks(workers, [str(count) for count in workers])
        axes.set(xlabel="rollout workers", ylabel="speedup over the serial run", ylim=(0, None))
        figure.legend(frameon=False, loc="outside lower left", fontsize="small")
        return svg_of(figure)


def page_of(title: str, own: list[Section], figures: dict[str, str]) -> str:
    """An HTML page of sections and figures. `figures` maps each heading to its SVG."""
    title = escape(title)
    parts = [
        '<!doctype html><html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width">',
        f"<title>{title}</title><style>{_STYLE}</style><h1>{title}</h1>",
    ]
    for sentence, lines in own:
        parts.append(f"<h2>{escape(sentence)}</h2>")
        parts += [("<pre>{}</pre>" if is_code(line) else "<p>{}</p>").format(escape(line)) for line in lines]
    parts += [f"<h2>{escape(caption)}</h2>{figure}" for caption, figure in figures.items()]
    return "\n".join([*parts, "</html>"])


def page(found: Record) -> str:
    caption = "Scaling of the modes with the serial run's batches"
    return page_of(heading(found), sections(found), {caption: _scaling_curve(found)} if "this_machine" in found else {})
