"""The manual's measured tables, from a quick run and the samples of benchmarks.compare and benchmarks.speed_targets."""

from __future__ import annotations

import math
from collections.abc import Sequence
from pathlib import Path

from prl.study.running.freshness import read_json
from prl.report.estimates.measured import Measured
from plots.pages.mode_limits import mode_limit_tables, share_text
from prl.report.records import load_records
from prl.report.records.archive import unpacked
from plots.render.blocks import Block, Bullets, Details, Paragraph, Row, Table
from plots.render.formats import NOTHING, interval, number
from prl.records import Record
from prl.statistics import Estimate

_NO_SAMPLES = Paragraph("No samples are stored for this table.")
_PEAK = "the core's peak rate of multiply-adds"
_PEAK_WITH_ZEROS = f"{_PEAK}; those that prl skips count as done, so this share can exceed 100 %"
_TWO_CORE_TASKS = {"PPO tuned, Pendulum-v1": "Pendulum-v1", "PPO cleanrl, HalfCheetah-v5": "HalfCheetah-v5"}
_TWO_CORE_SHARES = {
    "two cores over two unrelated runs": ("a whole PPO run", "two unrelated serial runs at the same time"),
    "share of the barrier limit": ("steady PPO rounds", "two serial runs that share only a barrier"),
    "whole over steady speedup": ("a whole PPO run with evaluations", "the speedup of its rounds alone"),
}
# The work and the limit of each speed target that is a share of a limit, by the target's name.
_SHARES = {
    **{
        f"{task}: {share}": (f"{environment} on two threads: {work}", limit)
        for task, environment in _TWO_CORE_TASKS.items()
        for share, (work, limit) in _TWO_CORE_SHARES.items()
    },
    "8 CartPole-v1: of the bare loop": (
        "collection from 8 `gym:CartPole-v1`, with the inference of two 64x64 networks",
        "a bare Python loop that takes random actions",
    ),
    "ppo/update/sb3/flat/threads:1": ("PPO's updates, 256x256 with tanh", _PEAK),
    "sac/update/zoo": ("a SAC update, 256x256 with ReLU", _PEAK_WITH_ZEROS),
    "image/gradient/batch:256": ("a gradient of the Nature CNN with ReLU, batch 256", _PEAK_WITH_ZEROS),
}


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


def library_speedups(folder: Path) -> list[Measured]:
    """The speedups of `libraries` that a sentence may quote, each with the id 'LIBRARY: WORK'."""
    speedups = []
    for document in _documents(folder, "selection.*.json", "comparison"):
        for line in document["lines"]:
            if line["interval"]:
                low, high = line["interval"]
                speedups.append(Measured(line["value"], low, high, line["n"], id=f"{line['peer']}: {line['work']}"))
    return speedups


def _share_row(target: Record) -> Row:
    low, high = target["interval"] or (math.nan, math.nan)
    share = share_text(Estimate(target["value"], low, high, target["n"]))
    if target["caveat"]:
        share += f" ({target['caveat']})"
    return Row((*_SHARES[target["what"]], share, str(target["n"])))


def _target_blocks(folder: Path) -> list[Block]:
    """Tables of the folder's speed targets. Targets that are not shares of a limit go into a collapsed section."""
    documents = _documents(folder, "targets_*.json", "speed targets")
    if not documents:
        return [_NO_SAMPLES]
    shares = []
    others = []
    for document in documents:
        for target in document["targets"]:
            if target["what"] in _SHARES and target["value"] is not None:
                shares.append(_share_row(target))
            else:
                others.append(Row((f"`{document['group']}`", target["what"], *_figure_and_pairs(target))))
    blocks: list[Block] = []
    figures = frozenset({2, 3})
    if shares:
        title = "The speed of prl as a share of limits that were timed beside it"
        columns = ("work", "limit", "share of the limit", "pairs")
        blocks.append(Table("overheads", title, columns, tuple(shares), figures))
    if others:
        table = Table("ratios", "Ratios of speeds", ("group", "quantity", "measured", "pairs"), tuple(others), figures)
        blocks.append(Details("Further figures of these timings", (table,)))
    return [*blocks, _origin(documents)]


def _mode_blocks(quick_run: Path) -> list[Block]:
    if not quick_run.is_file():
        return []
    records = load_records(quick_run)
    tables = mode_limit_tables(records)
    return [*tables, _origin([records.plan])] if tables else []


def overheads(folder: Path) -> list[Block]:
    """The folder's speed targets. In results/reference/bench-MACHINE, that machine's parallel modes come first."""
    machine = folder.name.removeprefix("bench-")
    quick_run = folder.parent.parent / "machines" / f"{machine}.tar.xz"
    return [*_mode_blocks(quick_run), *_target_blocks(folder)]
