"""Shortens Matplotlib's SVG without a visible change, since a run's figures are kept in git and embedded in pages."""

from __future__ import annotations

import re

_INDENT = re.compile(rb"\n +<")
_MOVED_GLYPH = re.compile(rb'(<use xlink:href="[^"]*") transform="translate\(([\d.]+) 0\)"')
_COORDINATES = re.compile(rb' (?:[dxy]|width|height)="[^"]*"|translate\([^)]*\)')
# A hundredth of a point is finer than any screen.
_EXTRA_DIGITS = re.compile(rb"(\.\d\d)\d+")
# Matplotlib hashes a clip path's unrounded corners into its id, and its layout gives other last digits in each run.
_CLIP_ID = re.compile(rb'(?:(?<=url\(#)|(?<=<clipPath id="))p[0-9a-f]{10}')
# Nothing refers to the groups that Matplotlib numbers.
_NUMBERED_GROUP = re.compile(rb'<g id="(?:line2d|text|patch|xtick|ytick)_\d+"')
_GLYPH_PREFIX = re.compile(rb'(<use xlink:href="#|<path id=")DejaVuSans-')
_PATH_COMMAND = re.compile(rb"\s*([MLQCz])\s*")


def _short_coordinates(found: re.Match[bytes]) -> bytes:
    rounded = _EXTRA_DIGITS.sub(rb"\1", found[0])
    return _PATH_COMMAND.sub(rb"\1", rounded)


def _with_numbered_clips(svg: bytes) -> bytes:
    ids = list(dict.fromkeys(_CLIP_ID.findall(svg)))
    return _CLIP_ID.sub(lambda found: b"clip%d" % ids.index(found[0]), svg)


def compact_svg(svg: bytes) -> bytes:
    svg = _with_numbered_clips(svg)
    svg = _INDENT.sub(b"\n<", svg)
    svg = _MOVED_GLYPH.sub(rb'\1 x="\2"', svg)
    svg = _NUMBERED_GROUP.sub(b"<g", svg)
    svg = _GLYPH_PREFIX.sub(rb"\1g", svg)
    return _COORDINATES.sub(_short_coordinates, svg)
