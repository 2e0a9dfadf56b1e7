"""The tables of the schedules as functions."""

from __future__ import annotations

from typing import Any

from plots.released.studies import front
from plots.released.time_to_target import passage_table as passage_table

pipeline_table = front("schedules", "D0.pipeline")
stragglers_table = front("schedules", "D3.stragglers")


def burdens_of(schedule: dict[str, Any], burdens: list[dict[str, str]]) -> list[dict[str, str]]:
    """The straggler scenarios ('burdens') in which the schedule is measured: those that it names, or else all."""
    return [burden for burden in burdens if burden["name"] in schedule.get("burdens", [burden["name"]])]
