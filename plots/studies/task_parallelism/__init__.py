"""Task and hybrid parallelism (claims D0.c4 and D0.c6): searches side by side, and the ways to share the same cores out."""

from __future__ import annotations

import math
from dataclasses import replace

import numpy as np
from matplotlib import pyplot as plt

from experiments.criteria.definitions import REGIME_NAMES, Experiment
from experiments.criteria.documents import Documents
from experiments.planning.study import Study
from plots.estimates.estimates import Estimates
from plots.estimates.fastest import Fastest, fastest
from plots.verdicts.evidence import Judged, conclude, evidence_of
from plots.records import Record, RecordSet
from plots.render.blocks import Block, Figure, Heading, Paragraph, Row, Table
from plots.figures.drawing import BLUE, GREY, VERMILION, style, svg_bytes
from plots.render.formats import NOTHING, interval, number, whole
from plots.verdicts.rules import Rules
from plots.studies import Stated
from plots.studies.task_parallelism.figures import search_figure
from plots.verdicts import Verdict, by_parts, judge_above, not_judged, not_run
from prl.statistics import Estimate, bootstrap, median

_REGIMES = ("wait", "busy")


def seconds_total(record: Record) -> float:
    return float(record["seconds"]["total"])


def steps_per_second(record: Record) -> float:
    return float(record["steps_per_second"])


def steps_taken(record: Record) -> float:
    return float(record["counts"]["environment_steps"])


def saved_share(record: Record) -> float:
    """Of the steps that the runs would have taken, each from its start, those that a checkpoint has saved."""
    saved = float(record["counts"].get("saved_steps", 0))
    return saved / (steps_taken(record) + saved)


def steps_to_target(record: Record) -> float:
    """Steps of all runs that had ended when one had reached the target; infinity if none did."""
    steps = record["reached"]["steps"]
    return math.inf if steps is None else float(steps)


def seconds_to_target(record: Record) -> float:
    seconds = record["reached"]["seconds"]
    return math.inf if seconds is None else float(seconds)


def seconds_to_all(record: Record) -> float:
    """Until the last of the models had first reached the target; infinity if one did not."""
    return max((math.inf if m["reached"] is None else float(m["reached"]) for m in record["models"]), default=math.inf)


def _reached(values: list[float]) -> str:
    return f"{sum(map(math.isfinite, values))}/{len(values)}"


def _speedup(rules: Rules, comparison: str, cell: str, baseline: str) -> Estimate | None:
    """For a table, in which the baseline's own row shows 1."""
    if cell == baseline:
        return rules.estimate(cell, lambda record: 1.0)
    return rules.estimates.of(f"task_parallelism.{comparison}", cell, baseline)


def _with_interval(estimate: Estimate | None) -> str:
    if estimate is None:
        return NOTHING
    bounds = interval(estimate)
    return number(estimate.value) if bounds == NOTHING else f"{number(estimate.value)} {bounds}"


def _evaluation_row(experiment: Experiment, rules: Rules, cell: str, columns: int) -> Row:
    label = "evaluation of policies"
    if why := rules.why_not([cell]):
        return Row((label, *[NOTHING] * (columns - 2), str(why)), measured=False)
    record = rules.seeds(cell)[0]
    seconds = _with_interval(rules.estimate(cell, seconds_total))
    speedup = _with_interval(_speedup(rules, "two_at_once", cell, experiment.parameters["evaluate_one"]))
    known = (label, str(len(record["policies"])), str(record["workers"]), seconds, speedup)
    return Row((*known, *[NOTHING] * (columns - len(known) - 1), str(len(rules.seeds(cell)))))


