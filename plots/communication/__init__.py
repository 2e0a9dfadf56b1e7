"""Less communication: what codecs, rarer synchronisation and asynchronous actors send, and what that takes."""

from __future__ import annotations

from collections.abc import Iterator

import numpy as np

from prl.study.definitions import Experiment
from prl.study.documents import Documents
from prl.study.kinds import BYTES, SECONDS, TIME_SHARE, measures
from prl.study.planning.study import Study
from prl.study.planning.table import Values
from prl.report.figures.curve_panels import curve_panels
from prl.report.figures.interval_figure import labelled_estimates
from prl.report.records import Record, RecordSet
from plots.render.blocks import Block, Figure
from plots.render.formats import size
from plots.communication.claims import judge_claim
from plots.communication.crossover import Costs as Costs, bandwidth_figure, crossover_table
from plots.communication.crossover import update_seconds as update_seconds
from plots.ppo.quantities import waiting_seconds
from plots.ppo.timing import ALL_PURPOSES, per_round, share
from plots.verdicts.controls import control_table
from plots.verdicts.evidence import Judged
from plots.verdicts.rules import Rules, steps_taken
from prl.statistics import Estimate

_CONTROL = "one worker alone that has half of the environments and half of each minibatch"


@measures(SECONDS)
def moving_seconds(record: Record) -> float:
    """Of a round, from and to worker 0: transfer, encoding and decoding, waiting for others not."""
    return sum(per_round(record, purpose, "transfer_seconds") for purpose in ALL_PURPOSES)


@measures(TIME_SHARE)
def moving_share(record: Record) -> float:
    return share(record, ALL_PURPOSES)


@measures(SECONDS)
def overhead_seconds(record: Record) -> float:
    """Of a round: moving and waiting. Worker 0 does nothing else in them, unless actors run freely beside it."""
    return moving_seconds(record) + waiting_seconds(record)


@measures(BYTES)
def moved_bytes(record: Record) -> float:
    """A round, by worker 0."""
    return sum(per_round(record, purpose, "bytes") for purpose in ALL_PURPOSES)


def bytes_to_target(rules: Rules, row: Values) -> str | None:
    """The median over seeds of what worker 0 has sent when the target is held."""
    sent = []
    for run in rules.seeds(row["cell"]):
        rounds = run["counts"]["rounds"] * rules.steps_to(run, row["threshold_return"]) / steps_taken(run)
        sent.append(rounds * moved_bytes(run))
    return size(float(np.median(sent))) if np.isfinite(np.median(sent)) else None


def learning_rows(rules: Rules, parameters: Values) -> list[Values]:
    rows = [row for row in parameters["rows"] if not row["cell"].startswith("every-")]
    return [row | {"cell": f"learning-{row.get('learned', row['cell'])}"} for row in rows]


def meetings_figure(experiment: Experiment, rules: Rules) -> Figure | None:
    labels = {row["cell"]: row["label"] for row in experiment.parameters["rows"]}
    target = experiment.parameters["threshold_return"]
    return curve_panels("communication-meetings", "PPO on CartPole-v1, 2 workers", rules, labels, "steps", target)


def special_blocks(study: Study, documents: Documents, records: RecordSet) -> Iterator[Block | None]:
    rules = Rules(records, study.name)
    less, meetings = study.experiment("communication.less"), study.experiment("communication.meetings")
    codecs = [*learning_rows(rules, less.parameters), {"cell": "learning-power-sgd-1", "label": "PowerSGD of rank 1"}]
    yield control_table(rules, "communication.codec_gain", codecs, _CONTROL)
    yield control_table(rules, "communication.synchronisation_gain", meetings.parameters["rows"], _CONTROL)
    yield from (meetings_figure(meetings, rules), crossover_table(less, records), bandwidth_figure(less, records))


def derived_estimates(study: Study, records: RecordSet) -> list[Estimate]:
    table = crossover_table(study.experiment("communication.less"), records)
    return [estimate for _, estimate in labelled_estimates(table)]


def judge(study: Study, documents: Documents, records: RecordSet) -> list[Judged]:
    return [
        judge_claim(study.experiment("D4.c5"), documents, records, "communication.moving_share_ratio"),
        judge_claim(study.experiment("D3.c7"), documents, records, "communication.moving_seconds_ratio"),
    ]
