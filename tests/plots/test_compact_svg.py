"""A shortened SVG repeats, and lacks nothing that it refers to."""

import re

from prl.report.figures import Figure
from prl.report.figures.compact_svg import compact_svg
from prl.report.figures.interval_figure import Dot, dots_figure
from prl.statistics import Estimate


def test_the_ids_of_clip_paths_do_not_depend_on_matplotlibs_hash():
    svg = b'<g clip-path="url(#p%s)"/><g clip-path="url(#p%s)"/><clipPath id="p%s"/><clipPath id="p%s"/>'
    first, second = (compact_svg(svg % (2 * (digit * 10, b"f" * 10))) for digit in (b"0", b"a"))
    assert first == second
    assert len(set(re.findall(rb"url\(#(\w+)", first))) == 2
    assert re.findall(rb"url\(#(\w+)", first) == re.findall(rb'id="(\w+)', first)


def test_a_compact_figure_still_defines_each_glyph_and_marker_that_it_uses():
    dots = [Dot("DejaVuSans-13", Estimate(1.5, 1.4, 1.6, 5))]
    svg = Figure("dots", lambda: dots_figure({("first", ""): dots}, "speedup")).files()["figures/dots.svg"]
    used = set(re.findall(rb'xlink:href="#([^"]+)', svg))
    defined = re.findall(rb' id="([^"]+)', svg)
    assert used and used <= set(defined)
    assert len(defined) == len(set(defined))
    assert b"<!-- DejaVuSans-13 -->" in svg
