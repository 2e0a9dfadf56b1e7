"""The findings in words, for one screen."""

from __future__ import annotations

import math
import shutil
import textwrap

from prl.advice.learning import IN_A_ROW
from prl.measuring.decisions import Side
from prl.records import Record

Section = tuple[str, list[str]]  # a sentence, and the lines below it


def duration(seconds: float) -> str:
    units = (1.0, "s"), (1e3, "ms"), (1e6, "us")
    factor, unit = next((pair for pair in units if seconds * pair[0] >= 1), (1e9, "ns"))
    value = seconds * factor
    return f"{value:.0f} {unit}" if value >= 10 else f"{value:.1f} {unit}"


def ratio_text(estimate: Record) -> str:
    bounds = "" if estimate["low"] is None else f" [{estimate['low']:.2f}, {estimate['high']:.2f}]"
    caveat = f" ({estimate['caveat']})" if bounds and estimate.get("caveat") else ""
    return f"{estimate['value']:.2f}{bounds}{caveat}"


def _spread(times: Record | None) -> str:
    """A reset's time is what a step with it takes beyond a usual one, which may be nothing."""
    if not times:
        return "not seen"
    if not times["median"]:
        return "too short to time"
    return f"{duration(times['median'])} (99th percentile {duration(times['p99'])})"


def _bottleneck(found: Record) -> Section:
    work = found["workload"]
    profile, collect, learn = work["profile"], work["collect_seconds"], work["learn_seconds"]
    step, reset = _spread(profile["step_seconds"]), _spread(profile["reset_seconds"])
    update = f", {duration(learn / work['updates'])} an update" if work["updates"] else ""
    whole, short = collect + learn, work.get("shortened_to")
    length = f"A serial round of {work['steps']:,.0f} steps takes {duration(whole)}."
    shares = f"collection {collect / whole:.0%}, learning {learn / whole:.0%}{update}"
    if short is not None:
        source = f"a round of {short:,} steps" if short else "single steps"
        length = f"Scaled from {source}, a serial round of {work['steps']:,.0f} steps would take {duration(whole)}."
        shares = shares if work["updates"] else "learning was not timed"
    return f"Bottleneck: {found['bottleneck']}. {length}", [
        shares,
        f"step {step}, {profile['cpu_share']:.0%} on the CPU",
        f"reset {reset}, inference {duration(profile['inference_seconds']['median'])}",
        f"weights {profile['weight_bytes'] / 1e3:,.1f} kB, rollouts {profile['rollout_bytes'] / 1e3:,.1f} kB a round",
    ]


def _sameness(found: Record) -> list[str]:
    """What the digests of the launches say."""
    checked, shards = found.get("reproducibility") or {}, found["advised"].get("shards", 1)
    serial = "the serial run" + f" with --shards {shards}" * (shards > 1)
    if checked.get("deterministic") is False:
        return ["The environment is not deterministic: launches of one mode and seed end in different parameters."]
    if found["advised"]["mode"] == "serial":
        return []
    return {
        True: [f"In the timed rounds, its parameters were bitwise identical to those of {serial}."],
        False: [f"Its parameters differ from those of {serial}: check that the environment depends on its seed alone."],
        None: [f"Its result was not compared with that of {serial}."],
    }[checked.get("equals_serial")]


def _notes(found: Record, mode: Record) -> list[str]:
    work, lines = found["workload"], []
    if work["profile"].get("simulator", "").startswith("Python") and "threads," in mode["mode"]:
        lines.append(f"Each thread steps its environments in a Python process of its own, {mode['workers']} in all.")
    if work["environments"] == 1:
        lines.append("Workers cannot share one environment.")
    return lines


def _rival(row: Record, best: Record) -> str:
    """Over the passes that both were in. Speedups over the serial run are of fewer, and may rank them otherwise."""
    own = row.get("speed_over_leader")
    ratio = own["value"] if own else row["speedup"]["value"] / best["speedup"]["value"]
    tie = ", a tie" if round(ratio, 2) >= 1 else ""
    return f"also timed: {row['mode']}, {ratio:.2f} of its steps/s{tie}"


def _tested_errors(found: Record, *kinds: str) -> list[str]:
    errors = found.get("prediction_errors") or {}
    figures = [
        f"{errors[kind]['median']:.0%} for {kind} (largest {errors[kind]['largest']:.0%})"
        for kind in kinds
        if kind in errors
    ]
    return [f"In the project's own tests, its median error was {' and '.join(figures)}."] if figures else []


