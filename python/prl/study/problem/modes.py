"""The parallel modes and worker counts that a problem's study may have."""

from __future__ import annotations

import math
import re
from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import cached_property

from prl import scaling_rule
from prl.modes import (
    ALL_REDUCE,
    BY_NETWORK,
    INTERPRETER_START_SECONDS,
    MESSAGES,
    MODES,
    PIPELINED,
    PLACES,
    SYNCHRONOUS,
    Form,
    form_options,
    option_value,
)
from prl.options import given
from prl.records import Record
from prl.study.planning.worker_counts import worker_counts
from prl.study.problem.study_text import Options, options_of, words_of
from prl.study.problem.workload import Workload

# Each of these forms is tried in one place only.
RARER_FORMS = {
    Form("central-inference", "--inference learner", "the learner chooses all actions"): "processes",
    Form("hogwild", "--agreement hogwild --schedule async", "learners share parameters"): "threads",
    Form("server", "--agreement server", "a server averages the learners' parameters"): "mpi",
    Form("gossip", "--agreement gossip", "neighbours average their parameters"): "mpi",
}
GPU_LEARNER = Form("gpu-learner", "--device cuda", "the workers collect on the CPU, and the learner is on the GPU")
AUTO = Form("auto", "--workers auto", "the run chooses its threads by its own timings")
_NOT_TRIED = ("server, async", "gossip, async")
_USUAL = {"inference": "workers", "agreement": "none", "schedule": "sync"}
_MPI_START_SECONDS = 0.5
_WORKER_START_SECONDS = 0.02
# Each worker may start an interpreter. The summary of --workers auto has the same limit (rollout_hints.cpp).
_MOST_BLOCKING_WORKERS = 32
MOSTLY = 0.5  # workers whose steps wait for more than this share of their time need no core of their own
# Nobody has measured these two. They only keep the budget from counting on a GPU being fast.
_GPU_START_SECONDS = 3.0
_GPU_UPDATE_SECONDS = 2e-3
_WORDS = {"mpi": "MPI", "hogwild": "Hogwild", "server": "parameter server", "central-inference": "central inference"}
_WORDS |= {BY_NETWORK.workers: "learner threads", MESSAGES.workers: ALL_REDUCE.workers}
_WORDS[GPU_LEARNER.workers] = "GPU learner"


def blocking_share(workload: Workload) -> float:
    """The share of a step's time in which it waits. It is 0 unless the steps block."""
    if not workload.blocks:
        return 0.0
    return round(1 - float(workload.profile["cpu_share"]), 2)


def most_blocking_workers(cores: int) -> int:
    return max(_MOST_BLOCKING_WORKERS, 2 * cores)


@dataclass(frozen=True)
class Mode:
    place: str = "serial"
    form: Form = SYNCHRONOUS
    workers: int = 1
    weak: bool = False
    cores: float = math.inf  # the cores that the mode can use

    @property
    def _usual_form(self) -> Form:
        """Any number of learner threads has the same label."""
        return BY_NETWORK if self.learner_threads > 1 else self.form

    @property
    def words(self) -> list[str]:
        """The parts of the mode's label."""
        if self.form == AUTO:
            return [AUTO.workers]
        parts = [self.place] if self.form == SYNCHRONOUS else [self.place, self._usual_form.workers]
        return [_WORDS.get(part, part) for part in parts]

    @cached_property
    def label(self) -> str:
        place_and_form = self.place, self._usual_form
        rows = (row for row in MODES if (row.place, row.form) == place_and_form and not row.spares_a_core)
        return next((row.label for row in rows), " + ".join(self.words))

    def oversubscribed(self, workload: Workload) -> bool:
        """Whether the mode lacks cores. As in the runner, workers that block need none, unless they also learn."""
        waits = workload.profile["configuration"].get("step_cost", "").startswith("wait")
        if (waits or blocking_share(workload) > MOSTLY) and "agreement" not in self.options:
            return False
        learners = 1 if self.form.overlaps else 0
        return self.workers + learners > self.cores

    @property
    def name(self) -> str:
        return self.place if self.form == SYNCHRONOUS else f"{self.place}-{self.form.workers}"

    @property
    def cell_name(self) -> str:
        """The key in a study's file, which all its worker counts share."""
        return AUTO.workers if self.form == AUTO else f"{self.name}-{{workers}}"

    @property
    def learner_threads(self) -> int:
        return int(self.options.get("learner-threads", 1))

    @cached_property
    def options(self) -> Options:
        if self.form == AUTO:
            return options_of(AUTO.options.split())
        return {"collect": self.place, **options_of(form_options(self.place, self.form).split())}

    @property
    def asynchronous(self) -> bool:
        return self.options.get("schedule") == "async"

    def seconds(self, workload: Workload, rounds: float) -> float:
        """A cautious guess at a launch's seconds: W workers speed up what they share by the square root of W."""
        gain = math.sqrt(self.workers)
        learning = workload.learn_seconds
        if "agreement" in self.options:
            learning /= gain
        if self.form == GPU_LEARNER:
            learning = max(learning, workload.updates * _GPU_UPDATE_SECONDS)
        # Waiting needs no core, so all workers share it.
        waiting = blocking_share(workload) * workload.collect_seconds
        computing = workload.collect_seconds - waiting
        round_seconds = waiting / self.workers + computing / min(gain, self.cores) + learning
        if self.weak:
            round_seconds *= self.workers
        start_up = workload.loading_seconds
        if blocking_share(workload) and not workload.has_module:
            start_up += _WORKER_START_SECONDS * self.workers
        if self.place == "mpi":
            start_up = 1.5 * start_up + _MPI_START_SECONDS
        elif workload.has_module and self.workers > 1:
            # The workers' interpreters start after the first one, which the serial run has too.
            start_up += INTERPRETER_START_SECONDS * max(1.0, self.workers / self.cores)
        if self.form == GPU_LEARNER:
            start_up += _GPU_START_SECONDS
        return start_up + rounds * round_seconds


