"""The page's three figures. Their bars and bands are 95 % intervals."""

from __future__ import annotations

from collections.abc import Mapping

from matplotlib.axes import Axes
from matplotlib.ticker import EngFormatter, PercentFormatter
from plots.render.blocks import Figure

from benchmarks.parts.rows import PEAK, PRODUCTS
from benchmarks.parts.samples import Samples
from prl.report.figures.canvas import open_canvas, plain_ticks
from prl.report.figures.drawing import BLACK, GREY, MODE_COLOURS, SAND, SLATE
from prl.statistics import Estimate

# Each mode's estimates, by their place on the horizontal axis.
Curves = Mapping[str, Mapping[float, Estimate]]

_MARKERS = {"threads": "o", "processes": "s", "MPI": "^"}


def _draw_curves(axes: Axes, curves: Curves) -> None:
    for mode, points in curves.items():
        places = list(points)
        colour = MODE_COLOURS[mode]
        axes.plot(places, [point.value for point in points.values()], marker=_MARKERS[mode], color=colour, label=mode)
        lows = [point.low for point in points.values()]
        highs = [point.high for point in points.values()]
        axes.fill_between(places, lows, highs, color=colour, alpha=0.15, linewidth=0)
    axes.set_xscale("log")


def messages_figure(microseconds: Curves, gigabytes_per_second: Curves) -> Figure:
    with open_canvas("parts-messages", (8.0, 3.4), ncols=2) as canvas:
        latency, bandwidth = canvas.panels
        _draw_curves(latency, microseconds)
        latency.set(yscale="log", ylabel="latency, µs")
        plain_ticks(latency.yaxis)
        latency.set_xticks([1, 100, 10_000, 1_000_000])
        _draw_curves(bandwidth, gigabytes_per_second)
        bandwidth.set(ylabel="bandwidth, GB/s", ylim=(0, None))
        for axes in canvas.panels:
            axes.set_xlabel("size of a message")
            axes.xaxis.set_major_formatter(EngFormatter(unit="B"))
        canvas.legend()
        caption = "Latency is half of a round trip. Bandwidth is that of 64 messages in a row."
        caption += " Bands are wide if launches differ, as when a virtual machine's cores share a cache only at times."
        return canvas.figure(caption, "Latency and bandwidth over a message's size, for threads, processes and MPI")


def step_cost_figure(speedups: Curves) -> Figure:
    with open_canvas("parts-step-cost", (6.4, 3.6)) as canvas:
        (axes,) = canvas.panels
        _draw_curves(axes, speedups)
        axes.axhline(1, color=BLACK, linewidth=1)
        axes.set(xlabel="CPU time added to each step, µs (synthetic)", ylabel="speedup of two rollout workers")
        plain_ticks(axes.xaxis)
        canvas.legend()
        caption = "The rounds are A2C's on CartPole-v1. Other lengths of a round were not measured."
        return canvas.figure(caption, "Each mode's speedup over the cost of a step")


def products_figure(samples: Samples) -> Figure:
    with open_canvas("parts-products", (8.0, 4.8), ncols=2, sharey=True) as canvas:
        of_peak, of_library = canvas.panels
        for place, name in enumerate(PRODUCTS):
            for library, label, colour, shift in (("prl", "prl", SLATE, -0.2), ("libtorch", "LibTorch", SAND, 0.2)):
                if share := samples.speedup(f"product/{name}/{library}", PEAK):
                    of_peak.barh(place + shift, share.value, height=0.4, color=colour, label=label)
            if ratio := samples.speedup(f"product/{name}/prl", f"product/{name}/libtorch"):
                of_library.plot([ratio.low, ratio.high], [place, place], color=GREY)
                of_library.plot(ratio.value, place, "o", color=SLATE)
        of_peak.set_yticks(range(len(PRODUCTS)), PRODUCTS.values())
        of_peak.invert_yaxis()
        of_peak.set(xlabel="share of the core's peak", xlim=(0, max(1, of_peak.get_xlim()[1])))
        of_peak.xaxis.set_major_formatter(PercentFormatter(1))
        of_library.axvline(1, color=BLACK, linewidth=1)
        of_library.set_xlabel("prl's speed over LibTorch's")
        canvas.legend()
        caption = "Each row is a matrix product of one of the learners' layers, on one thread."
        caption += " Bars and ratios are separate medians, so they can disagree where the two speeds are close."
        return canvas.figure(caption, "The speed of prl's matrix products beside LibTorch's and the core's peak")
