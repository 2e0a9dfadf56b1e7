"""One configuration of a study: its command line, and how often it is run on a given machine."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import asdict, dataclass
from decimal import Decimal
from typing import Any

from prl.records import COMMAND
from prl.study.costs.calibration import StepCosts
from prl.study.functions import planning_function
from prl.study.machine.build import Build
from prl.study.machine.software import missing_software
from prl.study.planning.placeholders import fill
from prl.study.planning.worker_counts import one_for_each_core, two_and_largest_divisor, worker_counts

Amounts = Mapping[str, Any]
LENGTHS = ("steps", "rounds", "trials")
REPEATED = "env-arg"
REPEATED_OPTIONS = (REPEATED, "network-arg")  # these options are passed once for each line of their value
SHOWN = ("speedup", "convergence", "communication")
STOPWATCH = "stopwatch"  # the value of `shows` that times whole trainings, from launch to a target return
ALL_HOSTS = 0
_FACTORS = {"": 1, "k": 10**3, "m": 10**6, "g": 10**9}


def whole_number(text: str) -> int | None:
    """The integer in a text like 100000, 100_000, 100k or 1e5, as `prl train` reads it, or None."""
    found = re.fullmatch(r"(\d[\d_]*\.?\d*(?:e\+?\d\d?)?)([kmg]?)", text.strip().lower())
    if not found:
        return None
    number = Decimal(found[1]) * _FACTORS[found[2]]
    return int(number) if number == int(number) else None


@dataclass(frozen=True)
class Configuration:
    """One configuration of a study. Its fields are the keys of a study file (schema.py)."""

    name: str
    group: str
    title: str
    replicates: str | int
    timed: bool
    seconds: float
    options: tuple[tuple[str, str], ...]
    program: tuple[str, ...] = ()
    record_kind: str = "train"
    unavailable: str = ""
    sources: tuple[str, ...] = ()
    kind: str = "study"
    when_oversubscribed: int | None = None
    needs_cores: int = 0
    omit_in: tuple[str, ...] = ()
    first_seed: int = 1
    shared_launch: bool = False
    fixed_seeds: bool = False  # whether the profile's seed_offset is ignored
    warm: str = ""  # configurations with the same value share a process that stays alive between their runs
    control: bool = False
    scaling: str = "strong"
    target_return: float | None = None
    baseline: str = ""  # the baseline's full name; empty for the group's serial configuration
    shows: tuple[str, ...] = SHOWN
    worker_counts: tuple[int, ...] = ()  # the values of {workers} in its name; if empty, they depend on the cores
    hosts: int = 1  # the hosts that its MPI ranks span; Study.cells_on replaces ALL_HOSTS by their number
    cores_of_hosts: int = 0  # the cores that its ranks can use, if it spans several hosts
    tuning_seeds: int = 0  # seeds for each learning rate that --tune-learning-rates tries
    only_with_gpu: bool = False  # whether a machine without a GPU omits it, instead of listing it as not run
    turn_rounds: int = 0  # if above 0, the group's runs stay alive and alternate after this many training iterations
    most_workers: int = 0  # {workers} in its name has one value, which is the number of cores up to this limit
    workers_divide: int = 0  # {workers} in its name is 2, and the largest divisor of this number that fits the cores
    blocking_share: float = 0.0  # the share of their time in which the environment's own steps wait
    is_listed: bool = False  # whether its group's key `modes` has added it
    copies: int | str = 0  # so many independent runs take each turn at once; Study.cells_on fills in {workers}

    def counts_on(self, cores: int) -> list[int]:
        """The values of {workers} in its name, on a machine with so many physical cores."""
        if self.worker_counts:
            return list(self.worker_counts)
        if self.most_workers:
            return one_for_each_core(cores, self.most_workers)
        if self.workers_divide:
            return two_and_largest_divisor(cores, self.workers_divide)
        return worker_counts(cores)

    def option(self, name: str, default: str = "") -> str:
        return dict(self.options).get(name, default)

    @property
    def workers(self) -> int:
        """The number of workers, or the largest one if a program takes a list."""
        return max(map(int, re.findall(r"\d+", self.option("workers"))), default=1)

    @property
    def is_command(self) -> bool:
        return self.record_kind == COMMAND

    @property
    def shows_learning(self) -> bool:
        return "convergence" in self.shows or STOPWATCH in self.shows

    @property
    def times_whole_runs(self) -> bool:
        """Whether it trains one seed to the target, taking turns with the other configurations of its group."""
        return STOPWATCH in self.shows and self.turn_rounds > 0

    @property
    def ranks(self) -> int:
        """The ranks of an MPI run. An asynchronous learner or server has ranks beside the workers."""
        schedule, agreement = self.option("schedule"), self.option("agreement", "none")
        if not schedule and self.option("algorithm").lower() in ("impala", "ape-x"):
            schedule = "async"
        if schedule != "async":
            return self.workers
        return self.workers + {"none": 1, "server": int(self.option("server-shards", "1"))}.get(agreement, 0)

    @property
    def regime(self) -> str:
        return self.option("step-cost", "none").partition(":")[0].replace("none", "as_is")

    @property
    def learns_on_gpu(self) -> bool:
        return self.option("device").startswith("cuda")

    def oversubscribed(self, usable_cores: int) -> bool:
        """Whether there are more workers than cores. Workers whose steps block need no core, unless they also learn."""
        cores = self.cores_of_hosts or usable_cores
        return self.workers > cores and (self.regime != "wait" or self.option("agreement", "none") != "none")

    def count(self, amounts: Amounts, usable_cores: int) -> int:
        """How many launches or seeds are run."""
        wanted = self.replicates if isinstance(self.replicates, int) else int(amounts.get(self.replicates, 0))
        if self.when_oversubscribed is not None and self.oversubscribed(usable_cores):
            return min(wanted, self.when_oversubscribed)
        return wanted

    def length(self, amounts: Amounts) -> int:
        """The run's steps or rounds, before the profile's `percent` is applied."""
        return whole_number(fill(self.option("steps") or self.option("rounds", "1"), amounts)) or 0

    def arguments(self, amounts: Amounts, replicate: int, costs: StepCosts) -> list[str]:
        seed = self.first_seed + replicate - 1
        options = {key: fill(value, {**amounts, "replicate": seed}) for key, value in self.options}
        offset = 0 if self.fixed_seeds else amounts.get("seed_offset", 0)
        options["seed"] = str(int(options.get("seed", seed)) + offset)
        for key in options.keys() & LENGTHS:
            length = whole_number(options[key])
            if length is None:
                raise ValueError(f"{self.name}: the option '{key}' cannot be '{options[key]}': give a whole number")
            options[key] = str(max(1, round(length * (amounts.get("percent", 100) / 100))))
        if "step-cost" in options:
            options["step-cost"] = costs.fill(options["step-cost"], self.workers)
        words = []
        for key, text in options.items():
            for value in text.splitlines() if key in REPEATED_OPTIONS else [text]:
                words += [f"--{key}", value]
        return words if self.program else ["train", *words]

    def reason_unavailable(self, build: Build) -> str:
        """Why the configuration cannot be run here, or '' if it can."""
        cores = self.cores_of_hosts or build.physical_cores
        if cores < self.needs_cores:
            return f"its group needs {self.needs_cores} cores, and this machine has {cores} cores"
        if self.when_oversubscribed == 0 and self.oversubscribed(cores):
            learn = self.option("agreement", "none") != "none"
            return f"{self.workers} workers that burn CPU time{' and learn' * learn} on {cores} cores"
        if reason := missing_software(dict(self.options), build):
            return reason
        if self.only_with_gpu and build.cuda_reason:
            return build.cuda_reason
        if self.unavailable:
            return str(planning_function(self.unavailable)(build, dict(self.options)))
        if self.learns_on_gpu and not self.program and build.cuda_reason and not build.gpus:
            return build.cuda_reason
        return "" if self.program else build.reason_refused(dict(self.options))

    def as_dict(self) -> dict[str, Any]:
        """The configuration's entry in plan.json. The report reads the parallel mode there, even without runs."""
        numbers = {
            "environments": self.option("envs"),
            **{key.replace("-", "_"): self.option(key) for key in ("shards", "learner-threads", "final-episodes")},
        }
        return {
            **asdict(self),
            **{key: int(value) for key, value in numbers.items() if value.isdigit()},
            "options": dict(self.options),
            "regime": self.regime,
            "environment": self.option("env"),
            "preset": self.option("preset"),
            "collect": self.option("collect", "serial"),
            "workers": self.workers,
            "inference": self.option("inference", "workers"),
            "agreement": self.option("agreement", "none"),
            "seed": int(self.option("seed")) if self.option("seed").isdigit() else 0,
        }
