"""The recommendation that opens the page of `prl reproduce --env`, and of any user's study whose rows take turns."""

from __future__ import annotations

from collections.abc import Sequence

from prl.study.planning.configuration import PLACEHOLDER
from prl.study.problem.modes import MOSTLY
from prl.study.running.stored_steps import TIMING_OPTIONS
from prl.report.estimates.to_target import Ranking, ranking_of
from plots.pages.recommendation import NO_RIVAL, has_rivals, options_of_run, recommendation, train_command
from plots.pages.standard.groups import Cell, Group, why_undecided, workload_name
from plots.pages.standard.notes import listed, titles
from prl.report.records import Record
from plots.render.blocks import Block, MethodNotes, Recommendation
from plots.render.formats import with_interval
from plots.render.text import literal
from prl.measuring.ranking import provisional_sentences

# Short timings override these options, so the recommended command takes them from the study's own options.
_OF_A_TIMING = (*TIMING_OPTIONS, "learning-starts", "evaluate-every", "final-episodes")


def _has_shortened_rounds(group: Group, cell: str, study_options: Record) -> bool:
    """Whether `--env` may have shortened the rounds of blocking steps. Asynchronous cells need their own sizes."""
    known = group.known[cell]
    if not known.record.get("blocking_share") or "steps-per-round" in study_options:
        return False
    return known.configuration.get("schedule") != "free-running"


def _command(group: Group, cell: str, study_options: Record) -> list[Block]:
    planned = group.records.plan["cells"][cell]
    if planned["program"] or planned["hosts"] > 1:
        # Options alone would not repeat such a run. The study's commands.csv has its command.
        return []
    timing_only = [name for name in _OF_A_TIMING if name not in study_options or name == "seed"]
    if _has_shortened_rounds(group, cell, study_options):
        timing_only.append("steps-per-round")
    options = options_of_run(group.records, cell, without=timing_only)
    for name in options.keys() & _OF_A_TIMING:
        if not PLACEHOLDER.search(str(study_options[name])):
            options[name] = study_options[name]
    # A user's runs start in the user's folder, which has no build.
    return [train_command(options, "prl")]


def _problem(group: Group) -> str:
    return workload_name(cell.configuration for cell in group.measured)


def preset_sentence(groups: Sequence[Group], study_options: Record) -> str:
    """A sentence that names the preset of the measured runs, or '' if their records have none."""
    presets = {cell.configuration.get("preset") for group in groups for cell in group.measured}
    names = [f"**{literal(preset)}**" for preset in sorted(filter(None, presets))]
    if not names:
        return ""
    sentence = f"The runs used the {'presets' if len(names) > 1 else 'preset'} {listed(names)}"
    return f"{sentence}." if "preset" in study_options else f"{sentence} (see `--preset`)."


def _overruled(groups: Sequence[Group], fastest: Cell, study_options: Record) -> list[Block]:
    """Recommends another mode if whole trainings show that the one with most steps/s reaches the target later."""
    for group in groups:
        twins = {cell.name for cell in group.cells if cell.title == fastest.title}
        for race in group.winners("soonest") if group.timed and group.scaling == "strong" else ():
            if twins & race.beaten and not why_undecided(race):
                text = f"Use **{titles([group.known[race.simplest]])}**. Steps/s favour {titles([fastest])}, "
                text += f"but that held the target clearly later in the trainings of '{literal(group.title)}'."
                return [Recommendation(text), *_command(group, race.simplest, study_options)]
    return []


def _seems_contradicted(ranking: Ranking) -> bool:
    """Whether the table sets a mode clearly apart from the serial run, although the ranking ties the two."""
    leaders = (ranking.winner, *ranking.tied)
    speedups = [ranking.rows[cell].speedup for cell in leaders if cell != ranking.baseline]
    return ranking.baseline in leaders and any(speedup.low > 1 or speedup.high < 1 for speedup in speedups)


def _for_blocking_steps(group: Group, ranking: Ranking) -> str:
    """The answer if the steps wait, and more workers than cores won with the serial run's weights. Otherwise ''."""
    winner = group.known[ranking.winner]
    share = winner.record.get("blocking_share")
    if not share or winner.workers <= group.records.usable_cores:
        return ""
    row = ranking.rows[ranking.winner]
    if row.by_speed or row.factor:
        return ""
    cost = " under an emulated cost" if winner.emulated else ""
    sentences = [
        f"Your steps {'mostly' if share > MOSTLY else 'partly'} wait, so use **{winner.workers} workers**.",
        f"They ran {with_interval(row.speedup)} times as fast as the serial run{cost}, and learned the same weights.",
        f"That was with {literal(winner.label)}.",
        "No other ranked mode was clearly faster." if has_rivals(ranking) else NO_RIVAL,
    ]
    return " ".join([*sentences, *provisional_sentences(row.speedup.n)])


def problem_answer(groups: Sequence[Group], study_options: Record) -> list[Block]:
    """The recommendation for the first strong-scaling group that can be ranked, or [] if there is none."""
    for group in groups:
        if not group.is_users or group.scaling != "strong" or len(group.baselines) != 1:
            continue
        (baseline,) = group.baselines
        if "turns" not in baseline.record or baseline.configuration["collect"] != "serial":
            continue
        speedups = [cell.estimates["speedup"] for cell in group.having("speedup")]
        ranking = ranking_of(group.records, baseline.name, speedups)
        if not ranking.winner:
            continue
        same_problem = [other for other in groups if _problem(other) == _problem(group)]
        if overruled := _overruled(same_problem, group.known[ranking.winner], study_options):
            return overruled
        labels = {baseline.name: "the serial run"}
        for cell in group.having("speedup"):
            labels[cell.name] = literal(cell.title + (", oversubscribed" if cell.oversubscribed else ""))
        text = _for_blocking_steps(group, ranking) or recommendation(group.records, ranking, labels)
        if _seems_contradicted(ranking):
            text += " This allows for the number of modes compared, which the table's narrower intervals do not."
        fastest = max(speedups, key=lambda speedup: speedup.value)
        if fastest.value > 1 and (reason := ranking.excluded.get(fastest.subject)):
            text += f" The most steps/s came from **{titles([group.known[fastest.subject]])}**, "
            text += f"but a mode is not ranked if {reason}."
        unranked = []
        for reason in dict.fromkeys(ranking.excluded.values()):
            cells = [group.known[name] for name, why in ranking.excluded.items() if why == reason]
            unranked.append(f"A mode is not ranked if {reason}: {titles(cells)}.")
        return [Recommendation(text), *_command(group, ranking.winner, study_options), MethodNotes(tuple(unranked))]
    return []
