"""What the standard page adds for a user's commands: a recommendation, their resources and the logs that were read."""

from __future__ import annotations

import math
from statistics import median

from prl.study.command.progress import unit_words
from prl.study.run_traits import typical_steps
from plots.pages.recommendation import options_of_run, train_command
from plots.pages.standard.groups import Cell, Group, unbeaten, why_undecided
from plots.pages.standard.losses import START_UP
from plots.pages.standard.notes import titles
from plots.pages.standard.tables import estimate_column, group_table, held_seeds
from plots.render.blocks import Block, Command, Recommendation, Row, Table
from plots.render.formats import NOTHING, number, percent, whole, with_interval
from plots.render.text import literal
from prl.measuring.ranking import provisional_sentences
from prl.records import return_key

_CLEAR_REVERSAL = 1.05
METHOD = (
    "A command's speed is taken between its first and its last log line. It includes the program's evaluations, unless "
    "the program logs seconds without them. Its start-up is the time until the first line, less the time of that "
    "line's steps at this speed. Memory is sampled, and shared pages count once."
)


def _command(group: Group, cell: Cell) -> list[Block]:
    if cell.is_command:
        return [Command((literal(cell.record["command"].replace("'{output}'", "out").replace("{output}", "out")),))]
    if group.records.plan["cells"][cell.name]["program"] or cell.hosts > 1:
        return []
    return [train_command(options_of_run(group.records, cell.name, without=()), "prl")]


def _held_seconds(cell: Cell) -> float:
    return cell.estimates["held_seconds"].value if "held_seconds" in cell.estimates else math.inf


def _rivals(group: Group, cell: Cell) -> list[Cell]:
    """This row, and those whose times to its target can be ranked against it."""
    rivals = [other for other in group.having("throughput") if other.target == cell.target and not other.oversubscribed]
    if "last_return" in cell.estimates:
        rivals = [other for other in rivals if return_key(other.record) == return_key(cell.record)]
    return [cell, *rivals]


def _reversal(group: Group, best: Cell, by_steps: bool) -> str:
    """A clause if another row is ahead once the start-up counts, or else ''."""
    rivals = _rivals(group, best)
    steps = min(typical_steps(cell.runs) for cell in rivals)
    goal = f"{whole(steps)} steps" if by_steps else "the target"
    seconds = {}
    for cell in rivals:
        training = steps / cell.estimates["throughput"].value if by_steps else _held_seconds(cell)
        seconds[cell.name] = training + median(run.get("seconds", {}).get("start_up", 0) for run in cell.runs.values())
    first = min(rivals, key=lambda cell: seconds[cell.name])
    if seconds[best.name] <= _CLEAR_REVERSAL * seconds[first.name]:
        return ""
    return (
        f"the start-up reverses the order: with it, {titles([first])} reaches {goal} in "
        f"{number(seconds[first.name])} s, and {titles([best])} in {number(seconds[best.name])} s"
    )


def _late_speed(cell: Cell) -> float:
    return cell.late_speed or cell.estimates["throughput"].value


