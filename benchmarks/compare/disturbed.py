"""Leaves out the passes that other programs have disturbed. All sides of a work lose the same ones, so pairs stay."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace

from benchmarks.compare.entrants import Taken
from benchmarks.compare.lines import Line
from prl.measuring.load_guard import disturbed_text
from prl.report.estimates.measured import as_disturbed
from prl.report.numbers import Number


def _work_of(name: str) -> str:
    """A peer steps Gymnasium's environment beside both of ours, with and without this prefix."""
    return name.removeprefix("gym:")


def _disturbed_passes(taken: Sequence[Taken], work: str) -> dict[int, list[str]]:
    """The busy programs, by pass."""
    passes = {}
    for entrant in taken:
        for index, sample in enumerate(entrant.samples):
            if _work_of(entrant.work) == _work_of(work) and sample.get("disturbed_by"):
                passes[index] = sample["disturbed_by"]
    return passes


def undisturbed(taken: Sequence[Taken]) -> list[Taken]:
    kept = []
    for entrant in taken:
        disturbed = _disturbed_passes(taken, entrant.work)
        samples = [sample for index, sample in enumerate(entrant.samples) if index not in disturbed]
        kept.append(replace(entrant, samples=samples))
    return kept


def _marked(line: Line, programs: list[str]) -> Line:
    def marked(figure: Number | None) -> Number | None:
        return figure and replace(figure, estimate=as_disturbed(figure.estimate or figure.value, programs))

    ratio = line.ratio and as_disturbed(line.ratio, programs)
    remark = disturbed_text(programs) if ratio else line.remark
    return replace(line, own=marked(line.own), other=marked(line.other), ratio=ratio, remark=remark, busy=programs)


def undisturbed_lines(taken: Sequence[Taken], judge: Callable[[Sequence[Taken]], list[Line]]) -> list[Line]:
    """The lines of the undisturbed passes. A work that has none keeps all its passes, and its figures are marked."""
    pairs = list(zip(taken, undisturbed(taken), strict=True))
    disturbed_works = {_work_of(whole.work) for whole, kept in pairs if whole.samples and not kept.samples}
    lines = judge([whole if _work_of(whole.work) in disturbed_works else kept for whole, kept in pairs])
    for work in disturbed_works:
        programs = [name for names in _disturbed_passes(taken, work).values() for name in names]
        for place, line in enumerate(lines):
            if _work_of(line.work).startswith(work):
                lines[place] = _marked(line, programs)
    return lines
