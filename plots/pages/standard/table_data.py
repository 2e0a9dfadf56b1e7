"""The CSV files of the standard tables, whose columns do not depend on what was measured."""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence

from prl.study.quantities import COMMAND_QUANTITIES, TRAFFIC_KINDS
from prl.report.estimates.losses import LOSS_COMPARISONS
from prl.report.estimates.measured import FAILED_CHECK, Measured
from plots.render.blocks import Row, Table
from plots.render.cells import Number
from plots.render.formats import number
from plots.render.text import literal
from prl.statistics import ROUGH

COMPARISONS_BY_TABLE = {
    "speedup": ("throughput", "speedup", "efficiency"),
    "losses": (*LOSS_COMPARISONS, "start_up_seconds"),
    "loss_sizes": LOSS_COMPARISONS,
    "resources": ("start_up_seconds", "command_seconds", *COMMAND_QUANTITIES),
    "time": ("collecting_microseconds", "learning_microseconds"),
    "steps_to_target": ("held_steps", "held_share"),
    "seconds_to_target": ("held_seconds", "held_share"),
    "final_return": ("last_return", "last_return_gain"),
    "final_error": ("last_error", "last_error_gain"),
    "communication": (
        *(f"{kind}_bytes" for kind in TRAFFIC_KINDS),
        "transfer_share",
        "waiting_share",
        "thread_gradient_bytes",
        "thread_exchange_share",
    ),
    "stopwatch_speedup": ("launch_seconds", "launch_speedup", "launch_throughput"),
    "stopwatch_convergence": ("held_steps", "held_share", "last_return"),
    "stopwatch_communication": ("step_bytes", "transfer_share", "waiting_share"),
    "stopwatch_runs": ("run_seconds", "run_speedup", "run_limit", "run_steps", "transfer_share"),
    "transfer": (*(f"{kind}_milliseconds" for kind in TRAFFIC_KINDS), "transfer_share"),
}


def _confidence(estimate: Measured) -> str:
    if estimate.faults:
        return FAILED_CHECK
    if math.isnan(estimate.low):
        return ""
    return "rough" if estimate.confidence == ROUGH else f"{estimate.confidence:g}"


def estimate_fields(name: str, estimate: Measured | None) -> dict[str, object]:
    columns = [name + suffix for suffix in ("", "_low", "_high", "_confidence", "_n")]
    if estimate is None:
        return dict.fromkeys(columns, "")
    figures = [
        str(value) if math.isinf(value) else number(value, 5) for value in (estimate.value, estimate.low, estimate.high)
    ]
    if estimate.unreached:
        figures[1:] = ["", ""]
    return dict(zip(columns, (*figures, _confidence(estimate), estimate.n), strict=True))


def _cell(field: object) -> str:
    return field if isinstance(field, Number) else literal(field)


def data_table(rows: Sequence[Mapping[str, object]]) -> Table:
    return Table("", "", tuple(rows[0]), tuple(Row(tuple(map(_cell, row.values()))) for row in rows))
