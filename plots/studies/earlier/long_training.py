"""Trainings of up to a minute by parallel mode, beside timings of their first rounds."""

from __future__ import annotations

from collections.abc import Iterator
from statistics import geometric_mean

from prl.study.documents import Documents
from prl.study.kinds import TIME_RATIO, measures
from prl.study.planning.comparison import match
from prl.study.planning.study import Study
from prl.study.planning.table import Values
from prl.report.estimates.measured import Measured
from prl.report.figures.drawing import BLUE, GREY
from prl.report.figures.interval_figure import Dot, dots_figure
from prl.report.records import Record, RecordSet
from plots.render.blocks import Answer, Block, Figure
from plots.render.formats import number, with_interval
from plots.whole_training.quantities import steps_taken, steps_to_target, wall_seconds_until
from plots.verdicts.rules import Rules

_STUDY = "long_training"


@measures(TIME_RATIO)
def seconds_ratio_at_equal_steps(subject: Record, baseline: Record) -> float:
    """The speedup up to the step at which the sooner run holds the target, or to the end if neither does."""
    steps = min(steps_to_target(subject), steps_to_target(baseline), steps_taken(subject), steps_taken(baseline))
    return wall_seconds_until(baseline, steps) / wall_seconds_until(subject, steps)


def mode_rows(rules: Rules, parameters: Values) -> Iterator[Values]:
    """A row for each workload, mode and worker count. The counts depend on the machine, so they come from the plan."""
    for group, workload in parameters["workloads"].items():
        row = {"workload": workload, "serial": f"{group}-serial"}
        yield row | {"cell": row["serial"], "label": "serial"}
        for mode, label in parameters["modes"].items():
            matches = (match(f"{_STUDY}.{group}-{mode}-{{workers}}", name) for name in rules.records.plan["cells"])
            for workers in sorted(int(found["workers"]) for found in matches if found):
                yield row | {"cell": f"{group}-{mode}-{workers}", "label": f"{workers} {label}"}


def parallel_rows(rules: Rules, parameters: Values) -> list[Values]:
    return [row for row in mode_rows(rules, parameters) if row["cell"] != row["serial"]]


def _long_speedup(rules: Rules, row: Values) -> Measured | None:
    return rules.estimates.of(f"{_STUDY}.speedup", row["cell"])


def _short_speedup(rules: Rules, row: Values) -> Measured | None:
    return rules.estimates.of(f"{_STUDY}.steady_speedup", f"short_{row['cell']}")


def _ratio(rules: Rules, row: Values) -> float | None:
    """The speedup of the long training over that of the short timing, or None unless both pass their checks."""
    long = _long_speedup(rules, row)
    short = _short_speedup(rules, row)
    if not long or not short or long.faults or short.faults:
        return None
    return long.value / short.value


def long_over_short(rules: Rules, row: Values) -> str | None:
    ratio = _ratio(rules, row)
    return None if ratio is None else number(ratio)


def _steady_clause(rules: Rules, rows: list[Values]) -> str:
    """A clause that compares long and short runs without start-up and evaluations, which short timings lack."""
    ratios = []
    for row in rows:
        steady = rules.estimates.of(f"{_STUDY}.steady_speedup", row["cell"])
        short = _short_speedup(rules, row)
        if steady and short and not steady.faults and not short.faults:
            ratios.append(steady.value / short.value)
    if not ratios:
        return ""
    return f"; without start-up and evaluations, the geometric mean of that ratio was {number(geometric_mean(ratios))}"


def _sentences(rules: Rules, rows: list[Values]) -> Iterator[str]:
    """Sentences on the range of the speedups. They name no fastest mode, since a few seeds cannot rank close ones."""
    by_workload: dict[str, list[Measured]] = {}
    for row in rows:
        speedup = _long_speedup(rules, row)
        if speedup and not speedup.faults and not speedup.oversubscribed:
            by_workload.setdefault(row["workload"], []).append(speedup)
    for workload, speedups in by_workload.items():
        speedups.sort(key=lambda speedup: speedup.value)
        yield (
            f"On {workload}, the parallel modes trained from {with_interval(speedups[0])} to "
            f"{with_interval(speedups[-1])} times as fast as serial PPO."
        )
    if ratios := [ratio for row in rows if (ratio := _ratio(rules, row))]:
        yield (
            f"The long trainings had from {number(min(ratios))} to {number(max(ratios))} times the speedup that "
            f"their short timings predicted{_steady_clause(rules, rows)}."
        )


def _figure(rules: Rules, rows: list[Values]) -> Figure | None:
    groups: dict[tuple[str, str], list[Dot]] = {}
    for row in rows:
        if long := _long_speedup(rules, row):
            dots = groups.setdefault((row["workload"], "baseline: serial PPO"), [])
            caveat = " (oversubscribed)" if long.oversubscribed else ""
            dots.append(Dot(row["label"] + caveat, long, BLUE, "long training"))
            if short := _short_speedup(rules, row):
                dots.append(Dot("that mode in a short timing", short, GREY, "short timing"))
    if not groups:
        return None
    axis = f"speedup on {rules.records.usable_cores} cores, at native cost,\nwith intervals"
    caption = "A long training includes start-up and evaluations, and a short timing does not."
    description = "Speedups in long trainings and in short timings"
    return dots_figure("long-training", groups, axis, caption, description, logarithmic=True)


def special_blocks(study: Study, documents: Documents, records: RecordSet) -> list[Block | None]:
    rules = Rules(records, _STUDY)
    rows = parallel_rows(rules, study.experiment(f"{_STUDY}.prediction").parameters)
    return [Answer(tuple(_sentences(rules, rows))), _figure(rules, rows)]