def search_table(experiment: Experiment, rules: Rules) -> Table:
    p = experiment.parameters
    columns = ("tasks", "of them", "at once", "seconds", "speedup", "steps", "saved")
    columns += ("touched 475", "steps to it", "seconds to it", "n")
    rows = []
    for cell, label in ((p["one"], "random search"), (p["two"], "random search"), (p["halving"], "successive halving")):
        if why := rules.why_not([cell]):
            rows.append(Row((label, *[NOTHING] * (len(columns) - 2), str(why)), measured=False))
            continue
        speedup = None if cell == p["halving"] else _speedup(rules, "two_at_once", cell, p["one"])
        to_steps, to_seconds = rules.values(cell, steps_to_target), rules.values(cell, seconds_to_target)
        rows.append(
            Row(
                (
                    label,
                    str(rules.seeds(cell)[0]["configuration"]["trials"]),
                    str(rules.seeds(cell)[0]["configuration"]["workers"]),
                    _with_interval(rules.estimate(cell, seconds_total)),
                    _with_interval(speedup),
                    whole(rules.estimate(cell, steps_taken).value),
                    f"{100 * rules.estimate(cell, saved_share).value:.0f} %",
                    _reached(to_steps),
                    number(bootstrap([to_steps], median).value),
                    number(bootstrap([to_seconds], median).value),
                    str(len(to_steps)),
                )
            )
        )
    rows += [_evaluation_row(experiment, rules, cell, len(columns)) for cell in (p["evaluate_one"], p["evaluate_two"])]
    title = (
        "Searching for settings of A2C that reach 475 on CartPole-v1 (seconds of the whole search; medians to the target), "
        "and evaluating saved policies"
    )
    return Table("D0.c4.search", title, columns, tuple(rows), frozenset(range(1, len(columns))))


def _cells(experiment: Experiment, regime: str) -> list[str]:
    group = experiment.parameters[regime]
    return [f"{regime}-{experiment.parameters['baseline']}", *group.get("beside", []), *group["single"], *group["hybrid"]]


def _label(experiment: Experiment, cell: str) -> str:
    return str(experiment.parameters["labels"][cell.split("-", 1)[1]])


def ways_table(experiment: Experiment, rules: Rules) -> Table:
    columns = ("regime", "way", "seconds", "steps/s", "to serial", "models that touch 475", "seconds to all four", "n")
    rows = []
    for regime in _REGIMES:
        baseline = _cells(experiment, regime)[0]
        for cell in _cells(experiment, regime):
            known = (REGIME_NAMES[regime], _label(experiment, cell))
            if why := rules.why_not([cell]):
                rows.append(Row((*known, *[NOTHING] * (len(columns) - 3), str(why)), measured=False))
                continue
            to_all = rules.values(cell, seconds_to_all)
            models = [model["reached"] for record in rules.seeds(cell) for model in record["models"]]
            rows.append(
                Row(
                    (
                        *known,
                        number(rules.estimate(cell, seconds_total).value),
                        _with_interval(rules.estimate(cell, steps_per_second)),
                        _with_interval(_speedup(rules, "speedup", cell, baseline)),
                        f"{sum(reached is not None for reached in models)}/{len(models)}",
                        number(bootstrap([to_all], median).value),
                        str(len(to_all)),
                    )
                )
            )
    title = (
        "Four models on the same cores: steps of all of them together, by the seconds of the whole set; seconds to all four "
        "leave out each model's own evaluations"
    )
    return Table("D0.c6.ways", title, columns, tuple(rows), frozenset(range(2, len(columns))))


def ways_figure(experiment: Experiment, rules: Rules) -> Figure | None:
    shown = {regime: [c for c in _cells(experiment, regime) if rules.seeds(c)] for regime in _REGIMES}
    if not all(shown.values()):
        return None
    name = "task-parallelism-ways"
    with style(name):
        heights = [len(cells) for cells in shown.values()]
        drawing, panels = plt.subplots(
            len(shown), 1, figsize=(8.2, 0.42 * sum(heights) + 1.4), gridspec_kw={"height_ratios": heights, "hspace": 0.42}
        )
        for axes, (regime, cells) in zip(panels, shown.items(), strict=True):
            for at, cell in enumerate(cells):
                estimate, height = rules.estimate(cell, steps_per_second), float(len(cells) - at)
                hybrid = cell in experiment.parameters[regime]["hybrid"]
                colour = GREY if at == 0 else VERMILION if hybrid else BLUE
                if not math.isnan(estimate.low):
                    axes.plot([estimate.low / 1e3, estimate.high / 1e3], [height, height], color=colour, linewidth=2)
                axes.plot(estimate.value / 1e3, height, "D", color=colour, markersize=5.5)
                dots = np.array(rules.values(cell, steps_per_second)) / 1e3
                axes.plot(dots, [height - 0.24] * len(dots), "o", color=colour, markersize=3, alpha=0.5)
            axes.set_yticks([float(len(cells) - at) for at in range(len(cells))], [_label(experiment, c) for c in cells], fontsize=8.5)
            axes.set_ylim(0.4, len(cells) + 0.5)
            axes.set_xlim(left=0)
            axes.set_title("steps that wait" if regime == "wait" else "CPU-bound steps")
            axes.grid(axis="y", visible=False)
        panels[-1].set_xlabel("thousand steps/s of the four models together")
        return Figure(
            name,
            svg_bytes(drawing),
            "The combined steps/s of four models, with process start-up included. A diamond is the median, its line "
            "is the interval, and dots are single runs. Grey is serial training, blue is one kind of parallelism, and "
            "red is a hybrid.",
            "Throughput of training four models, by way of sharing out the cores, where steps wait and where they burn time.",
        )


