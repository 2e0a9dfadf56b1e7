"""Words the findings of `prl advise` as an answer that fits one screen."""

from __future__ import annotations

import math
import shutil
import textwrap

from prl.advice import learning_answer
from prl.advice.phrases import Section, command_lines, duration, ratio_text
from prl.advice.workload import steps_block
from prl.losses import CAUSE_NAMES, LOSS_NAMES
from prl.measuring.decisions import PRECISION
from prl.measuring.load_guard import DISTURBED, busiest
from prl.measuring.ranking import ahead_sentence, provisional_sentences
from prl.modes import with_usual_names
from prl.records import Record

_STEP_WITH_HAND_OVER = "The step was timed alone, with a hand-over to Python. In training, many steps share that cost."
_UNTESTED_MODEL = "Predicted speeds were tested only with prl's own networks, and may be far off for a module."
_NEEDS_SUBPROCESSES = (
    "Only subprocesses were timed, because a short training did not show that instances of your environment "
    "give the same result in one process as in separate ones."
)


def _spread(times: Record | None) -> str:
    """A median time with its 99th percentile. A reset is timed as the excess over a usual step, so it can be 0."""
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
    lines = [
        shares,
        f"step {step}, {profile['cpu_share']:.0%} on the CPU",
        f"reset {reset}, inference {duration(profile['inference_seconds']['median'])}",
        f"weights {profile['weight_bytes'] / 1e3:,.1f} kB, rollouts {profile['rollout_bytes'] / 1e3:,.1f} kB a round",
    ]
    if profile.get("simulator", "").startswith("Python"):
        lines.append(_STEP_WITH_HAND_OVER)
    return f"Bottleneck: {found['bottleneck']}. {length}", lines


def _has_module(found: Record) -> bool:
    return "network" in found.get("workload", {}).get("profile", {}).get("configuration", {})


def _sameness(found: Record) -> list[str]:
    """A sentence on whether the advised mode's parameters equal the serial run's, judged by their digests."""
    checked, shards = found.get("reproducibility") or {}, found["advised"].get("shards", 1)
    serial = "the serial run" + f" with --shards {shards}" * (shards > 1)
    code = "environment or the module" if _has_module(found) else "environment"
    if checked.get("deterministic") is False:
        return [f"The {code} is not deterministic: launches of one mode and seed end in different parameters."]
    if found["advised"]["mode"] == "serial":
        return []
    if checked.get("module_is_exact") is False:
        return ["This module's rounding depends on the mode, so expect other parameters than the serial run's."]
    return {
        True: [f"In the timed rounds, its parameters were bitwise identical to those of {serial}."],
        False: [f"Its parameters differ from those of {serial}: check that the {code} depends on its seed alone."],
        None: [f"Its result was not compared with that of {serial}."],
    }[checked.get("equals_serial")]


def _notes(found: Record, mode: Record) -> list[str]:
    work, lines = found["workload"], []
    if work["profile"].get("simulator", "").startswith("Python") and "threads," in mode["mode"]:
        lines.append(f"Each thread has a Python interpreter of its own for its environments, {mode['workers']} in all.")
    if work["environments"] == 1:
        lines.append("Workers cannot share one environment.")
    return lines


def _losses(mode: Record) -> list[str]:
    losses = mode.get("losses")
    if not losses:
        return []
    sizes = ", ".join(f"{words} {losses['sizes'][loss]:z.2f}" for loss, words in LOSS_NAMES.items())
    lines = [f"Overheads against the ideal speedup of {losses['ideal_speedup']}: {sizes}."]
    if losses.get("largest_is_clear"):
        lines.append(f"The largest loss is {CAUSE_NAMES[losses.get('cause', losses['largest'])]}.")
    return lines


def _rival(row: Record, best: Record) -> str:
    """Compares a mode with the advised one over their shared passes, which are more than those with the serial run."""
    own = row.get("speed_over_leader")
    ratio = own["value"] if own else row["speedup"]["value"] / best["speedup"]["value"]
    tie = ", a tie" if row.get("tied") else ""
    if round(ratio, 2) > 1 and row.get("not_ranked"):
        tie = f", not ranked since {row['not_ranked']}"
    if row.get("disturbed"):
        tie = f" ({DISTURBED})"
    return f"also timed: {row['mode']}, {ratio:.2f} of its steps/s{tie}"


