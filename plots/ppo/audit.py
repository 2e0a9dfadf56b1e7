"""What the PPO document's own figures imply, and the best return that Pendulum-v1 allows.

By Amdahl's law, W workers give the speedup S = W / (1 + s (W - 1)) if the share s of the work is serial.
"""

from __future__ import annotations

from collections.abc import Mapping

from prl.report.numbers import fixed, percent, whole
from prl.report.results import StudyResults
from prl.report.tables import Row, Table
from prl.study.documents import load_documents


def amdahl_speedup(workers: int, serial_share: float) -> float:
    return workers / (1 + serial_share * (workers - 1))


def fitted_share(speedups: Mapping[int, float]) -> float:
    """The serial share for speedups by workers, by least squares on W / S - 1 = s (W - 1)."""
    products = sum((workers - 1) * (workers / speedup - 1) for workers, speedup in speedups.items())
    return products / sum((workers - 1) ** 2 for workers in speedups)


def reported_speedups() -> dict[int, float]:
    return {row["workers"]: row["speedup"] for row in load_documents().rows("D4.scaling") if row["workers"] > 1}


def amdahl_table(study: StudyResults, fitted: list[int]) -> Table:
    reported = reported_speedups()
    share = fitted_share({workers: reported[workers] for workers in fitted})
    rows = []
    for workers, speedup in reported.items():
        own_share = fitted_share({workers: speedup})
        rows.append(Row([workers, fixed(speedup, 1), percent(own_share), fixed(amdahl_speedup(workers, share), 1)]))
    columns = ["workers", "speedup, reported", "serial share that it implies"]
    return Table("", [*columns, f"speedup with a serial share of {percent(share)}"], rows)


def implied_table(study: StudyResults) -> Table:
    documents = load_documents()
    workers = study.parameters["communication_workers"]
    steps = documents.tables["D4.speed"]["setting"]["steps_per_round"]
    transfers = documents.rows("D4.communication")
    round_seconds = transfers[0]["mean_ms"] / 1000 / transfers[0]["share_of_total"]
    speeds = {row["workers"]: row["fps"] for row in documents.rows("D4.scaling")}
    lost_seconds = steps / speeds[workers] - steps / speeds[1] / workers
    explained = sum(row["mean_ms"] for row in transfers) / 1000 / lost_seconds
    rows = [
        Row(["seconds of a round in the communication table", round_seconds]),
        Row(["steps/s of such a round", whole(steps / round_seconds)]),
        Row([f"seconds that a round with {workers} workers loses against ideal scaling", lost_seconds]),
        Row([f"part of that loss which is communication, if that table is of {workers} workers", percent(explained)]),
    ]
    return Table("", ["quantity", "value"], rows)


def unreachable_optimum(study: StudyResults) -> float | None:
    """The best possible mean return, if it was computed and every reported return lies above it."""
    optimum = study.records.optimum
    if not optimum:
        return None
    best = optimum["extrapolated"]
    highest = max(best["mean_return"] + best["error"], optimum["greedy_policy"]["without_start_luck"]["high"])
    is_beaten = all(row["final_mean_reward"] > highest for row in load_documents().rows("D4.convergence"))
    return float(best["mean_return"]) if is_beaten else None


def optimum_table(study: StudyResults) -> Table | None:
    optimum = study.records.optimum
    if not optimum:
        return None
    reported = max(row["final_mean_reward"] for row in load_documents().rows("D4.convergence"))
    rows = [
        Row(["highest reported mean return", fixed(reported, 1)]),
        Row(["best possible mean return, by dynamic programming", fixed(optimum["extrapolated"]["mean_return"], 1)]),
    ]
    for chance in optimum["probability_mean_beats"]:
        label = f"chance that the best policy beats {chance['threshold']} in a sample of size {chance['episodes']}"
        rows.append(Row([label, percent(chance["probability"])]))
    return Table("", ["quantity", "value"], rows)
