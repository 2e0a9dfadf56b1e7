"""Shortens Matplotlib's SVG without a visible change, since a run's figures are kept in git and embedded in pages."""

from __future__ import annotations

import re

_INDENT = re.compile(rb"\n +<")
_MOVED_GLYPH = re.compile(rb'(<use xlink:href="[^"]*") transform="translate\(([\d.]+) 0\)"')
_COORDINATES = re.compile(rb' [dxy]="[^"]*"|translate\([^)]*\)')
# A hundredth of a point is finer than any screen.
_EXTRA_DIGITS = re.compile(rb"(\.\d\d)\d+")
_PATH_COMMAND = re.compile(rb"\s*([MLQCz])\s*")


def _short_coordinates(found: re.Match[bytes]) -> bytes:
    rounded = _EXTRA_DIGITS.sub(rb"\1", found[0])
    return _PATH_COMMAND.sub(rb"\1", rounded)


def compact_svg(svg: bytes) -> bytes:
    svg = _INDENT.sub(b"\n<", svg)
    svg = _MOVED_GLYPH.sub(rb'\1 x="\2"', svg)
    return _COORDINATES.sub(_short_coordinates, svg)