def _caution(found: Record) -> str:
    if _has_module(found):
        return f"{_UNTESTED_MODEL} A module's weights can also differ from the serial run's by rounding."
    return "A prediction can be far off, so time it before you rely on it."


def lacks_quiet_comparison(found: Record) -> bool:
    return found["advised"] is None and bool(found.get("disturbed_by"))


def _without_advice(found: Record) -> Section:
    lines = []
    for row in found["measured"]:
        mark = f" ({DISTURBED})" if row["disturbed"] else ""
        lines.append(f"{row['mode']}: {row['steps_per_second']:,.0f} steps/s{mark}")
    return "There is no advice, because it would rest on disturbed timings.", lines


def _advice(found: Record) -> Section:
    best = found["advised"]
    if best is None:
        best = found["this_machine"]["best"]
        title = f"Predicted, not measured: {best['mode']}, {best['speedup']:.2f} times serial."
        return title, [*command_lines(best), *_notes(found, best), _caution(found)]
    others = [row for row in found["measured"] if row["mode"] not in (best["mode"], "serial")]
    others.sort(key=lambda row: not row.get("tied"))
    lines = command_lines(best)
    if best["mode"] == "serial":
        title = "No mode that was timed is clearly faster than serial." if others else "Only the serial mode can run."
        lines += [ahead_sentence(row["mode"]) for row in others if row.get("ahead")]
    else:
        lead = "Simplest of the fastest" if any(row.get("tied") for row in others) else "Fastest"
        title = f"{lead} with the serial run's batches: {best['mode']}, {ratio_text(best['speedup'])} times serial"
        pairs = best["speedup"]["launches"]
        title += " in 1 pair." if pairs == 1 else f" in {pairs} pairs."
        if (best["speedup"]["low"] or 0) <= 1:
            lines.append("These launches do not prove it faster than serial.")
        lines += provisional_sentences(pairs)
    if any(row.get("tied") and row["speed_over_leader"]["value"] > 1 + PRECISION for row in others):
        lines.append("A tied mode looked faster, and a larger --budget may tell them apart.")
    lines += [*_sameness(found), *_losses(best), *_notes(found, best)]
    return title, [*lines, *(_rival(row, best) for row in others[:3])]


def _shared_processes(offer: Record) -> Section:
    sentence = (
        f"With {offer['instances_per_process']} instances of your environment in each process instead of one, "
        f"that mode was {ratio_text(offer['speed_over_advised'])} times as fast and its parameters did not change "
        "in the timed rounds, so use this if your instances share no state, such as a global or a class attribute:"
    )
    return sentence, command_lines(offer)


def _doubts(found: Record) -> list[Section]:
    made: list[Section] = []
    if void := found.get("workload", {}).get("void_timings"):
        made.append((void, []))
    profile = found.get("workload", {}).get("profile", {})
    if failure := profile.get("replay_warning"):
        made.append(("The environment failed the replay check:", [failure]))
    if rendering := profile.get("rendering_warning"):
        made.append(("These timings include rendering. Switch it off and ask again:", [rendering]))
    if programs := found.get("disturbed_by"):
        made.append((f"Other programs disturbed some timings, and those decide nothing: {busiest(programs)}.", []))
    if impossible := [row for row in found["measured"] if row.get("impossible")]:
        figure = f"{impossible[0]['speedup']['value']:.2f} times serial ({impossible[0]['mode']})"
        made.append((f"{figure} is more than the cores and workers allow: something slowed the serial run.", []))
    return made


