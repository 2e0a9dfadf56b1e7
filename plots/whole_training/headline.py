"""The sentences and the figure that say which mode is fastest on the first page."""

from __future__ import annotations

from prl.report.figures.drawing import GREY, PINE
from prl.report.figures.interval_figure import Dot, dots_figure
from plots.pages.mode_names import with_usual_names
from plots.pages.standard.notes import listed
from prl.report.records import RecordSet
from plots.render.blocks import Figure
from plots.render.formats import with_interval
from plots.render.text import plain
from plots.whole_training.rankings import Ranking, headline_rankings, minibatch_text

NAME = "fastest"
_CAPTION = (
    "Threads and processes only step the environments. With learner threads, the actor and the critic learn at the "
    "same time. With all-reduce, processes and ranks divide each minibatch and sum their gradients. Two threads take a "
    "network each instead, so their all-reduce is nearly the same computation as that of learner threads."
)


def _sentence(ranking: Ranking) -> str:
    names = {cell: with_usual_names(label) for cell, label in ranking.labels.items()}
    first = ranking.simplest or ranking.chosen
    chosen = f"**{names[first]}**" if ranking.fastest else names[first]
    tied = [f"**{names[cell]}**" for cell in ranking.fastest if cell != first]
    speedup = ranking.speedups[first]
    scope = "start-up included" if ranking.whole_training else "in the first rounds"
    sentence = f"On {ranking.workload}, {chosen} trained {with_interval(speedup)} times as fast as serial PPO, {scope}"
    if speedup.oversubscribed:
        return f"{sentence}, with more workers than cores."
    return f"{sentence}, and were tied with {listed(tied)}." if tied else f"{sentence}."


def opening_sentences(records: RecordSet) -> list[str]:
    """One sentence for each workload that was run."""
    sentences = [_sentence(ranking) for ranking in headline_rankings(records) if ranking.speedups]
    return sentences or ["These records do not show which mode is fastest; the study `whole_training` measures that."]


def _dot(ranking: Ranking, cell: str) -> Dot:
    speedup = ranking.speedups[cell]
    label = f"{ranking.labels[cell]} (oversubscribed)" if speedup.oversubscribed else ranking.labels[cell]
    is_fastest = cell in ranking.fastest
    colour, meaning = (PINE, "fastest, or tied with the fastest") if is_fastest else (GREY, "other modes")
    return Dot(with_usual_names(label), speedup, colour, meaning)


def fastest_figure(records: RecordSet) -> Figure | None:
    """The speedups on the workloads without emulation, or None if none of them was run."""
    found = [ranking for ranking in headline_rankings(records) if ranking.speedups]
    if not found:
        return None
    groups = {}
    for ranking in found:
        note = plain(f"baseline: serial PPO{minibatch_text(records, ranking.baseline)}")
        groups[ranking.workload, note] = [_dot(ranking, cell) for cell in ranking.selection]
    timed = "a whole training" if found[0].whole_training else "the first rounds"
    axis = f"speedup of {timed} on {records.usable_cores} cores, at native cost,\nwith 95 % intervals"
    return dots_figure(NAME, groups, axis, _CAPTION, "Speedups of PPO by environment and mode", logarithmic=True)