def _advice(found: Record) -> Section:
    best = found["advised"]
    if best is None:
        best = found["this_machine"]["best"]
        title = f"Predicted, not measured: {best['mode']}, {best['speedup']:.2f} times serial."
        kind = "blocking workers" if found["bottleneck"] == "blocking steps" else "one core predicting two"
        return title, [best["command"], *_notes(found, best), *_tested_errors(found, kind)]
    others = [row for row in found["measured"] if row["mode"] not in (best["mode"], "serial")]
    lines = [best["command"]]
    if best["mode"] == "serial":
        title = "Serial is the fastest of the modes that were timed." if others else "Only the serial mode can run."
    else:
        title = f"Fastest with the serial run's batches: {best['mode']}, {ratio_text(best['speedup'])} times serial"
        title += f" in {best['speedup']['launches']} pairs."
        if (best["speedup"]["low"] or 0) <= 1:
            lines.append("These launches do not prove it faster than serial.")
    return title, [*lines, *_sameness(found), *_notes(found, best), *(_rival(row, best) for row in others[:3])]


def _doubts(found: Record) -> list[Section]:
    made: list[Section] = []
    if void := found.get("workload", {}).get("void_timings"):
        made.append((void, []))
    if (load := found.get("machine_load")) and load["busy"]:
        share = load["other_processes"]
        made.append(
            (f"The machine is busy: other processes took {share:.0%} of its cores. Ask again when it is idle.", [])
        )
    if impossible := [row for row in found["measured"] if row.get("impossible")]:
        figure = f"{impossible[0]['speedup']['value']:.2f} times serial ({impossible[0]['mode']})"
        made.append((f"{figure} is more than the cores and workers allow: something slowed the serial run.", []))
    return made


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


def _changing_learning(found: Record) -> Section:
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
        lines.append(f"{row['options']}: {ratio} times its steps/s")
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
        lines += ["Soonest at the target in these seeds:", best["command"]]
    elif not (own and own["held"]) and not found.get("search"):
        lines.append("To judge them, give more --steps or a larger --budget.")
    return (
        f"Modes that change learning, by time until a return of {target:g} is held {IN_A_ROW} evaluations in a row:",
        lines,
    )


def _on_fresh_seeds(fresh: Record, title: str) -> Section:
    winner, sooner = fresh["winner"], fresh["times_as_soon"]
    lines = ["No fresh seed of both fitted into the budget."]
    if sooner:
        seeds = f"{sooner['launches']} fresh seed{'s' * (sooner['launches'] > 1)}"
        bound = "at least " * bool(fresh["own"]["cut"] and not winner["cut"])
        lines = [f"On {seeds} it was {bound}{ratio_text(sooner)} times as soon as your batches, with start-up."]
        lines += [f"that setting: {_to_target(winner)}", f"your batches: {_to_target(fresh['own'])}"]
    if fresh["outcome"] == Side.ABOVE.value:
        return title, [f"{winner['mode']}. This changes learning.", winner["command"], *lines]
    doubt = f"fresh seeds showed it to be {fresh['outcome']}"
    if seconds := fresh["budget_to_tell_seconds"]:
        doubt = "this budget could not tell whether it is sooner"
        lines.append(f"--budget {math.ceil(seconds / 60)}m is predicted to be enough to tell.")
    keep = ["Keep your batches:", fresh["own"]["command"]]
    return title, [*keep, f"The search's winner changes learning, and {doubt}: {winner['mode']}.", *lines]


def _soonest(found: Record) -> Section:
    search, target = found["search"], found["target_return"]
    best, own, tried = search["best"], search["own"], len(search["tried"])
    remedy = "give more --steps or a larger --budget"
    if best is None:
        guess = search["predicted"]
        lines = ["Keep your batches until then."]
        if seconds := search.get("budget_to_tell_seconds"):
            remedy = f"the budget cut the runs short, and --budget {math.ceil(seconds / 60)}m is predicted to be enough"
        if guess:
            speed = f"{guess['speed']:.1f} times the steps/s"
            lines.append(f"{guess['options']} is predicted to give {speed}, but it changes learning and is untested.")
        return f"None of {tried} settings held a higher return than it began with: {remedy}.", lines
    missed = "" if search["return"] == target else f"A return of {target:g} was out of reach: {remedy}. "
    varied = ", ".join([*search["varied"], "mode"])
    title = f"{missed}Soonest to hold {search['return']:.4g}, of {tried} settings of {varied}:"
    if "confirmation" in search:
        return _on_fresh_seeds(search["confirmation"], title)
    figure = f"{_to_target(best)} with start-up, on the seeds that chose it"
    if own and best["options"] == own["options"]:
        return title, [f"the fastest mode with the serial run's batches, above: {figure}"]
    lines = [f"{best['mode']}. This changes learning.", best["command"], figure]
    if "learned_in" in best:
        ratio = best["speed_over_learned"]["value"]
        lines.append(f"Those seeds ran at {1 / ratio:.2f} of this mode's steps/s ({best['learned_in']}).")
    return title, [*lines, f"with your batches: {_to_target(own)}"]


