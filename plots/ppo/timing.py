"""Speeds, speedups and communication from the records of the timing cells. A replicate is a process launch."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import dataclass

import numpy as np

from prl.study.kinds import SECONDS, TIME_SHARE, measures
from prl.study.planning.quick import is_quick
from prl.report.estimates.measured import Measured
from prl.report.estimates.pairing import pairs_of
from prl.report.records import Record, RecordSet
from plots.verdicts.rules import Family, steps_per_second
from prl.statistics import Estimate

POLICY_PURPOSES = ("weights", "trajectories")
ALL_PURPOSES = ("weights", "trajectories", "gradients", "control")
rate = steps_per_second


@dataclass(frozen=True)
class Phases:
    """Seconds of one round on rank 0, averaged over a launch's counted rounds."""

    collect: float  # acting and stepping, step cost included
    transfer: float
    wait: float
    learn: float

    @property
    def total(self) -> float:
        return self.collect + self.transfer + self.wait + self.learn


def rounds_of(record: Record) -> int:
    """In a long run an element of seconds.rounds is the sum of several."""
    return int(record.get("counts", {}).get("rounds", len(record["seconds"]["rounds"])))


def counted_seconds(record: Record, phase: str = "total") -> float:
    """The seconds of a phase in all counted rounds together."""
    return float(np.sum([sample[phase] for sample in record["seconds"]["rounds"]]))


@measures(SECONDS)
def round_seconds(record: Record) -> float:
    """Mean seconds of a counted round."""
    return counted_seconds(record) / rounds_of(record)


@measures(TIME_SHARE)
def learning_share(record: Record) -> float:
    """Of the counted rounds: what rollout workers cannot divide."""
    return counted_seconds(record, "learn") / counted_seconds(record)


def per_round(record: Record, purpose: str, key: str) -> float:
    """`key`: bytes, messages, transfer_seconds or waiting_seconds."""
    return float(record["communication"][purpose][key]) / rounds_of(record)


def share(record: Record, purposes: Iterable[str], key: str = "transfer_seconds") -> float:
    """Part of the round that rank 0 spends on communication of these purposes."""
    return sum(per_round(record, purpose, key) for purpose in purposes) / round_seconds(record)


def phases(record: Record) -> Phases:
    """Gradients cross while learning, and with them the statistics (control) that their holders share; what a central
    learner exchanges crosses while collecting."""
    collect, learn = (counted_seconds(record, key) / rounds_of(record) for key in ("collect", "learn"))
    transfer = {purpose: per_round(record, purpose, "transfer_seconds") for purpose in ALL_PURPOSES}
    waiting = {purpose: per_round(record, purpose, "waiting_seconds") for purpose in ALL_PURPOSES}
    learning = transfer["gradients"] + waiting["gradients"]
    if learning > 0:
        learning += transfer["control"] + waiting["control"]
    collecting = sum(transfer.values()) + sum(waiting.values()) - learning
    return Phases(
        collect=max(0.0, collect - collecting),
        transfer=sum(transfer.values()),
        wait=sum(waiting.values()),
        learn=max(0.0, learn - learning),
    )


def shown_regime(records: RecordSet, workers: int) -> str:
    """Steps that compute where every worker has a core, and else steps that sleep. The quick profile emulates both."""
    if is_quick(records.plan):
        return "busy" if records.runs.keys() >= {"busy.serial", f"busy.mpi-{workers}"} else "wait"
    return "as_is" if workers <= records.usable_cores else "wait"


class Timing(Family):
    """The timing cells of one regime; cells are named without it."""

    launches = Family.runs

    def __init__(self, records: RecordSet, regime: str):
        super().__init__(records, regime)
        self.regime = regime

    def workers(self, cell: str) -> int:
        return int(self.definition(cell)["workers"])

    def hosts(self, cell: str) -> int:
        """How many real hosts its ranks span."""
        return int(self.definition(cell).get("hosts", 1)) if self.exists(cell) else 1

    def oversubscribed(self, cell: str) -> bool:
        """More workers than usable cores, all of which want one. Workers that wait do not, unless they learn."""
        definition = self.definition(cell)
        wanting = self.regime != "wait" or definition["agreement"] != "none"
        processes = int(definition["workers"])
        if cell.startswith(("torch-parallel", "torch-ray-vector")):
            processes += 1  # the main process, which chooses every action
        if self.hosts(cell) > 1 and super().oversubscribed(cell):
            return True  # one host may be short of cores although all together are not
        return wanting and processes > (definition.get("cores_of_hosts") or self.records.usable_cores)

    def speed(self, cell: str) -> Measured | None:
        return self.estimates.of("ppo.speed", cell)

    def speedup(self, cell: str) -> Measured | None:
        """Over the single process of the same program."""
        return self.estimates.of("ppo.speedup", cell)

    def typical(self, cell: str, quantity: Callable[[Record], float]) -> float:
        return self.estimate(cell, quantity).value

    def mean(self, cell: str, quantity: Callable[[Record], float]) -> float:
        return float(np.mean(self.values(cell, quantity)))

    def pairs(self, cell: str, other: str) -> list[tuple[Record, Record]]:
        """Launches of both that ran in the same launch round."""
        return pairs_of(self.launches(cell), self.launches(other))

    def rate_ratio(self, cell: str, other: str) -> Estimate | None:
        """Steps per second of `cell` over those of `other`: against the serial cell, the speedup."""
        return self.paired(cell, other, rate)
