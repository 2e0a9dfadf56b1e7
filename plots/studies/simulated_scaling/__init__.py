"""The report's section on scaling past this machine: simulated communication, predicted speedups, the document's shape."""

from __future__ import annotations

from typing import Any

from matplotlib import pyplot as plt
from matplotlib.axes import Axes
from matplotlib.ticker import FuncFormatter

from experiments.criteria.definitions import Experiment
from experiments.criteria.documents import Documents
from experiments.planning.study import Study
from plots.verdicts.evidence import Judged
from plots.records import RecordSet
from plots.render.blocks import Answer, Block, Bullets, Figure, Heading, Paragraph, Row, Table
from plots.figures.drawing import BLACK, BLUE, GREEN, GREY, ORANGE, PURPLE, SKY, VERMILION, style, svg_bytes
from plots.render.formats import NOTHING, milliseconds, number, percent
from plots.studies.simulated_scaling.simulation import (
    SPLIT,
    document_speedups,
    fit_rounds,
    own_speedups,
    simulated,
    simulated_work,
)
from plots.studies import Stated
from plots.studies.simulated_scaling.checks import checks_tables, checks_words
from plots.verdicts import not_run

_SHOWN = (2, 4, 16, 64, 256, 1024)
_STEPS = 2048
_NETWORKS = (("1x-10g", "67,331 parameters, 10 Gb/s"), ("1x-100g", "67,331 parameters, 100 Gb/s"),
             ("10x-10g", "673,310 parameters, 10 Gb/s"), ("100x-10g", "6.7 million parameters, 10 Gb/s"))  # fmt: skip
_SCALES = {"1x-10g": 1.0, "1x-100g": 1.0, "10x-10g": 10.0, "100x-10g": 100.0}  # of the network
_COLOURS = {
    **{"central": BLACK, "direct": GREY, "ring": ORANGE, "halving-doubling": BLUE},
    **{"server": VERMILION, "server16": PURPLE, "gossip-ring": SKY, "gossip-exponential": GREEN},
}


_ERRORS = (
    "The simulation has three known errors. First, two ranks send large messages (above 64 KiB) at the same time only if "
    "they start within one latency of each other. Otherwise the two directions take turns, which the column 'in turn' "
    "predicts. Real runs switch between both cases. Second, in shared memory it omits about 5 microseconds for each "
    "message, in which the ranks poll and the kernel copies. Third, with split gradients at native cost, half a minibatch "
    "takes more than half the time, and each update waits for the slower rank."
)


def _updates(experiment: Experiment) -> int:
    return int(experiment.parameters["updates"])


def _exchange_table(experiment: Experiment, records: RecordSet) -> Table:
    rows = []
    for row in experiment.parameters["rows"]:
        for network, title in _NETWORKS:
            found = simulated(records, f"{row['name']}-{network}")
            if found:
                cells = [milliseconds(found[workers]) if workers in found else NOTHING for workers in _SHOWN]
                rows.append(Row((row["label"], title, *cells)))
    if not rows:
        why = records.missing.get("simulated_scaling.cluster-central-1x-10g", "no such configuration in these records")
        rows = [Row((row["label"], _NETWORKS[0][1], *[NOTHING] * len(_SHOWN), not_run(why)), False) for row in
                experiment.parameters["rows"]]  # fmt: skip
        return Table(experiment.id, _EXCHANGE_TITLE, (*_EXCHANGE_COLUMNS, "verdict"), tuple(rows), frozenset(range(2, 8)))
    return Table(experiment.id, _EXCHANGE_TITLE, _EXCHANGE_COLUMNS, tuple(rows), frozenset(range(2, 8)))


_EXCHANGE_TITLE = "Simulated milliseconds of communication per update, or per round for a central learner"
_EXCHANGE_COLUMNS = ("form", "network", *(f"W = {workers:,}" for workers in _SHOWN))


# ---------------------------------------------------------------- speedups


def _speedup_row(label: str, speedups: dict[int, float]) -> Row:
    peak = max(speedups, key=lambda workers: speedups[workers])
    cells = [number(speedups[workers]) if workers in speedups else NOTHING for workers in _SHOWN]
    return Row((label, *cells, f"{number(speedups[peak])} at {peak:,}"))


