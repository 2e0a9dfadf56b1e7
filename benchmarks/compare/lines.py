"""One line of a table: the suite's figure, a peer's, and how many times ours is the better one."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import asdict, dataclass
from statistics import median
from typing import Any

from benchmarks.compare.entrants import Taken
from benchmarks.targets.rows import Sample
from benchmarks.targets.target import estimate_document
from plots.render.blocks import Row, Table
from plots.render.formats import NOTHING, interval, number, whole
from prl.measuring.decisions import compared
from prl.measuring.estimates import fastest_over_fastest
from prl.statistics import Estimate

COLUMNS = ("work", "peer", "ours", "peer's", "ours better, times", "95 % interval", "n", "verdict and variants, or why there is none")


@dataclass(frozen=True)
class Line:
    """`ratio` is above 1 where ours is better; None where the peer has no figure, with the reason in `remark`."""

    work: str
    peer: str
    own: str
    other: str
    ratio: Estimate | None
    remark: str
    own_variant: str = ""
    peer_variant: str = ""

    def document(self) -> dict[str, Any]:
        fields = asdict(self)
        del fields["ratio"]
        return fields | estimate_document(self.ratio)

    def row(self) -> Row:
        r = self.ratio
        figures = (NOTHING, NOTHING, "0") if r is None else (number(r.value), interval(r), str(r.n))
        return Row((self.work, self.peer, self.own, self.other, *figures, self.remark))


def table(identifier: str, title: str, lines: Sequence[Line]) -> Table:
    return Table(identifier, title, COLUMNS, tuple(line.row() for line in lines), frozenset({2, 3, 4, 5, 6}))


def missing(work: str, peer: str, reason: str, own: str = NOTHING) -> Line:
    return Line(work, peer, own, NOTHING, None, reason)


def _rates(variants: Sequence[Taken], rate: Callable[[Sample], float]) -> dict[str, list[float]]:
    return {one.variant: list(map(rate, one.samples)) for one in variants if one.samples and not one.failure}


def fastest(variants: Sequence[Taken], rate: Callable[[Sample], float]) -> tuple[Taken, list[float]] | None:
    """The variant with the largest median rate, and its rates; None where none was measured without failing."""
    rates = _rates(variants, rate)
    return max(((one, rates[one.variant]) for one in variants if one.variant in rates), key=lambda pair: median(pair[1]), default=None)


def speed_line(work: str, peer: str, own: Sequence[Taken], others: Sequence[Taken], rate: Callable[[Sample], float]) -> Line:
    """Steps/s, each side with its better variant."""
    ours, theirs = _rates(own, rate), _rates(others, rate)
    if not ours:
        raise ValueError(f"{work}: the suite's own launches are missing")
    if not theirs:
        return missing(work, peer, next(other.failure for other in others if other.failure), whole(max(map(median, ours.values()))))
    chosen, other, ratio = fastest_over_fastest(ours, theirs)
    remark = f"{compared(ratio).value}; ours {chosen}; {peer} {other}".rstrip()
    return Line(work, peer, whole(median(ours[chosen])), whole(median(theirs[other])), ratio, remark, chosen, other)
