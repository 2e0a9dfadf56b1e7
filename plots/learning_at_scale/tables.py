"""The rows of the study's declared tables, and the tables that rest on its models or have a column for each task."""

from __future__ import annotations

import math
import re
from collections.abc import Iterable, Iterator, Sequence

from prl.study.planning.table import Values
from prl.report.estimates.declared import built_in_studies
from prl.report.estimates.measured import Measured
from plots.render.blocks import Block, Row, Table
from plots.render.formats import NOTHING, number, percent, whole, with_interval
from plots.learning_at_scale.critical_batch import largest_misfit
from plots.learning_at_scale.projection import REGIMES, best_workers, checks, projected_seconds
from plots.learning_at_scale.results import BASE, Results, batch_of
from plots.whole_training.quantities import target_of
from plots.verdicts.rules import Rules
from prl.statistics import Estimate

_GOAL = {True: "met", False: "missed", None: "undecided"}


def is_below(ratio: Measured, limit: float) -> bool | None:
    """Whether the ratio is below the limit, or None unless a sound 95 % interval lies on one side."""
    if ratio.caveat:
        return None
    if ratio.high < limit:
        return True
    return False if ratio.low > limit else None


def rule_outcome(results: Results, ratio: Measured) -> str:
    most = results.study.experiment("learning_at_scale.rule").parameters["most_rounds"]
    return _GOAL[is_below(ratio, math.nextafter(most, math.inf))]


def _missed(results: Results, task: str, settings: Sequence[str]) -> str:
    missed = sum(results.missed(task, setting) for setting in settings)
    return f"{missed} of {sum(len(results.runs(task, setting)) for setting in settings)}"


def _results(rules: Rules) -> Results:
    return Results(built_in_studies()["learning_at_scale"], rules.records)


def configuration_rows(rules: Rules, parameters: Values) -> Iterator[Values]:
    """A row for each configuration that was run, and whose setting matches the regular expression `settings`."""
    results = _results(rules)
    for task, label in parameters.get("labels", results.labels).items():
        for setting in filter(re.compile(parameters["settings"]).fullmatch, results.settings(task)):
            configuration = results.first_run(task, setting)["configuration"]
            rate = configuration["hyperparameters"]["learning_rate"]
            row = {"cell": f"{task}-{setting}", "task": task, "label": label, "setting": setting}
            yield configuration | row | {"regime": setting.removeprefix("round-"), "rate": f"{rate:g}"}


def goal(rules: Rules, row: Values) -> str | None:
    ratio = rules.estimates.of("learning_at_scale.rounds_ratio", row["cell"])
    return rule_outcome(_results(rules), ratio) if ratio else None


def missed_seeds(rules: Rules, row: Values) -> str:
    return _missed(_results(rules), row["task"], [row["cell"].partition("-")[2]])


def serial_seconds(rules: Rules, row: Values) -> str:
    projected = projected_seconds(_results(rules), row["task"], "native", serial=True).values()
    return with_interval(next((time for time in projected if time.subject.endswith(row["cell"])), None), 2)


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
            row[1:3] = [with_interval(critical[task], 2), with_interval(environments, 2)]
        for regime in REGIMES:
            best = best_workers(results, task, regime)
            row += [str(best[0]), number(best[1], 2)] if best else [NOTHING, NOTHING]
        rows.append(row)
    title = "The critical batch size, and the best workers by projected medians, whose speedups have no interval"
    return _table("workers", title, columns, rows, (1, 2))


def fit_table(results: Results, critical: dict[str, Estimate]) -> Block:
    rows = []
    for task, size in critical.items():
        rows.append([results.labels[task], number(largest_misfit(results, task, size.value), 2)])
    return _table("fit", "How well the model fits", ["task", "largest factor between a median and the fit"], rows)


def ratio_table(results: Results, name: str, title: str, labels: dict[str, str], baseline: str) -> Block:
    """The table has a row for each setting in `labels`, and a column for each task."""
    by_label = {label: results.ratios(setting, baseline) for setting, label in labels.items()}
    tasks = [task for task in results.labels if any(task in ratios for ratios in by_label.values())]
    rows = [
        [label, *(with_interval(ratios.get(task), 2) for task in tasks)] for label, ratios in by_label.items() if ratios
    ]
    columns = ["setting", *(results.labels[task] for task in tasks)]
    return _table(name, title, columns, rows, range(1, len(columns)))


def projection_table(results: Results) -> Block:
    rows = []
    for regime in REGIMES:
        for check in checks(results, regime):
            times = [with_interval(check.projected), with_interval(check.measured), percent(check.error)]
            identical = f"{check.identical} of {check.measured.n}"
            rows.append([results.labels[check.task], regime, str(check.workers), *times, identical])
    columns = ["task", "steps", "workers", "projected", "measured", "error", "bitwise identical to the serial run"]
    return _table("projection", "Projected and measured seconds to the target", columns, rows, (3, 4), texts=2)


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
        if results.runs(task, BASE):
            run = results.first_run(task, BASE)
            rollout = batch_of(run) / run["configuration"]["environments"]
            updates = run["counts"]["updates"] / run["counts"]["rounds"]
            rows.append([label, *map(whole, (target_of(run), rollout, updates, len(results.runs(task, BASE))))])
    columns = ["task", "target return", "rollout length", "mean updates per round", "seeds"]
    return _table("tasks", "The tasks with 16 environments", columns, rows)


def all_tables(results: Results, critical: dict[str, Estimate]) -> Iterator[Block]:
    yield workers_table(results, critical)
    yield fit_table(results, critical)
    for ratios in results.study.experiment("learning_at_scale.workers").parameters["ratios"]:
        yield ratio_table(results, **ratios)
    yield projection_table(results)
    yield papers_table(results)
    yield tasks_table(results)
