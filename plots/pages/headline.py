"""Speedup, convergence and communication: the PPO report's figures, its design run here, and ours."""

from __future__ import annotations

from dataclasses import replace

from plots.learning import HELD, Learning
from plots.material import Material
from plots.render.blocks import Row, Table
from plots.render.formats import (
    NOTHING,
    censored,
    censored_interval,
    inline,
    interval,
    number,
    whole,
)
from plots.studies.ppo.convergence_tables import distinct_runs
from plots.studies.ppo.side_by_side import has_design, is_projected, speedups, transfers
from plots.subjects import with_interval
from plots.timing import Timing, rate
from plots.verdicts import NO_FIGURE, Kind, Verdict

_SIDES = ("document", "its design", "ours, shared memory", "ours, emulated 1 Gb/s")
_COSTS = {"as_is": "native", "wait": "emulated"}
_TRANSFERS = {"policy weight synchronisation": "weights", "trajectory transfer": "trajectories"}


def brief(verdict: Verdict) -> Verdict:
    """Why something was not run can be long, and stands on the study's page."""
    return Verdict(Kind.NOT_RUN) if verdict.kind is Kind.NOT_RUN else verdict


def speedup_table(material: Material) -> Table:
    experiment, native = material.experiments["D4.programs"], Timing(material.records, "as_is")
    cells = (experiment.parameters["single"], "serial")
    alone = (with_interval(native.estimate(cell, rate) if native.launches(cell) else None) for cell in cells)
    theirs = whole(material.documents.rows("D4.speed")[0]["fps"])
    rows = [Row(("single, steps/s", _COSTS["as_is"], theirs, *alone, NOTHING, NO_FIGURE))]
    for one in speedups(experiment, material.documents, material.records):
        known = (f"{one.label}, {one.workers}", _COSTS[one.regime], number(one.document, 2))
        link = with_interval(one.link) if one.label == "distributed" else NOTHING
        cells_here = (with_interval(one.design), with_interval(one.ours), link)
        rows.append(Row((*known, *cells_here, brief(one.verdict)), measured=bool(one.design or one.ours)))
    columns = ("PPO, workers", "step cost", *_SIDES, "verdict, or Amdahl bounds (design, ours)")
    title = "Speedup over the same program's single process, with 95 % intervals"
    return Table("speedup", title, columns, tuple(rows), frozenset(range(2, 6)), frozenset(range(3, 6)))


def convergence_table(material: Material) -> Table:
    experiment, learning = material.experiments["D4.convergence"], Learning(material.records)
    target, steps, returns = experiment.parameters["threshold_return"], [], []
    for runs in distinct_runs(experiment, material.documents, learning):
        if (
            "document" not in runs.first
            or not runs.first.get("on_first_page", True)
            or not material.records.cell(runs.cell)
        ):
            continue
        held, final, measured = [NOTHING] * 3, [NOTHING] * 3, bool(learning.seeds(runs.cell))
        if measured:
            one, touch = learning.crossing(runs.cell, target, HELD), learning.crossing(runs.cell, target, 1)
            end = learning.final_return(runs.cell)
            held = [inline(censored(one.steps.value, one.budget), censored_interval(one.steps, one.budget))]
            held += [f"{one.reached}/{one.steps.n}", censored(touch.steps.value, touch.budget)]
            final = [inline(whole(end.value), interval(end)), str(end.n), NOTHING]
        label = runs.label if runs.first.get("best_case") else runs.label.partition(",")[0]
        steps.append(Row(("steps", label, runs.steps, *held, brief(runs.verdicts[0])), measured))
        returns.append(Row(("return", label.partition(",")[0], runs.final, *final, brief(runs.verdicts[1])), measured))
    columns = ("figure", "PPO", "document", "here", "seeds", "first touch", "verdict")
    optimum = f" (optimum {learning.optimum['mean_return']:.1f})" if learning.optimum else ""
    title = f"Steps until {target:g} is held, and the final return{optimum}; native, with 95 % intervals"
    return Table("convergence", title, columns, (*steps, *returns), frozenset(range(2, 6)), frozenset({3}))


def communication_table(material: Material) -> Table:
    given, rows = (material.experiments["D4.programs"], material.documents, material.records), []
    for one in transfers(*given, as_share=False):
        link = (
            f"{number(one.link.value, 2)} projected" if one.link and is_projected(one) else with_interval(one.link, 2)
        )
        figures = (f"{one.document:.1f}", with_interval(one.design, 2), with_interval(one.ours, 2), link)
        label = f"{_TRANSFERS.get(one.label, one.label)}, ms"
        rows.append(Row((label, *figures, brief(one.verdict)), bool(one.design or one.ours)))
    one = transfers(*given, as_share=True)[-1]
    shares = (with_interval(share and share.scaled(100), 2) for share in (one.design, one.ours, one.link))
    rows.append(Row(("% of a round", f"{100 * one.document:.1f}", *shares, brief(one.verdict)), rows[-1].measured))
    title = f"Communication in a round, with 95 % intervals: {one.workers} workers, {_COSTS[one.regime]} step cost"
    columns = ("transfer", *_SIDES, "verdict")
    return Table("communication", title, columns, tuple(rows), frozenset(range(1, 5)), frozenset(range(2, 5)))


def _without(table: Table, *columns: str) -> Table:
    kept = [index for index, name in enumerate(table.columns) if name not in columns]
    return replace(
        table,
        columns=tuple(table.columns[index] for index in kept),
        rows=tuple(replace(row, cells=tuple(row.cells[index] for index in kept)) for row in table.rows),
        numeric=frozenset(new for new, old in enumerate(kept) if old in table.numeric),
        with_intervals=frozenset(new for new, old in enumerate(kept) if old in table.with_intervals),
    )


def headline_tables(material: Material) -> list[Table]:
    tables = [speedup_table(material), convergence_table(material), communication_table(material)]
    return tables if has_design(material.records) else [_without(table, _SIDES[1], _SIDES[3]) for table in tables]
