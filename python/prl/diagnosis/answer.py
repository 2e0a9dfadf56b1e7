"""A diagnosis in words: verdict, evidence, next step."""

from __future__ import annotations

import shlex

from prl.advice.answer import Code, Section, ratio_text
from prl.diagnosis.causes import ALARM, percent, short, source_line
from prl.diagnosis.phases import NAMES
from prl.measuring.decisions import PRECISION
from prl.records import Record
from prl.text_table import text_table


def heading(found: Record) -> str:
    run = found["run"]
    vector, count = run["environment"]["class"], run["environment"]["count"]
    environments = f"{vector} of {count}" if vector else "one environment"
    return f"{shlex.join(found['script'])}: {run['steps'] / run['seconds']:,.0f} steps/s with {environments}"


def _verdict(found: Record) -> Section:
    run, named = found["run"], found["causes"]
    lines = [f"Also: {one['verdict']}" for one in named[1:]]
    if (others := found["system"]["other_processes"]) > ALARM:
        lines.append(f"Other processes took {percent(others)} of the machine's cores. Ask again when it is idle.")
    if uncounted := found["uncounted_seconds"]:
        lines.append(f"The last {uncounted:.1f} s passed without a step, perhaps in an update, and are not counted.")
        if not named:
            return "Verdict: It is too early to tell, because no iteration was finished.", lines
    elif not run["iterations"]:
        lines.append("No update of a network was finished. If the script learns later, give a larger --budget.")
    if named:
        return f"Verdict: {named[0]['verdict']}", lines
    phase = max(run["phases"], key=run["phases"].get)
    largest = (
        f"The largest phase is '{NAMES[phase]}', with {percent(run['phases'][phase] / run['seconds'])} of the time."
    )
    return f"Verdict: None of the usual causes slows this script. {largest}", lines


def _evidence(found: Record) -> Section:
    run, system = found["run"], found["system"]
    shown = [(NAMES[name], seconds) for name, seconds in run["phases"].items() if seconds >= 0.005 * run["seconds"]]
    rows = [(name, f"{seconds:.2f}", percent(seconds / run["seconds"])) for name, seconds in shown]
    table = text_table([("phase", "seconds", "share"), *rows], {1, 2})
    lines: list[str] = [Code(line) for line in table.splitlines()]
    if run["phases"]["rest"] > ALARM * run["seconds"]:
        for one in run["rest_at"]:
            if one["share"] >= ALARM:
                place = f"{percent(one['share'])} of the rest is at {short(one['place'])}: {source_line(one['place'])}"
                lines.append(Code(place))
    lines.append(f"The script kept {system['cores_used']:.1f} of {system['cores']} cores busy.")
    if (bound := found["parallel_bound"]) and bound > 1 + PRECISION:
        lines.append(
            f"With a process for each environment, no waiting and free messages, it is predicted to be at most "
            f"{bound:.2f} times as fast."
        )
    iterations = f"{run['iterations']:,} whole iteration{'s' * (run['iterations'] > 1)}, " * bool(run["iterations"])
    return f"Evidence, from {iterations}{run['steps']:,} steps in {run['seconds']:.1f} s:", lines


def _change(row: Record) -> list[str]:
    lines: list[str] = []
    for edit in row["edits"]:
        lines.append(f"At {short(edit['place'])}, {edit['in_words']}{':' if edit['new'] else '.'}")
        if edit["new"]:
            changed = [f"- {line}" for line in edit["old"].splitlines()]
            lines += map(Code, [*changed, *(f"+ {line}" for line in (edit["import"], edit["new"]) if line)])
    return [*lines, "Start it with these variables:", Code(row["command"])] if row["command"] else lines


def _gain(row: Record) -> str:
    pairs = row["speedup"]["launches"]
    return f"{ratio_text(row['speedup'])} times as fast, in {pairs} pair{'s' * (pairs > 1)} of timings"


def _raced(raced: Record) -> list[Section]:
    closest = raced["closest"]
    if raced["advised"]:
        made = [(f"Next step: This change made the script {_gain(raced['advised'])}.", _change(raced["advised"]))]
    elif raced["budget_too_small"] or not closest or not closest["speedup"]:
        reason = "give a larger --race-budget" if raced["budget_too_small"] else "no other set-up ran"
        made = [(f"Race: It could not tell whether anything is faster: {reason}.", [])]
    else:
        made = [("Race: Nothing that was tried is faster.", [f"The best ({closest['mode']}) was {_gain(closest)}."])]
    if more := raced["more_environments"]:
        title = f"More environments change learning, so check your returns. They made it a further {_gain(more)}."
        made.append((title, _change({"edits": more["edits"][-1:], "command": None})))
    if raced["not_run"]:
        made.append(("The script did not run with:", [f"{mode}: {why}" for mode, why in raced["not_run"].items()]))
    return made


def _next_step(found: Record) -> list[Section]:
    raced, made = found["race"], list[Section]()
    for one in found["causes"][:1] if not (raced and raced["advised"]) else ():
        bound = (
            [f"It is predicted to make the script at most {one['at_most']:.2f} times as fast."]
            if one["at_most"]
            else []
        )
        made.append((f"Next step: {one['next_step']}", bound))
    if raced:
        return made + _raced(raced)
    if found["uncounted_seconds"] and not made:
        return [("Next step: Give a larger --budget, which covers several iterations.", [])]
    trial = "With --race, prl times other vector classes, threads and devices in this script."
    return [(made[0][0], [*made[0][1], trial])] if made else [(f"Next step: None is needed. {trial}", [])]


def sections(found: Record) -> list[Section]:
    return [_verdict(found), _evidence(found), *_next_step(found)]
