"""The simulation beside what was measured: rounds on one machine, crossings between two hosts, exchanges alone."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from prl.study.definitions import Experiment
from prl.study.quantities import hosts_of
from prl.report.estimates.estimates import Estimates
from prl.report.estimates.measured import faults_of
from plots.simulated_scaling.exchanges import crowded, measured_seconds
from plots.hosts.link import crossing_of
from prl.report.records.method import median_interval
from prl.report.records import Record, RecordSet
from plots.render.blocks import Row, Table
from plots.render.formats import NOTHING, interval, milliseconds
from plots.simulated_scaling.simulation import exchange_seconds, form_points, round_seconds, work_of
from plots.verdicts import OVERSUBSCRIBED, Kind, Verdict, judge_within
from prl.statistics import Estimate

_STEPS = 2048


@dataclass(frozen=True)
class Check:
    setting: str
    measured: Estimate  # seconds
    simulated: float  # seconds
    in_turn: float | None = None  # the same where both directions of a link take turns
    crowded: bool = False  # ranks that take the cores from each other, which is not simulated

    def _verdict(self, tolerance: float) -> Verdict:
        if self.crowded:
            return OVERSUBSCRIBED
        verdict = judge_within(self.measured.scaled(1 / self.simulated), 1.0, tolerance)
        if verdict.kind is Kind.CONFIRMED or self.in_turn is None or faults_of(self.measured):
            return verdict
        other = judge_within(self.measured.scaled(1 / self.in_turn), 1.0, tolerance)
        if other.kind is Kind.CONFIRMED:
            return Verdict(Kind.CONFIRMED, "in turn")
        if self.simulated < self.measured.low and self.measured.high < self.in_turn:
            return Verdict(Kind.INCONCLUSIVE, "between both")
        return other if verdict.kind is Kind.REFUTED else verdict

    def row(self, tolerance: float) -> Row:
        def beside(simulated: float | None) -> tuple[str, str]:
            if simulated is None:
                return NOTHING, NOTHING
            return milliseconds(simulated), f"{100 * (simulated / self.measured.value - 1):+.1f} %"

        measured = (milliseconds(self.measured.value), interval(self.measured.scaled(1e3)))
        figures = (*measured, *beside(self.simulated), *beside(self.in_turn), str(self.measured.n))
        return Row((self.setting, *figures, self._verdict(tolerance)))


def _simulated(records: RecordSet, cell: str) -> Record | None:
    """The simulation repeats exactly: one record says all."""
    return next(iter(records.runs.get(f"simulated_scaling.known-{cell}", {}).values()), None)


def _machine_checks(experiment: Experiment, records: RecordSet) -> Iterator[Check]:
    cells = (("central", "wait", ""), ("direct", "as_is", "-split"), ("direct", "wait", "-split"))
    names = {"as_is": "native cost", "wait": "wait"}
    for form, regime, suffix in cells:
        simulated, work = _simulated(records, f"machine-{form}"), work_of(records, regime)
        if simulated is None or work is None:
            continue
        for workers, seconds in exchange_seconds(simulated).items():
            cell = f"{regime}.mpi-{workers}{suffix}"
            fits = form == "central" or workers <= records.usable_cores
            on_one_host = all(hosts_of(run) == 1 for run in records.runs.get(cell, {}).values())
            if cell in records.runs and fits and on_one_host:
                predicted = round_seconds(form, work, workers, seconds, int(experiment.parameters["updates"]))
                what = "split gradients" if suffix else "central learner"
                measured = [_STEPS / run["steps_per_second"] for run in records.runs[cell].values()]
                rounds = Estimates(records).derived("simulated_scaling.round_seconds", median_interval(measured), [cell], timed=True)
                yield Check(f"one machine, whole round, {what}, {names[regime]}, W = {workers}", rounds, predicted)


def _link_checks(experiment: Experiment, records: RecordSet) -> Iterator[Check]:
    for link in experiment.parameters["links"]:
        for form, what in (("central", "a round's crossing"), ("split", "an update's crossing")):
            simulated = _simulated(records, f"hosts-{form}-{link['name']}")
            own = crossing_of(records, form, link["name"])
            if simulated is not None and own is not None and own.why is None:
                in_turn = simulated["points"][0].get("in_turn_seconds")
                measured = own.rules.estimates.of("hosts.communication_seconds", own.cell)
                yield Check(f"{link['label']}, {what}", measured, exchange_seconds(simulated)[2], in_turn)


def _central_checks(experiment: Experiment, records: RecordSet) -> Iterator[Check]:
    """More than two workers of a central learner, whose steps wait."""
    for link in experiment.parameters["links"]:
        simulated = _simulated(records, f"scaling-{link['name']}")
        for workers, predicted in exchange_seconds(simulated).items() if simulated is not None else ():
            if measured := Estimates(records).of("hosts.communication_seconds", f"hosts.scaling-{workers}-{link['name']}"):
                yield Check(f"{link['label']}, a round's crossing, wait, W = {workers}", measured, predicted)


def _exchange_checks(experiment: Experiment, records: RecordSet) -> Iterator[Check]:
    labels = {row["name"]: row["label"] for row in experiment.parameters["rows"]}
    for place in experiment.parameters["places"]:
        simulated = _simulated(records, f"exchanges-{place['name']}")
        cell = f"hosts.exchanges-{place['name']}"
        runs = list(records.runs.get(cell, {}).values())
        if simulated is None or not runs:
            continue
        for (form, workers), point in form_points(simulated).items():
            seconds = median_interval(measured_seconds(runs, form, workers))
            name = f"simulated_scaling.exchange_seconds.{form}-{workers}"
            measured = Estimates(records).derived(name, seconds, [cell], timed=True)
            setting = f"{place['label']}, {labels[form]}, W = {workers}"
            in_turn, busy = point.get("in_turn_seconds"), crowded(runs, form, workers, records.usable_cores)
            yield Check(setting, measured, point["seconds"], in_turn, busy)


def _table(identity: str, title: str, checks: Iterable[Check], tolerance: float) -> Table:
    columns = ("setting", "measured ms", "95 % interval", "simulated ms", "relative error")
    columns += ("in turn ms", "relative error", "n", "simulation")
    return Table(identity, title, columns, tuple(check.row(tolerance) for check in checks), frozenset(range(1, 8)))


def all_checks(experiment: Experiment, records: RecordSet) -> tuple[list[Check], list[Check]]:
    """The checks against training, and those against exchanges alone."""
    trained = [check for checks in (_machine_checks, _link_checks, _central_checks) for check in checks(experiment, records)]
    return trained, list(_exchange_checks(experiment, records))


def checks_tables(experiment: Experiment, records: RecordSet) -> list[Table]:
    tolerance = experiment.parameters["tolerance"]
    trained, alone = all_checks(experiment, records)
    return [
        _table("D4.simulated_check", "The simulation beside measured training", trained, tolerance),
        _table("D4.simulated_exchanges", "The simulation beside each strategy's exchange alone", alone, tolerance),
    ]


def checks_words(tables: Iterable[Table], tolerance: float) -> str:
    """How far the checks bear the simulation out."""
    kinds = Counter(row.cells[-1].kind for table in tables for row in table.rows)
    judged = kinds[Kind.CONFIRMED] + kinds[Kind.REFUTED] + kinds[Kind.INCONCLUSIVE]
    if not judged:
        return "These records have no measurement to check the simulation against."
    return (
        f"Of {judged} checks against measurements, with a tolerance of {100 * tolerance:g} %, the simulation "
        f"passed {kinds[Kind.CONFIRMED]}, failed {kinds[Kind.REFUTED]} and left {kinds[Kind.INCONCLUSIVE]} undecided."
    )
