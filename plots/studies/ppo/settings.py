"""The hyperparameters of the runs, and the calibration of their step cost."""

from __future__ import annotations

from typing import Any

from plots.pages.settings import setting_text
from plots.records import RecordSet
from plots.render.blocks import Block, Bullets, Paragraph, Row, Table
from plots.render.formats import milliseconds, number, whole
from plots.render.text import literal
from plots.studies.ppo.timing import Timing, rate

# What the document gives (D4.speed's setting); everything else in a record's hyper-parameters was left open.
_GIVEN = {"learning_rate": "given", "gamma": "given", "gae_lambda": "given", "clip": "given", "hidden": "width given"}
_GIVEN |= {"trunk": "given: shared", "initial_log_std": "given: 0"}


# A serial row further than this from its calibration did not have the machine for itself.
_QUIET = 0.05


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
    if not rows:
        return [Paragraph("No record holds them yet.")]
    text = (
        "'given' is the document's own figure; 'chosen' is what it leaves open, the same for every mode. Preset `tuned` "
        "shows what PPO can do on Pendulum-v1; no figure of the document is held against it."
    )
    text += " Column `d4` has the settings of the timed runs, whatever their preset, and the next one those of the convergence table."
    return [Paragraph(text), Table("settings", "Hyper-parameters", ("setting", "document", "d4", "d4-faithful" if records.runs.get("learning.document-n4") else "best case", "tuned"), rows)]


def calibration_blocks(records: RecordSet) -> list[Block]:
    data = records.calibration
    cost, target = data["step_cost_seconds"], data["target_steps_per_second"]
    items = [
        f"a serial round of {data['steps_per_round']} steps without step cost takes "
        f"{milliseconds(data['round_seconds_without_cost'])} ms (median of {data['rounds']} rounds)",
        f"T = ({data['steps_per_round']} / {number(target)} s − that) / {data['steps_per_round']} = "
        f"{milliseconds(cost, 4)} ms makes the round {number(data['steps_per_round'] / target)} s, learner included",
    ]
    for regime in ("busy", "wait"):
        timing = Timing(records, regime)
        if timing.launches("serial"):
            measured = timing.typical("serial", rate)
            items.append(
                f"{regime}: the serial row then makes {number(measured, 4)} steps/s, {number(measured / target, 4)} of the "
                f"{number(target)} that it was calibrated for; it is not judged"
            )
            if abs(measured / target - 1) > _QUIET:
                items.append(f"{regime}: **the machine was not quiet**: speedups are compared with a serial row that is off")
    if "design_step_cost_seconds" in data and (timing := Timing(records, "wait")).launches("torch-single"):
        items.append(
            f"the document's own program has T = {milliseconds(data['design_step_cost_seconds'], 3)} ms, and its single "
            f"process then makes {number(timing.typical('torch-single', rate))} steps/s"
        )
    return [Bullets(tuple(items))]
