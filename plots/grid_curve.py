"""The quick profile's scaling curve: the speedup of a few modes with 2, 4, 8 and more workers."""

from __future__ import annotations

from dataclasses import dataclass
from itertools import cycle

from prl.measuring.estimates import FEWEST
from prl.modes import MODES
from prl.report import numbers
from prl.report.estimates.measured import Measured
from prl.report.figures.canvas import Canvas
from prl.report.figures.curves import Line, Panel, line_through, lines_figure
from prl.report.figures.drawing import BLACK, mode_colour
from prl.report.results import StudyResults
from prl.report.tables import Row, Table
from prl.study.planning.quick import CURVE_GROUP

AUTO = "auto"
Curve = dict[int, Measured]  # speedups by the number of workers, which includes a pipeline's learner


def curves_of(study: StudyResults | None) -> dict[str, Curve]:
    """The curves by the label of their mode. `--workers auto` stands at the most threads that it could choose."""
    if study is None:
        return {}
    labels = {mode.name: mode.label for mode in MODES}
    curves: dict[str, Curve] = {label: {} for label in (*labels.values(), AUTO)}
    prefix = f"{study.name}.{CURVE_GROUP}-"
    for cell in (cell for cell in study.cells if cell.startswith(prefix)):
        mode, _, count = cell.removeprefix(prefix).rpartition("-")
        if (mode in labels or count == AUTO) and (speedup := study.estimate("speedup", cell)):
            if count == AUTO:
                curves[AUTO][study.runs(cell)[0]["configuration"]["workers"]] = speedup
            else:
                curves[labels[mode]][int(count)] = speedup
    return {label: dict(sorted(curve.items())) for label, curve in curves.items() if curve}


def task_of(study: StudyResults) -> str:
    return str(study.definition(f"{CURVE_GROUP}-serial")["title"])


def best_count(curve: Curve) -> int:
    """The fewest workers whose speedup no other count's interval exceeds, or 0 if the timings cannot tell."""
    sound = {}
    for count, speedup in curve.items():
        if speedup.n >= FEWEST and not speedup.faults and not speedup.oversubscribed:
            sound[count] = speedup
    if not sound:
        return 0
    assured = max(speedup.low for speedup in sound.values())
    return min(count for count in sound if sound[count].value >= assured) if assured > 1 else 1


@dataclass(frozen=True)
class Best:
    workers: int  # 1 if no count is clearly faster than the serial run
    mode: str = ""
    speedup: Measured | None = None


def best_synchronous(curves: dict[str, Curve]) -> Best | None:
    """None if the timings cannot tell. The other modes do not count, since they may need more steps to learn."""
    counts = {mode.label: best_count(curves.get(mode.label, {})) for mode in MODES if not mode.form.overlaps}
    gains = {label: curves[label][count] for label, count in counts.items() if count > 1}
    if not gains:
        return Best(1) if any(counts.values()) else None
    label = max(gains, key=lambda label: gains[label].low)
    return Best(counts[label], label, gains[label])


def _counts(curves: dict[str, Curve]) -> list[int]:
    return sorted({count for curve in curves.values() for count in curve})


def curve_table(curves: dict[str, Curve], intervals: bool = True) -> Table:
    rows = []
    for count in _counts(curves):
        speedups = [curve.get(count) for curve in curves.values()]
        is_oversubscribed = any(speedup and speedup.oversubscribed for speedup in speedups)
        label = f"{count} (oversubscribed)" if is_oversubscribed else str(count)
        rows.append(Row([label, *(numbers.fixed(speedup, 2, interval=intervals) for speedup in speedups)]))
    return Table("scaling_curve", ["workers", *curves], rows)


def curve_figure(curves: dict[str, Curve]) -> Canvas:
    counts = [1, *_counts(curves)]
    lines = [Line("ideal", BLACK, counts, counts, ":")]
    for (label, curve), marker in zip(curves.items(), cycle("os^Dv*")):
        colour = mode_colour(label)
        stroke = "--" if any(line.colour == colour for line in lines) else "-"
        lines.append(line_through(label, colour, curve, marker + stroke, bars=True, hollow=True))
    label = "speedup in steps/s over the serial run"
    panel = Panel(lines, xlabel="workers", xscale="log", xticks=counts, ylabel=label, ylim=(0, 1.05 * counts[-1]))
    return lines_figure([panel])
