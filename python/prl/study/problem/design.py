"""Chooses the groups and cells of a problem's study, and says what it leaves out."""

from __future__ import annotations

import math
import re
from collections import defaultdict
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace

from prl.measuring.clock import Budget
from prl.measuring.turn_taking import SLOW_START_SECONDS
from prl.modes import FEWEST_LAUNCHES, SYNCHRONOUS, is_tabular
from prl.options import given
from prl.study.machine.build import Build
from prl.study.machine.hosts import Host
from prl.study.machine.software import missing_memory_for_module, missing_software
from prl.study.planning.placeholders import fill
from prl.study.planning.runner_check import Refused, ask_runner
from prl.study.problem.main_modes import main_modes, most_rollout_workers
from prl.study.problem.modes import (
    AUTO,
    GPU_LEARNER,
    Mode,
    blocking_share,
    candidates,
    weak_scaling_options,
    with_gpu_learner,
)
from prl.study.problem.probe import Probe
from prl.study.problem.sizing import (
    Timings,
    Trainings,
    basic_modes,
    fit_exact_training,
    fit_timings,
    fit_trainings,
    fitting_modes,
    seconds_for_ranking,
    seconds_for_whole_trainings,
    training_modes,
)
from prl.study.problem.study_text import Group, Options, words_of
from prl.study.running.import_path import import_settings
from prl.time_text import duration

# The rest of the budget is for runs that take longer than guessed.
_PLANNED_SHARE = 0.9
_TIMING_SHARE = 0.4
# The timings get this share where the usual one has no room for the main modes.
_LARGER_TIMING_SHARE = 0.6
# An advised budget has this much room, since the next call times the problem anew and may find it slower.
_HEADROOM = 1.2
REPORT_SECONDS = 20.0  # the part of a budget that is kept for the report
_MOST_NAMES = 4


def _counts_by_name(modes: Sequence[Mode]) -> dict[str, list[int]]:
    counts = defaultdict(list)
    for mode in modes:
        counts[mode.name].append(mode.workers)
    return counts


def _listed(words: Sequence[str], conjunction: str) -> str:
    return f" {conjunction} ".join(filter(None, [", ".join(words[:-1]), words[-1]]))


def _named(modes: Sequence[Mode], kept: Sequence[Mode]) -> str:
    """Names the modes in a phrase, each by the broadest name that fits neither the serial run nor any of `kept`."""
    kept = [Mode(), *kept]
    kept_rows = {(mode.label, mode.weak, mode.workers) for mode in kept}

    def names(mode: Mode) -> list[str]:
        label = f"weak scaling of {mode.label}" if mode.weak else mode.label
        kind = "weak scaling" if mode.weak else f"{mode.words[-1]} modes"
        if mode.learner_threads > 1:
            kind = "learner threads"
        if "instances-per-process" in mode.options:
            kind = "all instances in one process"
        twins = [other for other in modes if (other.label, other.weak) == (mode.label, mode.weak)]
        counts = [str(count) for count in sorted({other.workers for other in (mode, *twins)})]
        return [mode.words[0], kind, label, f"{label} with {_listed(counts, 'or')} workers"]

    taken = {name for mode in kept for name in names(mode)[:-1]}

    def broadest(mode: Mode) -> tuple[int, str]:
        # Any number of learner threads has the same label.
        if mode.learner_threads > 1 and (mode.label, mode.weak, mode.workers) in kept_rows:
            return len(names(mode)), f"{mode.learner_threads} learner threads"
        return next(entry for entry in enumerate(names(mode)) if entry[1] not in taken)

    found = [name for _, name in sorted(set(map(broadest, modes)))]
    if len(found) > _MOST_NAMES + 1:
        found[_MOST_NAMES:] = ["some other modes"]
    return _listed(found, "and")


def _without_advice(refusal: str) -> str:
    """A refusal without the runner's advice, which concerns options that the study chose and the user did not."""
    return re.sub(r"[;:] (otherwise )?(use|give|add|set|omit|leave|raise|lower)\b[^;]*--.*", "", refusal)


