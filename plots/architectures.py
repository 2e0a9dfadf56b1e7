"""The quantities and the picture that compare architectures by their time to a target."""

from __future__ import annotations

from collections.abc import Iterator

from prl.study import kinds
from prl.study.documents import Documents
from prl.study.quantities import QUANTITIES
from prl.study.planning.configuration import fill
from prl.study.planning.study import Study
from prl.study.planning.table import Values
from prl.report.estimates.estimates import Estimates
from prl.report.estimates.measured import Measured
from prl.report.figures.drawing import GREY, SLATE
from prl.report.figures.interval_figure import Dot, dots_figure
from prl.report.records import RecordSet
from plots.render.blocks import Answer, Block
from plots.render.formats import with_interval
from plots.verdicts.rules import Rules
from prl.records import Record

_SERIAL = "ppo-serial"
_CONTROL = "control: never synchronise"
_POINTER = "The study `many_workers` tells the architectures apart, by their returns with up to 16 workers."


@kinds.measures(kinds.BYTES)
def step_bytes_of_all_workers(record: Record) -> float:
    """The bytes that all workers send for each environment step.

    Synchronous learners each count what they send, and the record has worker 0's count. Peers all send as much as it
    does, whereas a server receives as much as it sends. Any other record already has the traffic of all workers.
    """
    configuration = record["configuration"]
    senders = {"all-reduce": configuration["workers"], "gossip": configuration["workers"], "server": 2}
    factor = senders.get(configuration["agreement"], 1) if configuration["schedule"] == "lock-step" else 1
    return float(factor * QUANTITIES["step_bytes"](record))


@kinds.measures(kinds.WHOLE_RUN_SPEED)
def steps_per_second_to_target(record: Record, target: float, in_a_row: int) -> float:
    """A ratio of this speed is the speedup to the target times the ratio of the steps."""
    steps = QUANTITIES["restricted_steps_to_target"](record, target, in_a_row)
    return steps / QUANTITIES["restricted_seconds_from_launch"](record, target, in_a_row)


def speedup_with_a_core_each(rules: Rules, row: Values) -> Measured | None:
    if rules.oversubscribed(row["cell"]):
        return None
    return rules.estimates.of("architectures.speedup", row["cell"], _SERIAL)


def _speedups(study: Study, estimates: Estimates, workers: int) -> dict[str, Measured]:
    """The measured rows of the first table by their labels, in the table's order."""
    speedups = {}
    for row in study.views[0].rows:
        assert isinstance(row, dict)
        cell = "ppo-" + fill(row["name"], {"workers": workers})
        if speedup := estimates.of("architectures.speedup", cell, _SERIAL):
            speedups[row["label"]] = speedup
    return speedups


def _sentences(speedups: dict[str, Measured], workers: int) -> Iterator[str]:
    control = speedups.get(_CONTROL)
    if control is None:
        return
    reached = {label: speedup for label, speedup in speedups.items() if not speedup.unreached}
    sooner = [
        f"{label}, with {with_interval(speedup)}" for label, speedup in reached.items() if speedup.low > control.high
    ]
    yield f"With {workers} workers that never synchronise, PPO's speedup to the target was {with_interval(control)}."
    if sooner:
        yield f"Only these architectures were measurably sooner than that control: {'; '.join(sooner)}."
    else:
        yield "No architecture was shown to be sooner than that control."


def special_blocks(study: Study, documents: Documents, records: RecordSet) -> list[Block]:
    cells = (cell for cell in records.runs if cell.startswith("architectures.ppo-all-reduce-"))
    workers = max((int(cell.rpartition("-")[2]) for cell in cells), default=2)
    speedups = _speedups(study, Estimates(records, "architectures."), workers)
    if not speedups:
        return []
    dots = []
    for label, speedup in speedups.items():
        note = " (more busy threads than cores)" if speedup.oversubscribed else ""
        dots.append(Dot(label + note, speedup, GREY if label == _CONTROL else SLATE))
    heading = f"PPO to 4,800 on HalfCheetah, with {workers} workers"
    quantity = "speedup over the serial run, in seconds to the target"
    caption = "The rows are not ranked. Where two 95 % intervals overlap, no difference was shown."
    figure = dots_figure("architectures", {(heading, ""): dots}, quantity, caption, f"Each architecture's {quantity}")
    return [Answer((*_sentences(speedups, workers), _POINTER)), figure]
