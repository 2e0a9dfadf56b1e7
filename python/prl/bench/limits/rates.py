"""Rates of the machine from the samples of `make limits`, as what nobody exceeds: the best repetition counts, since
disturbances only ever slow a machine down."""

from __future__ import annotations

import re
from collections.abc import Mapping

from prl.bench.limits.document import Sample
from prl.launcher import BenchmarkError

_LINE_BYTES = 64


class Rates:
    """Of one core, while `cores` of them do the same. Raises BenchmarkError where a rate was not measured."""

    def __init__(self, samples: Mapping[str, Sample]):
        self._samples = samples

    def flops(self, cores: int = 1) -> float:
        """By multiply-adds from registers. LibTorch's matrix product is measured as well but is no limit: it differs too much
        between runs."""
        return self._of_core("limit/multiply_add", cores)

    def steps(self, environment: str, cores: int = 1) -> float:
        return self._of_core(f"limit/stepping/{environment}", cores)

    def read_bytes(self, span_bytes: float, cores: int = 1) -> float:
        return self._of_core("limit/memory/read", cores, span_bytes)

    def changed_bytes(self, span_bytes: float, cores: int = 1) -> float:
        """Read and written in their place. Whoever writes elsewhere than he reads moves more."""
        return self._of_core("limit/memory/change", cores, span_bytes)

    def random_lines(self, span_bytes: float, cores: int = 1) -> float:
        """No fewer than are read in order: in a near cache the arithmetic of random places takes longer than the memory."""
        in_order = self.read_bytes(span_bytes, cores) / _LINE_BYTES
        return max(self._of_core("limit/memory/lines", cores, span_bytes), in_order)

    def crossing_bytes(self, by_mpi: bool) -> float:
        """From one core to another, at the best size."""
        names = ("limit/mpi/round_trip", "limit/mpi/broadcast") if by_mpi else ("limit/memory/crossing",)
        return max(self._of_core(name, 1) for name in names)

    def new_message_bytes(self) -> float:
        """By MPI, of bytes that the sender has just written. Limits of earlier releases have only unchanged ones."""
        if any(name.startswith("limit/mpi/new_message") for name in self._samples):
            return self._of_core("limit/mpi/new_message", 1)
        return self.crossing_bytes(by_mpi=True)

    def hand_over_seconds(self, by_mpi: bool) -> float:
        """By whatever is fastest. A round trip is two. The shortest tenth is left out: between two virtual cores that are one
        core of the host for a moment it takes a fifth of the time, but two workers have only one core then."""
        names = "limit/mpi/round_trip/bytes:0/" if by_mpi else "limit/hand_over/"
        return min(sorted(sample.seconds)[len(sample.seconds) // 10] for sample in self._starting(names).values()) / 2

    def _starting(self, start: str) -> dict[str, Sample]:
        found = {name: sample for name, sample in self._samples.items() if name.startswith(start)}
        if not found:
            raise BenchmarkError(f"the limits lack {start}: `make limits` measures them")
        return found

    def _of_core(self, start: str, cores: int, span_bytes: float | None = None) -> float:
        candidates = {name: sample for name, sample in self._starting(start).items() if sample.rates}
        # The rest of the machine may be at rest or at work: of what was measured, the most cores that are no more.
        at_work = max((n for n in map(_threads, candidates) if n <= cores), default=1)
        candidates = {name: sample for name, sample in candidates.items() if _threads(name) == at_work}
        if span_bytes is not None:
            # A smaller span is held by a nearer cache: no slower.
            smallest = min(map(_bytes, candidates))
            span = max(n for n in map(_bytes, candidates) if n <= max(span_bytes, smallest))
            candidates = {name: sample for name, sample in candidates.items() if _bytes(name) == span}
        return max(rate for sample in candidates.values() for rate in sample.rates) / at_work


def _number(name: str, key: str, otherwise: int) -> int:
    match = re.search(rf"/{key}:(\d+)", name)
    return int(match[1]) if match else otherwise


def _threads(name: str) -> int:
    return _number(name, "threads", 1)


def _bytes(name: str) -> int:
    return _number(name, "bytes", 0)
