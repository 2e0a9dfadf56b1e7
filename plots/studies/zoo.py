"""Final returns with published settings, beside those of RL Baselines3 Zoo."""

from __future__ import annotations

from experiments.criteria.documents import Documents
from experiments.planning.study import Study
from plots.evidence import Judged
from plots.mode_tables import mode_table
from plots.records import RecordSet
from plots.render.blocks import Block, Paragraph
from plots.render.formats import NOTHING, whole
from plots.rules import Rules, final_return
from plots.studies import Stated


def _returns(rules: Rules, cell: str) -> list[str]:
    returns = rules.values(cell, final_return)
    median = rules.estimates.of("zoo.final_return", cell)
    assert median is not None
    return [whole(value) for value in (median.value, min(returns), max(returns))]


def blocks(study: Study, documents: Documents, records: RecordSet, stated: Stated) -> list[Block]:
    rules, experiment = Rules(records, study.name), study.experiment("zoo.returns")
    cells = {cell.name.partition(".")[2]: cell for cell in study.cells}
    if not any(map(rules.runs, cells)):
        return [stated(experiment), Paragraph(f"Not run. Run `make reproduce PROFILE=full ONLY={study.name}`.")]
    published, entries = experiment.parameters["published"], []
    for name, cell in cells.items():
        labels = [str(cell.option(key)) for key in ("algorithm", "preset", "env", "steps")]
        entries.append(([*labels, str(published.get(name.partition("-")[2], NOTHING))], [name]))
    columns = "algorithm|preset|environment|steps|zoo|median|worst seed|best seed"
    return [stated(experiment), mode_table(rules, experiment.id, "Final returns", columns, entries, _returns)]


def judge(study: Study, documents: Documents, records: RecordSet) -> list[Judged]:
    return []