def recommendation(group: Group, lead: str) -> list[Block]:
    """Recommends a row by its time to the target, or else by its steps/s if those times do not contradict that."""
    if not group.commands or not group.timed or len(group.cells) < 2 or group.has_stopwatch:
        return []
    if crashed := [cell for cell in group.commands if cell.traceback]:
        lead += f"A worker of {titles(crashed)} may have died, which would void this comparison. "
        lead += f"Its traceback ends with '{literal(crashed[0].traceback)}'. "
    refusal = f"{lead}No configuration is recommended, since"
    races = [*group.winners("soonest")[:1], *group.winners("fastest")[:1]]
    if group.doubt_of_steps and not any(map(unbeaten, races)):
        others = (
            "The times to the target name no winner." if races else "The time to a `--target-return` can rank them."
        )
        return [Recommendation(f"{refusal} {group.doubt_of_steps}. {others}")]
    if not races:
        return [Recommendation(f"{refusal} that takes results of the baseline and of another row.")]
    race = next(filter(unbeaten, races), races[-1])
    if reason := why_undecided(race):
        return [Recommendation(f"{refusal} {reason}.")]
    baseline = group.known[race.speedup.baseline]
    if not unbeaten(race):
        rival = group.known[race.speedup.subject]
        text = f"{lead}No ranked configuration was clearly faster than **{titles([baseline])}**."
        if speedup := rival.estimates.get("speedup"):
            text += f" In {speedup.n} runs, {titles([rival])} ran {with_interval(speedup)} times as fast."
        remedy = "Longer runs" if any(cell.late_speed for cell in group.commands) else "More replicates"
        return [Recommendation(f"{text} {remedy} may tell them apart.")]
    best, *tied = [group.known[name] for name in unbeaten(race)]
    by_steps = race.speedup.quantity == "steps_per_second"
    if by_steps:
        if not group.mixes_returns:
            best, *tied = sorted([best, *tied], key=_held_seconds)
        later = max(_rivals(group, best), key=_late_speed)
        if later not in (best, *tied) and (later.late_speed or best.late_speed):
            reason = f"steps/s favour {titles([best])}, but {titles([later])} was faster in the second half of its runs"
            return [Recommendation(f"{refusal} {reason}. Let them run for longer.")]
        soonest = min(_rivals(group, best), key=_held_seconds)
        if soonest is not best:
            reason = f"steps/s favour {titles([best])}, but {titles([soonest])} has the shortest median time"
            return [Recommendation(f"{refusal} {reason} to the target.")]
        text = f"{lead}By steps/s, use **{titles([best])}**"
        if best is baseline:
            text += ", since no ranked configuration was clearly faster."
        elif best.estimates["speedup"].low < 1:
            # One very fast run widens the interval at both ends, although the row still wins its pairs.
            speedup = best.estimates["speedup"]
            text = f"{lead}By steps/s, **{titles([best])}** beat {titles([baseline])} in their pairs of runs."
            text += f" Its speedup of {with_interval(speedup)} scatters too much to say by how much."
        else:
            text += f", which ran {with_interval(best.estimates['speedup'])} times as fast as {titles([baseline])}."
            text += " These runs do not show that it reaches a return sooner."
    else:
        text = f"{lead}By the time to the target, use **{titles([best])}**."
        text += f" Its median was {number(_held_seconds(best))} s of training."
    if reversal := _reversal(group, best, by_steps):
        if best.is_partly_reported:
            return [Recommendation(f"{refusal} {reversal}.")]
        text += f" But {reversal}."
    if held := best.estimates.get("held_share"):
        text += f" With it, {held_seeds(held)} seeds held the target."
    if tied:
        text += f" It is tied with {titles(tied)}."
    if group.mixes_returns:
        text += " Returns of another kind are not ranked against its own."
    if crowded := [cell for cell in group.measured if cell.oversubscribed]:
        text += f" There were too few cores to judge {titles(crowded)}."
    if best is not baseline:
        text = " ".join([text, *provisional_sentences(race.speedup.n)])
    return [Recommendation(text), *_command(group, best)]


def resources_table(group: Group) -> list[Table]:
    columns = [
        START_UP,
        estimate_column("whole run (s)", "command_seconds", lambda seconds: number(seconds.value)),
        estimate_column("CPU time (s)", "cpu_seconds", lambda seconds: number(seconds.value)),
        estimate_column("peak memory (MB)", "peak_bytes", lambda size: number(size.value / 1e6)),
        estimate_column("communication", "reported_communication_share", lambda share: percent(share.value)),
        ("n", lambda cell: whole(len(cell.runs))),
    ]
    title = "Time and memory of each command, with all its processes"
    return group_table(group, "resources", title, group.having("cpu_seconds"), columns)


def sources_table(group: Group) -> list[Table]:
    rows = []
    for cell in group.commands:
        run = cell.record
        returns = f"{run['return_kind']} ({run['return_tag']})" if "return_kind" in run else NOTHING
        rows.append(Row(tuple(map(literal, (cell.title, run["command"], run["steps_from"], returns, unit_words(run))))))
    columns = ("configuration", "first run", "steps from", "returns from", "unit of the steps")
    title = f"The commands and what they reported ({literal(group.title)})"
    return [Table(f"{group.study}.{group.name}.sources", title, columns, tuple(rows))] if rows else []
