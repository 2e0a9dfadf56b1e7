"""One line of a table: the suite's figure, a peer's, and how many times ours is the better one."""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from statistics import median

from benchmarks.compare.entrants import Taken
from prl.interleave import Sample
from prl.measuring.decisions import compared
from prl.measuring.estimates import fastest_over_fastest
from prl.report.numbers import Number, whole
from prl.statistics import Estimate

# With no passes held out, all of them choose the variants and give the speedup, whose interval is widened for the choice.
NONE_HELD_OUT = 0


@dataclass(frozen=True)
class Line:
    """`ratio` is above 1 where prl is better. It is None where the peer has no figure, and `remark` then says why."""

    work: str
    peer: str
    own: Number | None
    other: Number | None
    ratio: Estimate | None
    remark: str
    own_variant: str = ""
    peer_variant: str = ""
    busy: Sequence[str] = ()  # the programs that have disturbed all its passes


def missing(work: str, peer: str, reason: str, own: Number | None = None) -> Line:
    return Line(work, peer, own, None, None, reason)


def _rates(variants: Sequence[Taken], rate: Callable[[Sample], float]) -> dict[str, list[float]]:
    return {one.variant: list(map(rate, one.samples)) for one in variants if one.samples and not one.failure}


def fastest(variants: Sequence[Taken], rate: Callable[[Sample], float]) -> tuple[Taken, list[float]] | None:
    """The variant with the largest median rate, and its rates; None where none was measured without failing."""
    rates = _rates(variants, rate)
    return max(((one, rates[one.variant]) for one in variants if one.variant in rates), key=lambda pair: median(pair[1]), default=None)


def _speeds_with_ratio(ours: Sequence[float], theirs: Sequence[float], ratio: Estimate) -> tuple[float, float]:
    """Both sides' speeds in a typical one of the pairs that gave the ratio.

    A pair has a level, which is the geometric mean of its speeds, and a ratio. The two sides' own medians would come
    from different pairs, so a drift of the machine could put their quotient outside the ratio's interval.
    """
    pairs = list(zip(ours, theirs, strict=False))[-ratio.n :]
    level = median(math.sqrt(our_speed * their_speed) for our_speed, their_speed in pairs)
    return level * math.sqrt(ratio.value), level / math.sqrt(ratio.value)


def speed_line(work: str, peer: str, own: Sequence[Taken], others: Sequence[Taken], rate: Callable[[Sample], float]) -> Line:
    """Steps/s, each side with its better variant."""
    ours, theirs = _rates(own, rate), _rates(others, rate)
    if not ours:
        raise ValueError(f"{work}: the suite's own launches are missing")
    if not theirs:
        return missing(work, peer, next(other.failure for other in others if other.failure), whole(max(map(median, ours.values()))))
    # In some stored samples only the chosen variants ran after the first passes, which must then be held out.
    all_ran_throughout = len({len(rates) for rates in (*ours.values(), *theirs.values())}) == 1
    chosen, other, ratio = fastest_over_fastest(ours, theirs, NONE_HELD_OUT if all_ran_throughout else None)
    our_speed, their_speed = _speeds_with_ratio(ours[chosen], theirs[other], ratio)
    return Line(work, peer, whole(our_speed), whole(their_speed), ratio, compared(ratio).value, chosen, other)
