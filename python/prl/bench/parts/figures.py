"""The page's three figures. Their bars and bands are 95 % intervals."""

from __future__ import annotations

from collections.abc import Mapping

from matplotlib.axes import Axes
from matplotlib.ticker import EngFormatter, PercentFormatter

from prl.bench.parts.rows import PEAK, PRODUCTS
from prl.bench.parts.samples import Samples
from prl.report.figures.canvas import Canvas, new_canvas, plain_ticks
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


def messages_figure(microseconds: Curves, gigabytes_per_second: Curves) -> Canvas:
    canvas = new_canvas((8.0, 3.4), ncols=2)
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
    return canvas


def step_cost_figure(speedups: Curves) -> Canvas:
    canvas = new_canvas((6.4, 3.6))
    (axes,) = canvas.panels
    _draw_curves(axes, speedups)
    axes.axhline(1, color=BLACK, linewidth=1)
    axes.set(xlabel="CPU time added to each step, µs (synthetic)", ylabel="speedup of two rollout workers")
    plain_ticks(axes.xaxis)
    canvas.legend()
    return canvas


def products_figure(samples: Samples) -> Canvas:
    canvas = new_canvas((8.0, 4.8), ncols=2, sharey=True)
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
    return canvas
