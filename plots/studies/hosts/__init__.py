"""The report's section on two hosts: communication by bandwidth and delay, measured and modelled."""

from __future__ import annotations

import statistics
from typing import Any

from experiments.criteria.definitions import Experiment
from experiments.criteria.documents import Documents
from experiments.planning.study import Study
from plots.verdicts.evidence import Judged
from plots.studies.hosts.link import (
    Crossing,
    crossing,
    crossing_of,
    model_seconds,
    share_of_round,
)
from plots.records import Record, RecordSet
from plots.render.blocks import Block, Figure, Heading, Paragraph, Row, Table
from plots.render.formats import NOTHING, interval, milliseconds, number, percent, whole
from plots.figures.interval_figure import interval_figure
from plots.studies import Stated
from plots.studies.hosts.codecs import codecs_table
from plots.studies.hosts.scaling import scaling_figure, scaling_table
from plots.verdicts import judge_within

_FIGURES = 9


def _crossings(experiment: Experiment, records: RecordSet) -> list[tuple[dict[str, Any], dict[str, Any], Crossing]]:
    found = []
    for form in experiment.parameters["forms"]:
        for link in experiment.parameters["rows"]:
            if (own := crossing_of(records, form["name"], link["link"])) is not None:
                found.append((form, link, own))
    return found


def _row(experiment: Experiment, form: dict[str, Any], link: dict[str, Any], own: Crossing) -> Row:
    if own.why is not None:
        return Row((form["label"], link["label"], *[NOTHING] * _FIGURES, own.why), measured=False)
    seconds = own.rules.estimates.of("hosts.communication_seconds", own.cell)
    ratio = own.rules.estimates.of("hosts.measured_over_model", own.cell)
    figures = (
        whole(own.of(lambda record: crossing(record, "bytes")).value),
        number(own.of(lambda record: crossing(record, "messages")).value, 2),
        milliseconds(seconds.value),
        interval(seconds.scaled(1e3)),
        milliseconds(own.of(model_seconds).value),
        f"{number(ratio.value)} {interval(ratio)}",
        percent(own.of(share_of_round).value),
        number(own.speed.value),
        str(ratio.n),
    )
    return Row((form["label"], link["label"], *figures, judge_within(ratio, 1.0, experiment.parameters["tolerance"])))


def _table(experiment: Experiment, records: RecordSet) -> Table:
    columns = ("bytes", "messages", "measured ms", "95 % interval", "model ms", "measured / model", "of the round")
    return Table(
        experiment.id,
        "Communication between two hosts, per round for a central learner and per update for split gradients",
        ("form", "link", *columns, "steps/s", "n", "model"),
        tuple(_row(experiment, *found) for found in _crossings(experiment, records)),
        frozenset(range(2, 2 + _FIGURES)),
    )


def _of_link(part: str, key: str) -> Any:
    return lambda record: float(record[part][key])


def _links_table(experiment: Experiment, records: RecordSet) -> Table:
    rows = []
    for link in experiment.parameters["rows"]:
        runs: list[Record] = []
        for form in experiment.parameters["forms"]:
            own = crossing_of(records, form["name"], link["link"])
            if own is not None and own.why is None:
                runs += own.rules.seeds(own.cell)
        if not runs:
            continue
        rates = sorted(run["measured_link"]["bits_per_second"] / 1e6 for run in runs)
        delays = sorted(run["measured_link"]["one_way_seconds"] * 1e6 for run in runs)
        spread = [f"{number(statistics.median(values))} [{number(values[0])}, {number(values[-1])}]" for values in (rates, delays)]
        rows.append(Row((link["label"], *spread, str(len(runs)))))
    columns = ("link", "Mb/s of a long stream", "one way, us", "n")
    title = "The links as measured before each launch: median and range over launches"
    return Table("D4.links", title, columns, tuple(rows), frozenset((1, 2, 3)))


def _figure(experiment: Experiment, records: RecordSet) -> Figure | None:
    found = [entry for entry in _crossings(experiment, records) if entry[2].why is None]
    if not found:
        return None
    ratios = []
    for form, link, own in found:
        ratios.append((f"{form['label']}, {link['label']}", own.rules.estimates.of("hosts.measured_over_model", own.cell)))
    return interval_figure("hosts-communication", "measured communication time over the model's", ratios, mark=1)[0]


def blocks(study: Study, documents: Documents, records: RecordSet, stated: Stated) -> list[Block]:
    experiment = study.experiment("D4.hosts")
    scaling, codecs = study.experiment("D4.hosts_scaling"), study.experiment("D4.hosts_codecs")
    figure, scaled = _figure(experiment, records), scaling_figure(scaling, documents, records)
    return [
        Paragraph("A row with blocking steps and fewer than 2,048 steps in a round overstates communication's share."),
        stated(experiment),
        _table(experiment, records),
        _links_table(experiment, records),
        *([figure] if figure is not None else []),
        Heading(3, "Speedup with workers on two hosts"),
        stated(scaling),
        scaling_table(scaling, documents, records),
        *([scaled] if scaled is not None else []),
        Heading(3, "Compressed gradients over a link"),
        stated(codecs),
        codecs_table(codecs, records),
    ]


def judge(_study: Study, _documents: Documents, _records: RecordSet) -> list[Judged]:
    return []
