"""A user's Matplotlib style sheet. The figures set sizes and colours themselves, so those are changed after drawing."""

from __future__ import annotations

import logging
import tempfile
from collections.abc import Mapping, Sequence
from logging.handlers import BufferingHandler
from pathlib import Path
from typing import Any

import matplotlib
import matplotlib.style
from matplotlib.artist import getp
from matplotlib.collections import Collection
from matplotlib.colors import to_hex, to_rgba, to_rgba_array
from matplotlib.figure import Figure as Drawing
from matplotlib.font_manager import FontProperties, findfont
from matplotlib.legend import Legend
from matplotlib.lines import Line2D
from matplotlib.patches import Patch
from matplotlib.text import Text

from prl.input_file import SETTINGS, read_text

# The label of a figure whose rows are lines of text, which would overlap in less room.
TEXT_ROWS = "text rows"
_COLOUR_PROPERTIES = {
    Line2D: ("color", "markerfacecolor", "markeredgecolor"),
    Patch: ("facecolor", "edgecolor"),
    Collection: ("facecolor", "edgecolor"),
    Text: ("color",),
}


def _settings_in(file: Path) -> dict[Any, Any]:
    """Matplotlib only logs a line that it cannot use, and goes on without it."""
    complaints = BufferingHandler(capacity=10_000)
    complaints.setLevel(logging.WARNING)
    logger = logging.getLogger("matplotlib")
    logger.addHandler(complaints)
    try:
        # Matplotlib takes only a file's name, and would read a device without end.
        with tempfile.NamedTemporaryFile() as copy:
            Path(copy.name).write_text(read_text(file, SETTINGS), encoding="utf-8")
            settings = matplotlib.rc_params_from_file(copy.name, use_default_template=False)
    except OSError as error:
        raise ValueError(error.strerror) from error
    finally:
        logger.removeHandler(complaints)
    if complaints.buffer:
        raise ValueError(complaints.buffer[0].getMessage().replace(copy.name, str(file)).strip().splitlines()[0])
    return dict(settings)


def _check_font(settings: dict[Any, Any]) -> None:
    with matplotlib.style.context(["default", settings]):
        font = FontProperties()
        try:
            findfont(font, fallback_to_default=False)
        except ValueError as error:
            names = [name for family in font.get_family() for name in settings.get(f"font.{family}", [family])]
            raise ValueError(f"Matplotlib finds no font named {' or '.join(names)}") from error


def read_style(file: Path) -> dict[str, Any]:
    """Raises ValueError for a file that could not take effect as a whole."""
    try:
        settings = _settings_in(file)
        if settings.get("text.usetex"):
            raise ValueError("text.usetex is not supported, because labels are plain text; set font.family instead")
        if "font.sans-serif" in settings:
            settings.setdefault("font.family", ["sans-serif"])
        _check_font(settings)
    except ValueError as error:
        raise ValueError(f"the style {file} cannot be used: {error}") from error
    return settings


def _texts_by_setting(drawing: Drawing) -> dict[str, list[Text]]:
    panels = drawing.axes
    titles = []
    for axes in panels:
        # An Axes has a title on each side, and only the middle one is public.
        titles += [child for child in axes.get_children() if isinstance(child, Text) and child not in axes.texts]
    return {
        "axes.titlesize": titles,
        "axes.labelsize": [axis.label for axes in panels for axis in (axes.xaxis, axes.yaxis)],
        "xtick.labelsize": [text for axes in panels for text in axes.get_xticklabels(which="both")],
        "ytick.labelsize": [text for axes in panels for text in axes.get_yticklabels(which="both")],
        "legend.fontsize": [text for legend in drawing.findobj(Legend) for text in legend.get_texts()],
    }


def resize(drawing: Drawing, settings: Mapping[str, Any]) -> None:
    """All text grows with `font.size`, unless the style gives its kind a size of its own."""
    drawn_size = matplotlib.rcParams["font.size"]
    wanted_size = settings.get("font.size", drawn_size)
    if "figure.figsize" in settings:
        width, height = settings["figure.figsize"]
        if drawing.get_label() == TEXT_ROWS:
            height = max(height, drawing.get_figheight() * wanted_size / drawn_size)
        drawing.set_size_inches(width, height)
    texts_by_setting = _texts_by_setting(drawing)
    for text in set(drawing.findobj(Text)):
        text.set_fontsize(float(text.get_fontsize()) * wanted_size / drawn_size)
    # A size such as 'small' is relative to this one.
    with matplotlib.rc_context({"font.size": wanted_size}):
        for key, texts in texts_by_setting.items():
            if key in settings:
                for text in texts:
                    text.set_fontsize(settings[key])


def recolour(drawing: Drawing, palette: Sequence[str], colours: Sequence[Any]) -> None:
    """Each of `colours` replaces the palette's colour at its position, and keeps that one's transparency."""
    replacements = dict(zip(palette, colours, strict=False))
    changes = []
    for kind, properties in _COLOUR_PROPERTIES.items():
        for artist in drawing.findobj(kind):
            for name in properties:
                old = [tuple(colour) for colour in to_rgba_array(getp(artist, name))]
                new = [to_rgba(replacements.get(to_hex(colour), colour), colour[3]) for colour in old]
                if new != old:
                    changes.append((artist, {name: new if kind is Collection else new[0]}))
    # A marker follows its line's colour, so it would be replaced twice if lines were changed while they are read.
    for artist, change in changes:
        artist.set(**change)
