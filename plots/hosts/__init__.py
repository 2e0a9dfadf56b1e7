"""The report's section on two hosts: communication by bandwidth and delay, measured and modelled, and what workers gain."""

from __future__ import annotations

import math
import statistics
from collections.abc import Iterator

from prl.study.definitions import Experiment
from prl.study.documents import Documents, load_documents
from prl.study.planning.study import Study
from prl.study.planning.table import Values
from prl.report.estimates.estimates import Estimates
from prl.report.figures.interval_figure import interval_figure
from prl.report.records import RecordSet
from plots.render.blocks import Block, Figure, Row, Table
from plots.render.formats import number
from plots.hosts.link import crossing_of
from plots.verdicts import Verdict, judge_within
from plots.verdicts.rules import Rules
from prl.statistics import Estimate


def model_verdict(rules: Rules, row: Values) -> Verdict | None:
    ratio = rules.estimates.of("hosts.measured_over_model", row["cell"])
    return judge_within(ratio, 1.0, row["tolerance"]) if ratio else None


def _links_table(experiment: Experiment, records: RecordSet) -> Table:
    rows = []
    for link in experiment.parameters["rows"]:
        crossings = (crossing_of(records, form["name"], link["link"]) for form in experiment.parameters["forms"])
        runs = [run for crossing in crossings if crossing for run in crossing.rules.seeds(crossing.cell)]
        if not runs:
            continue
        rates = sorted(run["measured_link"]["bits_per_second"] / 1e6 for run in runs)
        delays = sorted(run["measured_link"]["one_way_seconds"] * 1e6 for run in runs)
        spread = [f"{number(statistics.median(values))} [{number(values[0])}, {number(values[-1])}]" for values in (rates, delays)]
        rows.append(Row((link["label"], *spread, str(len(runs)))))
    columns = ("link", "Mb/s of a long stream", "one way, us", "n")
    title = "The links as measured before each launch: median and range over launches"
    return Table("D4.links", title, columns, tuple(rows), frozenset((1, 2, 3)))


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


def special_blocks(study: Study, documents: Documents, records: RecordSet) -> list[Block | None]:
    experiment = study.experiment("D4.hosts")
    ratios = []
    for form in experiment.parameters["forms"]:
        for link in experiment.parameters["rows"]:
            crossing = crossing_of(records, form["name"], link["link"])
            if crossing and (ratio := crossing.rules.estimates.of("hosts.measured_over_model", crossing.cell)):
                ratios.append((f"{form['label']}, {link['label']}", ratio))
    return [
        *interval_figure("hosts-communication", "time on an emulated link over the model's time", ratios, mark=1),
        _links_table(experiment, records),
        scaling_figure(study.experiment("D4.hosts_scaling"), documents, records),
    ]
