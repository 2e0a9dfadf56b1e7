"""A group's answer in sentences: what is fastest, where the time goes, and what learns soonest."""

from __future__ import annotations

import math
from collections.abc import Iterable, Iterator

from plots.estimates.fastest import Fastest
from plots.estimates.measured import Measured
from plots.pages.standard.groups import Cell, Group, work_factor
from plots.pages.standard.notes import listed, titles
from plots.pages.standard.tables import held_seeds
from plots.render.formats import inline, interval, number, percent, whole
from plots.render.text import literal
from prl.measuring.decisions import Side, side_of
from prl.measuring.estimates import FEWEST

# Less communication than this share of the time explains nothing.
_NOTABLE_SHARE = 0.05


class _Detail(str):
    """A sentence that a brief answer omits."""


def _figure(estimate: Measured) -> str:
    return inline(number(estimate.value), interval(estimate))


def _why_undecided(winner: Fastest) -> str:
    if winner.speedup.faults:
        return "the comparison failed a check"
    if winner.speedup.oversubscribed and winner.speedup.quantity != "steps_to_target":
        return "there were more busy workers than cores"
    if winner.speedup.n < FEWEST:
        return f"that takes at least {FEWEST} runs of each"
    return ""


def _ties(group: Group, winner: Fastest) -> Iterator[str]:
    if winner.tied:
        yield f"It could not be told apart from {titles(group.known[name] for name in winner.tied)}."


def _fastest(group: Group, winner: Fastest) -> Iterator[str]:
    cell = group.known[winner.speedup.subject]
    baseline = group.known[winner.speedup.baseline]
    name = literal(cell.title)
    in_table = cell.estimates.get("speedup", winner.speedup)
    speed = f"{_figure(in_table)} times the steps/s of {literal(baseline.title)}"
    rivals = [other for other in group.having("speedup") if other.baseline == baseline.name]
    among = f" of those compared with {literal(baseline.title)}" if len(group.baselines) > 1 else ""
    if reason := _why_undecided(winner):
        yield f"No configuration is named as the fastest, since {reason}. With {name}, training ran at {speed}."
    elif winner.winner == cell.name:
        yield f"The fastest configuration{among} was **{name}**, at {speed}."
    elif winner.winner == baseline.name:
        yield f"The fastest configuration{among} was **{literal(baseline.title)}**."
        yield f"With {name}, training ran at {speed}."
    elif winner.named:
        yield f"No configuration{among} beat **{name}**, at {speed}."
        yield from _ties(group, winner)
    else:
        yield f"No configuration{among} clearly beat {literal(baseline.title)}. With {name}, training ran at {speed}."
    if cell.above_bound:
        yield "That speedup is more than its workers can explain, so measure it again with more replicates."
    if cell.emulated:
        yield f"The speed of {name} is emulated."
    if work_factor(cell, baseline) != 1:
        yield f"The work differs: {name} made {number(work_factor(cell, baseline), 2)} times as many updates per step."
    yield from map(_Detail, _where_time_goes(baseline))
    yield from map(_Detail, _what_changed(cell, baseline))
    best = max(1.0, winner.speedup.value)
    ahead = [other for other in rivals if not _competes(other) and other.estimates["speedup"].value > best]
    if ahead and not reason:
        yield f"The table has a higher speedup for {titles(ahead)}."
        yield "Rows that are oversubscribed or fail a check do not compete."


def _competes(cell: Cell) -> bool:
    return not (cell.oversubscribed or cell.out_of_turn or cell.estimates["speedup"].faults)


def _phases(cell: Cell) -> list[float]:
    names = ("collecting_microseconds", "learning_microseconds")
    return [cell.estimates[name].value for name in names] if cell.estimates.keys() >= set(names) else []


def _where_time_goes(cell: Cell) -> Iterator[str]:
    if phases := _phases(cell):
        collecting, learning = (percent(phase / sum(phases)) for phase in phases)
        yield f"With {literal(cell.title)}, collecting took {collecting} of the time and learning {learning}."


def _what_changed(cell: Cell, baseline: Cell) -> Iterator[str]:
    if not _phases(cell) or not _phases(baseline):
        return
    pairs = zip(_phases(baseline), _phases(cell), strict=True)
    collecting, learning = (f"from {number(before)} to {number(after)}" for before, after in pairs)
    yield f"With {literal(cell.title)}, collecting went {collecting} microseconds per step, and learning {learning}."
    for comparison, what in (("transfer_share", "Transfers"), ("waiting_share", "Waiting for other workers")):
        share = cell.estimates.get(comparison)
        if share and share.value >= _NOTABLE_SHARE:
            yield f"{what} took {percent(share.value)} of its time."