def weak_scaling_options(profile: Record, options: Options) -> Options:
    """The options that give each worker the serial run's environments, by the scaling rule."""
    sizes = scaling_rule.growing_sizes(profile["configuration"])
    grown = {key: f"{{{size}*workers}}" for key, size in sizes.items()}
    return grown | scaling_rule.added_options(profile, given(words_of(options)))


def _strong_counts(cores: int, environments: int) -> list[int]:
    most = max(2, min(cores, environments))
    # Workers that learn, or run asynchronously, need equal parts.
    even = max(count for count in range(1, most + 1) if environments % count == 0)
    return sorted({*worker_counts(most), *worker_counts(even)})


def _counts_of(form: Form, cores: int, environments: int) -> list[int]:
    """The worker counts of a form. With more than two cores, a learner that runs beside its actors keeps one."""
    counts = _strong_counts(cores, environments)
    if not form.overlaps or cores <= 2:
        return counts
    fitting = range(2, min(cores - 1, environments) + 1)
    most = max((count for count in fitting if not form.needs_equal_shares or environments % count == 0), default=2)
    return [*(count for count in counts if count < most), most]


def _rarer_forms(listed: Sequence[Record]) -> dict[Form, str]:
    """The modes of `prl list` beyond MODES, each with the one place in which it is tried."""
    if not listed:
        return RARER_FORMS
    common = [row.form for row in MODES]
    known = {form.options: form for form in (*common, *RARER_FORMS)}
    rarer = {}
    for mode in listed:
        values = {choice: option_value(mode[choice]) for choice in _USUAL}
        options = " ".join(f"--{choice} {value}" for choice, value in values.items() if value != _USUAL[choice])
        form = known.get(options, Form(re.sub(r"\W+", "-", mode["name"]), options, mode["name"]))
        places = [place for place in PLACES if place in mode["collect"]]
        if places and form not in common and mode["name"] not in _NOT_TRIED:
            rarer[form] = RARER_FORMS.get(form, places[0])
    return rarer


def candidates(
    environments: int,
    cores: int,
    mpi_cores: int,
    counts: Sequence[int] = (),
    listed: Sequence[Record] = (),
    steps_block: bool = False,
) -> list[Mode]:
    """The modes to try. `listed` are the modes of `prl list --json`; without them, RARER_FORMS are tried."""
    rarer = _rarer_forms(listed)
    modes = []
    for place in PLACES:
        there = mpi_cores if place == "mpi" else cores
        rows = [row for row in MODES if row.place == place]
        forms = [*(row.form for row in rows), *(form for form in rarer if rarer[form] == place)]
        for form in dict.fromkeys(forms):
            strong_counts = counts or _counts_of(form, there, environments)
            if there == 2 and not counts and any(row.form == form and row.spares_a_core for row in rows):
                strong_counts = [1, *strong_counts]
            # Ranks on several hosts are limited to those hosts' slots.
            if steps_block and not counts and there == cores and form in (SYNCHRONOUS, BY_NETWORK, PIPELINED):
                strong_counts = sorted({*strong_counts, *_strong_counts(most_blocking_workers(cores), environments)})
            modes += [Mode(place, form, workers, cores=there) for workers in strong_counts]
        for form in (SYNCHRONOUS, ALL_REDUCE):
            modes += [Mode(place, form, workers, weak=True, cores=there) for workers in counts or worker_counts(there)]
    return modes


def with_gpu_learner(modes: Sequence[Mode], place: str) -> list[Mode]:
    """The synchronous modes of one place, with their learner on the GPU."""
    synchronous = [mode for mode in modes if (mode.place, mode.form, mode.weak) == (place, SYNCHRONOUS, False)]
    return [replace(mode, form=GPU_LEARNER) for mode in synchronous]


def with_most_workers(modes: Sequence[Mode]) -> list[Mode]:
    """Each mode at its largest worker count. `modes` must have rising worker counts."""
    return list({(mode.name, mode.weak): mode for mode in modes}.values())
