"""A quantity's declared kind decides its statistics, and whether it may vary with the machine."""

import math
import random
from dataclasses import replace

import pytest
from given_results import records_of

from prl.report.estimates.checks import OUT_OF_TURN
from prl.report.estimates.estimates import Estimates
from prl.report.results import Results
from prl.study import functions, kinds
from prl.study.planning.comparison import Declaration
from prl.study.planning.study import built_in_studies
from prl.study.quantities import QUANTITY_KINDS


def test_every_quantity_of_the_built_in_studies_declares_its_kind():
    quantities = {entry.quantity for study in built_in_studies().values() for entry in study.declarations}
    own = quantities - QUANTITY_KINDS.keys()
    assert own and [name for name in own if not hasattr(functions.report_function(name), "kind")] == []


def own_quantity(monkeypatch, name, kind):
    def function(run):
        return run["value"]

    monkeypatch.setitem(functions._own, f"mine:{name}", kinds.measures(kind)(function) if kind else function)
    return f"mine:{name}"


@pytest.mark.parametrize(("name", "kind"), [("effort", kinds.STEPS), ("steps_to_goal", None)])
def test_steps_are_censored_at_the_runs_steps_and_not_at_its_seconds(monkeypatch, name, kind):
    length = {"counts": {"environment_steps": 5000}, "curve": [{"seconds": 9}]}
    records = records_of({"a": [length | {"value": steps} for steps in (2000, 3000, math.inf)]})
    quantity = own_quantity(monkeypatch, name, kind)
    declaration = Declaration("mine.steps", "mine", quantity, ("mine.a",), estimator="censored_median")
    (median,) = Estimates(records).rows(declaration)
    assert (median.value, median.limit) == (3000, 5000)


@pytest.mark.parametrize(
    ("name", "kind", "is_timing"),
    [("wait_for_target", kinds.SECONDS, True), ("time_to_target", None, True), ("second_best", kinds.RETURN, False)],
)
def test_only_timings_must_take_turns(monkeypatch, name, kind, is_timing):
    records = records_of({"serial": [{"value": 1}] * 3, "a": [{"value": 2, "sitting": "later"}] * 3})
    quantity = own_quantity(monkeypatch, name, kind)
    (ratio,) = Estimates(records).rows(Declaration("mine.ratio", "mine", quantity, ("mine.a",), ("mine.serial",)))
    assert (OUT_OF_TURN in ratio.faults) == is_timing


def with_other_timings(value, generator, is_timing=False):
    """A copy of a part of a record, with each time, rate and lag multiplied by a random factor of its own."""
    if isinstance(value, list):
        return [with_other_timings(member, generator, is_timing) for member in value]
    if not isinstance(value, dict):
        return value * generator.uniform(1.5, 4) if is_timing and isinstance(value, float) else value
    copy = {}
    for key, member in value.items():
        holds_timings = is_timing or "second" in key or key in ("accounting", "lag", "models", "replay")
        copy[key] = with_other_timings(member, generator, holds_timings)
    if "spans" in copy:
        copy["spans"] = [[start, seconds * generator.uniform(1.5, 4)] for start, seconds in copy["spans"]]
    if "staleness" in copy:
        copy["staleness"] = [entry | {"lag": 3 * entry["lag"]} for entry in copy["staleness"]]
    return copy


def test_exactly_the_quantities_that_are_declared_as_timings_move_with_the_clock(reference):
    generator = random.Random(0)
    # Two runs of each configuration are enough.
    runs = {cell: dict(list(replicates.items())[:2]) for cell, replicates in reference.records.runs.items()}
    retimed = {
        cell: {number: with_other_timings(dict(run), generator) for number, run in replicates.items()}
        for cell, replicates in runs.items()
    }
    before = Results(replace(reference.records, runs=runs))
    after = Results(replace(reference.records, runs=retimed))
    both = [estimate for estimate in before.estimates if after.by_id(estimate.id) and math.isfinite(estimate.value)]
    moved = [estimate for estimate in both if estimate.value != after.by_id(estimate.id).value]
    assert [estimate.id for estimate in moved if estimate.depends_on != "timing"] == []
    timings = {estimate.quantity for estimate in both if estimate.depends_on == "timing"}
    assert timings == {estimate.quantity for estimate in moved}
