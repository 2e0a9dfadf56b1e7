"""Final returns with published settings, beside those of RL Baselines3 Zoo."""

from __future__ import annotations

from experiments.criteria.documents import Documents
from experiments.planning.study import Study
from plots.figures.interval_figure import interval_figure
from plots.mode_tables import mode_table
from plots.records import RecordSet
from plots.render.blocks import Answer, Block, Caveat
from plots.render.formats import NOTHING, whole
from plots.studies import Stated
from plots.verdicts.evidence import Judged
from plots.verdicts.rules import Rules, final_return
from prl.statistics import Estimate


def _returns(rules: Rules, cell: str) -> list[str]:
    returns = rules.values(cell, final_return)
    median = rules.estimates.of("zoo.final_return", cell)
    assert median is not None
    return [whole(value) for value in (median.value, min(returns), max(returns))]


def _beside_published(rules: Rules, cells: list[str], published: dict[str, float | str]) -> list[Block]:
    """A published return that is text comes from another version of the environment, and is not compared."""
    gaps = []
    for cell in cells:
        theirs = published.get(cell.partition("-")[2])
        median = rules.estimates.of("zoo.final_return", cell)
        if median and isinstance(theirs, int | float):
            gap = Estimate(median.value - theirs, median.low - theirs, median.high - theirs, median.n)
            gaps.append((cell.partition("-")[2], gap.scaled(100 / abs(theirs))))
    if not gaps:
        return []
    reached = sum(gap.value >= 0 for _, gap in gaps)
    far_below = sum(gap.value < -10 for _, gap in gaps)
    sentences = (
        f"The median seed reached at least the published return in {reached} of {len(gaps)} configurations.",
        f"In {far_below} of the {len(gaps)}, it fell short by more than 10 %.",
    )
    quantity = "median return's difference from the published one, in per cent"
    return [Answer(sentences), *interval_figure("zoo-returns", quantity, gaps, mark=0)]


def blocks(study: Study, documents: Documents, records: RecordSet, stated: Stated) -> list[Block]:
    rules, experiment = Rules(records, study.name), study.experiment("zoo.returns")
    cells = {cell.name.partition(".")[2]: cell for cell in study.cells}
    if not any(map(rules.runs, cells)):
        return [stated(experiment), Caveat(f"Not run. Run `make reproduce PROFILE=full ONLY={study.name}`.")]
    published, entries = experiment.parameters["published"], []
    for name, cell in cells.items():
        labels = [str(cell.option(key)) for key in ("algorithm", "preset", "env", "steps")]
        entries.append(([*labels, str(published.get(name.partition("-")[2], NOTHING))], [name]))
    columns = "algorithm|preset|environment|steps|zoo|median|worst seed|best seed"
    table = mode_table(rules, experiment.id, "Final returns", columns, entries, _returns)
    return [*_beside_published(rules, list(cells), published), stated(experiment), table]


def judge(study: Study, documents: Documents, records: RecordSet) -> list[Judged]:
    return []
