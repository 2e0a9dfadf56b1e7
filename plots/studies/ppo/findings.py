"""The sentence that answers each of the PPO report's tables."""

from __future__ import annotations

from typing import Any

from experiments.criteria.definitions import Experiment
from experiments.criteria.documents import Documents
from plots.records import RecordSet
from plots.render.formats import inline, percent, whole
from plots.studies.ppo.learning import HELD, Learning
from plots.studies.ppo.side_by_side import Comparison
from plots.studies.ppo.timing import Timing
from plots.tables.document_table import answer_sentence
from plots.tables.estimate_cells import share_cells

STEPS = {"as_is": "steps at native cost", "busy": "emulated CPU-bound steps", "wait": "emulated steps"}


def speedup_answer(timing: Timing, workers: int, reported: float) -> str:
    gains = {"its design in PyTorch reaches": f"torch-ray-{workers}", "prl reaches": f"mpi-{workers}"}
    text = (
        f"The PPO report gives a speedup of {reported:.1f} with {workers} workers; here, with {STEPS[timing.regime]},"
    )
    return answer_sentence(text, {words: timing.speedup(cell) for words, cell in gains.items()})


def convergence_answer(experiment: Experiment, documents: Documents, learning: Learning, row: dict[str, Any]) -> str:
    reported, target = documents.row(experiment.id, *row["document"]), experiment.parameters["threshold_return"]
    text = f"With {reported['workers']} workers, the PPO report needs {whole(reported['steps_to_minus_200'])} steps"
    median = inline(*learning.steps_cells(row["cell"], target, HELD)[:2])
    here = f"the median seed of prl needs {median}" if learning.seeds(row["cell"]) else "that was not measured"
    return f"{text} to reach a return of {target:g}; here {here}."


def communication_answer(records: RecordSet, time: Comparison, share: Comparison) -> str:
    """`time` and `share` are those of weights and trajectories together."""
    text = (
        f"In the PPO report, communication takes {whole(time.document)} ms, or {percent(share.document, 3)} of a "
        f"round; here, with {share.workers} workers and {STEPS[share.regime]},"
    )
    shares = {"Ray takes": share.design, "prl's MPI takes": share.ours}
    return answer_sentence(text, shares, lambda part: inline(*share_cells(part)[:2]))
