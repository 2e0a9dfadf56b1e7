"""Both batches of a check: all benchmarks first, then the suspects again, and what follows from the two."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from benchmarks.regress.decision import Comparison, compare, compare_apart, confirmed, suspects, undecided
from benchmarks.regress.interleaving import Sides, measure
from experiments.running.progress import clock

_TELL_EVERY = 5
LOOKS = 4  # at each batch


@dataclass(frozen=True)
class MeasureSetting:
    rounds: int
    min_time_seconds: float
    threshold: float  # 0.1: 10 %
    judged_together: int | None = None  # that the first batch is corrected for; its own number where None


@dataclass
class Batches:
    """Samples and comparisons of both, and the names that are slower in both."""

    first: dict[str, list[list[float]]]
    comparisons: dict[str, Comparison]
    second: dict[str, list[list[float]]] = field(default_factory=dict)
    again: dict[str, Comparison] = field(default_factory=dict)
    regressions: list[str] = field(default_factory=list)


def judge(
    samples: Mapping[str, Sequence[Sequence[float]]], recorded: Mapping[str, Sequence[float]], together: int
) -> dict[str, Comparison]:
    """`recorded`: the base's seconds where samples hold head's alone."""
    comparisons = {}
    for name, rounds in samples.items():
        if len(rounds[0]) == 2:
            comparisons[name] = compare([(base, head) for base, head in rounds], together)
        else:
            comparisons[name] = compare_apart(recorded[name], [seconds for (seconds,) in rounds], together)
    return comparisons


def run_batches(
    sides: Sides, setting: MeasureSetting, recorded: Mapping[str, Sequence[float]], quiet: bool = False
) -> Batches:
    """Raises BenchmarkError."""

    def timed(title: str, part: Sides, rounds: int) -> dict[str, list[list[float]]]:
        def tell(done: int, seconds: float) -> None:
            if not quiet and (done == rounds or done % _TELL_EVERY == 0):
                left = seconds / done * (rounds - done)
                print(f"regress: {title}, {len(part.head)} benchmarks: round {done} of {rounds}; "
                      f"{clock(seconds)} gone, about {clock(left)} left", flush=True)  # fmt: skip

        return measure(part, rounds, setting.min_time_seconds, tell)

    def batch(title: str, part: Sides, benchmarks: int) -> tuple[dict[str, list[list[float]]], dict[str, Comparison]]:
        samples = timed(title, part, setting.rounds)
        comparisons = judge(samples, recorded, LOOKS * benchmarks)
        for look in range(LOOKS - 1):
            if not (longer := undecided(comparisons, setting.threshold)):
                break
            for name, rounds in timed(f"{title}, undecided ones go on", sides.only(longer), setting.rounds * 2**look).items():
                samples[name] += rounds
            comparisons |= judge({name: samples[name] for name in longer}, recorded, LOOKS * benchmarks)
        return samples, comparisons

    found = Batches(*batch("first batch", sides, setting.judged_together or len(sides.names)))
    if names := suspects(found.comparisons, setting.threshold):
        found.second, found.again = batch("second batch, suspects again", sides.only(names), len(names))
        found.regressions = confirmed(found.comparisons, found.again, setting.threshold)
    return found
