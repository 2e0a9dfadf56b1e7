"""One line of a table: the suite's figure, a peer's, and how many times ours is the better one."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from benchmarks.compare.entrants import Taken
from benchmarks.targets.rows import Sample
from plots.render.blocks import Row, Table
from plots.render.formats import NOTHING, interval, number, whole
from prl.statistics import Estimate, paired_ratio

COLUMNS = ("work", "peer", "ours", "peer's", "ours better, times", "95 % interval", "n", "variants, or why there is none")


@dataclass(frozen=True)
class Line:
    """`ratio` is above 1 where ours is better; None where the peer has no figure, with the reason in `remark`."""

    work: str
    peer: str
    own: str
    other: str
    ratio: Estimate | None
    remark: str

    def row(self) -> Row:
        r = self.ratio
        figures = (NOTHING, NOTHING, "0") if r is None else (number(r.value), interval(r), str(r.n))
        return Row((self.work, self.peer, self.own, self.other, *figures, self.remark))


def table(identifier: str, title: str, lines: Sequence[Line]) -> Table:
    return Table(identifier, title, COLUMNS, tuple(line.row() for line in lines), frozenset({2, 3, 4, 5, 6}))


def missing(work: str, peer: str, reason: str, own: str = NOTHING) -> Line:
    return Line(work, peer, own, NOTHING, None, reason)


def fastest(variants: Sequence[Taken], rate: Callable[[Sample], float]) -> tuple[Taken, list[float]] | None:
    """The variant with the largest mean rate, and its rates; None where none was measured in every pass."""
    whole_ones = [variant for variant in variants if variant.samples and not variant.failure]
    rated = [(variant, [rate(sample) for sample in variant.samples]) for variant in whole_ones]
    return max(rated, key=lambda pair: sum(pair[1]) / len(pair[1]), default=None)


def speed_line(work: str, peer: str, own: Sequence[Taken], others: Sequence[Taken], rate: Callable[[Sample], float]) -> Line:
    """Steps/s, each side with its better variant."""
    ours = fastest(own, rate)
    if ours is None:
        raise ValueError(f"{work}: the suite's own launches are missing")
    chosen, own_rates = ours
    own_text = whole(sum(own_rates) / len(own_rates))
    theirs = fastest(others, rate)
    if theirs is None:
        return missing(work, peer, next(other.failure for other in others if other.failure), own_text)
    other, rates = theirs
    remark = "; ".join(text for text in (f"ours {chosen.variant}", f"{peer} {other.variant}") if text)
    return Line(work, peer, own_text, whole(sum(rates) / len(rates)), paired_ratio(own_rates, rates), remark)
