"""Speedup, convergence and communication in the PPO report's own shape, with its figures beside ours."""

from __future__ import annotations

from functools import partial

from experiments.definitions import REGIME_NAMES
from plots.learning import Learning
from plots.material import Material
from plots.render.blocks import Row, Table
from plots.render.formats import (
    NOTHING,
    censored,
    censored_interval,
    interval,
    number,
    percent,
    percent_interval,
    whole,
)
from plots.studies.ppo.communication_tables import document_rows, judge_share
from plots.studies.ppo.convergence_tables import judge_row
from plots.studies.ppo.speed_tables import decisions
from plots.timing import Timing, rate, round_seconds, share
from plots.verdicts import Kind, Verdict, decide

_NAMES = {"processes": "parallel (processes)", "MPI": "distributed (MPI)"}


def brief(verdict: Verdict) -> Verdict:
    """Why something was not run can be long, and stands on the study's page."""
    return Verdict(Kind.NOT_RUN) if verdict.kind is Kind.NOT_RUN else verdict


def speedup_table(material: Material) -> Table:
    documents, records = material.documents, material.records
    timing = Timing(records, "wait")
    ours = whole(timing.typical("serial", rate)) if timing.launches("serial") else NOTHING
    theirs = whole(documents.rows("D4.speed")[0]["fps"])
    rows = [Row(("single process", "1", REGIME_NAMES["wait"], theirs, ours, "1", "1", NOTHING, "calibrated"))]
    found = {
        (one.label == "MPI", one.workers): one
        for name in ("D4.speed", "D4.scaling")
        for one in decisions(material.experiments[name], documents, records)
    }
    for _, one in sorted(found.items()):
        assert one.row is not None
        rates = (whole(one.row.document_rate), whole(one.row.speed.value) if one.row.speed else NOTHING)
        speedup = (number(one.speedup.value), interval(one.speedup)) if one.speedup else (NOTHING, NOTHING)
        known = (
            _NAMES.get(one.label, one.label),
            str(one.workers),
            one.regime,
            *rates,
            number(one.document_speedup, 2),
        )
        rows.append(Row((*known, *speedup, brief(one.verdict)), measured=one.speedup is not None))
    columns = ("PPO", "workers", "steps", "their steps/s", "our steps/s", "their speedup", "our speedup")
    n = len(timing.launches("serial"))
    title = f"Speedup over one process, medians of {n} launches"
    return Table("speedup", title, (*columns, "95 % interval", "verdict"), tuple(rows), frozenset({1, *range(3, 8)}))


def convergence_table(material: Material) -> Table:
    experiment, learning = material.experiments["D4.convergence"], Learning(material.records)
    target, steps, returns = experiment.parameters["threshold_return"], [], []
    for row in (row for row in experiment.parameters["rows"] if "document" in row):
        theirs, cell = material.documents.row(experiment.id, *row["document"]), row["cell"]
        verdicts = [brief(verdict) for verdict in judge_row(experiment, material.documents, learning, row)]
        held, final, measured = [NOTHING] * 4, [NOTHING] * 4, bool(learning.seeds(cell))
        if measured:
            one, touch, end = (
                learning.crossing(cell, target),
                learning.crossing(cell, target, 1),
                learning.final_return(cell),
            )
            held = [censored(one.steps.value, one.budget), censored_interval(one.steps, one.budget)]
            held += [f"{one.reached}/{one.steps.n}", censored(touch.steps.value, touch.budget)]
            final = [whole(end.value), interval(end), str(end.n), NOTHING]
        label = row["label"].partition(",")[0]
        steps.append(Row(("steps", label, whole(theirs["steps_to_minus_200"]), *held, verdicts[0]), measured))
        returns.append(Row(("return", label, number(theirs["final_mean_reward"], 4), *final, verdicts[1]), measured))
    columns = ("figure", "PPO", "theirs", "ours", "95 % interval", "seeds", "first touch", "verdict")
    title = f"Steps until {target:g} is held, and the final return"
    return Table("convergence", title, columns, (*steps, *returns), frozenset(range(2, 7)))


def communication_table(material: Material) -> Table:
    experiment, rows = material.experiments["D4.communication"], []
    cell, order = experiment.parameters["judged_cell"], experiment.parameters["decides"]
    timings = {regime: Timing(material.records, regime) for regime in order}
    for name, purposes, their_ms, their_share in document_rows(material.documents):
        regime, verdict = decide({r: judge_share(experiment, timings[r], purposes, their_share) for r in order}, order)
        timing, ms, ours = timings[regime], NOTHING, (NOTHING, NOTHING)
        if launches := timing.launches(cell).values():
            part = timing.estimate(cell, partial(share, purposes=purposes))
            ms = number(
                timing.method.estimate([1e3 * share(r, purposes) * round_seconds(r) for r in launches]).value, 2
            )
            ours = (percent(part.value), percent_interval(part))
        cells = (name, f"{their_ms:.1f}", ms, f"{100 * their_share:.1f} %", *ours, Verdict(verdict.kind))
        rows.append(Row(cells, bool(launches)))
    columns = ("transfer", "their ms", "our ms", "their share", "our share", "95 % interval", "verdict")
    return Table("communication", "Communication in a round, 4 workers", columns, tuple(rows), frozenset(range(1, 6)))


def headline_tables(material: Material) -> list[Table]:
    return [speedup_table(material), convergence_table(material), communication_table(material)]
