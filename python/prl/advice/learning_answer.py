"""The findings of soonest.py in words: the settings that change what is learned."""

from __future__ import annotations

import math

from prl.advice.learning import IN_A_ROW
from prl.advice.phrases import Section, command_lines, duration, ratio_text
from prl.measuring.decisions import Side
from prl.records import Record


def _to_target(result: Record | None) -> str:
    if not result or not result["seeds"]:
        return "untested for learning"
    median = f", median {duration(result['median_seconds'])}" if result["median_seconds"] is not None else ""
    cut = f", {result['cut']} cut short" if result["cut"] else ""
    if result.get("cut_after_seconds"):
        cut += f" after {duration(result['cut_after_seconds'])}"
    return (
        f"held in {result['held']} of {result['seeds']} seed{'s' * (result['seeds'] > 1)}{median}{cut}"
        + f"; {result['failure']}" * bool(result["failure"])
    )


def _step_cost(row: Record) -> str:
    steps = row.get("predicted_steps")
    if not steps:
        return ""
    factors = dict.fromkeys(f"{steps[end]:.1f}" for end in ("low", "high"))
    text = f"; predicted to need {' to '.join(factors)} times the steps"
    if steps["high"] == 1:
        text = "; predicted to need as many steps, since the round keeps its size"
    if rollout := steps.get("shortened_rollout"):
        text += f" (its shorter rollouts of {rollout} steps may cost more)"
    return text


def _basis_of_step_cost(row: Record) -> list[str]:
    """A sentence on what the prediction of steps rests on."""
    if not row["predicted_steps"]:
        return ["More environments may need more steps to learn. There is no prediction of that for this algorithm."]
    tasks = ", ".join(row["predicted_steps"]["critical_batches"])
    return [
        f"Steps to a target are predicted from the critical batch sizes of prl's own MLPs on {tasks}. Yours may differ."
    ]


def _starting_point(start: Record) -> list[str]:
    return [
        f"Start with more environments: {start['mode']}. This changes learning, and fresh seeds have not confirmed it.",
        *command_lines(start),
        f"predicted to give {start['speed']:.1f} times the steps/s of your batches{_step_cost(start)}",
        *_basis_of_step_cost(start),
    ]


def changing_learning(found: Record) -> Section:
    target, lines = found["target_return"], []
    if target is not None:
        lines.append(f"the mode above: {_to_target(found['advised_to_target'])}")
    for row in found["changing_learning"]:
        speed = (
            f"{row['speed_over_advised']['value']:.2f} times its steps/s" if row["speed_over_advised"] else "not timed"
        )
        lines.append(f"{row['mode']}: {speed}, {_to_target(row.get('to_target'))}")
    for row in found.get("more_environments", ()):
        speed = row["speed_over_advised"]
        ratio = f"{speed['value']:.2f}" if speed else f"predicted {row['predicted_speed_over_advised']:.2f}"
        lines.append(f"{row['options']}: {ratio} times its steps/s{_step_cost(row)}")
    if found.get("start"):
        lines += _starting_point(found["start"])
    elif found.get("more_environments"):
        lines += _basis_of_step_cost(found["more_environments"][0])
    if target is None:
        return "These change learning, and are set beside the mode above. --target-return tests them.", lines
    own = found["advised_to_target"]
    sooner = [
        row
        for row in found["changing_learning"]
        if "search" not in found
        and (seconds := row["to_target"]["median_seconds"]) is not None
        and row["to_target"]["held"] >= own["held"]
        and (own["median_seconds"] is None or seconds < own["median_seconds"])
    ]
    if sooner:
        best = min(sooner, key=lambda row: row["to_target"]["median_seconds"])
        lines += ["Soonest at the target in these seeds:", *command_lines(best)]
    elif not (own and own["held"]) and not found.get("search"):
        lines.append("To judge them, give more --steps or a larger --budget.")
    return (
        f"Modes that change learning, by time until a return of {target:g} is held {IN_A_ROW} evaluations in a row:",
        lines,
    )


