"""D4.scaling between two hosts: what the workers gain by the link that joins them."""

from __future__ import annotations

import math
from collections.abc import Iterator

from experiments.criteria.definitions import Experiment
from experiments.criteria.documents import Documents, load_documents
from experiments.planning.table import Values
from plots.estimates.estimates import Estimates
from plots.figures.interval_figure import interval_figure
from plots.records import RecordSet
from plots.render.blocks import Figure
from plots.render.formats import number
from plots.verdicts.rules import Rules
from prl.statistics import Estimate


def _reported(documents: Documents) -> dict[int, float]:
    return {int(row["workers"]): float(row["speedup"]) for row in documents.rows("D4.scaling")}


def scaling_rows(rules: Rules, parameters: Values, documents: Documents | None = None) -> Iterator[Values]:
    reported = _reported(documents or load_documents())
    for link in parameters["links"]:
        for workers in parameters["workers"]:
            yield link | {"workers": workers, "reported": number(reported[workers])}


def scaling_figure(experiment: Experiment, documents: Documents, records: RecordSet) -> Figure | None:
    speedups: list[tuple[str, Estimate]] = []
    for workers in experiment.parameters["workers"]:
        for link in [{"link": "here", "label": "one machine"}, *experiment.parameters["links"]]:
            if speedup := Estimates(records).of("hosts.speedup", f"hosts.scaling-{workers}-{link['link']}"):
                speedups.append((f"{workers} workers, {link['label']}", speedup))
    if not speedups:
        return None
    for workers in experiment.parameters["workers"]:
        speedups.append((f"{workers} workers, reported", Estimate(_reported(documents)[workers], math.nan, math.nan, 1)))
    return interval_figure("hosts-scaling", "speedup over the serial code, with emulated steps and links", speedups)[0]
