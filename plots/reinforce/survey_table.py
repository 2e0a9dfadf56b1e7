"""The techniques survey's table in its own rows and columns, for the first page."""

from __future__ import annotations

from dataclasses import replace

from prl.study.definitions import Experiment
from prl.study.documents import Documents
from prl.report.records import RecordSet
from plots.render.formats import NOTHING, inline_cell, number, whole
from plots.reinforce.runs import Reinforce
from plots.reinforce.tables import return_rows, trainings
from plots.tables.document_table import Answered, Cells, answer_sentence, document_table, verdict_cells
from plots.verdicts import Kind
from plots.verdicts.rules import initial_weights_note

_TITLE = (
    "REINFORCE on CartPole-v1, mean return of the last epoch; both rows of prl show the same serial runs, which its "
    "processes repeat bit for bit"
)
_CAPPED = "the return of prl is higher than reported, but within 10 % of it if episodes end after 200 steps"


def returns_sentence(experiment: Experiment, documents: Documents, records: RecordSet) -> str:
    reinforce = Reinforce(records)
    reported = " and ".join(whole(row["mean_return_after_200_epochs"]) for row in documents.rows(experiment.id))
    curves = {"CartPole-v1 gives": "curve", "episodes of at most 200 steps give": "capped_curve"}
    returns = {
        words: reinforce.estimates.of("reinforce.last_return", experiment.parameters[key])
        for words, key in curves.items()
    }
    return answer_sentence(
        f"The survey reports returns of {reported}; in prl, after {reinforce.planned_epochs} epochs,", returns
    )


def document_tables(experiments: dict[str, Experiment], documents: Documents, records: RecordSet) -> list[Answered]:
    experiment, reinforce = experiments["D0.reinforce"], Reinforce(records)
    theirs, returns = documents.rows(experiment.id), return_rows(experiment, documents, records)
    serial, pool = (row["cell"] for row in experiment.parameters["rows"] if "document" in row)
    regimes = [trainings(experiment, records, regime) for regime in experiment.parameters["decides"]]
    timed = next((regime for regime in regimes if regime.speedup(pool, serial)), regimes[-1])
    rows, figures = [], {}
    for row, returned, cell in zip(theirs, returns, (serial, pool), strict=True):
        cells: Cells = {
            "configuration": row["configuration"],
            "return, reported": whole(row["mean_return_after_200_epochs"]),
            "return, prl": inline_cell(returned.value),
            "minutes, reported": whole(row["minutes"]),
            "minutes, prl": inline_cell(
                reinforce.estimates.of("reinforce.training_seconds", timed.cell(cell)), 3, 1 / 60
            ),
            "speedup, reported": number(row["speedup"]),
            "speedup, prl": inline_cell(timed.speedup(pool, serial)) if cell == pool else NOTHING,
        }
        is_capped = returned.verdict.kind is Kind.EXCEEDED and returned.verdict.reason
        rows.append(cells | verdict_cells(returned.verdict, _CAPPED if is_capped else ""))
        figures["REINFORCE return", row["configuration"]] = returned.verdict
    curves = reinforce.seeds(experiment.parameters["curve"])
    gains = {"its repaired listing reaches": reinforce.estimates.of("reinforce.speedup", "program-wait-pool-4")}
    text = f"The techniques survey gives a speedup of {number(theirs[-1]['speedup'])} with 4 processes"
    answer = answer_sentence(f"{text}; here, with emulated steps,", gains)
    answered = Answered("REINFORCE", answer, document_table("reinforce", _TITLE, rows), figures)
    # The minutes are calibrated to the reported ones, and the speedup comes from steps that sleep.
    return [replace(answered, omits=("minutes,", "speedup,"), limit=initial_weights_note(curves))]