def _fresh_seeds(fresh: Record) -> list[str]:
    winner, sooner = fresh["winner"], fresh["times_as_soon"]
    rival = fresh.get("start") or fresh["own"]
    name = f"the starting point ({rival['mode']})" if fresh.get("start") else "your batches"
    lines = [f"The budget had no room for a fresh seed of both it and {name}."]
    if sooner:
        seeds = f"{sooner['launches']} fresh seed{'s' * (sooner['launches'] > 1)}"
        bound = "at least " if rival["cut"] and not winner["cut"] else ""
        lines = [
            f"On {seeds} it was {bound}{ratio_text(sooner)} times as soon as {name}, with start-up.",
            f"that setting: {_to_target(winner)}",
            f"{'the starting point' if fresh.get('start') else name}: {_to_target(rival)}",
        ]
    if seconds := fresh["budget_to_tell_seconds"]:
        lines.append(f"--budget {math.ceil(seconds / 60)}m is predicted to be enough to tell.")
    return lines


def _after_fresh_seeds(search: Record) -> list[str]:
    fresh, best, start = search["confirmation"], search["best"], search.get("start")
    winner = fresh["winner"]
    if fresh["outcome"] == Side.ABOVE.value:
        return [f"{winner['mode']}. This changes learning.", *command_lines(winner), *_fresh_seeds(fresh)]
    lines = ["Keep your batches:", *command_lines(fresh["own"])]
    if start and best["options"] == start["options"]:
        searched = next(row for row in search["tried"] if row["options"] == start["options"])
        lines = [*_starting_point(start), f"in the search: {_to_target(searched)}"]
    if winner["failure"]:
        return [*lines, f"Another setting ({winner['mode']}) is ruled out, because a run failed: {winner['failure']}"]
    if best["options"] != winner["options"]:
        doubt = f"fresh seeds showed it to be {fresh['outcome']}"
        if fresh["budget_to_tell_seconds"]:
            doubt = "this budget could not tell whether it is sooner"
        lines.append(f"The best other setting changes learning, and {doubt}: {winner['mode']}.")
    return lines + _fresh_seeds(fresh)


def soonest(found: Record) -> Section:
    search, target = found["search"], found["target_return"]
    best, own, tried = search["best"], search["own"], len(search["tried"])
    remedy = "give more --steps or a larger --budget"
    if best is None:
        guess = search["predicted"]
        lines = ["Keep your batches until then."]
        if seconds := search.get("budget_to_tell_seconds"):
            remedy = f"the budget cut the runs short, and --budget {math.ceil(seconds / 60)}m is predicted to be enough"
        if search.get("start"):
            lines = _starting_point(search["start"])
        elif guess:
            speed = f"{guess['speed']:.1f} times the steps/s"
            lines.append(f"{guess['options']} is predicted to give {speed}, but it changes learning and is untested.")
        return f"None of {tried} settings held a higher return than it began with: {remedy}.", lines
    missed = "" if search["return"] == target else f"A return of {target:g} was out of reach: {remedy}. "
    varied = ", ".join([*search["varied"], "mode"])
    title = f"{missed}Soonest to hold {search['return']:.4g}, of {tried} settings of {varied}:"
    if "confirmation" in search:
        return title, _after_fresh_seeds(search)
    figure = f"{_to_target(best)} with start-up, on the seeds that chose it"
    if own and best["options"] == own["options"]:
        return title, [f"the fastest mode with the serial run's batches, above: {figure}"]
    lines = [f"{best['mode']}. This changes learning.", *command_lines(best), figure]
    if "learned_in" in best:
        ratio = best["speed_over_learned"]["value"]
        lines.append(f"Those seeds ran at {1 / ratio:.2f} of this mode's steps/s ({best['learned_in']}).")
    return title, [*lines, f"with your batches: {_to_target(own)}"]
