"""The PPO document (D4): its four tables, its claims, and what its own figures imply."""

from __future__ import annotations

from collections.abc import Iterator

from prl.study.definitions import Experiment
from prl.study.documents import Documents
from prl.study.planning.study import Study
from prl.report.records import RecordSet
from plots.render.blocks import Answer, Block, Caveat, Figure, Row
from plots.ppo import audit, bits, learning_figures, programs, settings, side_by_side, timing_figures
from plots.ppo import communication_tables as communication
from plots.ppo import convergence_tables as convergence
from plots.ppo import speed_tables as speed
from plots.ppo.claims import judge_claims
from plots.ppo.report_tables import document_tables as document_tables
from plots.ppo.report_tables import fit_table
from plots.verdicts.evidence import Judged


def special_blocks(study: Study, documents: Documents, records: RecordSet) -> list[Block | None]:
    if not records.calibration:
        return [Caveat("Not run: there is no record yet.")]
    experiments = study.by_id
    answers = {table.heading: table.finding for table in document_tables(experiments, documents, records)}
    return [
        Answer((answers["Speedup"], answers["Convergence"], answers["Communication"])),
        programs.programs_table(experiments["D4.programs"], records, documents),
        side_by_side.bounds_table(experiments["D4.programs"], documents, records),
        programs.curves_table(experiments["D4.programs"], records),
        *speed.speed_tables(experiments["D4.speed"], documents, records),
        *speed.speed_tables(experiments["D4.scaling"], documents, records),
        *convergence.convergence_tables(experiments["D4.convergence"], documents, records),
        *communication.communication_tables(experiments["D4.communication"], documents, records),
        timing_figures.speedup_figure(documents, records),
        timing_figures.phase_figure(experiments["D4.speed"], records),
        timing_figures.communication_figure(experiments["D4.communication"], documents, records),
        learning_figures.curves_over_steps(experiments["D4.convergence"], records, documents),
        learning_figures.curves_over_seconds(experiments["D4.convergence"], records),
        bits.bits_table(records),
        fit_table(experiments, documents, records),
        *audit.audit_blocks(experiments["D4.audit"], documents, records),
        *settings.settings_blocks(records),
        *settings.calibration_blocks(records),
    ]


def table_figures(
    experiments: dict[str, Experiment], documents: Documents, records: RecordSet
) -> dict[str, Figure | None]:
    """The learning curves and the scaling, by the table that each of them follows on the quick page."""
    if not records.calibration:
        return {}
    return {
        "convergence": learning_figures.curves_over_steps(experiments["D4.convergence"], records, documents),
        "scaling": timing_figures.speedup_figure(documents, records),
    }


def document_figures(experiments: dict[str, Experiment], documents: Documents, records: RecordSet) -> Iterator[Row]:
    yield from speed.summary_rows(experiments["D4.speed"], documents, records)
    yield from convergence.summary_rows(experiments["D4.convergence"], documents, records)
    yield from speed.summary_rows(experiments["D4.scaling"], documents, records)
    yield from communication.summary_rows(experiments["D4.communication"], documents, records)
    yield from side_by_side.judged_figures(experiments["D4.programs"], documents, records)


def judge(study: Study, documents: Documents, records: RecordSet) -> list[Judged]:
    return judge_claims(study.by_id, documents, records)
