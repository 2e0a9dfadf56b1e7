"""The manual's measured tables, from the sample files of benchmarks.compare and benchmarks.speed_targets."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from experiments.running.freshness import read_json
from plots.records.archive import unpacked
from plots.render.blocks import Block, Bullets, Details, Paragraph, Row, Table
from plots.render.formats import NOTHING, interval, number
from prl.records import Record
from prl.statistics import Estimate

_NO_SAMPLES = Paragraph("No samples are stored for this table.")


def _documents(folder: Path, pattern: str, kind: str) -> list[Record]:
    with unpacked(folder) as files:
        return [read_json(path, kind) for path in sorted(files.glob(pattern))]


def _origin(documents: Sequence[Record]) -> Paragraph:
    """Says where the samples come from. Raises ValueError unless all are of one commit and one machine."""
    origins = set()
    for document in documents:
        machine = document["machine"]
        origins.add(f"commit {document['build']['commit']} on {machine['usable_cores']} cores of {machine['cpu']}")
    if len(origins) > 1:
        raise ValueError(f"one table has samples of {' and of '.join(sorted(origins))}: measure all its rows again")
    return Paragraph(f"These rows were measured at {origins.pop()}. Brackets hold 95 % intervals.")


def _figure_and_pairs(figure: Record) -> tuple[str, str]:
    if figure["value"] is None:
        return NOTHING, "0"
    text = number(figure["value"])
    if figure["interval"]:
        low, high = figure["interval"]
        text += f" {interval(Estimate(figure['value'], low, high, figure['n']))}"
    if figure["caveat"]:
        text += f" ({figure['caveat']})"
    return text, str(figure["n"])


def _versions(document: Record) -> str:
    peer = document["peer"]
    for entrant in document["entrants"]:
        if entrant["side"] == peer and entrant["samples"]:
            versions = entrant["samples"][0]["versions"]
            return f"{peer}: " + ", ".join(f"{package} {version}" for package, version in versions.items())
    return f"{peer} did not run."


def libraries(folder: Path) -> list[Block]:
    """The table of the group `selection` of benchmarks.compare."""
    documents = _documents(folder, "selection.*.json", "comparison")
    if not documents:
        return [_NO_SAMPLES]
    rows = []
    for document in documents:
        for line in document["lines"]:
            library = document["peer"]
            if line["peer_variant"]:
                library += f", {line['peer_variant']}"
            speeds = line["own"], line["other"]
            rows.append(Row((line["work"], library, *speeds, *_figure_and_pairs(line), line["own_variant"])))
    rows.sort(key=lambda row: str(row.cells[0]))
    columns = ("work", "compared with", "prl, steps/s", "library, steps/s", "prl's speedup", "pairs", "prl's mode")
    title = "The speed of prl and of other libraries at the same work"
    table = Table("libraries", title, columns, tuple(rows), frozenset({2, 3, 4, 5}))
    versions = Bullets(tuple(map(_versions, documents)))
    return [table, _origin(documents), Details("Versions of the libraries", (versions,))]


def overheads(folder: Path) -> list[Block]:
    """Every group of speed targets in the folder."""
    documents = _documents(folder, "targets_*.json", "speed targets")
    if not documents:
        return [_NO_SAMPLES]
    rows = []
    for document in documents:
        for target in document["targets"]:
            goal = NOTHING
            if target["line"] is not None:
                goal = f"{target['direction']} {target['line']:g}: {target['verdict']}"
            rows.append(Row((f"`{document['group']}`", target["what"], *_figure_and_pairs(target), goal)))
    columns = ("group", "quantity", "measured", "pairs", "goal")
    return [Table("overheads", "The overheads of prl", columns, tuple(rows), frozenset({2, 3})), _origin(documents)]
