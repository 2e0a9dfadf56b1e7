"""The sentences that open the standard page: what is fastest, what learns soonest, and where the time goes."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from prl.study.planning.page import MOST_FINDINGS
from prl.report.estimates.fastest import Fastest
from prl.report.estimates.losses import losses_in
from plots.pages.standard import copies, whole_runs
from plots.pages.standard.groups import Cell, Group, unbeaten, why_undecided, work_factor
from plots.pages.standard.losses import largest_loss_words, largest_losses
from plots.pages.standard.notes import listed, titles
from plots.pages.standard.tables import clear_interval, held_seeds
from plots.render.formats import number, percent, with_interval
from plots.render.text import literal
from prl.measuring.decisions import Side, side_of
from prl.measuring.ranking import ahead_sentence, provisional_sentences


def _outcome(group: Group, race: Fastest, beat: str) -> str:
    """A clause that names the winner or the ties. `beat` is its verb phrase, such as 'ran faster than'."""
    if reason := why_undecided(race):
        return f"The runs cannot show which configuration {beat} the others, since {reason}"
    names = [f"**{literal(group.known[name].title)}**" for name in unbeaten(race)]
    if race.winner:
        return f"{names[0]} {beat} each of its rivals"
    if len(names) > 1:
        choice = f"the one to use is {literal(group.known[race.simplest].title)}"
        return f"{listed(names)} were tied, and no other configuration clearly {beat} these; {choice}"
    baseline = literal(group.known[race.speedup.baseline].title)
    return f"No configuration clearly {beat} {listed(names, 'or') or baseline}"


def _with_caution(sentence: str, race: Fastest) -> str:
    """Calls the sentence provisional if only a few pairs have put a rival before the baseline."""
    if why_undecided(race) or race.simplest == race.speedup.baseline:
        return sentence
    if not provisional_sentences(race.speedup.n):
        return sentence
    return f"{sentence.removesuffix('.')} (provisional, from {race.speedup.n} pairs of runs)."


def _unranked(group: Group, race: Fastest) -> str:
    """A clause on the table's highest speedup, if its row was left out of the ranking."""
    speedups = [cell.estimates["speedup"] for cell in group.having("speedup") if cell.baseline == race.speedup.baseline]
    highest = max(speedups, key=lambda speedup: speedup.value, default=race.speedup)
    if highest.value <= race.speedup.value or highest.subject == race.speedup.subject:
        return ""
    reason = why_undecided(replace(race, speedup=highest)) or "a rival beat it in their own pairs"
    return f"; {titles([group.known[highest.subject]])} reached {number(highest.value)} but is not ranked, as {reason}"


def _quoted_cell(group: Group, race: Fastest) -> Cell:
    """The configuration whose speedup the sentence gives. In a tie, that is the one that the sentence recommends."""
    if race.simplest in race.tied and not why_undecided(race):
        simplest = group.known[race.simplest]
        if "speedup" in simplest.estimates and simplest.baseline == race.speedup.baseline:
            return simplest
    return group.known[race.speedup.subject]


def speed_sentences(group: Group) -> Iterator[str]:
    if group.doubt_of_steps:
        yield f"The figures in steps/s give no verdict on speed, since {group.doubt_of_steps}."
        return
    races = group.winners("fastest")
    for race in races:
        cell = _quoted_cell(group, race)
        baseline = group.known[race.speedup.baseline]
        speedup = cell.estimates.get("speedup", race.speedup)
        speed = f"{with_interval(speedup)} times the steps/s of {literal(baseline.title)}"
        if cell.emulated:
            speed += " under an emulated cost"
        if (factor := work_factor(cell, baseline)) != 1:
            speed += f", but with {number(factor, 2)} times as many updates per step"
        is_chosen_of_tie = len(unbeaten(race)) > 1 and cell.name == race.simplest and not why_undecided(race)
        link = ", at" if is_chosen_of_tie or unbeaten(race) == (cell.name,) else f"; {literal(cell.title)} ran at"
        sentence = f"{_outcome(group, race, 'ran faster than')}{link} {speed}{_unranked(group, race)}."
        if race.ahead and not why_undecided(race):
            sentence += " " + ahead_sentence(titles([group.known[race.ahead]]))
        yield _with_caution(sentence, race)
    if not races and group.shows_speed and (cells := group.having("throughput")):
        speed = clear_interval(with_interval(cells[0].estimates["throughput"]))
        yield f"With {titles(cells[:1])}, training ran at {speed} steps/s."


