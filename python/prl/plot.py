"""Draw the learning curves of run records, and the timelines of traces."""

from __future__ import annotations

import argparse
import io
from collections import defaultdict
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import matplotlib
import numpy as np
from matplotlib.axes import Axes
from matplotlib.figure import Figure
from matplotlib.patches import Patch

from prl.errors import Error
from prl.output_file import check_output, write_output
from prl.own_files import check_own
from prl.records import COMMAND, Record, checked_record, evaluated, has_unit, read_json
from prl.row_tables import read_with_tables
from prl.seed_bands import draw_seeds, label_of, seed_groups

# Okabe and Ito (2008), which stay distinct with every common colour blindness.
COLOURS = ("#0072b2", "#e69f00", "#009e73", "#d55e00", "#cc79a7", "#56b4e9", "#000000")
# Collecting and learning have the same colours as in the reports, where no parallel mode has them.
_ACTIVITIES = {
    "collect": "#5b6b86",
    "learn": "#d4b483",
    "transfer": "#000000",
    "evaluate": "#4fcfc4",
    "wait": "#eceff2",
}
# The colours of the phases of prl diagnose.
_PHASES = {
    "steps": "#56b4e9",
    "resets": "#0072b2",
    "rendering": "#f0e442",
    "vector": "#000000",
    "inference": "#009e73",
    "learning": "#e69f00",
    "logging": "#d55e00",
    "rest": "#cc79a7",
}
_MOST_POINTS = 200
_ERROR = "largest error against Q*"
# Start and length of each span in milliseconds, by thread and activity.
Timeline = dict[str, dict[str, list[tuple[float, float]]]]
# File names are text, whatever dollar signs they hold.
STYLE: Any = {"text.parse_math": False, "axes.spines.top": False, "axes.spines.right": False, "svg.hashsalt": "prl"}


def learning_curve(record: Record, axis: str) -> tuple[list[float], list[float], str]:
    """The positions and returns of a curve, and their kind: evaluations, or else means of training episodes."""
    if points := [point for point in record["curve"] if point.get("evaluation_return") is not None]:
        return [point[axis] for point in points], [point["evaluation_return"] for point in points], "evaluation"
    if "optimum" in record:  # a table on a built-in task plays no episodes unless it has a target return
        return [point[axis] for point in record["curve"]], [point["error"] for point in record["curve"]], _ERROR
    if record.get("kind") == COMMAND:  # its curve is already averaged and thinned
        points = evaluated(record)
        return [point[axis] for point in points], [point["training_return"] for point in points], "training"
    points = [point for point in record["curve"] if point["training_episodes"]]
    width = len(points) // _MOST_POINTS + 1
    groups = [points[first : first + width] for first in range(0, len(points), width)]
    returns = [
        float(np.average([p["training_return"] for p in group], weights=[p["training_episodes"] for p in group]))
        for group in groups
    ]
    return [group[-1][axis] for group in groups], returns, "training"


