"""The workloads of the first page, each with the speedups of its parallel modes and the fastest of them."""

from __future__ import annotations

import tomllib
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from typing import Any

from prl.study.definitions import FOLDER
from prl.study.planning.study import study_named
from prl.report.estimates.estimates import Estimates
from prl.report.estimates.fastest import fastest
from prl.report.estimates.measured import Measured
from prl.report.records import RecordSet
from plots.render.text import literal

_WHOLE_TRAINING = "whole_training"


@dataclass(frozen=True)
class Ranking:
    """The speedups of the parallel modes on one workload. Names of configurations include the study's prefix."""

    workload: str
    description: str  # the workload with its setting
    study: str
    comparison: str
    baseline: str
    labels: dict[str, str]  # by configuration, the simplest mode first; each begins with its number of workers
    against: str = "serial"
    speedups: dict[str, Measured] = field(default_factory=dict)
    chosen: str = ""  # the configuration with the highest speedup among those that no other beats
    fastest: tuple[str, ...] = ()  # the unbeaten configurations, `chosen` first; empty if none beats the baseline
    simplest: str = ""  # the simplest configuration in `fastest`, which is the one to recommend

    @property
    def whole_training(self) -> bool:
        return self.study == _WHOLE_TRAINING

    @property
    def simplest_and_chosen(self) -> list[str]:
        return [next(iter(self.speedups)), self.chosen] if self.speedups else []

    @property
    def selection(self) -> list[str]:
        """The fastest configurations, and every other mode with its most workers, which keeps a figure small."""
        most_workers = {self.labels[cell].partition(" ")[2]: cell for cell in self.speedups}
        shown = {*most_workers.values(), self.chosen, *self.fastest}
        return [cell for cell in self.speedups if cell in shown]


def stated_entries(kind: str) -> list[dict[str, Any]]:
    """The situations or the workloads of experiments/what_pays.toml."""
    return list(tomllib.loads((FOLDER / "what_pays.toml").read_text(encoding="utf-8"))[kind])


def stated_modes(records: RecordSet, ways: list[dict[str, Any]]) -> Iterator[tuple[str, str, dict[str, Any]]]:
    """Returns each mode's configuration and label, for every worker count that was measured."""
    counts = sorted({int(end) for name in records.runs if (end := name.rpartition("-")[2]).isdigit()} - {1})
    for entry in ways:
        for workers in counts if "{workers}" in entry["cell"] else [0]:
            yield entry["cell"].format(workers=workers), entry["label"].format(workers=workers), entry


def minibatch_text(records: RecordSet, cell: str) -> str:
    """Returns words such as ' with minibatches of 64', or '' if the records name no minibatch size."""
    for record in records.runs.get(cell, {}).values():
        if minibatch := record.get("configuration", {}).get("hyperparameters", {}).get("minibatch"):
            return f" with minibatches of {literal(minibatch)}"
    return ""


def _ranked(records: RecordSet, ranking: Ranking) -> Ranking:
    estimates = Estimates(records)
    choice = fastest(estimates, ranking.comparison)
    if choice is None:
        return ranking
    chosen = choice.speedup.subject
    speedups = {cell: speedup for cell in ranking.labels if (speedup := estimates.of(ranking.comparison, cell))}
    speedups.setdefault(chosen, choice.speedup)
    ranking = replace(ranking, speedups=speedups, chosen=chosen)
    if choice.speedup.oversubscribed or choice.speedup.faults or not choice.qualified:
        return ranking
    unbeaten = tuple(cell for cell in choice.named if cell in speedups)
    return replace(ranking, fastest=unbeaten, simplest=choice.simplest if choice.simplest in unbeaten else "")


def short_timing(records: RecordSet, stated: dict[str, Any]) -> Ranking:
    """The ranking of a workload of experiments/what_pays.toml."""
    description = stated["when"]
    if stated["against"] == "serial":
        description += f", first rounds{minibatch_text(records, stated['base'])}"
    ranking = Ranking(
        workload=stated["when"].partition(",")[0],
        description=description,
        study=stated["study"],
        comparison=stated["fastest"],
        baseline=stated["base"],
        labels={cell: label for cell, label, _ in stated_modes(records, stated["ways"])},
        against=stated["against"],
    )
    return _ranked(records, ranking)


def whole_trainings(records: RecordSet) -> list[Ranking]:
    """Ranks the modes of each whole training. Worker counts come from the plan, since they depend on the machine."""
    parameters = study_named(_WHOLE_TRAINING).experiment("whole_training.speedup").parameters
    rankings = []
    for group, workload in parameters["workloads"].items():
        prefix = f"{_WHOLE_TRAINING}.{group}-"
        planned = [cell for name, cell in records.plan["cells"].items() if name.startswith(prefix)]
        labels = {}
        for mode, label in parameters["modes"].items():
            for workers in sorted({cell["workers"] for cell in planned} - {1}):
                labels[f"{prefix}{mode}-{workers}"] = f"{workers} {label}"
        ranking = Ranking(
            workload=workload,
            description=f"{workload}, whole PPO training",
            study=_WHOLE_TRAINING,
            comparison=f"{_WHOLE_TRAINING}.speedup_{group}",
            baseline=f"{prefix}serial",
            labels=labels,
        )
        rankings.append(_ranked(records, ranking))
    return rankings


def headline_rankings(records: RecordSet) -> list[Ranking]:
    """Whole trainings, or the timings of the first rounds for records that have none."""
    rankings = whole_trainings(records)
    if any(ranking.speedups for ranking in rankings):
        return rankings
    return [short_timing(records, stated) for stated in stated_entries("workload") if stated["against"] == "serial"]
