"""Tabular Q-learning, where Q* is known exactly."""

from __future__ import annotations

from prl.study.documents import Documents
from prl.study.planning.study import Study
from prl.report.estimates.measured import Measured
from prl.report.figures.interval_figure import interval_figure
from prl.report.records import RecordSet
from plots.render.blocks import Figure
from plots.tabular.claims import judge_tabular_claims, speedups_by_placement
from plots.tabular.runs import Tabular
from plots.verdicts.evidence import Judged

_LABELS = {"D0.c3": "each thread owns half of the table", "D1.c1": "both share one lock-free table"}


def special_blocks(study: Study, documents: Documents, records: RecordSet) -> list[Figure]:
    tabular = Tabular(records)
    speedups: list[tuple[str, Measured]] = []
    for claim, label in _LABELS.items():
        experiment = study.experiment(claim)
        if speedup := tabular.estimates.of("tabular.speedup", experiment.parameters["decides"]):
            ratios = {"all pairs": speedup} | speedups_by_placement(experiment, tabular)
            speedups += [(f"{label} ({pairs})", ratio) for pairs, ratio in ratios.items()]
    quantity = "speedup of two threads over the serial code in updates/s"
    return interval_figure("tabular-speedup", quantity, speedups, mark=1)


def judge(study: Study, documents: Documents, records: RecordSet) -> list[Judged]:
    return judge_tabular_claims(study.by_id, documents, records)
