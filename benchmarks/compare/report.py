"""The comparison's report: for each group a table, and for each peer its versions, start-up and where it differs."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from benchmarks.compare.entrants import OURS, Taken
from benchmarks.compare.lines import Line, table
from plots.render.blocks import Block, Bullets, Heading, Paragraph, Table
from plots.render.formats import seconds

TITLE = "Other libraries at the suite's work"
HOW = (
    "All sides have the same cores and take turns, A B C, C B A. A ratio above 1 says that ours is better. It is the typical one "
    "of n pairs, or of n seeds where a launch has one of its own. Each side counts with its fastest variant, and the interval "
    "allows for that choice. Steps/s are those of a typical pair, seconds are medians, and both are true of this run only. A "
    "peer learns with the suite's settings (fast), and with its own (published) where it has any. Start-up is not part of any "
    "figure and stands under the table."
)


@dataclass(frozen=True)
class Measured:
    """A group: what was run of it, now or earlier, by peer."""

    name: str
    title: str
    taken: Mapping[str, Sequence[Taken]]
    circumstances: Mapping[str, str]  # machine, commit, what else the machine did
    lines: Sequence[Line]

    def table(self) -> Table:
        return table(self.name, self.title, self.lines)

    def notes(self) -> list[str]:
        """For each peer its versions, and where it does something else."""
        return [_about(peer, taken, self.circumstances[peer]) for peer, taken in self.taken.items()]


def _start_up(taken: Sequence[Taken], side: str) -> str:
    """Mean seconds from the start of the program to the first round; empty where nothing was trained."""
    samples = [sample for one in taken if one.side == side for sample in one.samples]
    known = [sample["seconds"]["start_up"] if side == OURS else sample["start_up_seconds"] for sample in samples
             if "curve" in sample or "round_seconds" in sample]  # fmt: skip
    return seconds(sum(known) / len(known)) if known else ""


def _about(peer: str, taken: Sequence[Taken], circumstances: str) -> str:
    own = [one for one in taken if one.side == peer]
    sample = next((one.samples[0] for one in own if one.samples), {})
    said = [", ".join(f"{package} {version}" for package, version in sample.get("versions", {}).items())]
    said.append(sample.get("semantics", ""))
    if start_up := _start_up(taken, peer):
        ours = _start_up(taken, OURS)
        said.append(f"start-up {start_up}" + (f", ours {ours}" if ours else ""))
    said += [f"{one.variant}: {one.failure}" for one in own if one.failure]
    return f"**{peer}**: {'; '.join(filter(None, said))}. Measured on {circumstances}."


def report_blocks(groups: Sequence[Measured]) -> list[Block]:
    blocks: list[Block] = [Heading(1, TITLE), Paragraph(HOW)]
    for group in groups:
        blocks.append(group.table())
        if group.taken:
            blocks.append(Bullets(tuple(group.notes())))
    return blocks
