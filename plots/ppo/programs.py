"""Our reconstruction of the PPO document's programs: speed by phase, and their learning beside preset d4's."""

from __future__ import annotations

from prl.study.definitions import Experiment
from prl.study.documents import Documents, load_documents
from prl.report.records import RecordSet
from plots.render.blocks import Row, Table
from plots.render.formats import NOTHING, inline, with_interval
from plots.ppo.learning import HELD, Learning
from plots.ppo.side_by_side import speedups
from plots.ppo.speed_tables import amdahl_remark
from plots.ppo.subjects import Subject, subject_table
from plots.ppo.timing import Timing
from plots.verdicts import NO_FIGURE, OVERSUBSCRIBED, not_judged

_MODES = {"torch-single": "single process", "torch-parallel": "vector processes", "torch-ray": "Ray actors"}
_MODES |= {"torch-ray-vector": "RayVecEnv", "torch-ray-put": "Ray actors, `ray.put`", "torch-loop": "in-process VecEnv"}
_MODES |= {"torch-ray-lists": "Ray actors, lists of small arrays"}


def mode_name(cell: str) -> str:
    """The parallel mode's name for a configuration such as 'mpi-4'."""
    mode = cell.rstrip("0123456789").removesuffix("-")
    return {**_MODES, "mpi": "MPI ranks"}.get(mode, mode)


def programs_table(experiment: Experiment, records: RecordSet, documents: Documents | None = None) -> Table:
    reported = speedups(experiment, documents or load_documents(), records)
    verdicts = {f"{figure.regime}.{figure.cell}": figure.verdict for figure in reported}
    single, subjects = experiment.parameters["single"], []
    cells = {name: cell for name, cell in records.plan["cells"].items() if ".torch-" in name}
    sizes = {name: (cell["workers"], cell.get("environments", 1)) for name, cell in cells.items()}
    for name in sorted(cells, key=lambda name: (name.startswith("wait"), "ray" in name, sizes[name])):
        regime, _, cell = name.partition(".")
        timing, label = Timing(records, regime), mode_name(cell)
        if environments := cells[name].get("environments"):
            label += f", {environments} environments"
        if timing.workers(cell) == 1:
            verdict = NO_FIGURE
        elif timing.oversubscribed(cell):
            verdict = OVERSUBSCRIBED
        else:
            verdict = not_judged(amdahl_remark(timing, cell, single))
        subjects.append(Subject(label, name, f"{regime}.{single}", verdicts.get(name, verdict)))
    return subject_table(experiment.id, "Our reconstruction in PyTorch, and the phases of a round", records, subjects)


def curves_table(experiment: Experiment, records: RecordSet) -> Table | None:
    """The table of both programs' learning, or None in profiles that do not run them."""
    learning, cells = Learning(records), experiment.parameters["curves"]
    if not all(learning.seeds(cell) for cell in cells.values()):
        return None
    target, rows = experiment.parameters["threshold_return"], []
    for label, cell in cells.items():
        returns = (learning.estimates.of("ppo.mean_over_run", cell), learning.final_return(cell))
        steps = inline(*learning.steps_cells(cell, target, HELD)[:2])
        rows.append(Row((label, *map(with_interval, returns), steps, learning.held_cell(cell, target))))
    difference = learning.estimates.of("ppo.curves_difference", *cells.values())
    rows.append(Row(("difference", with_interval(difference), *[NOTHING] * 3)))
    columns = ("program", "mean return over the run", "final return", "steps until held", "held")
    title = "Learning curves of preset d4 with 4 environments in both programs, with 95 % intervals"
    return Table("D4.curves", title, columns, tuple(rows), frozenset(range(1, 5)), frozenset(range(1, 4)))