def _group(name: str, comment: str, keys: Options, modes: list[Mode], seconds: Callable[[Mode], float]) -> Group:
    counts = _counts_by_name([mode for mode in modes if mode.form != AUTO])
    usual = max(counts.values(), key=list(counts.values()).count, default=[])
    cells: dict[str, Options] = {"serial": {}}
    for mode in modes:
        cell = dict(mode.options)
        if mode.asynchronous:
            cell["schedule"] = "async"
        if mode.form != AUTO and counts[mode.name] != usual:
            cell["worker_counts"] = counts[mode.name]
        cells[mode.cell_name] = cell
    guesses = [seconds(mode) for mode in (Mode(weak=keys.get("scaling") == "weak"), *modes)]
    return Group(
        name, comment, keys | {"worker_counts": usual, "seconds": round(sum(guesses) / len(guesses), 1)}, cells
    )


def _in_order(modes: Sequence[Mode]) -> list[Mode]:
    """Each mode once, with rising worker counts."""
    names = [(mode.name, mode.weak) for mode in modes]
    return sorted(set(modes), key=lambda mode: (names.index((mode.name, mode.weak)), mode.workers))


def _timing_group(timings: Timings, weak: bool, launches: int) -> Group:
    options = {"rounds": timings.rounds(weak), **timings.probe.steady_options}
    modes = [mode for mode in timings.modes if mode.weak == weak]
    # The variants are launched last, so a budget that ends early still has threads, processes and MPI.
    modes.sort(key=lambda mode: mode.form != SYNCHRONOUS)
    scaling = "weak" if weak else "strong"
    comment = "The workers share one problem. Each replicate is a short timing, taken in turns with the serial run."
    if weak:
        comment = (
            "Each worker gets as many environments and samples as the serial run has. Minibatches keep their size."
        )
        options |= weak_scaling_options(timings.probe.workload.profile, timings.probe.options)
        if options.get("learning-starts"):
            options["learning-starts"] = f"{{{options['learning-starts']}*workers}}"
    keys = {
        "title": f"{scaling} scaling",
        "scaling": scaling,
        "shows": ["speedup", "communication"],
        "options": options,
        "replicates": launches,
    }
    # A pass that the budget cuts short loses all of its rows, so turns need room for more than one pass.
    if launches > 1:
        keys["turn_rounds"] = timings.turn_rounds(weak)
    return _group(scaling, comment, keys, modes, timings.seconds)


def _training_group(trainings: Trainings) -> Group:
    steps = trainings.rounds * trainings.probe.configuration["steps_per_round"]
    keys = {
        "title": "whole trainings",
        "shows": ["convergence"],
        "options": {"steps": steps, **trainings.evaluation},
        "replicates": trainings.seeds,
    }
    comment = "Each replicate is a whole training with its own seed. Raise `steps` if the curves are still rising."
    group = _group("learning", comment, keys, trainings.modes, trainings.seconds)
    if not trainings.with_serial:
        del group.cells["serial"]
        group.keys["seconds"] = round(trainings.total_seconds / trainings.seeds, 1)
    return group


