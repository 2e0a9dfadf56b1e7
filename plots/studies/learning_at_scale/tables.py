"""The study's tables. Intervals are of 95 %."""

from __future__ import annotations

import math
from collections.abc import Iterable, Sequence

from plots.estimates.measured import Measured
from plots.render.blocks import Block, Row, Table
from plots.render.formats import NOTHING, inline, interval, number, percent, whole
from plots.studies.learning_at_scale.critical_batch import largest_misfit
from plots.studies.learning_at_scale.projection import REGIMES, checks, fastest_workers, projected_seconds
from plots.studies.learning_at_scale.results import BASE, Results, batch_of
from plots.studies.whole_training.quantities import target_of
from prl.statistics import Estimate

_NOT_RUN = "not run"
_GOAL = {True: "met", False: "missed", None: "undecided"}


def is_below(ratio: Measured, limit: float) -> bool | None:
    """None unless a sound 95 % interval lies on one side."""
    if ratio.caveat:
        return None
    if ratio.high < limit:
        return True
    return False if ratio.low > limit else None


def rule_outcome(results: Results, ratio: Measured) -> str:
    most = results.study.experiment("learning_at_scale.rule").parameters["most_rounds"]
    return _GOAL[is_below(ratio, math.nextafter(most, math.inf))]


def _shown(estimate: Estimate | None, digits: int = 2) -> str:
    return inline(number(estimate.value, digits), interval(estimate, digits)) if estimate else _NOT_RUN


def _missed(results: Results, task: str, settings: Sequence[str]) -> str:
    missed = sum(results.missed(task, setting) for setting in settings)
    return f"{missed} of {sum(len(results.runs(task, setting)) for setting in settings)}"


def _table(
    name: str, title: str, columns: Sequence[str], rows: list[list[str]], intervals: Iterable[int] = (), texts: int = 1
) -> Block:
    """The first `texts` columns are text, and the others are figures."""
    numeric = frozenset(range(texts, len(columns)))
    body = tuple(Row(tuple(row)) for row in rows)
    return Table(f"learning_at_scale.{name}", title, tuple(columns), body, numeric, frozenset(intervals))


def workers_table(results: Results, critical: dict[str, Estimate]) -> Block:
    columns = ["task", "critical batch size, steps", "critical batch size, environments", "runs that missed"]
    for regime in REGIMES.values():
        columns += [f"best workers, {regime}", f"speedup over the best serial batch, {regime}"]
    rows = []
    for task in results.tasks_with("batch"):
        settings = list(results.sweep(task, "batch").values())
        row = [results.labels[task], NOTHING, NOTHING, _missed(results, task, settings)]
        if task in critical:
            run = results.first_run(task, settings[0])
            environments = critical[task].scaled(run["configuration"]["environments"] / batch_of(run))
            row[1:3] = [_shown(critical[task]), _shown(environments)]
        for regime in REGIMES:
            seconds = projected_seconds(results, task, regime)
            best = fastest_workers(seconds)
            if best is None:
                row += [NOTHING, NOTHING]
                continue
            # A larger batch can save steps in a serial run too, which is no gain of the workers.
            serial = min(time.value for time in projected_seconds(results, task, regime, serial=True).values())
            row += [str(best), number(serial / seconds[best].value, 2)]
        rows.append(row)
    return _table(
        "workers", "The critical batch size, and the workers with the least projected time", columns, rows, (1, 2)
    )


def fit_table(results: Results, critical: dict[str, Estimate]) -> Block:
    rows = []
    for task, size in critical.items():
        rows.append([results.labels[task], number(largest_misfit(results, task, size.value), 2)])
    return _table("fit", "How well the model fits", ["task", "largest factor between a median and the fit"], rows)


def ratio_table(results: Results, name: str, title: str, labels: dict[str, str], baseline: str) -> Block:
    """It has a row for each setting in `labels`, and a column for each task."""
    by_label = {label: results.ratios(setting, baseline) for setting, label in labels.items()}
    tasks = [task for task in results.labels if any(task in ratios for ratios in by_label.values())]
    rows = [[label, *(_shown(ratios.get(task)) for task in tasks)] for label, ratios in by_label.items() if ratios]
    columns = ["setting", *(results.labels[task] for task in tasks)]
    return _table(name, title, columns, rows, range(1, len(columns)))


