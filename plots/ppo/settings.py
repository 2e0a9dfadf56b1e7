"""The hyperparameters of the runs, and the calibration of their step cost."""

from __future__ import annotations

from typing import Any

from plots.pages.settings import setting_text
from prl.report.records import RecordSet
from plots.render.blocks import Block, Row, Table, figures_table
from plots.render.formats import milliseconds, number, whole
from plots.render.text import literal
from plots.ppo.timing import Timing

# What the document gives (D4.speed's setting); everything else in a record's hyper-parameters was left open.
_GIVEN = {"learning_rate": "given", "gamma": "given", "gae_lambda": "given", "clip": "given", "hidden": "width given"}
_GIVEN |= {"trunk": "given: shared", "initial_log_std": "given: 0"}
# The regime and the configuration of each program's single process, and the key of its step cost.
_CALIBRATED = {
    "prl, CPU-bound steps": ("busy", "serial", "step_cost_seconds"),
    "prl, blocking steps": ("wait", "serial", "step_cost_seconds"),
    "PyTorch, blocking steps": ("wait", "torch-single", "design_step_cost_seconds"),
}


def _hyperparameters(records: RecordSet, cell: str) -> dict[str, Any]:
    runs = records.runs.get(cell, {})
    return next((dict(record["configuration"]["hyperparameters"]) for record in runs.values()), {})


def network_of(records: RecordSet, cell: str) -> str:
    """What can differ between the networks of the PPO report's tables, in either program. Empty without runs."""
    for record in records.runs.get(cell, {}).values():
        configuration = record.get("configuration", {})
        used = configuration.get("hyperparameters", configuration)
        if "activation" in used:
            hidden = used.get("value_hidden")
            head = f"a value head with {setting_text(hidden)} hidden units" if hidden else "a linear value head"
            return literal(f"{used['activation']} and {head}")
    return ""


def settings_blocks(records: RecordSet) -> list[Block]:
    ours, tuned = _hyperparameters(records, "wait.serial"), _hyperparameters(records, "learning.tuned-n16")
    best = _hyperparameters(records, "learning.document-n4") or _hyperparameters(records, "learning.best-n4")
    ours = ours or _hyperparameters(records, "learning.d4-n1")
    rows = tuple(
        Row((key.replace("_", " "), _GIVEN.get(key, "chosen"), *(literal(setting_text(one.get(key, "–"))) for one in (ours, best, tuned))))
        for key in sorted(ours | best, key=lambda key: (key not in _GIVEN, key))
    )
    columns = ("setting", "document", "d4", "d4-faithful" if records.runs.get("learning.document-n4") else "best case", "tuned")
    title = "Hyperparameters; the column 'd4' has those of the timed runs, whose preset is now d4-faithful"
    return [Table("settings", title, columns, rows)] if rows else []


def calibration_blocks(records: RecordSet) -> list[Block]:
    rows = []
    for label, (regime, cell, key) in _CALIBRATED.items():
        if key in records.calibration and (speed := Timing(records, regime).speed(cell)):
            wanted = whole(records.calibration["target_steps_per_second"])
            rows.append(Row((label, milliseconds(records.calibration[key]), wanted, number(speed.value))))
    columns = ("program", "added ms a step", "steps/s, reported", "steps/s, measured")
    return [figures_table("calibration", "The emulated step cost, and the speed of one process", columns, rows)]
