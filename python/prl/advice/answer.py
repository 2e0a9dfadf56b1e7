"""The findings in words, for one screen."""

from __future__ import annotations

import shutil
import textwrap

from prl.advice.learning import IN_A_ROW
from prl.records import Record

Section = tuple[str, list[str]]  # a sentence, and the lines below it


def _time(seconds: float) -> str:
    units = (1.0, "s"), (1e3, "ms"), (1e6, "us")
    factor, unit = next((pair for pair in units if seconds * pair[0] >= 1), (1e9, "ns"))
    value = seconds * factor
    return f"{value:.0f} {unit}" if value >= 10 else f"{value:.1f} {unit}"


def _ratio(estimate: Record) -> str:
    bounds = "" if estimate["low"] is None else f" [{estimate['low']:.2f}, {estimate['high']:.2f}]"
    return f"{estimate['value']:.2f}{bounds}"


def _bottleneck(found: Record) -> Section:
    work = found["workload"]
    profile, collect, learn = work["profile"], work["collect_seconds"], work["learn_seconds"]
    step, reset = (
        f"{_time(times['median'])} (99th percentile {_time(times['p99'])})" if times else "not seen"
        for times in (profile["step_seconds"], profile["reset_seconds"])
    )
    update = f", {_time(learn / work['updates'])} an update" if work["updates"] else ""
    whole = collect + learn
    return f"Bottleneck: {found['bottleneck']}. A serial round of {work['steps']:,.0f} steps takes {_time(whole)}.", [
        f"collection {collect / whole:.0%}, learning {learn / whole:.0%}{update}",
        f"step {step}, {profile['cpu_share']:.0%} on the CPU",
        f"reset {reset}, inference {_time(profile['inference_seconds']['median'])}",
        f"weights {profile['weight_bytes'] / 1e3:,.1f} kB, rollouts {profile['rollout_bytes'] / 1e3:,.1f} kB a round",
    ]


def _advice(found: Record) -> Section:
    best = found["advised"]
    if best is None:
        best = found["this_machine"]["best"]
        return f"Predicted, not measured: {best['mode']}, {best['speedup']:.2f} times serial.", [best["command"]]
    lines = [best["command"]]
    if best["mode"] == "serial":
        title = "Serial is best: no mode that learns the same was faster."
    else:
        title = f"Fastest with the serial run's learning: {best['mode']}, {_ratio(best['speedup'])} times serial."
        if (best["speedup"]["low"] or 0) <= 1:
            lines.append("These launches do not prove it faster than serial.")
        if best["shards"] > 1:
            lines.append(f"Its result equals that of the serial run with --shards {best['shards']}.")
    if found["workload"]["environments"] == 1:
        lines.append("Workers cannot share one environment: ask again with --envs 8.")
    others = [row for row in found["measured"] if row["mode"] not in (best["mode"], "serial")]
    return title, lines + [f"also timed: {row['mode']}, {row['speedup']['value']:.2f}" for row in others[:3]]


def _to_target(result: Record | None) -> str:
    if not result or not result["seeds"]:
        return "untested for learning"
    median = f", median {_time(result['median_seconds'])}" if result["median_seconds"] is not None else ""
    cut = f", {result['cut']} cut by the budget" if result["cut"] else ""
    return f"held in {result['held']} of {result['seeds']} seeds{median}{cut}" + f"; {result['failure']}" * bool(
        result["failure"]
    )


def _changing_learning(found: Record) -> Section:
    target, lines = found["target_return"], []
    if target is not None:
        lines.append(f"the mode above: {_to_target(found['advised_to_target'])}")
    for row in found["changing_learning"]:
        speed = (
            f"{row['speed_over_advised']['value']:.2f} times its steps/s" if row["speed_over_advised"] else "not timed"
        )
        lines.append(f"{row['mode']}: {speed}, {_to_target(row.get('to_target'))}")
    if target is None:
        return "Modes that change learning, beside the mode above. --target-return tests them.", lines
    own = found["advised_to_target"]
    sooner = [
        row
        for row in found["changing_learning"]
        if (seconds := row["to_target"]["median_seconds"]) is not None
        and row["to_target"]["held"] >= own["held"]
        and (own["median_seconds"] is None or seconds < own["median_seconds"])
    ]
    if sooner:
        best = min(sooner, key=lambda row: row["to_target"]["median_seconds"])
        lines += ["Soonest at the target in these seeds:", best["command"]]
    elif not own["held"]:
        lines.append("To judge them, give more --steps or a larger --budget.")
    return (
        f"Modes that change learning, by time until a return of {target:g} is held {IN_A_ROW} evaluations in a row:",
        lines,
    )


def _prediction(found: Record) -> Section:
    machine, best, error = found["other_machine"]["machine"], found["other_machine"]["best"], found["model_error"]
    where = f"{machine['cores']} cores"
    if machine["hosts"] > 1:
        where = f"{machine['hosts']} hosts of {where} at {machine['bytes_per_second'] * 8e-9:g} Gb/s"
    lines = [best["command"], "No mode was timed here, so the model's error is unknown."]
    if error:
        lines[1] = f"The model's median error here was {error['median']:.0%}, and its largest {error['largest']:.0%}."
    if machine["cores"] * machine["hosts"] > found["workload"]["environments"]:
        lines.append(f"At most {found['workload']['environments']} workers have an environment: raise --envs.")
    return f"Prediction for {where}: {best['mode']}, {best['speedup']:.1f} times serial.", lines


def heading(found: Record) -> str:
    work = found["workload"]
    return f"{work['title']}, {work['environments']} environments, {work['cores']} cores"


def sections(found: Record) -> list[Section]:
    made = [_bottleneck(found), _advice(found)]
    if found["budget_too_small"]:
        made.append(("The budget was too small for three launches of each mode: give a larger --budget.", []))
    if found["changing_learning"] or found["advised_to_target"]:
        made.append(_changing_learning(found))
    if found["other_machine"]:
        made.append(_prediction(found))
    if found["not_run"]:
        made.append(("Not run:", [f"{mode}: {why}" for mode, why in list(found["not_run"].items())[:3]]))
    return made


def _wrapped(line: str, indent: str) -> str:
    """Commands stay whole, for pasting."""
    if line.startswith("prl "):
        return indent + line
    width = shutil.get_terminal_size((120, 24)).columns
    return textwrap.fill(line, width, initial_indent=indent, subsequent_indent=indent * 2, break_on_hyphens=False)


def text(found: Record) -> str:
    paragraphs = ([_wrapped(title, ""), *(_wrapped(line, "  ") for line in lines)] for title, lines in sections(found))
    return "\n\n".join([heading(found), *map("\n".join, paragraphs)])