def _stopwatch_sentences(group: Group) -> Iterator[str]:
    """Sentences on the baseline's time to the target, and on the ranking if any seed held the target."""
    for cell in (group.baselines or group.measured)[:1]:
        if seconds := cell.estimates.get("launch_seconds"):
            held = f"{held_seeds(cell.estimates['held_share'])} seeds held a return of {cell.target:g}"
            median = "" if seconds.unreached else f", after a median of {with_interval(seconds)} seconds"
            yield f"With {titles([cell])}, {held}{median}."
    if any(cell.estimates["held_share"].value for cell in group.having("held_share")):
        for race in group.winners("soonest"):
            yield _with_caution(f"{_outcome(group, race, 'held the target sooner than')}.", race)


def learning_sentences(group: Group) -> Iterator[str]:
    """Sentences on what held the target soonest, or on the final results if no seed held a target."""
    if group.times_whole_runs:
        yield whole_runs.sentence(group)
        return
    if group.has_stopwatch:
        yield from _stopwatch_sentences(group)
        return
    holding = [cell for cell in group.having("held_share") if cell.estimates["held_share"].value]
    races = group.winners("soonest") if holding else []
    for race in races:
        cell = group.known[race.speedup.subject]
        beat = f"held a return of {cell.target:g} in fewer {race.speedup.quantity.partition('_')[0]} than"
        seeds = held_seeds(cell.estimates["held_share"])
        sentence = f"{_outcome(group, race, beat)}; with {titles([cell])}, {seeds} seeds held the target."
        yield _with_caution(sentence, race)
    if holding and not races:
        cell = holding[0]
        seeds = held_seeds(cell.estimates["held_share"])
        yield f"With {titles([cell])}, {seeds} seeds held a return of {cell.target:g}."
    for quantity in () if holding else ("return", "error"):
        if cells := group.having(f"last_{quantity}"):
            mean = clear_interval(with_interval(cells[0].estimates[f"last_{quantity}"]))
            gains = [(cell, cell.estimates.get(f"last_{quantity}_gain")) for cell in cells]
            sides = [(cell, side_of(gain, 0, 0)) for cell, gain in gains if gain and not gain.faults]
            differing = titles(cell for cell, side in sides if side in (Side.ABOVE, Side.BELOW))
            ending = f"; it differed clearly from the baseline's with {differing}" if differing else ""
            yield f"With {titles(cells[:1])}, the mean final {quantity} was {mean}{ending}."


def _time_sentences(group: Group) -> Iterator[str]:
    """A sentence on the largest overhead of the highest valid speedup, or else on the baseline's time by phase."""
    if group.times_whole_runs:
        yield from copies.sentences(group)
    sound = [cell for cell in group.with_losses if not cell.oversubscribed and not cell.estimates["speedup"].faults]
    if sound:
        cell = max(sound, key=lambda cell: cell.estimates["speedup"].value)
        losses = losses_in(cell.estimates)
        size = f"{number(losses.sizes[losses.largest], 2)} of an ideal speedup of {losses.ideal}"
        if losses.speedup < losses.ideal:
            largest = f"overheads against an ideal speedup of {losses.ideal} were {largest_losses(cell)}"
            if cell.has_clear_loss:
                largest = f"overhead was {largest_loss_words(cell)}, which cost {size}"
            caveat = ", in a single timing" if cell.estimates["speedup"].n == 1 else ""
            yield f"With {titles([cell])}, the largest {largest}{caveat}."
            return
    for cell in group.baselines[:1] or group.measured[:1]:
        collecting = cell.estimates.get("collecting_microseconds")
        learning = cell.estimates.get("learning_microseconds")
        if collecting and learning:
            share = collecting.value / (collecting.value + learning.value)
            yield f"With {titles([cell])}, collecting took {percent(share)} of the time, and learning took the rest."


def answer(groups: Sequence[Group], most: int = MOST_FINDINGS) -> list[str]:
    """Up to `most` opening sentences. Those on speed come first, but leave room for one on learning."""
    topics = []
    for sentences_of in (speed_sentences, learning_sentences, _time_sentences):
        sentences = []
        for group in groups:
            lead = f"**{literal(group.title)}:** " if len(groups) > 1 else ""
            sentences += [lead + sentence for sentence in sentences_of(group)]
        topics.append(sentences)
    speed, learning, phases = topics
    if learning:
        speed = speed[: most - 1]
    return [*speed, *learning, *phases][:most]
