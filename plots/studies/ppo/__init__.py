"""The PPO report (D4): its four tables, its claims, and what its own figures imply."""

from __future__ import annotations

from experiments.criteria.documents import Documents
from experiments.planning.study import Study
from plots.records import RecordSet
from plots.render.blocks import Block, Bullets, Caveat, Heading, Paragraph
from plots.studies import Stated
from plots.studies.ppo import bits, learning_figures, settings, timing_figures
from plots.studies.ppo.audit import audit_blocks
from plots.studies.ppo.claims import judge_claims
from plots.studies.ppo.communication_tables import communication_tables
from plots.studies.ppo.convergence_tables import convergence_tables
from plots.studies.ppo.programs import curves_table, programs_table
from plots.studies.ppo.side_by_side import bounds_table
from plots.studies.ppo.speed_tables import speed_tables
from plots.verdicts.evidence import Judged


def blocks(study: Study, documents: Documents, records: RecordSet, stated: Stated) -> list[Block]:
    if not records.calibration:
        return [Caveat("Not run: there is no record yet.")]
    speed, convergence, scaling, communication = (
        study.experiment(f"D4.{name}") for name in ("speed", "convergence", "scaling", "communication")
    )
    programs = study.experiment("D4.programs")
    found: list[Block | None] = [
        Heading(3, "The document's own programs"),
        stated(programs),
        programs_table(programs, records, documents),
        bounds_table(programs, documents, records),
        curves_table(programs, records),
        Heading(3, "Training speed"),
        stated(speed),
        *speed_tables(speed, documents, records),
        Paragraph(
            "`W` is the number of rollout workers. Rank 0 both collects and learns. With central inference, workers "
            "only step their environments, and rank 0 computes every action. With split gradients, every worker "
            "learns from its own environments."
        ),
        timing_figures.phase_figure(speed, records),
        Heading(3, "Convergence"),
        stated(convergence),
        *convergence_tables(convergence, documents, records),
        learning_figures.curves_over_steps(convergence, records, documents),
        learning_figures.curves_over_seconds(convergence, records),
        Heading(3, "Do all modes learn the same?"),
        Bullets(tuple(bits.sentence(agreement) for agreement in bits.agreements(records))),
        Heading(3, "Scaling"),
        stated(scaling),
        *speed_tables(scaling, documents, records),
        timing_figures.speedup_figure(documents, records),
        Heading(3, "Communication"),
        stated(communication),
        *communication_tables(communication, documents, records),
        timing_figures.communication_figure(communication, documents, records),
        *audit_blocks(study.experiment("D4.audit"), documents, records),
        Heading(3, "Settings that the PPO report leaves open"),
        *settings.settings_blocks(records),
        Heading(3, "Calibration of the step cost"),
        *settings.calibration_blocks(records),
    ]
    return [block for block in found if block is not None]


def judge(study: Study, documents: Documents, records: RecordSet) -> list[Judged]:
    return judge_claims(study.by_id, documents, records)
