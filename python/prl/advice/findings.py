"""Runs the stages of advice, and collects what they find as the document that --json prints."""

from __future__ import annotations

import math
import shlex
import statistics
from collections.abc import Container, Sequence
from dataclasses import asdict, dataclass
from typing import Any

from prl.advice import checks, learning
from prl.advice import workload as workloads
from prl.advice.candidates import SERIAL, Candidate, candidates
from prl.advice.model import Machine, speedup
from prl.advice.problem import Budget, OutOfTime, Problem
from prl.advice.race import Race, by_promise, confirming_seconds, race_exact
from prl.advice.workload import Workload
from prl.errors import Error
from prl.modes import ASYNCHRONOUS, FEWEST_LAUNCHES, PIPELINED
from prl.records import Record
from prl.statistics import Estimate


@dataclass(frozen=True)
class Question:
    problem: Problem
    seconds: float
    target: float | None = None
    workers: Sequence[int] = ()
    cores: int | None = None  # these three describe another machine
    hosts: int | None = None
    bytes_per_second: float | None = None


def _finite(value: float) -> float | None:
    return value if math.isfinite(value) else None


def _estimate(ratio: Estimate) -> Record:
    return {"value": ratio.value, "low": _finite(ratio.low), "high": _finite(ratio.high), "launches": ratio.n}


def _named(question: Question, one: Candidate) -> Record:
    command = f"prl train {shlex.join([*question.problem.words, *one.mode.options.split()])}"
    return {"mode": one.mode.label, "workers": one.workers, "options": one.mode.options, "command": command}


def _bottleneck(workload: Workload) -> str:
    if workload.learn_seconds >= workload.collect_seconds:
        return "learning"
    if workload.blocks:
        return "blocking steps"
    step, inference = (workload.profile[name]["mean"] for name in ("step_seconds", "inference_seconds"))
    return "inference" if inference > step else "CPU-bound steps"


def _scaling(question: Question, workload: Workload, machine: Machine, failed: Container[Candidate] = ()) -> Record:
    """The best exact mode that the model finds for each worker count."""
    best: dict[int, tuple[float, Candidate]] = {}
    for one in candidates(workload, machine.cores, question.workers, "--shards" in question.problem.names()):
        gain = speedup(workload, one, machine)
        if one.exact and one not in failed and gain > best.get(one.workers, (0.0, one))[0]:
            best[one.workers] = gain, one
    curve = [{**_named(question, one), "speedup": gain} for _, (gain, one) in sorted(best.items())]
    return {"machine": asdict(machine), "curve": curve, "best": max(curve, key=lambda point: point["speedup"])}


def _measured(question: Question, workload: Workload, race: Race) -> list[Record]:
    return [
        {
            **_named(question, one),
            "steps_per_second": statistics.fmean(speeds),
            "speedup": _estimate(race.ratio(one, SERIAL)),
            "speed_over_leader": _estimate(race.ratio(one, race.leader())),
            "impossible": checks.is_impossible(workload, one, race.ratio(one, SERIAL).value),
            "predicted_speedup": speedup(workload, one, Machine(workload.cores)),
            "shards": race.configurations[one]["shards"],
        }
        for one, speeds in race.speeds.items()
    ]


def _inexact(question: Question, workload: Workload, modes: Sequence[Candidate], exact: Race) -> dict[str, Any]:
    leader, ranked = exact.leader(), by_promise(workload, modes)
    others = [one for form in (PIPELINED, ASYNCHRONOUS) for one in [one for one in ranked if one.form == form][:1]]
    race = learning.race_inexact(exact, others, 1.0 if question.target is None else 0.4)
    exact.failures |= race.failures
    others = [one for one in others if one not in race.failures]
    rows = {one: _named(question, one) for one in (leader, *others)}
    for one in others:
        rows[one]["speed_over_advised"] = _estimate(race.ratio(one, leader)) if one in race.speeds else None
    if question.target is not None:
        times = learning.times_to_target(question.problem, workload, list(rows), question.target, exact.budget)
        for one, result in times.items():
            seeds = {"seeds": len(result.seconds), "held": result.held, "cut": result.cut, "failure": result.failure}
            rows[one]["to_target"] = {**seeds, "median_seconds": _finite(result.median)}
    return {"advised_to_target": rows.pop(leader).get("to_target"), "changing_learning": list(rows.values())}


def advise(question: Question) -> Record:
    """Raises Error."""
    question.problem.check()
    budget = Budget(question.seconds)
    loads = [checks.other_load()]
    try:
        workload = workloads.measure_or_shorten(question.problem, budget)
    except OutOfTime:
        raise Error(f"{budget.seconds:g} s were too few to time the serial run: give a larger --budget", 1) from None
    modes = candidates(workload, workload.cores, question.workers, "--shards" in question.problem.names())
    exact, share = [one for one in modes if one.exact], 0.85 if question.target is None else 0.3
    race = Race(question.problem, "", budget)
    if workload.shortened_to is None:
        race = race_exact(question.problem.without_length(), workload, exact, budget, share)
    loads.append(checks.other_load())
    measured = _measured(question, workload, race)
    # The serial run alone decides only where no other mode can run.
    decided = len(measured) > 1 or (bool(measured) and set(exact) - race.failures.keys() == {SERIAL})
    too_small = len(race.speeds.get(SERIAL, ())) < FEWEST_LAUNCHES
    errors = [
        abs(row["predicted_speedup"] / row["speedup"]["value"] - 1) for row in measured if row["mode"] != "serial"
    ]
    found: Record = {
        "schema_version": 1,
        "kind": "advice",
        "workload": asdict(workload),
        "bottleneck": _bottleneck(workload),
        "target_return": question.target,
        "advised": next(row for row in measured if row["mode"] == race.leader().mode.label) if decided else None,
        "measured": sorted(measured, key=lambda row: -row["speedup"]["value"]),
        "budget_too_small": too_small,
        "confirming_seconds": max(confirming_seconds(workload, exact, share), 1.5 * budget.seconds)
        if too_small
        else None,
        "reproducibility": checks.reproducibility(race) if decided else None,
        "machine_load": checks.machine_load(loads),
        "model_error": {"median": statistics.median(errors), "largest": max(errors), "modes": len(errors)}
        if errors
        else None,
        "this_machine": _scaling(question, workload, Machine(workload.cores), race.failures),
        "other_machine": None,
        "advised_to_target": None,
        "changing_learning": [],
    }
    if question.cores or question.hosts or question.bytes_per_second:
        link = question.bytes_per_second or Machine.bytes_per_second
        found["other_machine"] = _scaling(
            question, workload, Machine(question.cores or workload.cores, question.hosts or 1, link)
        )
    if decided:
        found |= _inexact(question, workload, modes, race)
    return {**found, "not_run": {one.mode.label: why for one, why in race.failures.items()}, "seconds": budget.used()}
