"""From a journal (prl/watching/journal.py) to the seconds of each phase, over whole iterations where there are some."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from itertools import pairwise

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
_FEWEST_FOR_A_TREND = 6  # stretches


def _window(journal: Sequence[Record]) -> list[Record]:
    """The first iteration warms up, and counts only where the later ones cover less than half as much time."""
    ends = [entry for entry in journal if entry["ends_iteration"]]
    if not ends:
        return list(journal)
    enough = ends[-1]["time"] - ends[0]["time"] > (ends[0]["time"] - journal[0]["time"]) / 2
    return ends if enough or ends[-1]["iterations"] > len(ends) else [journal[0], *ends]


def _training(window: Sequence[Record]) -> set[str]:
    steppers = window[-1]["steppers"]
    most = max(one["fed"] for one in steppers.values())
    return {place for place, one in steppers.items() if one["fed"] >= most / 4}


def _between(first: Record, last: Record, training: set[str]) -> dict[str, float]:
    """Seconds by NAMES and SUMS, and `steps`."""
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


def _trend(window: Sequence[Record], training: set[str]) -> list[Record]:
    """Of each third of the window."""
    if len(window) <= _FEWEST_FOR_A_TREND:
        return []
    begin, length = window[0]["time"], window[-1]["time"] - window[0]["time"]
    cuts = [min(window, key=lambda entry: abs(entry["time"] - begin - length * k / 3)) for k in range(4)]
    thirds = [(last["time"] - first["time"], _between(first, last, training)) for first, last in pairwise(cuts)]
    if not all(seconds and own["steps"] for seconds, own in thirds):
        return []
    return [
        {"steps_per_second": own["steps"] / seconds, "shares": {name: own[name] / seconds for name in NAMES}}
        for seconds, own in thirds
    ]


def measured(journal: Sequence[Record]) -> Record:
    window = _window(journal)
    first, last, training = window[0], window[-1], _training(window)
    seconds, total = last["time"] - first["time"], _between(first, last, training)
    phases = {name: total[name] for name in NAMES}
    if synchronised := _synchronised(window, training):
        # Only there does a GPU's time show in its own phase. Evaluation and logging may be too rare to be in them.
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
        **{name: total[name] for name in SUMS[3:]},
        "environment": last["steppers"][busiest]["environment"],
        "training_at": sorted({place.rpartition("#")[0] for place in training}),
        "evaluation_at": max(others, key=lambda place: others[place], default="").rpartition("#")[0],
        "rest_at": [{"place": place, "share": count / lines.total()} for place, count in lines.most_common(3) if place],
        "trend": _trend(window, training),
        "network": journal[-1]["facts"],
    }
