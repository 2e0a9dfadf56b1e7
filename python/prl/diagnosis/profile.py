"""Groups the script's threads by what they do, and finds the heaviest lines of each group in each phase.

A sample belongs to the innermost line of the user's code, and a phase's time is divided among the lines as its samples
are. The samples cover the whole watch, including a warm-up that the phases leave out.
"""

from __future__ import annotations

import statistics
from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import accumulate

from prl.diagnosis import stacks
from prl.diagnosis.phases import loop_shares
from prl.diagnosis.sampler import Frame, Sample
from prl.diagnosis.stacks import Spot
from prl.diagnosis.watch import Watched
from prl.records import Record

Weights = dict[Spot, float]
_MOST_LINES, _MOST_FUNCTIONS = 5, 3
_BUSY_CORES = 0.02
_FEWEST_SAMPLES = 5  # a phase needs this many samples to be divided among lines
_BRIEF_SAMPLES = 20
_IN_HOOKS = Spot("", "", "", True, False)


@dataclass
class _Thread:
    process: int
    main: bool
    steps: int = 0
    stepping_rows: list[Record] = field(default_factory=list)  # the thread's rows of the counters that have steps
    learns: bool = False
    cores: float = 0.0
    samples: list[Sample] = field(default_factory=list)


def _timer_samples(watched: Watched) -> list[Sample]:
    """The hooks' timer samples, used without py-spy. A long call delays the timer, so each is weighted by its time."""
    return [
        Sample(process, process, tuple(Frame(*frame) for frame in frames), 100 * seconds)
        for process, journal in watched.journals.items()
        for entry in journal
        for _, _, seconds, frames in entry.get("samples", ())
    ]


def _threads(watched: Watched, samples: Sequence[Sample]) -> list[_Thread]:
    threads: dict[int, _Thread] = {}

    def thread(process: int, number: int) -> _Thread:
        return threads.setdefault(number, _Thread(process, number == process, cores=watched.cores.get(number, 0.0)))

    for row in watched.counters:
        thread(row["process"], row["thread"]).steps += row["steps"]
        thread(row["process"], row["thread"]).learns |= row["updates"] > 0
        if row["steps"]:
            thread(row["process"], row["thread"]).stepping_rows.append(row)
    for sample in samples:
        stack = stacks.without_parent(sample.stack)
        if stack and not stacks.awaits_sampler(stack):
            number = sample.process if stacks.in_main_thread(stack) else sample.thread
            thread(sample.process, number).samples.append(sample._replace(stack=stack))
    return list(threads.values())


def _entry(thread: _Thread, package: str) -> str:
    """The outermost function of the user's in which the thread spent most time."""
    weights: dict[str, float] = defaultdict(float)
    for sample in thread.samples:
        for index in stacks.users_frames(sample.stack, package)[:1]:
            weights[sample.stack[index].function] += sample.weight
    # A spawned worker imports the script first.
    weights.pop("<module>", None)
    return max(weights, key=lambda name: weights[name], default="")


def _ranked(weights: Weights, key: Callable[[Spot], str]) -> list[tuple[str, Weights]]:
    parts: dict[str, Weights] = defaultdict(dict)
    for spot, weight in weights.items():
        if key(spot):
            parts[key(spot)][spot] = weight
    return sorted(parts.items(), key=lambda part: -sum(part[1].values()))


def _shares(weights: Weights) -> Record:
    return {
        "share": sum(weights.values()),
        "outside_frameworks": sum(weight for spot, weight in weights.items() if not spot.framework),
        "waiting": sum(weight for spot, weight in weights.items() if spot.waits),
    }


def _summary(weights: Weights) -> Record:
    def functions(among: Weights) -> list[Record]:
        ranked = _ranked(among, lambda spot: spot.function)
        return [{"name": name, **_shares(part)} for name, part in ranked[:_MOST_FUNCTIONS]]

    lines = []
    for place, part in _ranked(weights, lambda spot: spot.place)[:_MOST_LINES]:
        callers = {spot.caller for spot in part}
        caller = callers.pop() if len(callers) == 1 else ""
        lines.append({"place": place, **_shares(part), "caller": caller, "functions": functions(part)})
    return {**_shares(weights), "lines": lines, "functions": functions(weights)}


def _profile(weights: Mapping[str, Weights], shares: Mapping[str, float]) -> Record:
    """Divides each phase's share of the time as its samples are divided."""
    phases = {}
    overall: Weights = defaultdict(float)
    for phase, share in shares.items():
        total = sum(weights.get(phase, {}).values())
        if total >= _FEWEST_SAMPLES:
            scaled = {spot: share * weight / total for spot, weight in weights[phase].items()}
            phases[phase] = {**_summary(scaled), "in_hooks": scaled.get(_IN_HOOKS, 0.0)}
            for spot, part in scaled.items():
                overall[spot] += part
    samples = round(sum(sum(spots.values()) for spots in weights.values()))
    return {**_summary(overall), "phases": phases, "in_hooks": overall[_IN_HOOKS], "samples": samples}


