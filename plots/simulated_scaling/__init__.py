"""The report's section on scaling past this machine: simulated communication, predicted speedups, the document's shape."""

from __future__ import annotations

from collections.abc import Callable

from prl.study.definitions import Experiment
from prl.study.documents import Documents
from prl.study.planning.study import Study
from prl.report.estimates.measured import Measured
from prl.report.figures.curves import Line, Panel, lines_figure
from prl.report.figures.drawing import BLACK, GREY, MODE_COLOURS, PINE, SALMON, SLATE
from prl.report.records import RecordSet
from plots.render.blocks import Answer, Block, Figure, Row, Table
from plots.render.formats import NOTHING, milliseconds, number, percent
from plots.simulated_scaling.checks import all_checks, checks_tables, checks_words
from plots.simulated_scaling.simulation import (
    SPLIT,
    document_speedups,
    fit_rounds,
    own_speedups,
    simulated,
    simulated_work,
)
from plots.verdicts import not_run

_ByWorkers = dict[int, float]

_SHOWN = (2, 4, 16, 64, 256, 1024)
_WORKER_COLUMNS = tuple(f"W = {workers:,}" for workers in _SHOWN)
_STEPS = 2048
# By the end of a cell's name: its label, and its parameters as a multiple of the first network's.
_NETWORKS = {
    "1x-10g": ("67,331 parameters, 10 Gb/s", 1.0),
    "1x-100g": ("67,331 parameters, 100 Gb/s", 1.0),
    "10x-10g": ("673,310 parameters, 10 Gb/s", 10.0),
    "100x-10g": ("6.7 million parameters, 10 Gb/s", 100.0),
}
_LOOKS = {
    "central": (MODE_COLOURS["MPI"], "o-"),
    "direct": (MODE_COLOURS["all-reduce"], "^:"),
    "ring": (MODE_COLOURS["all-reduce"], "s--"),
    "halving-doubling": (MODE_COLOURS["all-reduce"], "o-"),
    "server": (PINE, "o-"),
    "server16": (PINE, "s--"),
    "gossip-ring": (SLATE, "o-"),
    "gossip-exponential": (SALMON, "o-"),
}


def _fixed_batch_speedups(experiment: Experiment, records: RecordSet, regime: str) -> dict[str, _ByWorkers]:
    """The predicted speedups of the document's round, by form."""
    work = simulated_work(records, regime)
    found = {}
    for form in ("central", *SPLIT):
        exchange = simulated(records, f"{form}-1x-10g")
        if work and (speedups := document_speedups(form, work, exchange, experiment.parameters["updates"])):
            found[form] = speedups
    return found


def _growing_batch_speedups(experiment: Experiment, records: RecordSet, form: str, network: str) -> _ByWorkers:
    work = simulated_work(records, "as_is")
    if work is None or form == "central":
        return {}
    _, scale = _NETWORKS[network]
    return own_speedups(work, simulated(records, f"{form}-{network}"), experiment.parameters["updates"], scale)


def _cells(values: _ByWorkers, formatted: Callable[[float], str]) -> list[str]:
    return [formatted(values[workers]) if workers in values else NOTHING for workers in _SHOWN]


def _network_tables(experiment: Experiment, records: RecordSet, labels: dict[str, str]) -> list[Table]:
    """The time of an exchange and the parallel efficiency, for each form and network."""
    times = []
    efficiencies = []
    for form, label in labels.items():
        for network, (title, _) in _NETWORKS.items():
            if exchange := simulated(records, f"{form}-{network}"):
                times.append(Row((label, title, *_cells(exchange, milliseconds))))
            if speedups := _growing_batch_speedups(experiment, records, form, network):
                shares = {workers: speedup / workers for workers, speedup in speedups.items()}
                efficiencies.append(Row((label, title, *_cells(shares, lambda share: percent(share, 3)))))
    columns = ("form", "network", *_WORKER_COLUMNS)
    title = "Predicted parallel efficiency (speedup in steps/s divided by W) with a batch that grows with W, at native cost"
    efficiency = Table("D4.simulated_own", title, columns, tuple(efficiencies), frozenset(range(2, 8)))
    if not times:
        why = not_run(records.missing.get("simulated_scaling.cluster-central-1x-10g", "no such configuration in these records"))
        times = [Row((label, _NETWORKS["1x-10g"][0], *_cells({}, number), why), measured=False) for label in labels.values()]
        columns += ("verdict",)
    title = "Simulated milliseconds of communication per update, or per round for a central learner"
    return [Table(experiment.id, title, columns, tuple(times), efficiency.numeric), efficiency]