def _prediction(found: Record) -> Section:
    machine, best, error = found["other_machine"]["machine"], found["other_machine"]["best"], found["model_error"]
    where = f"{machine['cores']} cores"
    if machine["hosts"] > 1:
        where = f"{machine['hosts']} hosts of {where} at {machine['bytes_per_second'] * 8e-9:g} Gb/s"
    lines = [best["command"], "No mode was timed here, so the model's error is unknown."]
    if error:
        lines[1] = f"The model's median error here was {error['median']:.0%}, and its largest {error['largest']:.0%}."
    kinds = ["two hosts"] if machine["hosts"] > 1 else ["one core predicting two"]
    lines += _tested_errors(found, *kinds, "blocking workers")
    if machine["cores"] * machine["hosts"] > found["workload"]["environments"]:
        lines.append(
            f"Each worker needs an environment, and you have {found['workload']['environments']}: raise --envs."
        )
    return f"Prediction for {where}: {best['mode']}, {best['speedup']:.1f} times serial.", lines


def _setup(row: Record) -> list[str]:
    shares = ", ".join(f"{phase} {share:.0%}" for phase, share in row["phases"].items())
    return [f"{row['steps_per_second']:,.0f} steps/s; time: {shares}"]


def _for_trainer(found: Record) -> list[Section]:
    best, own, usual, beside = (found[name] for name in ("advised", "with_own_batches", "usual", "prl"))
    versions = " and ".join(f"{package} {version}" for package, version in found["versions"].items())
    made: list[Section] = [(f"As you would run it, with {versions}: {usual['mode']}.", _setup(usual))] if usual else []
    for row in [own, best] if own and own != best else [best]:
        title = "Fastest with your batches" if row == own else "Fastest with more environments, which changes learning"
        gain = f", {ratio_text(row['speedup'])} times as fast" if row["speedup"] and row != usual else ""
        made.append((f"{title}: {row['mode']}{gain}.", _setup(row) + [row["code"]] * (row == best)))
    if found["left_out"]:
        made.append((f"These settings cannot be expressed, and are left out: {', '.join(found['left_out'])}.", []))
    if beside:
        ratio = beside["steps_per_second"] / best["steps_per_second"]
        speed = f"{beside['steps_per_second']:,.0f} steps/s, {ratio:.1f} times that"
        made.append((f"prl, timed afterwards with the same batches: {speed}.", [beside["command"]]))
    else:
        made.append(("prl was not timed: the budget ended, or it cannot run these batches.", []))
    if found["budget_too_small"]:
        made.append(("The budget was too small for three timings of each: give a larger --budget.", []))
    if found["not_run"]:
        made.append(("Some set-ups failed:", list({row["failure"]: 0 for row in found["not_run"]})[:3]))
    return made


class Code(str):
    """A line that is shown as it is, for pasting."""


def is_code(line: str) -> bool:
    return isinstance(line, Code) or line.startswith(("prl ", "import "))


def heading(found: Record) -> str:
    work = found["workload"]
    return (
        f"{work['title']}, {work['environments']} environment{'s' * (work['environments'] > 1)}, {work['cores']} cores"
    )


def sections(found: Record) -> list[Section]:
    if found.get("kind") == "trainer advice":
        return [*_doubts(found), *_for_trainer(found)]
    made = [*_doubts(found), _bottleneck(found), _advice(found)]
    if found["budget_too_small"]:
        seconds = found.get("confirming_seconds")
        remedy = (
            f"--budget {math.ceil(seconds / 60)}m is predicted to be enough" if seconds else "give a larger --budget"
        )
        made.append((f"The budget was too small for three launches of each mode: {remedy}.", []))
    if found["changing_learning"] or found["advised_to_target"] or found.get("more_environments"):
        made.append(_changing_learning(found))
    if found.get("search"):
        made.append(_soonest(found))
    if found["other_machine"]:
        made.append(_prediction(found))
    if found["not_run"]:
        made.append(("Not run:", [f"{mode}: {why}" for mode, why in list(found["not_run"].items())[:3]]))
    return made


def _wrapped(line: str, indent: str) -> str:
    """Commands stay whole and Python is not indented, for pasting."""
    if is_code(line):
        return f"\n{line}" if "\n" in line else indent + line
    width = shutil.get_terminal_size((120, 24)).columns
    return textwrap.fill(line, width, initial_indent=indent, subsequent_indent=indent * 2, break_on_hyphens=False)


def text_of(title: str, parts: list[Section]) -> str:
    paragraphs = ([_wrapped(sentence, ""), *(_wrapped(line, "  ") for line in lines)] for sentence, lines in parts)
    return "\n\n".join([title, *map("\n".join, paragraphs)])


def text(found: Record) -> str:
    return text_of(heading(found), sections(found))