def _draw_curves(axes: Axes, records: Mapping[Path, Record], axis: str, each_seed: bool = False) -> None:
    lines, labels = [], []
    curves = {}
    kinds = {}
    for path, record in records.items():
        try:
            at, returns, kind = learning_curve(record, axis)
            at = list(map(float, at))
            returns = list(map(float, returns))
        except AttributeError, KeyError, TypeError, ValueError:
            raise Error(f"{path} has no returns over {axis}: give records of prl train") from None
        if not at and kind == _ERROR:
            raise Error(f"{path} has no evaluation: train longer, or give a smaller --look-every")
        if not at and record.get("kind") == COMMAND:
            raise Error(f"{path} has no returns, since prl found none in the command's log: see --return-tag")
        if not at:
            raise Error(f"no episode ended in {path}: train longer, or give --evaluate-every")
        curves[path] = at, returns
        kinds[path] = kind
    quantity = _ERROR if _ERROR in kinds.values() else "return"
    if quantity == _ERROR and len(set(kinds.values())) > 1:
        raise Error("some records have returns, and others only a table's error against Q*: plot them separately")
    groups = [[path] for path in records] if each_seed else seed_groups(records, kinds)
    for index, paths in enumerate(groups):
        dashes = ("-", "--", ":")[index // len(COLOURS) % 3]
        line, shown = draw_seeds(axes, [curves[path] for path in paths], COLOURS[index % len(COLOURS)], dashes)
        lines.append(line)
        first = paths[0]
        if len(paths) == 1:
            labels.append(f"{first} ({kinds[first]})")
        else:
            label = label_of([records[path] for path in paths], list(records.values()))
            labels.append(f"{label} ({kinds[first]}, {shown})")
    steps = "environment steps" if all(map(has_unit, records.values())) else "steps as logged, in an unknown unit"
    axes.set(xlabel=steps if axis == "steps" else "training seconds", ylabel=quantity)
    axes.grid(color=_ACTIVITIES["wait"])
    if len(groups) < len(records):
        axes.legend(lines, labels, frameon=False, loc="lower left", bbox_to_anchor=(0, 1), fontsize="small")
    else:
        axes.legend(lines, labels, frameon=False)


def _timeline(path: Path, trace: Record) -> Timeline:
    names: dict[tuple[int, int], str] = {}
    try:
        known = _PHASES if any(event["name"] in _PHASES for event in trace["traceEvents"]) else _ACTIVITIES
        timeline: Timeline = defaultdict(lambda: {activity: [] for activity in known})
        for event in trace["traceEvents"]:
            track = event["pid"], event["tid"]
            if event["ph"] == "M":
                names[track] = event["args"]["name"]
            else:
                timeline[names[track]][event["name"]].append((event["ts"] / 1e3, event["dur"] / 1e3))
    except KeyError, TypeError:
        raise Error(f"{path} is not a trace that prl train --trace wrote") from None
    return timeline


def _draw_timeline(axes: Axes, title: str, timeline: Timeline, until: float | None) -> None:
    for row, activities in enumerate(timeline.values()):
        for activity, spans in activities.items():
            shown = [span for span in spans if until is None or span[0] < 1e3 * until]
            axes.broken_barh(shown, (row - 0.35, 0.7), color=(_ACTIVITIES | _PHASES)[activity], linewidth=0)
    axes.set_yticks(range(len(timeline)), list(timeline))
    axes.invert_yaxis()
    axes.set_xlim(0, until and 1e3 * until)
    axes.set_title(title, loc="left")
    axes.set_xlabel("milliseconds")


def main(words: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="prl plot", description=__doc__)
    parser.add_argument("files", nargs="+", type=Path, metavar="FILE", help="a run's record, or a file of --trace")
    default = Path("plot.png")
    parser.add_argument("--output", type=Path, default=default, metavar="FILE", help=".png, .svg or .pdf [plot.png]")
    parser.add_argument("--x", choices=("steps", "seconds"), default="steps", help="axis of learning curves [steps]")
    parser.add_argument("--each-seed", action="store_true", help="a line for each record, and no median over seeds")
    parser.add_argument("--until", type=float, metavar="SECONDS", help="draw only the start of timelines")
    parser.add_argument("--title", action="append", metavar="TEXT", help="title of each trace, in order [file name]")
    options = parser.parse_args(words)
    if (form := options.output.suffix[1:].lower()) not in ("png", "svg", "pdf"):
        raise Error(f"--output {options.output} must end in .png, .svg or .pdf")
    if options.until is not None and not 0 < options.until < np.inf:
        raise Error("--until must be a positive number of seconds")
    check_output(options.output, options.files)
    if options.output is default:
        check_own(options.output)
    documents = {path: read_json(path, read_with_tables) for path in options.files}
    traces = {path: document for path, document in documents.items() if "traceEvents" in document}
    records = {path: checked_record(path, document) for path, document in documents.items() if path not in traces}
    timelines = {path: _timeline(path, trace) for path, trace in traces.items()}
    titles = options.title or [str(path) for path in traces]
    if len(titles) != len(traces):
        raise Error(f"give one --title for each trace: {len(traces)} instead of {len(titles)}")
    heights = [3.6] * bool(records) + [0.9 + 0.3 * len(timeline) for timeline in timelines.values()]
    with matplotlib.rc_context(STYLE):
        figure = Figure((8, sum(heights) + 0.4 * bool(traces)), layout="constrained")
        panels = list(figure.subplots(len(heights), 1, squeeze=False, height_ratios=heights).flat)
        if records:
            _draw_curves(panels.pop(0), records, options.x, options.each_seed)
        for axes, title, timeline in zip(panels, titles, timelines.values(), strict=True):
            _draw_timeline(axes, title, timeline, options.until)
        if traces:
            used = {name for timeline in timelines.values() for track in timeline.values() for name in track}
            keys = [Patch(color=colour, label=name) for name, colour in (_ACTIVITIES | _PHASES).items() if name in used]
            figure.legend(handles=keys, loc="outside lower center", ncols=max(1, min(5, len(keys))), frameon=False)
        content = io.BytesIO()
        figure.savefig(content, format=form, dpi=120, metadata={"Creator": "prl"} if form == "png" else None)
    write_output(options.output, content.getvalue())
    print(f"wrote {options.output}")
    return 0
