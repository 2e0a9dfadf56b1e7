"""Turns a journal (prl/watching/journal.py) into the seconds of each phase, over whole iterations if there are any.

    environment steps    Inside step(), with its wrappers. With subprocesses, their mean time counts.
    the slowest worker   How much longer the slowest subprocess took than the mean.
    vector environment   The remainder of a vector step: messages, pickling and vector wrappers.
    inference            From a call of a network until the next step.
    learning             Stable-Baselines3's train(), or from a call of a network until an optimiser's step.
    evaluation           Steps and inference under a function named like `evaluate` or `test`, unless all steps are.
    logging and saving   TensorBoard, torch.save, savefig, and Stable-Baselines3's logger and save().

The phases add up to the wall time. The first iteration does not count, and steps/s leave evaluation out.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from itertools import pairwise

from prl.diagnosis.watch import Watched
from prl.records import Record
from prl.watching.clock import ACCOUNTS, PHASES, SUMS

NAMES = {
    "computing": "environment steps, computing",
    "blocked": "environment steps, blocked",
    "resets": "resets",
    "rendering": "rendering",
    "vector": "the vector environment's own work",
    "waiting": "waiting for the slowest worker",
    "inference": "inference",
    "learning": "learning",
    "evaluation": "evaluation",
    "logging": "logging and saving",
    "rest": "the rest",
}
_FEWEST_FOR_A_TREND = 6  # stretches between journal entries
_RATES = 6
_SHORTEST_WINDOW = 0.2  # seconds; the journal notes the end of an iteration no more often


def _window(journal: Sequence[Record]) -> list[Record]:
    """The entries to measure. The first iteration warms up, and counts only if the rest is less than half as long."""
    ends = [entry for entry in journal if entry["ends_iteration"]]
    if not ends:
        return list(journal)
    if ends[-1]["time"] - journal[0]["time"] < _SHORTEST_WINDOW and ends[-1]["iterations"] < journal[-1]["iterations"]:
        return list(journal)
    enough = ends[-1]["time"] - ends[0]["time"] > (ends[0]["time"] - journal[0]["time"]) / 2
    return ends if enough or (len(ends) > 1 and ends[-1]["iterations"] > len(ends)) else [journal[0], *ends]


def _steps(window: Sequence[Record]) -> dict[str, int]:
    before = {place: stepper["steps"] for place, stepper in window[0]["steppers"].items()}
    return {place: stepper["steps"] - before.get(place, 0) for place, stepper in window[-1]["steppers"].items()}


def _evaluators(window: Sequence[Record]) -> set[str]:
    """The names of evaluation functions. One that all steps pass through is the training, even if named evaluate()."""
    steppers = window[-1]["steppers"]
    names = {place: set(stepper.get("evaluators", ())) for place, stepper in steppers.items()}
    active = [names[place] for place, steps in _steps(window).items() if steps]
    return set().union(*names.values()) - min(active or names.values(), key=len)


def _training(window: Sequence[Record]) -> set[str]:
    names = _evaluators(window)
    return {place for place, path in window[-1]["steppers"].items() if names.isdisjoint(path.get("evaluators", ()))}


def _unclear(window: Sequence[Record], training: set[str]) -> list[Record]:
    """The places whose steps are rarely followed by an update. They may be evaluation, or fill a buffer."""
    steppers = window[-1]["steppers"]
    most = max(stepper["fed"] for stepper in steppers.values())
    return [
        {"place": place.rpartition("#")[0], "caller": steppers[place].get("caller", ""), "steps": steps}
        for place, steps in Counter(_steps(window)).most_common()
        if steps and place in training and steppers[place]["fed"] < most / 4
    ]


def _rates(progress: Sequence[tuple[float, float]]) -> list[Record]:
    """The steps/s in a few stretches of about equal length, from pairs of a time and the steps until then."""
    begin, end = progress[0][0], progress[-1][0]
    times = [begin + (end - begin) * part / _RATES for part in range(_RATES + 1)]
    cuts = sorted({min(progress, key=lambda point: abs(point[0] - when)) for when in times})
    return [
        {"until_seconds": until - begin, "steps_per_second": (after - before) / (until - since)}
        for (since, before), (until, after) in pairwise(cuts)
    ]


def _between(first: Record, last: Record, training: set[str]) -> dict[str, float]:
    """The seconds between two journal entries for each name in NAMES and SUMS, and the training `steps`."""
    total, steps = dict.fromkeys([*ACCOUNTS, "evaluation"], 0.0), 0
    for place, now in last["steppers"].items():
        then = first["steppers"].get(place, {"steps": 0, "seconds": dict.fromkeys(ACCOUNTS, 0.0)})
        own = {name: now["seconds"][name] - then["seconds"][name] for name in ACCOUNTS}
        if place not in training:
            for name in PHASES:
                total[name if name in ("learning", "logging") else "evaluation"] += own[name]
            continue
        steps += now["steps"] - then["steps"]
        if not now["seconds"]["steps"]:  # a vector environment without members, such as an EnvPool
            own["steps"], own["vector"] = own["vector"], 0.0
        total = {name: seconds + own.get(name, 0.0) for name, seconds in total.items()}
    sampled = total["sampled"] or 1.0
    blocked, computing = min(1.0, total["blocked"] / sampled), min(1.0, total["computing"] / sampled)
    # In one process the workers' steps would not wait for a core.
    alone = total["in_workers"] * min(1.0, blocked + computing)
    split = {"blocked": blocked * total["steps"], "computing": (1 - blocked) * total["steps"]}
    return {**total, **split, "in_workers": alone, "steps": steps}


def _synchronised(window: Sequence[Record], training: set[str]) -> Counter[str]:
    total = Counter[str]()
    for first, last in pairwise(window):
        if last["synchronised"]:
            total.update(_between(first, last, training))
    return total


def _queued_seconds(first: Record, last: Record) -> float:
    """The seconds that the loop waited for a core."""
    return float(last.get("queued", 0.0) - first.get("queued", 0.0))


def _trend(window: Sequence[Record], training: set[str]) -> list[Record]:
    """The speed and phases of each third of the window. Work after the last step, such as plotting, is left out."""
    window = [entry for entry in window if not entry.get("final")]
    if len(window) <= _FEWEST_FOR_A_TREND:
        return []
    begin, length = window[0]["time"], window[-1]["time"] - window[0]["time"]
    cuts = [min(window, key=lambda entry: abs(entry["time"] - begin - length * k / 3)) for k in range(4)]
    thirds: list[Record] = []
    for first, last in pairwise(cuts):
        seconds = last["time"] - first["time"]
        total = _between(first, last, training)
        if not (seconds and total["steps"]):
            return []
        shares = {name: total[name] / seconds for name in NAMES}
        queued = _queued_seconds(first, last) / seconds
        thirds.append({"steps_per_second": total["steps"] / seconds, "shares": shares, "waiting_for_a_core": queued})
    return thirds


def measured(journal: Sequence[Record]) -> Record:
    window = _window(journal)
    first, last, training = window[0], window[-1], _training(window)
    seconds, total = last["time"] - first["time"], _between(first, last, training)
    phases = {name: total[name] for name in NAMES}
    if synchronised := _synchronised(window, training):
        # GPU time falls into its own phase only in synchronised stretches. These may miss rare evaluation and logging.
        common = [name for name in NAMES if name not in ("evaluation", "logging")]
        scale = sum(phases[name] for name in common) / sum(synchronised[name] for name in common)
        phases |= {name: scale * synchronised[name] for name in common}
    busiest = max(training, key=lambda place: last["steppers"][place]["steps"])
    others = {place: sum(one["seconds"].values()) for place, one in last["steppers"].items() if place not in training}
    lines = Counter[str](journal[-1]["lines"])
    return {
        "seconds": seconds,
        "steps": total["steps"],
        "iterations": last["iterations"] - first["iterations"],
        "phases": phases,
        "queued_seconds": _queued_seconds(first, last),
        **{name: total[name] for name in SUMS[3:]},
        "environment": last["steppers"][busiest]["environment"],
        "training_at": sorted({place.rpartition("#")[0] for place in training}),
        "evaluation_at": max(others, key=lambda place: others[place], default="").rpartition("#")[0],
        "rest_at": [{"place": place, "share": count / lines.total()} for place, count in lines.most_common(3) if place],
        "trend": _trend(window, training),
        "network": journal[-1]["facts"],
        "evaluators": sorted(_evaluators(window)),
        "evaluation_steps": sum(_steps(window).values()) - total["steps"],
        "unclear_steps": _unclear(window, training),
        "rates": _rates([(entry["time"], _between(first, entry, training)["steps"]) for entry in window]),
    }


def limit_blocking(run: Record, states: Counter[str]) -> None:
    """Counts py-spy's pauses as computing. The hooks take them for blocking, but the kernel tells them apart."""
    if not states["t"]:
        return
    blocked = run["phases"]["blocked"]
    if run["environment"]["subprocesses"]:
        # The states are the parent's, which sleeps during any step. They show only how long the pauses last.
        paused = states["t"] / states.total() * run["seconds"]
        excess = blocked if blocked < paused else 0.0
    else:
        asleep = (states["S"] + states["D"]) / max(1, states.total() - states["t"])
        excess = max(0.0, blocked - asleep * run["seconds"])
    run["phases"]["blocked"] -= excess
    run["phases"]["computing"] += excess


