"""Final returns with published settings, beside those of RL Baselines3 Zoo."""

from __future__ import annotations

from collections.abc import Iterator

from prl.study.documents import Documents
from prl.study.planning.study import Study
from prl.study.planning.table import Values
from prl.report.estimates.declared import built_in_studies
from prl.report.estimates.estimates import Estimates
from prl.report.estimates.measured import Measured
from prl.report.figures.interval_figure import Dot, dots_figure
from prl.report.records import RecordSet
from plots.render.blocks import Answer, Block
from plots.render.formats import NOTHING
from plots.verdicts.rules import Rules
from prl.statistics import Estimate


def rows(rules: Rules, parameters: Values) -> Iterator[Values]:
    for cell in built_in_studies()["zoo"].cells:
        name = cell.name.partition("-")[2]
        row = {"name": name, "cell": cell.name.removeprefix("zoo.")}
        yield dict(cell.options) | row | {"zoo": parameters["published"].get(name, NOTHING)}


def _gaps_to_published(study: Study, records: RecordSet) -> list[tuple[str, Estimate]]:
    """Each median return's difference from the published one, in per cent.

    A published return that is text comes from another version of the environment, and is not compared.
    """
    gaps = []
    for name, theirs in study.experiment("zoo.returns").parameters["published"].items():
        median = Estimates(records).of("zoo.final_return", f"zoo.returns-{name}")
        if median and isinstance(theirs, int | float):
            gap = Estimate(median.value - theirs, median.low - theirs, median.high - theirs, median.n)
            gaps.append((name, gap.scaled(100 / abs(theirs))))
    return gaps


def quotable_figures(study: Study, records: RecordSet) -> list[Measured]:
    gaps = [gap.value for _, gap in _gaps_to_published(study, records)]
    figures = {"comparisons": len(gaps), "largest shortfall": -min(gaps) / 100}
    return [Measured(value, value, value, len(gaps), id=name) for name, value in figures.items()]


def special_blocks(study: Study, documents: Documents, records: RecordSet) -> list[Block]:
    gaps = _gaps_to_published(study, records)
    if not gaps:
        return []
    reached = sum(gap.value >= 0 for _, gap in gaps)
    far_below = sum(gap.value < -10 for _, gap in gaps)
    sentences = (
        f"The median seed reached at least the published return in {reached} of {len(gaps)} configurations.",
        f"In {far_below} of the {len(gaps)}, it fell short by more than 10 %.",
    )
    quantity = "median return's difference from the published one, in per cent"
    caption = f"Dots show the {quantity}, and lines show its interval. An arrow marks an interval that continues."
    # One seed that fails to learn widens an interval by hundreds of per cent, so the medians alone set the scale.
    reach = 1.5 * max(1.0, *(abs(gap.value) for _, gap in gaps))
    dots = {("", ""): [Dot(name, gap) for name, gap in gaps]}
    figure = dots_figure("zoo-returns", dots, quantity, caption, f"The {quantity}", mark=0, limits=(-reach, reach))
    return [Answer(sentences), figure]
