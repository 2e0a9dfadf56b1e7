"""The searches that choose the best cases of the PPO document's convergence table."""

from __future__ import annotations

from collections.abc import Iterator

from prl.study.definitions import Experiment
from prl.study.documents import Documents
from prl.study.planning.study import Study
from prl.study.planning.table import Values
from prl.report.estimates.declared import built_in_studies
from prl.report.figures.interval_figure import interval_figure
from prl.report.records import RecordSet
from plots.render.blocks import Answer, Block
from plots.render.formats import number
from plots.verdicts.rules import Rules, final_return


def ranked(experiment: Experiment, rules: Rules, names: list[str]) -> list[str]:
    """The settings in order of the seeds that hold the target, then of the mean final return."""
    target = experiment.parameters["threshold_return"]
    return sorted(names, key=lambda name: (-rules.passage(name, target).reached, -rules.mean(name, final_return).value))


def candidates(rules: Rules, parameters: Values) -> Iterator[Values]:
    """The settings of the search `group`, the best first. An unfinished search has only the rows that it lacks."""
    study = built_in_studies()["ppo_search"]
    cells = {cell.name.partition(".")[2]: cell for cell in study.cells if cell.group == parameters["group"]}
    first = next(iter(cells.values()))
    missing = [name for name in cells if not rules.runs(name)]
    for name in missing or ranked(study.experiment("D4.search"), rules, list(cells)):
        changes = " ".join(f"--{key} {value}" for key, value in cells[name].options if first.option(key) != value)
        yield {"cell": name, "changes": changes or "none"}


def special_blocks(study: Study, documents: Documents, records: RecordSet) -> Iterator[Block]:
    rules = Rules(records, study.name)
    for group, title in study.experiment("D4.search").parameters["groups"].items():
        rows = candidates(rules, {"group": group})
        estimates = ((row["changes"], rules.estimates.of("ppo_search.final_return", row["cell"])) for row in rows)
        if returns := [(changes, estimate) for changes, estimate in estimates if estimate]:
            changes, best = returns[0]
            yield Answer(
                (f"{title}: the best candidate (changes: {changes}) had a mean final return of {number(best.value)}.",)
            )
            yield from interval_figure(f"ppo-search-{group}", "mean final return", returns)
