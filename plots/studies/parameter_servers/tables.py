"""Tables of parameter servers: forms side by side, step sizes, what coordination costs."""

from __future__ import annotations

import numpy as np

from experiments.criteria.definitions import Experiment
from plots.records import Record
from plots.render.blocks import Row, Table
from plots.render.formats import NOTHING, censored, interval, number, percent, percent_interval, whole
from plots.studies.parameter_servers.quantities import changes_to, oscillation, transitions_to
from plots.studies.tabular.runs import Tabular, relative_error, step_size_text, updates_per_second
from plots.verdicts import Verdict, judge_below, not_run
from prl.statistics import bootstrap, median

PART = 0.05  # of the largest |Q*|: where a passage counts
# Two workers of the same table: updates of single cells, and merges of whole tables.
_SINGLE_CELLS = "servers-shared-2"
_OTHERS = ("servers-gradients-2", "servers-whole-2", "servers-stale-2", "servers-merge-2")


def label(record: Record) -> str:
    own = record["configuration"]
    if own["agreement"] == "none":
        return "single learner"
    if own["agreement"] == "shared":
        return "one shared table"
    if own["agreement"] == "experience":
        return "experience sent"
    if own["agreement"] == "gradients":
        return "gradients sent, no barrier"
    if own["schedule"] == "lock-step":
        return "synchronous: averaged"
    kept = "" if own["refresh_after_merge"] else ", kept stale"
    return f"asynchronous: merged, rate {number(own['merge_rate'], 2)}{kept}"


def _first(tabular: Tabular, cell: str) -> Record:
    return next(iter(tabular.runs(cell).values()))


def _form(tabular: Tabular, cell: str) -> tuple[str, str, str]:
    record = _first(tabular, cell)
    busy = " (oversubscribed)" if record["oversubscribed"] else ""
    return record["configuration"]["environment"], f"{label(record)}{busy}", str(record["configuration"]["workers"])


def _learning(tabular: Tabular, cell: str) -> tuple[str, ...]:
    runs = list(tabular.runs(cell).values())
    limits = [min(float(r["counts"][key] or r["counts"]["updates"]) for r in runs) for key in ("environment_steps", "merges")]
    passages = [bootstrap([tabular.values(cell, lambda r, to=to: to(r, PART))], median) for to in (transitions_to, changes_to)]
    error, swing = tabular.estimate(cell, relative_error), tabular.estimate(cell, oscillation)
    reached = f"{sum(np.isfinite(tabular.values(cell, lambda r: transitions_to(r, PART))))}/{len(runs)}"
    texts = [censored(passage.value, limit) for passage, limit in zip(passages, limits, strict=True)]
    return (reached, *texts, percent(error.value), percent_interval(error), number(swing.value, 2))


def servers_table(tabular: Tabular, group: str, identity: str, title: str) -> Table:
    rows = []
    for cell in tabular.cells(group):
        runs = list(tabular.runs(cell).values())
        busy = runs[0]["oversubscribed"]
        rate = NOTHING if busy else number(tabular.timing(cell, updates_per_second).value / 1e6)
        moved = tabular.estimate(cell, lambda r: r["counts"]["server_bytes"] / r["counts"]["updates"])
        lag = bootstrap([tabular.values(cell, lambda r: r["lag"]["mean"])], median)
        lag_text = number(lag.value, 2) if "merged" in label(runs[0]) else NOTHING
        rows.append(Row((*_form(tabular, cell), rate, *_learning(tabular, cell), whole(moved.value), lag_text, str(len(runs)))))
    columns = (
        *("table", "form", "W", "M updates/s", "to 5 %", "transitions to it", "changes to it"),
        *("error at the end", "95 % interval", "oscillation", "bytes per update", "lag", "n"),
    )
    return Table(identity, title, columns, tuple(rows), frozenset(range(2, len(columns))))


def server_rows(tabular: Tabular) -> list[dict[str, str]]:
    """The `cell` and the `label` of each configuration that synchronises after every update."""
    rows = []
    for cell in tabular.cells("servers"):
        record = _first(tabular, cell)
        rows.append({"cell": cell, "label": f"{record['configuration']['environment']} ({label(record)})"})
    return rows


def steps_table(tabular: Tabular) -> Table:
    rows = []
    for cell in [*tabular.cells("limits"), *tabular.cells("lake")]:
        first = _first(tabular, cell)
        rule = (step_size_text(first), first["configuration"]["hyperparameters"]["robbins_monro"])
        fit = tabular.estimates.of("parameter_servers.slope", cell)
        error = tabular.estimates.of("parameter_servers.error", cell)
        figures = (number(fit.value, 2), interval(fit, 2), percent(error.value), percent_interval(error), str(error.n))
        rows.append(Row((*_form(tabular, cell)[:2], *rule, *figures)))
    columns = ("table", "form", "step size", "its conditions", "slope", "95 % interval", "error at the end", "95 % interval", "n")
    title = "Q-learning by 2 workers with step sizes that fulfil and break the conditions (means over seeds)"
    return Table("D2.step_sizes", title, columns, tuple(rows), frozenset(range(4, len(columns))))


def coordination_table(experiment: Experiment, tabular: Tabular) -> Table:
    parameters = experiment.parameters
    (average, merge), serial = parameters["pair"], parameters["serial"]
    pairs = [
        ("averaged / merged, after every update", average, merge),
        ("averaged / merged, after 16 updates", *parameters["rarer"]),
        ("averaged / the serial code", average, serial),
        ("merged / the serial code", merge, serial),
    ]
    rows = []
    for what, ours, theirs in pairs:
        why, ratio = tabular.why_not([ours, theirs]), tabular.estimates.of("parameter_servers.speedup", ours, theirs)
        decides = (ours, theirs) == (average, merge)
        if ratio is None:
            rows.append(Row((what, NOTHING, NOTHING, "0", why or not_run("no record yet")), measured=False))
            continue
        verdict: str | Verdict = (why or judge_below(ratio, parameters["line"])) if decides else "beside it"
        rows.append(Row((what, number(ratio.value), interval(ratio), str(ratio.n), verdict)))
    title = "Updates/s of the synchronous server over the asynchronous one, 2 workers"
    return Table("D2.coordination", title, ("ratio", "value", "95 % interval", "n", "verdict"), tuple(rows), frozenset({1, 2, 3}))


def undone_table(tabular: Tabular) -> Table:
    """What merges of whole tables take back, by the transitions that it costs."""
    rows = []
    for cell in (_SINGLE_CELLS, *_OTHERS):
        missing = [name for name in (cell, _SINGLE_CELLS) if not tabular.runs(name)]
        if missing:
            why = tabular.why_not(missing) or not_run("no record yet")
            rows.append(Row((cell, *[NOTHING] * 3, f"0, {why}"), measured=False))
            continue
        limit = float(_first(tabular, cell)["counts"]["environment_steps"])
        own = bootstrap([tabular.values(cell, lambda r: transitions_to(r, PART))], median)
        ratio = tabular.estimates.of("parameter_servers.transitions_ratio", cell, _SINGLE_CELLS)
        over = (number(ratio.value), interval(ratio)) if ratio else (NOTHING, NOTHING)
        rows.append(Row((label(_first(tabular, cell)), censored(own.value, limit), *over, str(own.n))))
    columns = ("form", "transitions to 5 %", "over the first", "95 % interval", "n")
    title = "What merges of whole tables undo: transitions that 2 workers need"
    return Table("D2.undone", title, columns, tuple(rows), frozenset({1, 2, 3, 4}))