def blocks(study: Study, documents: Documents, records: RecordSet, stated: Stated) -> list[Block]:
    rules = Rules(records, family=study.name)
    tasks, hybrid = study.experiment("D0.c4"), study.experiment("D0.c6")
    searches, ways = search_figure(tasks, rules), ways_figure(hybrid, rules)
    return [
        Paragraph(
            "`prl tune` runs whole trainings side by side, each a process of its own. Seconds are of the whole study, the start of "
            "its processes included."
        ),
        Heading(3, "D0.c4: many trainings at once"),
        stated(tasks),
        search_table(tasks, rules),
        *([searches] if searches else []),
        Heading(3, "D0.c6: ways to divide the same cores among four models"),
        stated(hybrid),
        ways_table(hybrid, rules),
        *([ways] if ways else []),
    ]


def _above(rules: Rules, cells: list[str], estimate: Estimate | None, line: float) -> Verdict:
    if why := rules.why_not(cells):
        return why
    return judge_above(estimate, line) if estimate is not None else not_run("no launches to compare")


def judge_tasks(experiment: Experiment, documents: Documents, rules: Rules) -> Judged:
    p = experiment.parameters
    verdicts, evidence = [], []
    pairs = ((p["one"], p["two"], "8 trials"), (p["evaluate_one"], p["evaluate_two"], "evaluating 4 policies"))
    for one, two, what in pairs[: 1 if p.get("search_only") else None]:
        speedup = rules.estimates.of("task_parallelism.two_at_once", two, one)
        verdicts.append(_above(rules, [one, two], speedup, p["line"]))
        evidence.append(evidence_of("native cost", f"seconds of {what}, one after another / two at once", speedup, verdicts[-1]))
    beside = not_judged("beside it")
    sooner = rules.estimates.of("task_parallelism.speedup_to_target", p["two"], p["one"])
    if sooner is not None and math.isfinite(sooner.value):
        evidence.append(evidence_of("native cost", "seconds until a trial has reached 475, one after another / two at once", sooner, beside))
    for what in ("steps", "seconds"):
        ratio = rules.estimates.of(f"task_parallelism.halving_{what}", p["halving"], p["two"])
        evidence.append(evidence_of("native cost", f"{what} of successive halving of 18 trials / random search of 8", ratio, beside))
    return conclude(experiment, documents, by_parts(verdicts), evidence, "native cost")


def _best_hybrid(rules: Rules, regime: str, cells: list[str]) -> Fastest | None:
    """Only `cells` compete, since an earlier criterion names fewer than are declared."""
    runs = {rules.estimates.prefix + cell: rules.runs(cell) for cell in cells}
    return fastest(Estimates(replace(rules.estimates.records, runs=runs)), f"task_parallelism.best_hybrid_{regime}")


def judge_hybrid(experiment: Experiment, documents: Documents, rules: Rules) -> Judged:
    p, verdicts, evidence = experiment.parameters, [], []
    for regime in _REGIMES:
        single, hybrid = p[regime]["single"], p[regime]["hybrid"]
        what, ratio = "steps/s of the best hybrid / the best single kind", None
        if not rules.why_not(single + hybrid) and (best := _best_hybrid(rules, regime, single + hybrid)):
            ratio = best.speedup
            what = f"steps/s: {_label(experiment, ratio.subject)} / {_label(experiment, ratio.baseline)}"
            if tied := "; ".join(_label(experiment, cell).removeprefix("hybrid: ") for cell in best.tied):
                what += f" (hybrids that were not shown to be slower: {tied})"
        verdicts.append(_above(rules, [*single, *hybrid], ratio, p["line"]))
        evidence.append(evidence_of(REGIME_NAMES[regime], what, ratio, verdicts[-1]))
    return conclude(experiment, documents, by_parts(verdicts), evidence, "wait and busy")


def judge(study: Study, documents: Documents, records: RecordSet) -> list[Judged]:
    rules = Rules(records, family=study.name)
    return [
        judge_tasks(study.experiment("D0.c4"), documents, rules),
        judge_hybrid(study.experiment("D0.c6"), documents, rules),
    ]
