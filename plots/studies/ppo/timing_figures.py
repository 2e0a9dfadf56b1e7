"""Speedup, communication share and time by phase."""

from __future__ import annotations

from functools import partial

import numpy as np
from matplotlib import pyplot as plt
from matplotlib.axes import Axes
from matplotlib.patches import Rectangle
from matplotlib.ticker import FixedLocator, FuncFormatter, NullLocator

from experiments.criteria.definitions import REGIME_NAMES, REGIMES, Experiment
from experiments.criteria.documents import Documents
from plots.tables.host_column import hosts_suffix
from plots.records import RecordSet
from plots.render.blocks import Figure
from plots.figures.drawing import BLACK, BLUE, GREEN, GREY, ORANGE, PURPLE, SKY, VERMILION, style, svg_bytes
from plots.render.formats import number
from plots.studies.ppo.timing import Timing, phases, rate, share
from prl.statistics import Estimate

_WORKERS = (1, 2, 4, 8, 16)
# Label, cells, their baseline and colour.
_FAMILIES = (
    ("PyTorch: Ray actors", "torch-ray-{}", "torch-single", ORANGE),
    ("PyTorch: vector processes", "torch-parallel-{}", "torch-single", SKY),
    ("prl: MPI", "mpi-{}", "serial", VERMILION),
    ("prl: MPI, all-reduce", "mpi-{}-split", "serial", PURPLE),
    ("prl: processes", "processes-{}", "serial", BLUE),
    ("prl: threads", "threads-{}", "serial", GREEN),
)
_BAR_WIDTH = 0.14
Bar = tuple[str, str, Estimate]  # label, colour and speedup


def _title(regime: str) -> str:
    return REGIME_NAMES[regime] + ("" if regime == "as_is" else " steps (emulated)")


def _doubling_axis(axes: Axes) -> None:
    axes.set_xscale("log", base=2)
    axes.xaxis.set_major_locator(FixedLocator(_WORKERS))
    axes.xaxis.set_minor_locator(NullLocator())
    axes.xaxis.set_major_formatter(FuncFormatter(lambda value, _: f"{value:g}"))
    axes.set_xlabel("workers W")


def _across(timing: Timing, pattern: str) -> str:
    return hosts_suffix(timing.hosts(pattern.format(workers)) for workers in _WORKERS)


def _speedup_bars(timing: Timing) -> dict[int, list[Bar]]:
    """By number of workers, without oversubscribed runs and failed checks."""
    bars: dict[int, list[Bar]] = {}
    for workers in _WORKERS[1:]:
        for label, pattern, baseline, colour in _FAMILIES:
            cell = pattern.format(workers)
            speedup = timing.estimates.of("ppo.speedup", cell, baseline)
            if speedup is not None and not speedup.faults and not timing.oversubscribed(cell):
                bars.setdefault(workers, []).append((label + _across(timing, pattern), colour, speedup))
    return bars


def _speedup_panel(axes: Axes, bars: dict[int, list[Bar]], reported: dict[int, float]) -> None:
    for at, (workers, group) in enumerate(bars.items()):
        for index, (label, colour, speedup) in enumerate(group):
            place = at + _BAR_WIDTH * (index - (len(group) - 1) / 2)
            axes.bar(place, speedup.value, _BAR_WIDTH, color=colour, label=label)
            axes.plot([place, place], [speedup.low, speedup.high], color=BLACK, linewidth=1)
        axes.hlines(reported[workers], at - 0.45, at + 0.45, BLACK, "dashed", linewidth=1.2, label="reported for distributed PPO")
    axes.axhline(1, color=GREY, linewidth=1)
    axes.set_xticks(range(len(bars)), map(str, bars))
    axes.set_xlabel("workers")
    axes.set_ylim(bottom=0)
    axes.grid(axis="x", visible=False)


def speedup_figure(documents: Documents, records: RecordSet) -> Figure | None:
    found = {regime: bars for regime in REGIMES if (bars := _speedup_bars(Timing(records, regime)))}
    if not found:
        return None
    name = "speedup"
    reported = {row["workers"]: row["speedup"] for row in documents.rows("D4.scaling")}
    with style(name):
        widths = [len(bars) + 0.5 for bars in found.values()]
        drawing, (panels,) = plt.subplots(1, len(found), figsize=(9.6, 3.4), squeeze=False, width_ratios=widths)
        drawing.subplots_adjust(wspace=0.3)
        legend = {}
        for axes, (regime, bars) in zip(panels, found.items(), strict=True):
            _speedup_panel(axes, bars, reported)
            axes.set_title(_title(regime).replace(" (", "\n("))
            handles, labels = axes.get_legend_handles_labels()
            legend.update(zip(labels, handles, strict=True))
        panels[0].set_ylabel("speedup over the single process")
        drawing.legend(legend.values(), legend.keys(), loc="upper center", ncols=4, bbox_to_anchor=(0.5, -0.03), fontsize=9)
        return Figure(
            name,
            svg_bytes(drawing),
            "Speedup over the serial code, with its interval. Each panel has its own scale. Runs with more busy workers "
            "than cores are left out, as are those that fail a check.",
            "Speedup by workers beside the reported one, at native cost and with CPU-bound and blocking steps.",
        )