class Design:
    def __init__(self, build: Build, hosts: Sequence[Host], probe: Probe, budget: Budget):
        self._build = build
        self._probe = probe
        self._budget = budget
        self._mpi_cores = build.physical_cores
        self._main_place = "processes" if probe.workload.in_python else "threads"
        if len(hosts) > 1:
            self._mpi_cores = sum(host.cores for host in hosts)
            self._main_place = "mpi"
        self._refusals: dict[Mode, str] = {}  # empty for a mode that the runner has accepted
        self._main: list[Mode] = []
        self._with_remedy = True  # whether uneven steps keep an asynchronous mode
        self.left_out = list(probe.notes)
        self.cut: list[Mode] = []  # the modes for which main_group() had no room
        self.trainings: Trainings | None = None

    def main_group(self, counts: Sequence[int], further: Sequence[Mode] = ()) -> Group:
        """The timings of the main modes alone, and of `further` ones if there is room.

        The runner is not asked about them first, since a launch that it refuses takes no longer than the question.
        """
        workload = self._probe.workload
        modes = main_modes(workload, "threads", workload.cores, counts)
        on_gpu = []
        if self._tries_gpu:
            on_gpu = with_gpu_learner(modes, "threads")[:1] or [Mode(form=GPU_LEARNER)]
        self._note_obstacles([*modes, *on_gpu])
        wanted = self._usable([*modes, *further])
        seconds = self._budget.left(_PLANNED_SHARE)
        fitting = fitting_modes(self._probe, [*wanted[:1], *self._usable(on_gpu)], wanted, seconds)
        timings = Timings(self._probe, _in_order(fitting))
        self.cut = [mode for mode in wanted if mode not in fitting]
        if self.cut:
            self.left_out.append(f"The budget has no room to try {_named(self.cut, fitting)}.")
        self._name_limits([*modes, *on_gpu], counts)
        group = _timing_group(timings, False, max(FEWEST_LAUNCHES, timings.launches(seconds)))
        group.keys["seconds"] = round(timings.pass_seconds / (len(fitting) + 1), 1)
        return self._with_blocking(group)

    def groups(self, counts: Sequence[int]) -> list[Group]:
        """The study's groups. Raises ValueError if no parallel mode can run the problem, and OutOfTime."""
        environments = self._probe.workload.environments
        cores = self._build.physical_cores
        blocking = blocking_share(self._probe.workload)
        modes = candidates(environments, cores, self._mpi_cores, counts, self._build.modes, steps_block=blocking > 0)
        if self._tries_gpu:
            modes += with_gpu_learner(modes, self._main_place)
        self._main = main_modes(self._probe.workload, self._main_place, self._mpi_cores, counts, cores)
        modes = _in_order([*modes, *self._main])
        self._note_obstacles(modes)
        timings, launches = self._timings(modes)
        lacks_basic_modes = self._lacks_basic_modes(modes, timings)
        if self._probe.has_uneven_steps and (lacks_basic_modes or launches < FEWEST_LAUNCHES):
            self._with_remedy = False
            _, launches_without = self._timings(modes)
            # The asynchronous mode stays if the basic modes gain neither a place nor a ranking without it.
            self._with_remedy = not lacks_basic_modes and launches_without < FEWEST_LAUNCHES
            timings, launches = self._timings(modes)
        # Whole trainings get no time as long as the timings are too few to rank the modes.
        training_groups = self._training_groups(modes, max(launches, FEWEST_LAUNCHES) * timings.pass_seconds)
        if not training_groups:
            timings, launches = self._timings(modes, with_trainings=False)
        groups = [_timing_group(timings, weak, launches) for weak in sorted({mode.weak for mode in timings.modes})]
        if cut := [mode for mode in self._usable(modes) if mode not in timings.modes]:
            # Asking the runner loads the environment, so it is unknown whether all of these modes can run.
            self.left_out.append(f"The budget has no room to try {_named(cut, timings.modes)}.")
            if self._probe.has_uneven_steps and any(mode.asynchronous for mode in timings.modes):
                steps = self._probe.workload.profile["step_seconds"]
                self.left_out.append(
                    "An asynchronous mode is kept because step times were uneven in a short profile: the median was "
                    f"{duration(steps['median'])} and the longest {duration(steps['longest'])}. "
                    "A busy machine can cause this too."
                )
        if launches < FEWEST_LAUNCHES and blocking:
            self.left_out.insert(0, "Your steps wait, so more workers than cores can help.")
        if launches < FEWEST_LAUNCHES or self._lacks_basic_modes(modes, timings):
            self.left_out.insert(0, self._budget_for_basic_modes(modes))
        self._name_limits(modes, counts)
        return list(map(self._with_blocking, groups + training_groups))

    @property
    def _tries_gpu(self) -> bool:
        return bool(self._build.gpus) and "--device" not in given(words_of(self._probe.options))

    def _with_blocking(self, group: Group) -> Group:
        share = blocking_share(self._probe.workload)
        return replace(group, keys=group.keys | {"blocking_share": share}) if share else group

    def _name_limits(self, modes: list[Mode], counts: Sequence[int]) -> None:
        """Says what keeps the study from more workers, and which modes cannot run."""
        workload = self._probe.workload
        most_workers = most_rollout_workers(workload, self._mpi_cores)
        if workload.blocks and workload.environments > most_workers and not counts:
            self.left_out.append(f"More than {most_workers} workers may be faster still, and --workers times them.")
        if workload.environments < most_workers and not counts:
            self.left_out.append(f"More rollout workers would need more --envs than {workload.environments}.")
        for reason in dict.fromkeys(filter(None, self._refusals.values())):
            refused = [mode for mode in modes if self._refusals.get(mode) == reason]
            names = _named(refused, self._usable(modes))
            self.left_out.append(f"This problem cannot run with {names}: {_without_advice(reason)}.")

    def _note_obstacles(self, modes: list[Mode]) -> None:
        for mode in modes:
            if reason := self._obstacle(mode):
                self._refusals[mode] = reason

    def _obstacle(self, mode: Mode) -> str:
        """Why the mode cannot run here, as far as that is known without loading the problem."""
        options = {"algorithm": self._probe.configuration["algorithm"], **mode.options}
        # The runner's matrix of modes does not cover tabular algorithms.
        has_other_learner = "agreement" in options or mode.learner_threads > 1 or mode.form in (AUTO, GPU_LEARNER)
        if is_tabular(options["algorithm"]) and has_other_learner:
            return "a table that learns from rollouts has a single learner, on the CPU"
        if reason := self._build.reason_refused(options) or missing_software(options, self._build):
            return reason
        named = given(words_of(self._probe.options))
        if mode.learner_threads > 1 and named.keys() & {"--shards", "--learner-threads"}:
            return "its own options already divide the learner's work"
        if mode.form.all_reduces and "--shards" in named and self._probe.configuration["shards"] != mode.workers:
            return "all-reduce has one shard for each worker, and --shards names another number"
        if self._probe.workload.has_module:
            # A module needs no LibTorch for the GPU, and ranks on other hosts need no memory here.
            share = self._build.physical_cores / mode.cores
            return missing_memory_for_module(self._build, math.ceil(share * mode.workers))
        return self._build.cuda_reason if mode.form == GPU_LEARNER else ""

    def _usable(self, modes: list[Mode]) -> list[Mode]:
        return [mode for mode in modes if not self._refusals.get(mode)]

    def _refusal(self, mode: Mode) -> str:
        of_mode = {"workers": "{workers}"} | mode.options
        if mode.weak:
            of_mode |= weak_scaling_options(self._probe.workload.profile, self._probe.options)
        options = self._probe.options | {key: fill(text, {"workers": mode.workers}) for key, text in of_mode.items()}
        try:
            ask_runner(self._build, words_of(options), self._budget.left())
        except Refused as refusal:
            return str(refusal)
        return ""

    def _ask_about(self, modes: list[Mode]) -> bool:
        """Asks the runner about unchecked modes, and returns whether there were any. Asking loads the environment."""
        new = [mode for mode in modes if mode not in self._refusals]
        # A question about a module of the suite changes the variables of this process, so it is asked alone.
        is_slow = self._probe.profile_seconds > SLOW_START_SECONDS
        if not is_slow or import_settings(words_of(self._probe.options)):
            self._refusals |= {mode: self._refusal(mode) for mode in new}
            return bool(new)
        with ThreadPoolExecutor(self._build.physical_cores) as pool:
            self._refusals |= dict(zip(new, pool.map(self._refusal, new), strict=True))
        return bool(new)

    def _fit(self, usable: list[Mode], seconds: float) -> Timings:
        main = self._usable(self._main)
        return fit_timings(self._probe, usable, self._main_place, seconds, self._with_remedy, main)

    def _lacks_basic_modes(self, modes: list[Mode], timings: Timings) -> bool:
        return not set(basic_modes(self._probe, self._usable(modes))) <= set(timings.modes)

    def _timing_seconds(self, usable: list[Mode], available: float) -> float:
        """The timings' part of the available seconds. They get what a ranking needs before trainings get anything."""
        seconds = _TIMING_SHARE * available
        if not set(self._usable(self._main)) <= set(self._fit(usable, seconds).modes):
            seconds = _LARGER_TIMING_SHARE * available
        seconds = max(seconds, seconds_for_ranking(self._probe, usable, self._main_place))
        return min(seconds, available)

    def _timings(self, modes: list[Mode], with_trainings: bool = True) -> tuple[Timings, int]:
        """The timings that fit into their part of the time that is left, and their number of launches."""
        while usable := self._usable(modes):
            seconds = self._budget.left(_PLANNED_SHARE)
            if with_trainings:
                seconds = self._timing_seconds(usable, seconds)
            timings = self._fit(usable, seconds)
            if not self._ask_about(timings.modes):
                return timings, max(timings.launches(seconds), self._probe.earlier_group("strong")["replicates"])
        raise ValueError(f"no parallel mode can run this problem: {self._refusals[modes[0]]}")

    def _budget_option(self, run_seconds: float) -> str:
        """The option for a budget that holds runs of this length, the planning and the report."""
        seconds = _HEADROOM * (run_seconds + self._budget.used()) / _PLANNED_SHARE + REPORT_SECONDS
        return f"--budget {math.ceil(seconds / 60)}m"

    def _budget_for_basic_modes(self, modes: list[Mode]) -> str:
        seconds = seconds_for_ranking(self._probe, self._usable(modes), self._main_place)
        return f"Enough timings to rank the modes are predicted to fit into {self._budget_option(seconds)}."

    def _remedy(self, modes: list[Mode], trained: list[Mode]) -> str:
        training_seconds = seconds_for_whole_trainings(self._probe.for_trainings, trained)
        seconds = training_seconds
        while seconds - self._timing_seconds(self._usable(modes), seconds) < training_seconds:
            seconds *= 1.1
        trainings = "Trainings of full length, with several seeds and the serial run,"
        return f"{trainings} are predicted to fit into {self._budget_option(seconds)}."

    def _training_groups(self, modes: list[Mode], timing_seconds: float) -> list[Group]:
        if self._probe.episode_seconds is None:
            return []
        wanted = training_modes(self._probe, self._usable(modes), self._main_place)
        while self._ask_about(wanted):
            wanted = training_modes(self._probe, self._usable(modes), self._main_place)
        seconds = self._budget.left(_PLANNED_SHARE) - timing_seconds
        whole = self._probe.for_trainings
        trainings = fit_trainings(whole, wanted, seconds) or fit_exact_training(whole, wanted, seconds)
        self.trainings = trainings
        if trainings is None:
            self.left_out.append(
                "The budget has no room for whole trainings, so convergence is not measured. "
                + self._remedy(modes, wanted)
            )
            return []
        if not trainings.with_serial:
            self.left_out.append(
                f"The budget has room for whole trainings only with {trainings.modes[0].label}. "
                "Their learning curve over steps is also that of every mode with bitwise the same weights."
            )
            if trainings.seeds == 1:
                self.left_out.append("That curve is from a single seed.")
        elif cut := [mode for mode in wanted if mode not in trainings.modes]:
            labels = ", ".join(mode.label for mode in cut)
            self.left_out.append(f"The budget has no room for whole trainings in these modes: {labels}.")
        if trainings.is_shortened:
            size = whole.configuration["steps_per_round"]
            self.left_out.append(
                f"The budget shortens each training from {size * self._probe.rounds:,} "
                f"to {size * trainings.rounds:,} steps. {self._remedy(modes, wanted)}"
            )
        return [_training_group(trainings)]