def final_return_table(results: Results) -> Block:
    rows = []
    for staggered in results.settings("long"):
        together = staggered.replace("staggered", "together")
        if gain := results.of("return_gain", "long", staggered, together):
            configuration = results.first_run("long", staggered)["configuration"]
            sizes = map(whole, (configuration["environments"], configuration["steps"], gain.n))
            returns = (_shown(results.of("return", "long", setting)) for setting in (together, staggered))
            rows.append([*sizes, *returns, _shown(gain, 1)])
    columns = ["environments", "steps", "seeds", "not staggered", "staggered", "gain"]
    title = "Final return of PPO on Pendulum at an equal batch (interquartile mean)"
    return _table("final_return", title, columns, rows, (3, 4, 5), texts=0)


def rule_table(results: Results) -> Block:
    rows = []
    for task, label in results.labels.items():
        if ratio := results.of("rounds_ratio", task, "many", "few"):
            row = [label, rule_outcome(results, ratio), _shown(ratio)]
            for setting in ("few", "many"):
                row += [_shown(results.of("rounds", task, setting)), _missed(results, task, [setting])]
            rows.append(row)
    columns = ["task", "goal", "ratio of rounds", "rounds before", "missed before", "rounds after", "missed after"]
    title = "Rounds to the target before and after multiplying the environments by 16"
    return _table("rule", title, columns, rows, (2, 3, 5), texts=2)


def projection_table(results: Results) -> Block:
    rows = []
    for regime in REGIMES:
        for check in checks(results, regime):
            times = [_shown(check.projected, 3), _shown(check.measured, 3), percent(check.error)]
            identical = f"{check.identical} of {check.measured.n}"
            rows.append([results.labels[check.task], regime, str(check.workers), *times, identical])
    columns = ["task", "steps", "workers", "projected", "measured", "error", "bitwise identical to the serial run"]
    return _table("projection", "Projected and measured seconds to the target", columns, rows, (3, 4), texts=2)


def cost_table(results: Results) -> Block:
    rows = []
    for task, label in results.labels.items():
        for regime in REGIMES:
            costs = [results.of(phase, task, f"round-{regime}") for phase in ("collecting", "learning")]
            if all(costs):
                rows.append([label, regime, *(_shown(cost, 3) for cost in costs)])
    columns = ["task", "steps", "collecting", "learning"]
    return _table("costs", "Microseconds per environment step with one worker", columns, rows, (2, 3), texts=2)


def papers_table(results: Results) -> Block:
    rows = []
    for entry in results.study.experiment("learning_at_scale.papers").parameters["findings"]:
        tasks: dict[bool | None, list[str]] = {True: [], False: [], None: []}
        for task, ratio in results.ratios(*entry["ratio"]).items():
            tasks[is_below(ratio, entry["below"])].append(results.labels[task])
        if any(tasks.values()):
            outcomes = ("; ".join(labels) or NOTHING for labels in tasks.values())
            rows.append([entry["source"], entry["finding"], entry["test"], *outcomes])
    columns = ["source", "its finding", "our test", "agrees", "disagrees", "undecided"]
    return _table("papers", "Published findings, tested on these tasks", columns, rows, texts=len(columns))


def tasks_table(results: Results) -> Block:
    rows = []
    for task, label in results.labels.items():
        if not results.runs(task, BASE):
            continue
        run = results.first_run(task, BASE)
        rollout = batch_of(run) / run["configuration"]["environments"]
        updates = run["counts"]["updates"] / run["counts"]["rounds"]
        rows.append([label, *map(whole, (target_of(run), rollout, updates, len(results.runs(task, BASE))))])
    columns = ["task", "target return", "rollout length", "mean updates per round", "seeds"]
    return _table("tasks", "The tasks with 16 environments", columns, rows)


def settings_table(results: Results) -> Block:
    timed = ("round", *REGIMES)
    rows = []
    for task, label in results.labels.items():
        for setting in results.settings(task):
            if setting.startswith(timed):
                continue
            configuration = results.first_run(task, setting)["configuration"]
            sizes = [whole(configuration[key]) for key in ("environments", "steps_per_round", "steps")]
            rate = f"{configuration['hyperparameters']['learning_rate']:g}"
            needed = [_shown(results.of(quantity, task, setting)) for quantity in ("rounds", "steps")]
            rows.append([label, setting, *sizes, rate, _missed(results, task, [setting]), *needed])
    columns = ["task", "configuration", "environments", "batch", "step limit", "learning rate", "seeds that missed"]
    title = "Median rounds and steps to the target"
    return _table("settings", title, [*columns, "rounds", "steps"], rows, (7, 8), texts=2)
