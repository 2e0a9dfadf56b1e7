"""The search that chooses the best case of the PPO report's convergence table."""

from __future__ import annotations

from experiments.documents import Documents
from experiments.study import Study
from plots.evidence import Judged
from plots.records import RecordSet
from plots.render.blocks import Block, Paragraph, Row, Table
from plots.render.formats import censored, number
from plots.rules import Rules, mean_over_run
from plots.studies import Stated


def blocks(study: Study, documents: Documents, records: RecordSet, stated: Stated) -> list[Block]:
    rules, experiment = Rules(records, study.name), study.experiment("D4.search")
    cells = {cell.name.partition(".")[2]: cell for cell in study.cells}
    if why := rules.why_not(list(cells)):
        return [stated(experiment), Paragraph(f"{why}. Run `make reproduce PROFILE=full ONLY={study.name}`.")]
    scores, rows = {name: rules.mean(name, mean_over_run).value for name in cells}, []
    for name in sorted(cells, key=lambda name: -scores[name]):
        changes = [f"--{key} {value}" for key, value in cells[name].options if study.cells[0].option(key) != value]
        passage = rules.passage(name, experiment.parameters["threshold_return"])
        steps, final = censored(passage.steps.value, passage.steps_budget), number(rules.final(name).value)
        label = " ".join(["d4", *changes])
        rows.append(Row((label, number(scores[name]), f"{passage.reached}/{passage.n}", steps, final)))
    columns = ("settings", "return over the run", "held", "steps", "final return")
    table = Table(experiment.id, "Candidates, the best first", columns, tuple(rows), frozenset(range(1, 5)))
    return [stated(experiment), table]


def judge(study: Study, documents: Documents, records: RecordSet) -> list[Judged]:
    return []