def loop_profile(run: Record) -> Record:
    """The loop's profile. A diagnosis of schema version 1 has none, so one is made from its lines for 'the rest'."""
    if run.get("profile"):
        return dict(run["profile"])
    rest = run["phases"]["rest"] / run["seconds"]
    lines = []
    for line in run["rest_at"]:
        share = line["share"] * rest
        lines.append({**line, "share": share, "outside_frameworks": share, "caller": "", "functions": []})
    return {"lines": [], "phases": {"rest": {"share": rest, "lines": lines, "functions": []}}}


def loop_shares(run: Record) -> dict[str, float]:
    """Each phase's share of the time. `steps` joins computing and blocked, since a stack does not tell them apart."""
    shares = {phase: seconds / run["seconds"] for phase, seconds in run["phases"].items()}
    shares["steps"] = shares.pop("computing") + shares.pop("blocked")
    return shares


def summed(watched: Watched) -> Record:
    """The fields of measured() for a script without one training loop. Phases overlap there, so all is 'the rest'."""
    stepping = [row for row in watched.counters if row["steps"]]
    steps = sum(row["steps"] for row in stepping)
    begin = min((row["first"] for row in stepping), default=watched.ended - watched.start_up_seconds)
    end = watched.ended
    if watched.finished and steps > len(stepping):
        end = max(row["last"] for row in stepping)
    seconds = max(1e-6, end - begin)
    progress = [point for point in watched.progress if begin < point[0] < end]
    facts = [journal[-1].get("facts", {}) for journal in watched.journals.values()]
    return {
        "seconds": seconds,
        "steps": steps,
        "iterations": 0,
        "phases": {**dict.fromkeys(NAMES, 0.0), "rest": seconds},
        "queued_seconds": 0.0,
        **dict.fromkeys(SUMS[3:], 0.0),
        "environment": {"class": "", "count": len(stepping), "subprocesses": False, "made_at": "", "render_mode": ""},
        "training_at": [],
        "evaluation_at": "",
        "rest_at": [],
        "trend": [],
        "network": max(facts, key=len, default={}),
        "evaluators": [],
        "evaluation_steps": 0,
        "unclear_steps": [],
        "rates": _rates([(begin, 0), *progress, (end, steps)]) if steps else [],
    }
