"""Labels at the ends of lines, in place of a legend."""

from matplotlib.axes import Axes


def label_ends(axes: Axes, ends: list[tuple[float, float, str, str]], gap: float) -> None:
    """Writes labels (x, y, text, colour) to the right of where their lines end, at least `gap` of the axis apart."""
    to_axes = axes.transData + axes.transAxes.inverted()
    lowest_free = float("-inf")
    for x, y, text, colour in sorted(ends, key=lambda end: float(to_axes.transform(end[:2])[1])):
        across, height = to_axes.transform((x, y))
        height = max(height, lowest_free)
        axes.text(across + 0.01, height, text, transform=axes.transAxes, color=colour, va="center", fontsize=9)
        lowest_free = height + gap