def _document_table(experiment: Experiment, documents: Documents, records: RecordSet) -> Table:
    rows = []
    figures = {row["workers"]: row["speedup"] for row in documents.rows("D4.scaling")}
    rows.append(_speedup_row("the document's figures", {int(workers): float(value) for workers, value in figures.items()}))
    for regime, name in (("wait", "steps that wait"), ("as_is", "native cost")):
        work = simulated_work(records, regime)
        for row in experiment.parameters["rows"]:
            found = simulated(records, f"{row['name']}-1x-10g")
            if work is not None and found and row["name"] in ("central", *SPLIT):
                if speedups := document_speedups(row["name"], work, found, _updates(experiment)):
                    rows.append(_speedup_row(f"{row['label']}, {name}", speedups))
    columns = ("form", *(f"W = {workers:,}" for workers in _SHOWN), "largest")
    title = "Predicted speedup of the document's round of 2,048 steps, 10 Gb/s"
    return Table("D4.simulated_speedup", title, columns, tuple(rows), frozenset(range(1, 8)))


def _peaks(experiment: Experiment, records: RecordSet) -> list[str]:
    work = simulated_work(records, "wait")
    sentences = []
    for name, label in (("central", "a central learner"), ("ring", "ring all-reduce")):
        found = simulated(records, f"{name}-1x-10g")
        if work is not None and (speedups := document_speedups(name, work, found, _updates(experiment))):
            peak = max(speedups, key=speedups.__getitem__)
            sentences.append(
                f"With blocking steps, a fixed batch and links of 10 Gb/s, the highest predicted speedup of {label} is "
                f"{number(speedups[peak])}, with {peak:,} workers. Up to {max(speedups):,} workers were simulated."
            )
    return sentences


def _own_table(experiment: Experiment, records: RecordSet) -> Table:
    rows = []
    work = simulated_work(records, "as_is")
    for row in experiment.parameters["rows"]:
        for network, title in _NETWORKS:
            found = simulated(records, f"{row['name']}-{network}")
            if work is not None and found and row["name"] != "central":
                speedups = own_speedups(work, found, _updates(experiment), _SCALES[network])
                cells = [percent(speedups[w] / w, 3) if w in speedups else NOTHING for w in _SHOWN]
                rows.append(Row((row["label"], title, *cells)))
    title = "Predicted parallel efficiency (speedup in steps/s divided by W) with a batch that grows with W, at native cost"
    return Table("D4.simulated_own", title, _EXCHANGE_COLUMNS, tuple(rows), frozenset(range(2, 8)))


def _curve(axes: Axes, speedups: dict[int, float], name: str, label: str, **look: Any) -> None:
    axes.plot(list(speedups), list(speedups.values()), "o-", color=_COLOURS[name], label=label, markersize=3.5, **look)


def _decorate(axes: Axes, title: str, most: float) -> None:
    axes.plot([1, most], [1, most], color=GREY, linewidth=1, linestyle=(0, (4, 3)), zorder=0)
    axes.set_xscale("log", base=2)
    axes.set_yscale("log", base=2)
    for axis in (axes.xaxis, axes.yaxis):
        axis.set_major_formatter(FuncFormatter(lambda value, _: f"{value:g}"))
    axes.set_title(title)
    axes.set_xlabel("workers")


def _figure(experiment: Experiment, documents: Documents, records: RecordSet) -> Figure | None:
    wait, as_is = simulated_work(records, "wait"), simulated_work(records, "as_is")
    found = {row["name"]: simulated(records, f"{row['name']}-1x-10g") for row in experiment.parameters["rows"]}
    if wait is None or as_is is None or not any(found.values()):
        return None
    labels, updates = {row["name"]: row["label"] for row in experiment.parameters["rows"]}, _updates(experiment)
    name = "simulated-speedup"
    with style(name):
        drawing, panels = plt.subplots(1, 3, figsize=(12.4, 4.4), gridspec_kw={"wspace": 0.2})
        for form in ("central", *SPLIT):
            _curve(panels[0], document_speedups(form, wait, found[form], updates), form, labels[form])
        rows = documents.rows("D4.scaling")
        panels[0].plot([row["workers"] for row in rows], [row["speedup"] for row in rows], "x", color=BLACK, markersize=7,
                       label="the document")  # fmt: skip
        for form, own in found.items():
            if form != "central" and own:
                _curve(panels[1], own_speedups(as_is, own, updates), form, labels[form])
        for form in ("halving-doubling", "server16", "gossip-exponential"):
            for network, look in (("1x-100g", ":"), ("1x-10g", "-"), ("10x-10g", "--"), ("100x-10g", "-.")):
                own = simulated(records, f"{form}-{network}")
                if own:
                    speedups = own_speedups(as_is, own, updates, _SCALES[network])
                    panels[2].plot(list(speedups), list(speedups.values()), look, color=_COLOURS[form])
        for (network, title), look in zip(_NETWORKS, ("-", ":", "--", "-."), strict=True):
            if any(simulated(records, f"{form}-{network}") for form in found):
                panels[2].plot([], [], look, color=GREY, label=title)
        titles = ("document's round, steps that wait", "own minibatches, native cost", "own minibatches: network and link")
        for axes, title in zip(panels, titles, strict=True):
            _decorate(axes, title, 1024 if any(1024 in own for own in found.values()) else 256)
            if axes.get_legend_handles_labels()[0]:
                axes.legend(fontsize=7.5, loc="upper left")
        panels[0].set_ylabel("predicted speedup in steps/s")
        third_panel = " The third panel repeats the second for other sizes of the network and other links."
        if not any(simulated(records, f"{form}-{network}") for form in found for network, _ in _NETWORKS[1:]):
            panels[2].remove()
            third_panel = ""
        return Figure(
            name,
            svg_bytes(drawing),
            "Predicted speedup when each host has a link of 10 Gb/s to one switch. The dashed grey line is linear "
            "speedup. In the second panel the batch grows with the workers, so more steps/s need not mean faster "
            f"learning.{third_panel}",
            "Predicted speedup by workers, strategy, network size and bandwidth, on logarithmic axes.",
        )


