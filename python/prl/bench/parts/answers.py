"""The numbers and tables that answer each question of the page. An answer is None if its rows did not run."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from itertools import pairwise

from prl.bench.parts import rows
from prl.bench.parts.samples import Samples
from prl.bench.parts.trainings import TRAININGS
from prl.bench.table import rate
from prl.report.numbers import Number, fixed, number
from prl.report.tables import Row, Table
from prl.statistics import Estimate

Curve = dict[float, Estimate]


@dataclass(frozen=True)
class Leads:
    """prl's speed over a rival's, for each work that was measured."""

    by_work: dict[str, Estimate]

    def __bool__(self) -> bool:
        return bool(self.by_work)

    @property
    def least(self) -> float:
        return min(lead.value for lead in self.by_work.values())

    @property
    def most(self) -> float:
        return max(lead.value for lead in self.by_work.values())

    @property
    def lost(self) -> list[str]:
        return [work for work, lead in self.by_work.items() if lead.high < 1]

    @property
    def undecided(self) -> list[str]:
        return [work for work, lead in self.by_work.items() if not (lead.high < 1 or lead.low > 1)]


@dataclass(frozen=True)
class Comparison:
    leads: Leads
    table: Table


def _measured[Key](estimates: Mapping[Key, Estimate | None]) -> dict[Key, Estimate]:
    return {key: estimate for key, estimate in estimates.items() if estimate}


def _comparison(leads: Mapping[str, Estimate | None], table: Table) -> Comparison | None:
    return Comparison(Leads(_measured(leads)), table) if any(leads.values()) else None


def _ratio(estimate: Estimate | None) -> Number:
    return fixed(estimate, 2)


def _time(seconds: Estimate | float | None, scale: float = 1e6) -> Number:
    return number(seconds, scale=scale, interval=False)


@dataclass(frozen=True)
class Messages:
    microseconds: dict[str, Curve]  # by mode and size
    gigabytes_per_second: dict[str, Curve]
    threads_over_mpi: Estimate | None  # for the smallest message

    def latency(self, mode: str) -> float:
        """Of the smallest message, in microseconds."""
        curve = self.microseconds[mode]
        return curve[min(curve)].value

    def bandwidth(self, mode: str) -> float:
        return max(estimate.value for estimate in self.gigabytes_per_second[mode].values())


def messages(samples: Samples) -> Messages | None:
    microseconds = {}
    gigabytes = {}
    for mode in rows.TRANSPORTS:
        trips = {size: samples.seconds(rows.message("round_trip", mode, size)) for size in rows.ROUND_TRIP_BYTES}
        streams = {size: samples.rate(rows.message("stream", mode, size)) for size in rows.STREAM_BYTES}
        if _measured(trips) and _measured(streams):
            microseconds[mode] = {float(size): trip.scaled(1e6 / 2) for size, trip in _measured(trips).items()}
            gigabytes[mode] = {float(size): stream.scaled(1e-9) for size, stream in _measured(streams).items()}
    threads, ranks = (rows.message("round_trip", mode, min(rows.ROUND_TRIP_BYTES)) for mode in ("threads", "MPI"))
    return Messages(microseconds, gigabytes, samples.speedup(threads, ranks)) if microseconds else None


@dataclass(frozen=True)
class AllReduce:
    in_shared_memory: Leads
    by_messages: Leads
    table: Table
    write_and_read_seconds: dict[str, Estimate]  # by the gradient's size


def all_reduce(samples: Samples) -> AllReduce | None:
    library = {size: rows.all_reduce(rows.LIBRARY_ALL_REDUCE, ending) for ending, size in rows.GRADIENTS.items()}

    def leads(kind: str) -> dict[str, Estimate | None]:
        names = {size: rows.all_reduce(kind, ending) for ending, size in rows.GRADIENTS.items()}
        return {size: samples.speedup(name, library[size]) for size, name in names.items()}

    shared = Leads(_measured(leads("mpi_shared_memory")))
    direct = Leads(_measured(leads("mpi")))
    if not (shared and direct):
        return None
    columns = [f"{size} ({_time(samples.seconds(name))} µs)" for size, name in library.items()]
    lines = [Row([label, *map(_ratio, leads(kind).values())]) for kind, label in rows.ALL_REDUCES.items()]
    local = {size: samples.seconds(rows.write_and_read(ending)) for ending, size in rows.GRADIENTS.items()}
    return AllReduce(shared, direct, Table("all_reduce", ["all-reduce", *columns], lines), _measured(local))


def break_even(speedups: Curve) -> float | None:
    """The cost from which the speedup stays above 1, interpolated on a logarithmic axis, or None if it never does."""
    costs = sorted(speedups)
    if speedups[costs[-1]].value <= 1:
        return None
    for cheaper, dearer in reversed(list(pairwise(costs))):
        below = speedups[cheaper].value
        if below <= 1:
            fraction = (1 - below) / (speedups[dearer].value - below)
            return float(cheaper * (dearer / cheaper) ** fraction)
    return costs[0]


@dataclass(frozen=True)
class StepCosts:
    speedups: dict[str, Curve]  # by mode and added microseconds
    always_faster: list[str]
    break_even: dict[str, float | None]  # of the other modes


def step_costs(samples: Samples) -> StepCosts | None:
    found = StepCosts({}, [], {})
    for mode, label in rows.PARALLEL_MODES.items():
        names = {cost: rows.costly_round(mode, cost) for cost in rows.STEP_MICROSECONDS}
        curve = _measured({cost: samples.speedup_in_turns(name) for cost, name in names.items()})
        if not curve:
            continue
        found.speedups[label] = curve
        if break_even(curve) == min(curve):
            found.always_faster.append(label)
        else:
            found.break_even[label] = break_even(curve)
    return found if found.speedups else None


def team(samples: Samples) -> Comparison | None:
    leads = {}
    lines = []
    for work, label in rows.TEAM_WORK.items():
        serial = f"{work}/serial"
        leads[label] = samples.speedup(f"{work}/prl", f"{work}/onetbb")
        gains = [samples.speedup(f"{work}/{threads}", serial) for threads in ("prl", "onetbb")]
        lines.append(Row([label, _time(samples.seconds(serial)), *map(_ratio, gains), _ratio(leads[label])]))
    columns = ("work", "serial, µs", "prl's speedup", "oneTBB's speedup", "prl over oneTBB")
    return _comparison(leads, Table("team", columns, lines))


def is_team_exact(samples: Samples) -> bool:
    """A row of the team fails if its result is not the serial one."""
    return not any(name.startswith("team/") for name in samples.failed)


def updates(samples: Samples) -> Leads:
    """The speedup of PPO's updates over autograd, by the networks' size."""
    leads = {}
    for preset, size in rows.UPDATES.items():
        leads[size] = samples.speedup(rows.update(preset, "flat"), rows.update(preset, "autograd"))
    return Leads(_measured(leads))


def products(samples: Samples) -> Leads:
    leads = {name: samples.speedup(f"product/{name}/prl", f"product/{name}/libtorch") for name in rows.PRODUCTS}
    return Leads(_measured(leads))


@dataclass(frozen=True)
class Environments:
    table: Table
    slowest: tuple[Number, str]  # a rate, and its environment
    fastest: tuple[Number, str]


def environments(samples: Samples) -> Environments | None:
    lines = []
    rates = []
    for stepping in rows.STEPPING if samples.moves_fresh_data else rows.STEPPING_WITHOUT_OBSERVATIONS:
        ours = samples.rate(stepping.row)
        lead = _ratio(samples.speedup(stepping.row, stepping.bare_loop))
        lines.append(Row([stepping.environment, stepping.kind, stepping.batch, ours and rate(ours.value), lead]))
        if ours:
            rates.append((rate(ours.value, "steps/s"), stepping.environment))
    if not rates:
        return None
    rates.sort(key=lambda pair: pair[0].value)
    columns = ("environment", "kind", "prl's batch", "prl, steps/s", "prl over the bare loop")
    return Environments(Table("environments", columns, lines), rates[0], rates[-1])


def plain_program(samples: Samples) -> Comparison | None:
    """prl's lead over examples/plain_ppo in each mode."""
    leads = {}
    lines = []
    for mode, label in ({"serial": "serial"} | rows.PARALLEL_MODES).items():
        plain = rows.plain_round(mode, "plain")
        tuned = rows.plain_round(mode, "prl")
        leads[label] = samples.speedup(tuned, plain)
        times = [_time(samples.seconds(name), 1e3) for name in (plain, tuned)]
        lines.append(Row([label, *times, _ratio(leads[label])]))
    return _comparison(leads, Table("plain_ppo", ("mode", "plain, ms", "prl, ms", "prl's speedup"), lines))


