"""Writes the figures of benchmarks. Matplotlib takes a second to load, so import this only where one is drawn."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

from prl.bench.matrix_figure import five_modes_figure, matrix_figure, speedups
from prl.bench.results import Document
from prl.measuring.load_guard import DISTURBED_WARNING
from prl.output_file import replace_file
from prl.own_files import check_own
from prl.report.figures import Figure


def svg_of(figure: Figure, is_disturbed: bool = False) -> bytes:
    return figure.files(DISTURBED_WARNING if is_disturbed else "")[f"figures/{figure.name}.svg"]


def write_figure(figure: Figure, folder: Path, is_disturbed: bool = False) -> Path:
    path = folder / f"{figure.name}.svg"
    check_own(path)
    folder.mkdir(parents=True, exist_ok=True)
    replace_file(path, svg_of(figure, is_disturbed))
    return path


def round_figures(document: Document) -> list[Figure]:
    """The pictures of speedups for which the results of training_round have rows."""
    context = document["context"]
    origin = f"Measured on {context['usable_cores']} cores at commit {context['commit']}."
    pictures: tuple[tuple[str, str, Callable[..., Any]], ...] = (
        ("speedups", "five-modes", five_modes_figure),
        ("variants", "variants", matrix_figure),
    )
    figures = []
    for name, picture, draw in pictures:
        if matrix := speedups(document["benchmarks"], picture, int(context["usable_cores"])):
            figures.append(Figure(name, partial(draw, matrix, origin)))
    return figures
