"""The sentences that answer or follow the PPO document's tables."""

from experiments.criteria.documents import Documents
from plots.records import RecordSet
from plots.render.blocks import Block, Paragraph
from plots.render.formats import percent, with_interval
from plots.studies.ppo.amdahl import fit_serial_share
from plots.studies.ppo.communication_tables import transports_table
from plots.studies.ppo.learning import Learning
from plots.studies.ppo.report_tables import communication_answer as communication_answer
from plots.studies.ppo.report_tables import convergence_answer as convergence_answer
from plots.studies.ppo.report_tables import speedup_answer as speedup_answer
from plots.studies.ppo.settings import network_of
from plots.studies.ppo.side_by_side import Comparison
from plots.studies.ppo.timing import Timing
from plots.tables.document_table import sound as sound


def networks_text(records: RecordSet) -> str:
    """A sentence that lists the networks of the tables' runs, or '' if they all have the same one."""
    cells = ("as_is.serial", "learning.document-n4", "as_is.torch-single")
    networks = sorted({network_of(records, cell) for cell in cells} - {""})
    return f"The networks in these records differ: {'; '.join(networks)}." if len(networks) > 1 else ""


def vector_loop_text(records: RecordSet) -> str:
    gain = sound(Timing(records, "as_is").speedup("torch-loop-4"))
    return f"An in-process `VecEnv` of four has a speedup of {with_interval(gain)} at native cost." if gain else ""


def scaling_text(documents: Documents, figures: list[Comparison], shown_regime: str) -> str:
    rows = documents.rows("D4.scaling")
    implied = fit_serial_share([row["workers"] for row in rows], [row["speedup"] for row in rows])
    return f"The reported speedups imply that at most {percent(implied, 1)} of a serial round went into learning."


def convergence_text(learning: Learning, cell: str) -> str:
    text = f"A return counts as reached once {learning.records.method.in_a_row} evaluations in a row have it."
    return text if learning.seeds(cell) else ""


def communication_notes(documents: Documents, records: RecordSet, total: Comparison) -> tuple[Block, ...]:
    return Paragraph("prl's times are those of rank 0."), transports_table(records)
