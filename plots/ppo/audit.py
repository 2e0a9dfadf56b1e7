"""Audit of document D4: what its own figures imply. Computed from documents.toml, nothing is typed."""

from __future__ import annotations

from dataclasses import dataclass

from prl.study.definitions import Experiment
from prl.study.documents import Documents
from prl.report.records import RecordSet
from plots.render.blocks import Block, Row, Table
from plots.render.formats import number, percent, whole
from plots.ppo.amdahl import fit_serial_share, serial_share, speedup


@dataclass(frozen=True)
class ImpliedRound:
    """What a communication row's milliseconds and share say about the round."""

    name: str
    milliseconds: float
    share: float
    steps_per_round: int

    @property
    def round_seconds(self) -> float:
        return self.milliseconds / 1e3 / self.share

    @property
    def steps_per_second(self) -> float:
        return self.steps_per_round / self.round_seconds


def implied_rounds(documents: Documents) -> list[ImpliedRound]:
    steps = documents.tables["D4.speed"]["setting"]["steps_per_round"]
    rows = documents.rows("D4.communication")
    return [ImpliedRound(row["communication"], row["mean_ms"], row["share_of_total"], steps) for row in rows]


def reported_speedups(documents: Documents) -> dict[int, float]:
    return {row["workers"]: row["speedup"] for row in documents.rows("D4.scaling") if row["workers"] > 1}


def fitted_share(experiment: Experiment, documents: Documents) -> float:
    """The serial share that best explains the reported speedups with the workers of `amdahl_fit`."""
    fitted = experiment.parameters["amdahl_fit"]
    return fit_serial_share(fitted, [reported_speedups(documents)[workers] for workers in fitted])


def _amdahl_table(experiment: Experiment, documents: Documents) -> Table:
    reported = reported_speedups(documents)
    fitted = experiment.parameters["amdahl_fit"]
    share = fitted_share(experiment, documents)
    rows = []
    for workers, gain in reported.items():
        implied = (percent(gain / workers), percent(serial_share(workers, gain)), number(speedup(workers, share)))
        rows.append(Row((str(workers), number(gain, 2), *implied)))
    columns = ("workers", "speedup", "efficiency", "serial share", f"fit with {percent(share)}")
    title = f"The serial share that each reported speedup implies, with a fit at {', '.join(map(str, fitted))} workers"
    return Table("D4.audit", title, columns, tuple(rows), frozenset(range(5)))


def loss_against_ideal(documents: Documents, workers: int) -> tuple[float, float, float]:
    """Seconds of a round at `workers`, of an ideal one, and of the communication that the document states."""
    steps = documents.tables["D4.speed"]["setting"]["steps_per_round"]
    rates = {row["workers"]: row["fps"] for row in documents.rows("D4.scaling")}
    stated = sum(row["mean_ms"] for row in documents.rows("D4.communication")) / 1e3
    return steps / rates[workers], steps / rates[1] / workers, stated


def _return_figures(documents: Documents, records: RecordSet) -> dict[str, str]:
    claimed = max(row["final_mean_reward"] for row in documents.rows("D4.convergence"))
    figures = {"the highest reported mean return": number(claimed, 4)}
    if records.optimum:
        limit, collected = records.optimum["extrapolated"], records.optimum["greedy_policy"]["without_start_luck"]
        best = max(limit["mean_return"] + limit["error"], collected["high"])
        figures["the best possible mean return, by dynamic programming"] = number(limit["mean_return"], 4)
        figures["whether any policy can average the reported return"] = "no" if claimed > best else "yes"
        for chance in records.optimum["probability_mean_beats"]:
            sample = f"a sample of size {chance['episodes']} from the best policy"
            figures[f"the chance that {sample} beats {number(chance['threshold'], 4)}"] = percent(chance["probability"])
    return figures


def audit_blocks(experiment: Experiment, documents: Documents, records: RecordSet) -> list[Block]:
    workers, implied = experiment.parameters["loss_workers"], implied_rounds(documents)[0]
    taken, ideal, stated = loss_against_ideal(documents, workers)
    figures = {
        "the seconds of a round in the communication table": number(implied.round_seconds),
        "the steps/s of such a round": whole(implied.steps_per_second),
        f"the seconds that a round with {workers} workers loses against ideal scaling": number(taken - ideal),
        f"the part of that loss that the reported communication explains, if it is that of {workers} workers": percent(stated / (taken - ideal)),
    }
    rows = tuple(map(Row, (figures | _return_figures(documents, records)).items()))
    table = Table("D4.implied", "What else follows from the PPO document's figures", ("quantity", "value"), rows, frozenset({1}))
    return [_amdahl_table(experiment, documents), table]
