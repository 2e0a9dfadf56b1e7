"""The searches that choose the best cases of the PPO report's convergence table."""

from __future__ import annotations

from experiments.criteria.definitions import Experiment
from experiments.criteria.documents import Documents
from experiments.planning.study import Study
from plots.figures.interval_figure import interval_figure
from plots.records import RecordSet
from plots.render.blocks import Answer, Block, Caveat, Row, Table
from plots.render.formats import censored, number
from plots.studies import Stated
from plots.verdicts.evidence import Judged
from plots.verdicts.rules import Rules, final_return


def ranked(experiment: Experiment, rules: Rules, names: list[str]) -> list[str]:
    """By seeds that hold the target, then by final return. A setting that collapses late loses by its mean."""
    target = experiment.parameters["threshold_return"]
    return sorted(names, key=lambda name: (-rules.passage(name, target).reached, -rules.mean(name, final_return).value))


def _candidates(study: Study, rules: Rules, group: str) -> list[Block]:
    experiment = study.experiment("D4.search")
    title, rows = experiment.parameters["groups"][group], []
    cells = {cell.name.partition(".")[2]: cell for cell in study.cells if cell.group == group}
    if why := rules.why_not(list(cells)):
        return [Caveat(f"A search was {why}. Run `make reproduce PROFILE=full ONLY={study.name}`.")]
    returns = []
    first = next(iter(cells.values()))
    for name in ranked(experiment, rules, list(cells)):
        changes = " ".join(f"--{key} {value}" for key, value in cells[name].options if first.option(key) != value)
        passage = rules.passage(name, experiment.parameters["threshold_return"])
        steps, final = censored(passage.steps.value, passage.steps_budget), rules.mean(name, final_return).value
        rows.append(Row((changes or "none", f"{passage.reached}/{passage.n}", number(final), steps)))
        returns.append((changes or "no change", rules.mean(name, final_return)))
    columns = ("changed settings", "held", "final return", "steps")
    best, final_of_best = returns[0]
    answer = f"{title}: the best candidate ({best}) had a mean final return of {number(final_of_best.value)}."
    return [
        Answer((answer,)),
        *interval_figure(f"ppo-search-{group}", "mean final return", returns),
        Table(experiment.id, f"{title}; the best first", columns, tuple(rows), frozenset(range(1, 4))),
    ]


def blocks(study: Study, documents: Documents, records: RecordSet, stated: Stated) -> list[Block]:
    rules, experiment = Rules(records, study.name), study.experiment("D4.search")
    groups = experiment.parameters["groups"]
    return [stated(experiment), *(block for group in groups for block in _candidates(study, rules, group))]


def judge(study: Study, documents: Documents, records: RecordSet) -> list[Judged]:
    return []
