"""The quick profile's scaling curve: the speedup of a few modes over 1, 2, 4, ... workers, and the best count."""

from __future__ import annotations

from itertools import cycle

from prl.study.planning.quick import CURVE_GROUP, GRID_STUDY, is_in_curve
from prl.report.estimates.estimates import Estimates
from prl.report.estimates.measured import Measured
from prl.report.figures.canvas import PHONE_INCHES, open_canvas
from prl.report.figures.drawing import BLACK, mode_colour
from plots.pages.grid import with_curve_csv_labels
from prl.report.records import RecordSet
from plots.render.blocks import Block, Figure, Heading, Paragraph, Row, Table, figures_table
from plots.render.formats import NOTHING, with_interval
from plots.render.text import literal
from prl.measuring.estimates import FEWEST
from prl.modes import MODES

_Curve = dict[int, Measured]  # speedups by the number of workers, which includes a pipeline's learner
_PREFIX = f"{GRID_STUDY}.{CURVE_GROUP}-"
_AUTO = "auto"
_METHOD = (
    "The problem is the same for every count, and one worker is the serial run. The pipeline's learner counts as one "
    "of its workers. The best count is the smallest whose speedup no other count's whole interval exceeds. "
    "These speedups are in steps/s, and a pipeline's stale weights may cost steps."
)
_AUTO_METHOD = (
    "`--workers auto` stands at the most threads that it could choose. Its few timed rounds include its trials of "
    "fewer threads."
)


def _curves(records: RecordSet) -> dict[str, _Curve]:
    """The curves by the label of their mode."""
    curves: dict[str, _Curve] = {row.label: {} for row in MODES}
    labels = {row.name: row.label for row in MODES}
    for cell in filter(is_in_curve, records.runs):
        mode, _, count = cell.removeprefix(_PREFIX).rpartition("-")
        if mode in labels and (speedup := Estimates(records).of(f"{GRID_STUDY}.speedup", cell)):
            curves[labels[mode]][int(count)] = speedup
    curves[_AUTO] = _auto_point(records)
    return {label: dict(sorted(curve.items())) for label, curve in curves.items() if curve}


def _auto_point(records: RecordSet) -> _Curve:
    """The speedup of --workers auto by the most threads that it could choose. It is empty if that was not timed."""
    cell = f"{_PREFIX}{_AUTO}"
    runs = list(records.runs.get(cell, {}).values())
    if not runs or not (speedup := Estimates(records).of(f"{GRID_STUDY}.speedup", cell)):
        return {}
    return {runs[0]["configuration"]["workers"]: speedup}


def best_count(curve: _Curve) -> int:
    """The fewest workers whose speedup no other count's interval exceeds, or 0 if the timings cannot tell."""
    sound = {}
    for count, speedup in curve.items():
        if speedup.n >= FEWEST and not speedup.faults and not speedup.oversubscribed:
            sound[count] = speedup
    if not sound:
        return 0
    assured = max(speedup.low for speedup in sound.values())
    return min(count for count in sound if sound[count].value >= assured) if assured > 1 else 1


def _problem(records: RecordSet) -> str:
    return str(records.plan["cells"][f"{_PREFIX}serial"]["title"])


def curve_answer(records: RecordSet) -> list[Paragraph]:
    """Names the best number of workers. Only synchronous modes count, since the others may need more steps to learn."""
    curves = _curves(records)
    counts = {row.label: best_count(curves.get(row.label, {})) for row in MODES if not row.form.overlaps}
    if not any(counts.values()):
        return []
    gains = {label: curves[label][count] for label, count in counts.items() if count > 1}
    text = "No number of synchronous workers is clearly faster than the serial run."
    if gains:
        best = max(gains, key=lambda label: gains[label].low)
        speed = f"{with_interval(gains[best])} times the serial steps/s"
        text = f"The best synchronous count is **{counts[best]} workers** ({best}), at {speed}."
    for speedup in curves.get(_AUTO, {}).values():
        text += f" `--workers auto` has a speedup of {with_interval(speedup)}."
    return [Paragraph(f"**{literal(_problem(records))}:** {text}")]


def _figure(curves: dict[str, _Curve], counts: list[int], title: str) -> Figure:
    with open_canvas("scaling-curve", (PHONE_INCHES, 4.6)) as canvas:
        (axes,) = canvas.panels
        axes.plot([1, *counts], [1, *counts], ":", color=BLACK, label="ideal")
        for (label, curve), marker in zip(curves.items(), cycle("os^D"), strict=False):
            colour = mode_colour(label)
            values = [speedup.value for speedup in curve.values()]
            if label == _AUTO:
                axes.plot(list(curve), values, "*", markersize=12, color=colour, label=label)
            else:
                axes.plot([1, *curve], [1, *values], marker=marker, color=colour, label=label)
            for count, speedup in curve.items():
                axes.plot([count, count], [speedup.low, speedup.high], color=colour, linewidth=1)
        axes.set_xscale("log", base=2)
        axes.set_xticks([1, *counts], list(map(str, [1, *counts])))
        axes.set(xlabel="workers", ylabel="speedup in steps/s, without added delays", ylim=(0, 1.05 * counts[-1]))
        canvas.legend(columns=2)
        caption = f"Speedup of {literal(title)}. Vertical lines are intervals."
        return canvas.figure(caption, "Speedup by the number of workers")


def _cell(speedup: Measured | None) -> str:
    if speedup is None:
        return NOTHING
    return f"{with_interval(speedup)} (oversubscribed)" if speedup.oversubscribed else with_interval(speedup)


def _short_cell(speedup: Measured | None) -> str:
    return f"{speedup.value:.2f}" if speedup and not (speedup.faults or speedup.oversubscribed) else NOTHING


def curve_screen_blocks(records: RecordSet) -> list[Block]:
    """The curve for a terminal, which has no room for its intervals."""
    curves = _curves(records)
    if not curves:
        return []
    rows = []
    for count in sorted({count for curve in curves.values() for count in curve}):
        rows.append(Row((str(count), *(_short_cell(curve.get(count)) for curve in curves.values()))))
    title = f"Scaling: speedup of {literal(_problem(records))}"
    return [figures_table("scaling_curve", title, ("workers", *curves), rows, texts=0), *curve_answer(records)]


def curve_blocks(records: RecordSet) -> list[Block]:
    curves = _curves(records)
    if not curves:
        return []
    counts = sorted({count for curve in curves.values() for count in curve})
    rows = []
    for label, curve in curves.items():
        best = 0 if label == _AUTO else best_count(curve)
        rows.append(Row((label, str(best or NOTHING), *(_cell(curve.get(count)) for count in counts))))
    columns = ("parallel mode", "best count", *(f"{count} workers" for count in counts))
    numeric = frozenset(range(1, len(columns)))
    title = f"{_problem(records)}, without added delays"
    table = Table("scaling_curve", f"Speedup of {literal(title)}", columns, tuple(rows), numeric, numeric - {1})
    table = with_curve_csv_labels(table)
    method = f"{_METHOD} {_AUTO_METHOD}" if _AUTO in curves else _METHOD
    return [Heading(2, "How many workers"), _figure(curves, counts, title), table, Paragraph(method)]