# ---------------------------------------------------------------- the document's own shape


def _shape_blocks(experiment: Experiment, documents: Documents, records: RecordSet) -> list[Block]:
    rounds = {int(row["workers"]): _STEPS / float(row["fps"]) for row in documents.rows("D4.scaling")}
    work = simulated_work(records, "wait")
    both, with_link = fit_rounds(rounds), fit_rounds(rounds, serial=False)
    moved = 4 * 67_331 + 32  # and the worker's part of 67,584 bytes of trajectories
    rows, links = [], []
    for workers, seconds in rounds.items():
        needed = NOTHING, NOTHING
        if work is not None and workers > 1:
            left = seconds - work.collect / workers - work.learn
            crossing = (workers - 1) * (moved + 67_584 / workers)
            if left > 0:
                links.append(8 * crossing / left / 1e6)
            needed = milliseconds(left), number(links[-1]) if left > 0 else "none"
        errors = [f"{100 * (fit.at(workers) / seconds - 1):+.1f} %" for fit in (both, with_link)]
        rows.append(Row((str(workers), milliseconds(seconds), *needed, *errors)))
    columns = ("workers", "document's round, ms", "left beyond collecting and learning here, ms", "Mb/s that would take it")
    columns += ("fit with a serial part", "fit with a link alone")
    text = (
        f"Fitted to the document's five rows, a round is {number(both.work)} s of work divided over the workers, "
        f"{number(1e3 * both.serial)} ms that are not divided and {number(1e3 * both.link)} ms for each further worker; "
        f"without the undivided part, {number(1e3 * with_link.link)} ms for each further worker, that is a link of "
        f"{number(8 * (moved + 67_584 / 16) / with_link.link / 1e6)} Mb/s at 16."
        if with_link.link > 0
        else "The document's rows need no link to be explained."
    )
    ours = simulated(records, "central-1x-10g").get(16)
    bullets = [text]
    if len(links) > 1:
        bullets.append(
            f"No one bandwidth fits: the links that the rows would need have {number(min(links))} to {number(max(links))} Mb/s, "
            "on a machine of the document's whose workers need no network at all."
        )
    bullets.append("A part of the round that is not divided fits every row but that of 4 workers.")
    if ours is not None:
        bullets.append(f"A simulated link of 10 Gb/s takes {milliseconds(ours)} ms of the round of 16 workers.")
    title = "The document's rounds and the link that they would need"
    return [
        Heading(3, "D4.scaling: what would give 8.6 at 16 workers"),
        Table("D4.shape", title, columns, tuple(rows), frozenset(range(6))),
        Bullets(tuple(bullets)),
    ]


def blocks(study: Study, documents: Documents, records: RecordSet, stated: Stated) -> list[Block]:
    experiment = study.experiment("D4.simulated")
    figure = _figure(experiment, documents, records)
    checks = checks_tables(experiment, records)
    return [
        Answer((*_peaks(experiment, records), checks_words(checks, experiment.parameters["tolerance"]))),
        stated(experiment),
        _exchange_table(experiment, records),
        *checks,
        Paragraph(_ERRORS),
        _document_table(experiment, documents, records),
        Paragraph(
            "In the next table every worker has minibatches of its own, so the batch grows with the number of workers W. "
            "It predicts steps/s, and says nothing about the time to learn a task. The one-peer exponential graph is "
            "`--graph one-peer`, in which a worker sends to one other worker in each exchange."
        ),
        _own_table(experiment, records),
        *([figure] if figure is not None else []),
        *_shape_blocks(experiment, documents, records),
    ]


def judge(_study: Study, _documents: Documents, _records: RecordSet) -> list[Judged]:
    return []