def communication_figure(experiment: Experiment, documents: Documents, records: RecordSet) -> Figure | None:
    if records.any_record is None:
        return None
    name = "communication"
    purposes = (("weights", BLUE, 0), ("trajectories", VERMILION, 1))
    document = documents.rows("D4.communication")
    with style(name):
        drawing, panels = plt.subplots(1, 2, figsize=(8.6, 3.9), sharey=True, gridspec_kw={"wspace": 0.08})
        for axes, regime in zip(panels, ("as_is", "wait"), strict=True):
            timing = Timing(records, regime)
            link = _across(timing, "mpi-{}") or ", shared memory"
            for purpose, colour, row in purposes:
                for mode, label, marker in (("torch-ray", "Ray", "D"), ("mpi", f"prl (MPI{link})", "o")):
                    cells = [(w, f"{mode}-{w}") for w in _WORKERS[1:] if timing.launches(f"{mode}-{w}")]
                    shares = [100 * timing.typical(cell, partial(share, purposes=(purpose,))) for _, cell in cells]
                    over = [timing.oversubscribed(cell) for _, cell in cells]
                    axes.plot([w for w, _ in cells], shares, color=colour, marker=marker, label=f"{purpose}, {label}")
                    axes.plot([w for (w, _), o in zip(cells, over, strict=True) if o],
                              [s for s, o in zip(shares, over, strict=True) if o],
                              color=colour, marker=marker, markerfacecolor="white", linestyle="none")  # fmt: skip
                axes.axhline(100 * document[row]["share_of_total"], color=colour, linestyle=(0, (4, 3)), linewidth=1.1,
                             label=f"{purpose}, reported (W not stated)")  # fmt: skip
            _doubling_axis(axes)
            axes.set_xlim(1.8, 17.8)
            axes.set_yscale("log")
            axes.yaxis.set_major_formatter(FuncFormatter(lambda value, _: f"{value:g} %"))
            axes.set_title(_title(regime))
        panels[0].set_ylabel("share of the round")
        handles, labels = panels[0].get_legend_handles_labels()
        drawing.legend(handles, labels, loc="lower center", ncols=2, bbox_to_anchor=(0.5, -0.21), fontsize=9)
        return Figure(
            name,
            svg_bytes(drawing),
            "Share of a round that the learner spends transferring weights and trajectories, logarithmic. "
            "Waiting for a peer is not part of it. Hollow: more workers than usable cores.",
            "Communication shares by workers and regime, beside the document's two figures.",
        )


_PHASES = (("collect", SKY), ("wait", "#d0d7de"), ("transfer", VERMILION), ("learn", ORANGE))


def _phase_bars(axes: Axes, timing: Timing, rows: list[tuple[str, str]]) -> None:
    for position, (_, cell) in enumerate(rows):
        parts = [phases(record) for record in timing.launches(cell).values()]
        total = float(np.mean([part.total for part in parts]))
        left = 0.0
        for phase, colour in _PHASES:
            width = 100 * float(np.mean([getattr(part, phase) for part in parts])) / total
            axes.barh(position, width, left=left, color=colour, height=0.72)
            left += width
        text = f"{number(timing.typical(cell, rate))} steps/s"
        axes.annotate(text, (100, position), xytext=(4, 0), textcoords="offset points", va="center", fontsize=8)
    axes.set_yticks(range(len(rows)), [f"{label}, W = {timing.workers(cell)}" for label, cell in rows], fontsize=8.5)
    axes.invert_yaxis()
    axes.set_xlim(0, 100)
    axes.grid(False)
    axes.spines["left"].set_visible(False)
    axes.tick_params(left=False)


def phase_figure(experiment: Experiment, records: RecordSet) -> Figure | None:
    timings = [Timing(records, regime) for regime in REGIMES]
    by_regime = []
    for timing in timings:
        rows = [(row.label.partition(":")[0], row.cell) for row in experiment.rows if timing.regime in row.regimes]
        by_regime.append([(label, cell) for label, cell in rows if timing.exists(cell) and timing.launches(cell)])
    if not any(by_regime):
        return None
    name = "phases"
    heights = [max(1, len(rows)) for rows in by_regime]
    with style(name):
        drawing, panels = plt.subplots(
            3, 1, figsize=(7.6, 0.26 * sum(heights) + 2.0), gridspec_kw={"height_ratios": heights, "hspace": 0.22}
        )
        for axes, timing, rows in zip(panels, timings, by_regime, strict=True):
            _phase_bars(axes, timing, rows)
            axes.set_title(REGIME_NAMES[timing.regime])
        for axes in panels[:-1]:
            axes.set_xticks([])
        panels[-1].set_xlabel("share of a round on rank 0 (%), its speed to the right")
        handles = [Rectangle((0, 0), 1, 1, color=colour) for _, colour in _PHASES]
        names = ["collect", "wait for a peer", "transfer", "learn"]
        drawing.legend(handles, names, loc="lower center", ncols=4, bbox_to_anchor=(0.5, 0.92), fontsize=9)
        return Figure(
            name,
            svg_bytes(drawing),
            "Where a round's time goes on rank 0: acting and stepping (step cost included), waiting for a peer, transfer, "
            "learning.",
            "Stacked bars of collecting, waiting, transferring and learning for every row of the speed table, by regime.",
        )
