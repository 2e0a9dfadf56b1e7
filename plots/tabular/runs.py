"""Runs of tabular Q-learning: what records say of a cell, by launch or seed."""

from __future__ import annotations

from prl.report.records import Record
from prl.study.kinds import DEVIATION, SECONDS, measures

from ..common import steps_taken as steps_taken


def updates_per_second(record: Record) -> float:
    return float(record["updates_per_second"])


@measures(DEVIATION)
def absolute_error(record: Record) -> float:
    return float(record["error"])


@measures(DEVIATION)
def subset_bias(record: Record) -> float:
    """How far the solution of the subsets' equation lies from Q*, as a share of the largest value."""
    return float(record["optimum"]["own_bias"]) / float(record["optimum"]["largest_value"])


@measures(DEVIATION)
def subset_error(record: Record) -> float:
    """How far the run ended from the solution of the subsets' equation, as a share of the largest value."""
    return float(record["own_error"]) / float(record["optimum"]["largest_value"])


@measures(DEVIATION)
def relative_error(record: Record) -> float:
    return float(record["error"]) / float(record["optimum"]["largest_value"])


@measures(SECONDS)
def learning_seconds(record: Record) -> float:
    """Until the error that was asked for was reached, or the whole run where it was not."""
    return float(record["seconds"]["learn"])