def plain_workers(samples: Samples) -> Comparison | None:
    """The speedups of two workers in examples/plain_ppo. The leads are those with costly steps."""
    leads = {}
    lines = []
    for mode, label in rows.PARALLEL_MODES.items():
        native = samples.speedup(rows.plain_round(mode, "plain"), rows.plain_round("serial", "plain"))
        leads[label] = samples.speedup(rows.plain_round(mode, rows.BUSY_PLAIN), rows.BUSY_SERIAL_ROUND)
        lines.append(Row([label, _ratio(native), _ratio(leads[label])]))
    columns = ("mode", "Pendulum's own steps", "with 0.5 ms added to each step")
    return _comparison(leads, Table("plain_ppo_workers", columns, lines))


@dataclass(frozen=True)
class InTrainings:
    table: Table
    ratios: list[float]  # of a part's time in a training to that in its benchmark
    apart: dict[str, list[str]]  # the parts whose times differ by more than a factor of two, by their known cause


def in_trainings(samples: Samples) -> InTrainings | None:
    lines = []
    ratios = []
    apart: dict[str, list[str]] = {}
    for training in TRAININGS:
        alone, recorded, local = map(samples.rate, (training.benchmark, training.name, training.write_and_read))
        if not alone or not recorded:
            continue
        benchmark_seconds = 1 / alone.value - (1 / local.value if local else 0.0)
        training_seconds = 1 / recorded.value
        ratio = training_seconds / benchmark_seconds
        ratios.append(ratio)
        times = [_time(training.units * seconds) for seconds in (benchmark_seconds, training_seconds)]
        lines.append(Row([training.part, *times, fixed(ratio, 2)]))
        if not 0.5 <= ratio <= 2:
            apart.setdefault(training.why_faster if ratio < 1 else "", []).append(training.part)
    columns = ("part", "benchmark, µs", "training, µs", "training over benchmark")
    return InTrainings(Table("parts_in_trainings", columns, lines), ratios, apart) if lines else None