def _uncompared(cells: Iterable[Cell], comparison: str) -> str:
    return listed([f"{_figure(cell.estimates[comparison])} with {literal(cell.title)}" for cell in cells])


def _speed(group: Group) -> Iterator[str]:
    winners = group.winners("fastest")
    for winner in winners:
        yield from _fastest(group, winner)
    if not winners and group.shows_speed and (cells := group.having("throughput")):
        yield f"The speed in steps/s was {_uncompared(cells, 'throughput')}."
        yield from _where_time_goes(cells[0])


def _held(cell: Cell) -> str:
    seeds = held_seeds(cell.estimates["held_share"])
    sentence = f"With {literal(cell.title)}, {seeds} seeds held a return of {cell.target:g}"
    if math.isfinite(steps := cell.estimates["held_steps"].value):
        sentence += f", after a median of {whole(steps)} steps"
        if seconds := cell.estimates.get("held_seconds"):
            sentence += f" and {number(seconds.value)} s"
    return f"{sentence}."


def _target(group: Group) -> Iterator[str]:
    cells = group.having("held_share")
    named = [cell for cell in cells if not cell.baseline or cell in group.baselines]
    yield from map(_held, named)
    for winner in group.winners("soonest"):
        cell = group.known[winner.speedup.subject]
        baseline = literal(group.known[winner.speedup.baseline].title)
        if cell not in named:
            named.append(cell)
            yield _Detail(_held(cell))
        unit = winner.speedup.quantity.partition("_")[0]
        if reason := _why_undecided(winner):
            yield f"No configuration is named as the first to get there, since {reason}."
        elif winner.winner == cell.name:
            yield f"The fewest {unit} were needed by **{literal(cell.title)}**."
        elif winner.named:
            yield f"No configuration was shown to need fewer {unit} than **{literal(cell.title)}**."
            yield from _ties(group, winner)
        else:
            yield f"The seeds do not show that {literal(cell.title)} needs fewer {unit} than {baseline}."
    if missing := [cell for cell in cells if cell not in named and cell.estimates["held_share"].value < 1]:
        yield f"At least one seed missed the target with {titles(missing)}."


def _final(group: Group, quantity: str) -> Iterator[str]:
    name = f"last_{quantity}"
    gain = f"{name}_gain"
    if plain := [cell for cell in group.having(name) if gain not in cell.estimates]:
        yield f"The mean final {quantity} was {_uncompared(plain, name)}."
    for baseline in group.baselines:
        cells = [cell for cell in group.having(gain) if cell.estimates[gain].baseline == baseline.name]
        sides = {cell.name: side_of(cell.estimates[gain], 0, 0) for cell in cells if not cell.estimates[gain].faults}
        for side, word in ((Side.ABOVE, "higher"), (Side.BELOW, "lower")):
            if found := [cell for cell in cells if sides.get(cell.name) is side]:
                yield f"It was {word} with {titles(found)} than with {literal(baseline.title)}."
        if cells and max(cell.estimates[gain].n for cell in cells) < FEWEST:
            yield "There are too few seeds to compare the other configurations with that."
        elif cells and not {Side.ABOVE, Side.BELOW} & set(sides.values()):
            yield f"No configuration's final {quantity} differed clearly from that of {literal(baseline.title)}."


def _learning(group: Group) -> Iterator[str]:
    cells = group.having("held_share")
    if any(cell.estimates["held_share"].value for cell in cells):
        yield from _target(group)
    elif cells:
        yield "No seed held the target return."
    if cells and all(math.isfinite(cell.estimates["held_steps"].value) for cell in cells if not cell.baseline):
        return
    yield from _final(group, "return")
    yield from _final(group, "error")


def answers(group: Group, brief: bool = False) -> list[str]:
    """A paragraph on speed and one on learning, as far as the group measured them."""
    paragraphs = []
    for sentences in (_speed(group), _learning(group)):
        paragraphs.append(" ".join(text for text in sentences if not (brief and isinstance(text, _Detail))))
    return list(filter(None, paragraphs))