def _amdahl(found: Record) -> Section:
    work, amdahl = found["workload"], found["amdahl"]
    lines = []
    for row in amdahl["limits"]:
        workers = "1 worker" if row["rollout_workers"] == 1 else f"{row['rollout_workers']} workers"
        lines.append(f"{row['cores']} cores, {workers}: at most {row['limit']:.2f} times serial")
    lines.append(
        f"It assumes that synchronous workers divide collection, {amdahl['collection_share']:.0%} of a round, "
        "evenly and at no cost, each on a core as fast as these."
    )
    lines.append("Learning stays on one core, so all-reduce, learner threads and pipelining can exceed this limit.")
    if steps_block(work["profile"]):
        lines.append("Your steps block, so more workers than cores can exceed it too.")
    if any(row["rollout_workers"] < row["cores"] for row in amdahl["limits"]):
        lines.append(f"Each worker needs an environment, and you have {work['environments']}.")
    return "The limit of rollout workers by Amdahl's law, which is no prediction:", lines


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
        gain += f" ({DISTURBED})" if row.get("disturbed") else ""
        made.append((f"{title}: {row['mode']}{gain}.", _setup(row) + [row["code"]] * (row == best)))
    if found.get("needs_subprocesses"):
        made.append((_NEEDS_SUBPROCESSES, []))
    if found["left_out"]:
        made.append((f"These settings cannot be expressed, and are left out: {', '.join(found['left_out'])}.", []))
    if beside:
        ratio = beside["steps_per_second"] / best["steps_per_second"]
        speed = f"{beside['steps_per_second']:,.0f} steps/s, {ratio:.1f} times that"
        made.append((f"prl, timed afterwards with the same batches: {speed}.", command_lines(beside)))
    else:
        made.append(("prl was not timed: the budget ended, or it cannot run these batches.", []))
    if found["budget_too_small"]:
        made.append(("The budget was too small for three timings of each: give a larger --budget.", []))
    if found["not_run"]:
        made.append(("Some set-ups have no result:", list({row["failure"]: 0 for row in found["not_run"]})[:3]))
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


def _with_usual_names(made: list[Section]) -> list[Section]:
    def renamed(line: str) -> str:
        return line if is_code(line) else with_usual_names(line)

    return [(with_usual_names(sentence), list(map(renamed, lines))) for sentence, lines in made]


def opening(found: Record) -> list[Section]:
    """The answer up to its recommendation."""
    return _with_usual_names([*_doubts(found), _bottleneck(found), _advice(found)])


def sections(found: Record) -> list[Section]:
    if lacks_quiet_comparison(found):
        return _with_usual_names([*_doubts(found), _without_advice(found)])
    if found.get("kind") == "trainer advice":
        return [*_doubts(found), *_for_trainer(found)]
    made = []
    if offer := found.get("shared_processes"):
        made.append(_shared_processes(offer))
    if found["budget_too_small"]:
        seconds = found.get("confirming_seconds")
        remedy = (
            f"--budget {math.ceil(seconds / 60)}m is predicted to be enough" if seconds else "give a larger --budget"
        )
        made.append((f"The budget was too small for three launches of each mode: {remedy}.", []))
    if any(found.get(key) for key in ("changing_learning", "advised_to_target", "more_environments", "start")):
        title, lines = learning_answer.changing_learning(found)
        is_unmeasured = any(not row["speed_over_advised"] for row in found.get("more_environments", ()))
        if _has_module(found) and (is_unmeasured or found.get("start")):
            lines = [*lines, _UNTESTED_MODEL]
        made.append((title, lines))
    if found.get("search"):
        made.append(learning_answer.soonest(found))
    if found.get("amdahl"):
        made.append(_amdahl(found))
    if found["not_run"]:
        made.append(
            ("These modes have no result:", [f"{mode}: {why}" for mode, why in list(found["not_run"].items())[:3]])
        )
    return opening(found) + _with_usual_names(made)


def _wrapped(line: str, indent: str, width: int) -> str:
    """Code is left unwrapped so that it can be pasted."""
    if is_code(line):
        return f"\n{line}" if "\n" in line else indent + line
    return textwrap.fill(line, width, initial_indent=indent, subsequent_indent=indent * 2, break_on_hyphens=False)


def text_of(title: str, parts: list[Section], width: int | None = None) -> str:
    """The sections, wrapped to `width` or else to the terminal."""
    width = width or shutil.get_terminal_size((120, 24)).columns
    paragraphs = [title]
    for sentence, lines in parts:
        paragraphs.append("\n".join([_wrapped(sentence, "", width), *(_wrapped(line, "  ", width) for line in lines)]))
    return "\n\n".join(paragraphs)


def text(found: Record) -> str:
    return text_of(heading(found), sections(found))