def _speedup_row(label: str, speedups: _ByWorkers) -> Row:
    peak = max(speedups, key=speedups.__getitem__)
    return Row((label, *_cells(speedups, number), f"{number(speedups[peak])} at {peak:,}"))


def _speedup_table(experiment: Experiment, records: RecordSet, labels: dict[str, str], reported: _ByWorkers) -> Table:
    rows = [_speedup_row("the document's figures", reported)]
    for regime, name in (("wait", "steps that wait"), ("as_is", "native cost")):
        for form, speedups in _fixed_batch_speedups(experiment, records, regime).items():
            rows.append(_speedup_row(f"{labels[form]}, {name}", speedups))
    title = "Predicted speedup of the document's round of 2,048 steps, 10 Gb/s"
    return Table("D4.simulated_speedup", title, ("form", *_WORKER_COLUMNS, "largest"), tuple(rows), frozenset(range(1, 8)))


def _figure(experiment: Experiment, records: RecordSet, labels: dict[str, str], reported: _ByWorkers) -> Figure | None:
    fixed = _fixed_batch_speedups(experiment, records, "wait")
    growing = {form: _growing_batch_speedups(experiment, records, form, "1x-10g") for form in labels}
    if not fixed or not any(growing.values()):
        return None
    curves = {"fixed batch, emulated blocking steps": fixed, "batch grows with the workers, native cost": growing}
    linear = Line("linear speedup", GREY, _SHOWN, _SHOWN, "--")
    settings = {"xlabel": "workers", "xscale": "log", "xticks": _SHOWN, "yscale": "log"}
    panels = []
    for title, by_form in curves.items():
        lines = []
        for form, speedups in by_form.items():
            if speedups:
                colour, marks = _LOOKS[form]
                lines.append(Line(labels[form], colour, list(speedups), list(speedups.values()), marks))
        if by_form is fixed:
            lines.append(Line("reported by the document", BLACK, list(reported), list(reported.values()), "x"))
        panels.append(Panel([*lines, linear], title=title, ylabel="predicted speedup over serial steps/s", **settings))
    title = "Projected by an unvalidated simulation"
    caption = "Projected speedups for 67,331 parameters and links of 10 Gb/s, without intervals. "
    caption += "Where the batch grows with the workers, more steps/s need not mean faster learning."
    return lines_figure("simulated-speedup", title, panels, caption, "Predicted speedup by workers and strategy.")


def _shape_table(documents: Documents, records: RecordSet) -> Table:
    rounds = {int(row["workers"]): _STEPS / float(row["fps"]) for row in documents.rows("D4.scaling")}
    work = simulated_work(records, "wait")
    fits = fit_rounds(rounds), fit_rounds(rounds, serial=False)
    moved = 4 * 67_331 + 32  # and the worker's part of 67,584 bytes of trajectories
    rows = []
    for workers, seconds in rounds.items():
        needed = NOTHING, NOTHING
        if work is not None and workers > 1:
            left = seconds - work.collect / workers - work.learn
            crossing = (workers - 1) * (moved + 67_584 / workers)
            needed = milliseconds(left), number(8 * crossing / left / 1e6) if left > 0 else "none"
        errors = [f"{100 * (fit.at(workers) / seconds - 1):+.1f} %" for fit in fits]
        rows.append(Row((str(workers), milliseconds(seconds), *needed, *errors)))
    columns = ("workers", "document's round, ms", "left beyond collecting and learning here, ms", "Mb/s that would take it")
    columns += ("fit with a serial part", "fit with a link alone")
    title = "The document's rounds and the link that they would need"
    return Table("D4.shape", title, columns, tuple(rows), frozenset(range(6)))


def derived_estimates(study: Study, records: RecordSet) -> list[Measured]:
    return [check.measured for checks in all_checks(study.experiment("D4.simulated"), records) for check in checks]


def special_blocks(study: Study, documents: Documents, records: RecordSet) -> list[Block | None]:
    experiment = study.experiment("D4.simulated")
    labels = {row["name"]: row["label"] for row in experiment.parameters["rows"]}
    reported = {int(row["workers"]): float(row["speedup"]) for row in documents.rows("D4.scaling")}
    checks = checks_tables(experiment, records)
    return [
        Answer((checks_words(checks, experiment.parameters["tolerance"]),)),
        _figure(experiment, records, labels, reported),
        _speedup_table(experiment, records, labels, reported),
        *_network_tables(experiment, records, labels),
        *checks,
        _shape_table(documents, records),
    ]
