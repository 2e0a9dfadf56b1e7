"""The section of REINFORCE in the report: what the runs are, tables, figures, and what the tables say in words."""

from __future__ import annotations

from experiments.criteria.definitions import Experiment
from experiments.criteria.documents import Documents
from plots.records import RecordSet
from plots.render.blocks import Block, Bullets, Figure, Paragraph, Table
from plots.render.formats import number, seconds, whole
from plots.studies.reinforce.claims import bits_evidence
from plots.studies.reinforce.figures import curve_figure, pool_figure
from plots.studies.reinforce.program import program_table
from plots.studies.reinforce.runs import Reinforce
from plots.studies.reinforce.tables import break_evens, reinforce_tables
from plots.verdicts import Kind


def _has_records(records: RecordSet) -> bool:
    return bool(records.plan.get("reinforce")) and any(name.startswith("reinforce.") for name in records.runs)


def _calibration_text(records: RecordSet) -> str:
    found = Reinforce(records).calibration
    minutes = found["target_seconds"] / 60
    return (
        f"At native cost, the whole serial training of {found['epochs']} epochs and {whole(found['steps'])} steps takes "
        f"{seconds(found['seconds_without_cost'])}, where the document's takes {number(minutes, 2)} minutes. To match that, "
        f"the emulated rows add T = {number(1e6 * found['step_cost_seconds'], 4)} µs to each step. Only a few epochs pay "
        "this cost, and the total time is **composed** from them. One more epoch checks that projection, and the column "
        "`held-out` gives its error."
    )


def returns_text(experiment: Experiment, documents: Documents, records: RecordSet) -> str:
    reinforce = Reinforce(records)
    cell = experiment.parameters["curve"]
    as_printed = reinforce.estimates.of("reinforce.last_return", cell)
    capped = reinforce.estimates.of("reinforce.last_return", experiment.parameters["capped_curve"])
    if as_printed is None:
        return "The returns were not measured here."
    reported = " and ".join(whole(row["mean_return_after_200_epochs"]) for row in documents.rows(experiment.id))
    text = f"The survey reports returns of {reported} on CartPole-v1, where prl has {number(as_printed.value)} after {reinforce.epochs(cell)} epochs"
    return f"{text}, or {number(capped.value)} with episodes capped at 200 steps." if capped else f"{text}."


def _bits_text(records: RecordSet) -> str:
    found = bits_evidence(records)
    same = found.verdict.kind is Kind.CONFIRMED
    end = "end with the same parameters, bit for bit" if same else "**end with different parameters**"
    return f"Same environments, same learning: {found.n} timed trainings, serial and in processes, {end}."


def _break_even_texts(experiment: Experiment, records: RecordSet) -> list[str]:
    texts = []
    for found in break_evens(experiment, records):
        cost = found.cost_seconds.scaled(1e6)
        cell = f"as_is-{found.row['cell']}"
        if Reinforce(records).oversubscribed(cell):
            continue
        workers = Reinforce(records).definition(cell)["workers"]
        what = f"{workers} {found.row['label']}: projected to be faster than the serial code"
        if cost.value > 0:
            texts.append(f"{what} once a step waits for {number(cost.value, 2)} µs or more")
        elif cost.high > 0:
            texts.append(f"{what} once a step waits for {number(cost.high, 2)} µs or more; below that it is undecided")
        else:
            texts.append(f"{what} whatever a step costs")
    return texts


def reinforce_section(experiment: Experiment, documents: Documents, records: RecordSet) -> list[Block]:
    """Empty where no such run was made."""
    if not _has_records(records):
        return []
    returns, minutes, speedups, pays = reinforce_tables(experiment, documents, records)
    figures: list[Figure | None] = [curve_figure(documents, records), pool_figure(experiment, documents, records)]
    curves, pool = ([figure] if figure else [] for figure in figures)
    return [
        Paragraph(_calibration_text(records)),
        returns,
        Paragraph(returns_text(experiment, documents, records)),
        *curves,
        Paragraph(_bits_text(records)),
        minutes,
        speedups,
        pays,
        Bullets(tuple(_break_even_texts(experiment, records))),
        *pool,
        program_table(experiment, documents, records),
    ]


def reinforce_terminal_tables(experiment: Experiment, documents: Documents, records: RecordSet) -> list[Table]:
    return [] if not _has_records(records) else reinforce_tables(experiment, documents, records)[:3]