def _most_at_once(rows: Sequence[Record]) -> int:
    """The largest number of threads that were between their first step and their last at the same time."""
    changes = [(row["first"], 1) for row in rows] + [(row["last"], -1) for row in rows]
    changes.sort(key=lambda change: (change[0], -change[1]))
    return max(accumulate(change for _, change in changes), default=0)


class Profiler:
    def __init__(self, watched: Watched, package: str, evaluators: Sequence[str]) -> None:
        self._watched = watched
        self._package = package
        self._evaluators = evaluators
        self._members = watched.members

    def _weights(self, threads: Sequence[_Thread], clocked: bool) -> dict[str, Weights]:
        """The sample weights in each phase. With `clocked` the phases are the clock's, which has none for waiting."""
        weights: dict[str, Weights] = defaultdict(lambda: defaultdict(float))
        # Steps mark the ends of the clock's phases, which mean little if other threads take most of the steps.
        all_steps = sum(row["steps"] for row in self._watched.counters)
        has_phases = clocked or sum(thread.steps for thread in threads) >= all_steps / 2
        for thread in threads:
            journal = self._watched.journals.get(thread.process, [])
            labels = stacks.PhaseLabels(journal if thread.main and has_phases else [])
            for sample in thread.samples:
                spot = _IN_HOOKS if stacks.is_overhead(sample.stack) else stacks.spot_of(sample.stack, self._package)
                if spot is _IN_HOOKS and not clocked:
                    shares = {"hooks": 1.0}
                elif phase := stacks.hooked_phase(sample.stack, self._evaluators):
                    shares = {phase: 1.0}
                elif spot.waits and not clocked:
                    shares = {"others": 1.0}
                else:
                    shares = labels.shares(sample.stack, self._package) or {"rest" if clocked else "unknown": 1.0}
                for phase, share in shares.items():
                    weights[phase][spot] += share * sample.weight
        return weights

    def of_loop(self, process: int, run: Record) -> Record:
        """The lines of the one training loop, as shares of the time that the clock measured."""
        threads = _threads(self._watched, self._watched.samples or _timer_samples(self._watched))
        weights = self._weights([thread for thread in threads if thread.main and thread.process == process], True)
        if run["environment"]["subprocesses"]:
            in_members = self._weights([thread for thread in threads if thread.process in self._members], True)
            weights |= {phase: in_members[phase] for phase in ("steps", "resets", "rendering") if in_members[phase]}
            # Most of these samples wait for the members' steps, so they say nothing of the functions in this phase.
            lines = _ranked(weights["vector"], lambda spot: spot.place)
            weights["vector"] = {Spot(place, "", "", True, False): sum(part.values()) for place, part in lines}
            weights["waiting"] = weights["vector"]
        elif not run["phases"]["vector"] and not weights["steps"]:
            weights["steps"] = weights.pop("vector", {})
        return _profile(weights, loop_shares(run))

    def of_whole_watch(self, process: int) -> Record:
        """The loop's lines without phases, for a watch of which the clock has measured only the beginning."""
        threads = _threads(self._watched, self._watched.samples)
        by_phase = self._weights([thread for thread in threads if thread.main and thread.process == process], True)
        merged: Weights = defaultdict(float)
        for weights in by_phase.values():
            for spot, weight in weights.items():
                merged[spot] += weight
        return {**_profile({"rest": merged}, {"rest": 1.0}), "phases": {}}

    def groups(self) -> list[Record]:
        """Profiles the threads in groups, leaving out idle threads of libraries and a vector environment's workers."""
        groups: dict[tuple[str, str], list[_Thread]] = defaultdict(list)
        for thread in _threads(self._watched, self._watched.samples):
            entry = _entry(thread, self._package)
            active = entry or thread.steps or thread.learns or thread.cores > _BUSY_CORES
            if thread.main and thread.process == self._watched.process:
                groups["main", ""].append(thread)
            elif active and thread.process not in self._members:
                groups["process" if thread.main else "thread", entry].append(thread)
        for kind in ("process", "thread"):
            # Workers that stepped but were never sampled join the other group of workers that stepped.
            stepping = [key for key in groups if key[0] == kind and any(thread.steps for thread in groups[key])]
            if len(stepping) == 2 and (kind, "") in stepping:
                groups[max(stepping)] += groups.pop((kind, ""))
        return [self._group(kind, entry, threads) for (kind, entry), threads in sorted(groups.items())]

    def _group(self, kind: str, entry: str, threads: Sequence[_Thread]) -> Record:
        weights = self._weights(threads, False)
        totals = {phase: sum(spots.values()) for phase, spots in weights.items()}
        samples = statistics.median(sum(sample.weight for sample in thread.samples) for thread in threads)
        return {
            # py-spy finds a new process late, so it sees mostly the end of one that is soon gone.
            "seen_briefly": kind == "process" and bool(totals) and samples < _BRIEF_SAMPLES,
            "kind": kind,
            "function": entry,
            "count": len(threads),
            "stepping_at_once": _most_at_once([row for thread in threads for row in thread.stepping_rows]),
            "steps": sum(thread.steps for thread in threads),
            "learns": any(thread.learns for thread in threads),
            "cores_used": sum(thread.cores for thread in threads),
            **_profile(weights, {phase: total / sum(totals.values()) for phase, total in totals.items()}),
        }
