"""What was found for each of the PPO report's tables, and why it differs from the report, in sentences."""

from __future__ import annotations

import math
from typing import Any

from experiments.criteria.definitions import Experiment
from experiments.criteria.documents import Documents
from plots.estimates.measured import faults_of
from plots.records import RecordSet
from plots.render.blocks import Block, Paragraph, Row, Table
from plots.render.formats import NOTHING, number, percent, whole, with_interval
from plots.studies.ppo.amdahl import fit_serial_share
from plots.studies.ppo.audit import implied_rounds
from plots.studies.ppo.convergence_tables import SMALL_SAMPLE, WITHIN_SEEDS, judge_row
from plots.studies.ppo.learning import HELD, Learning
from plots.studies.ppo.settings import network_of
from plots.studies.ppo.side_by_side import Comparison
from plots.studies.ppo.speed_tables import amdahl_limit
from plots.studies.ppo.timing import Timing
from prl.statistics import Estimate

_SINGLE = "torch-single"
_TRANSPORTS = {"mpi": "in shared memory", "link": "over 1 Gb/s"}
# The columns of the table of prl's communication, each with its comparison and its scale.
_COMMUNICATION = {
    "transfer, ms": ("ppo.transfer_seconds", 1e3),
    "transfer, % of a round": ("ppo.transfer_share", 100),
    "waiting, ms": ("ppo.waiting_seconds", 1e3),
    "waiting, % of a round": ("ppo.waiting_share", 100),
}


def sound(estimate: Estimate | None) -> Estimate | None:
    """No sentence rests on an estimate that fails a check."""
    return None if estimate is None or faults_of(estimate) else estimate


def networks_text(records: RecordSet) -> str:
    """Empty if the tables' runs have one network."""
    cells = {"prl's timings": "as_is.serial", "its learning curves": "learning.document-n4"}
    cells["the PyTorch runs"] = f"as_is.{_SINGLE}"
    networks = {runs: network for runs, cell in cells.items() if (network := network_of(records, cell))}
    if len(set(networks.values())) <= 1:
        return ""
    listed = "; ".join(f"{runs} have {network}" for runs, network in networks.items())
    return f"The networks in these records differ: {listed}."


def speedup_answer(timing: Timing, workers: int, reported: float) -> str:
    text = f"The PPO report gives a speedup of {reported:.1f} with {workers} workers"
    cells = {"the same design in PyTorch": f"torch-ray-{workers}", "prl": f"mpi-{workers}"}
    gains = {side: sound(timing.speedup(cell)) for side, cell in cells.items()}
    here = " and ".join(f"{side} reaches {number(gain.value)}" for side, gain in gains.items() if gain)
    if not here:
        return f"{text}. There is no valid measurement of it here."
    text += f"; here {here}." if timing.regime == "as_is" else f"; here, with emulated steps, {here}."
    learning = sound(timing.estimates.of("ppo.learning_share", _SINGLE))
    limit = amdahl_limit(timing, workers, _SINGLE)
    if learning and limit < reported:
        text += (
            f" Without the report's GPU, PyTorch spends {percent(learning.value)} of a serial round learning, "
            f"so Amdahl's law limits it to about {number(limit)}."
        )
    return text


def vector_loop_text(records: RecordSet) -> str:
    gain = sound(Timing(records, "as_is").speedup("torch-loop-4"))
    if gain is None:
        return ""
    return (
        "Parallel PPO has a process for each environment, as the report's text says. The `VecEnv` in its listing steps "
        f"all four in one process, and has a speedup of {with_interval(gain)} at native cost."
    )


def scaling_text(documents: Documents, figures: list[Comparison], shown_regime: str) -> str:
    """With the figures that were judged in another regime than the table shows."""
    rows = [row for row in documents.rows("D4.scaling") if row["workers"] > 1]
    implied = fit_serial_share([row["workers"] for row in rows], [row["speedup"] for row in rows])
    text = f"The reported speedups imply that at most {percent(implied, 1)} of a serial round went into learning."
    text += " Amdahl's bounds are estimated from the serial runs, so a speedup can lie a little above them."
    native = [
        f"{with_interval(figure.design)} with {figure.workers} workers"
        for figure in figures
        if figure.label == "distributed" and figure.regime != shown_regime and figure.design
    ]
    return f"{text} At native cost, PyTorch's speedup is {' and '.join(native)}." if native else text


def convergence_answer(experiment: Experiment, documents: Documents, learning: Learning, row: dict[str, Any]) -> str:
    cell, target = row["cell"], experiment.parameters["threshold_return"]
    if not learning.seeds(cell):
        return "Convergence was not measured here."
    reported = documents.row(experiment.id, *row["document"])
    of_steps, of_return = judge_row(experiment, documents, learning, row)
    held = learning.crossing(cell, target, HELD)
    median, fewest, most = (
        whole(steps) if math.isfinite(steps) else f"more than {whole(held.budget)}"
        for steps in (held.steps.value, *learning.steps_range(cell, target))
    )
    text = (
        f"With {reported['workers']} workers, the PPO report needs {whole(reported['steps_to_minus_200'])} steps to "
        f"reach a return of {target:g}, and names no seeds; prl's median is {median}"
    )
    if of_steps == WITHIN_SEEDS:
        text += f", and its seeds range from {fewest} to {most}."
    else:
        text += f", and its quickest seed needs {fewest}."
    if of_return == SMALL_SAMPLE and learning.optimum:
        text += (
            f" The reported return of {reported['final_mean_reward']:.1f} is possible for a few episodes, but no "
            f"policy averages more than {learning.optimum['mean_return']:.1f} in the long run."
        )
    return text


def convergence_text(learning: Learning, cell: str) -> str:
    if not learning.seeds(cell):
        return ""
    text = (
        f"A return counts as reached once {learning.records.method.in_a_row} evaluations in a row have it. "
        "The parallel and the distributed row show the same runs."
    )
    best = learning.estimates.of("ppo.best_round_return", cell)
    if best and math.isfinite(best.value):
        text += f" Their best training round has a return of {best.value:.1f} in the median seed."
    return text


def _native_ranks(records: RecordSet) -> int:
    """The most that have a core each, up to the 8 that the report's figures imply."""
    cores = (records.cell("as_is.mpi-8") or {}).get("cores_of_hosts") or records.usable_cores
    return max((ranks for ranks in (4, 8) if ranks <= cores), default=2)


def _transports(timing: Timing, ranks: int) -> dict[str, str]:
    hosts = timing.hosts(f"mpi-{ranks}")
    return _TRANSPORTS | {"mpi": f"across {hosts} hosts"} if hosts > 1 else _TRANSPORTS


def communication_answer(records: RecordSet, time: Comparison, share: Comparison) -> str:
    """`time` and `share` are those of weights and trajectories together."""
    text = (
        f"In the PPO report, communication takes {whole(time.document)} ms, or {percent(share.document, 3)} of a round"
    )
    if (spent := sound(time.design)) and share.design:
        steps = "" if time.regime == "as_is" else " with emulated steps"
        text += f"; here {time.workers} Ray actors{steps} take {number(spent.value, 2)} ms"
        text += f", or {percent(share.design.value)}"
    timing, ranks = Timing(records, "as_is"), _native_ranks(records)
    parts = []
    for mode, transport in _transports(timing, ranks).items():
        cell = f"{mode}-{ranks}"
        seconds, part, waiting, _ = (sound(timing.estimates.of(name, cell)) for name, _ in _COMMUNICATION.values())
        if seconds and part and waiting and not timing.oversubscribed(cell):
            parts.append(
                f"{number(1e3 * seconds.value, 2)} ms {transport} "
                f"({percent(part.value)}, with {number(1e3 * waiting.value, 2)} ms of waiting)"
            )
    if parts:
        return f"{text}. At native cost, {ranks} ranks of prl take {' and '.join(parts)}."
    if spent := sound(time.ours):
        transport = _transports(Timing(records, time.regime), time.workers)["mpi"]
        return f"{text}. {time.workers} ranks of prl take {number(spent.value, 2)} ms {transport}."
    return f"{text}." if time.design else f"{text}. It was not measured here."


def _transports_table(records: RecordSet, reported: Comparison) -> Table:
    rows = []
    for regime, ranks in dict.fromkeys([("as_is", _native_ranks(records)), (reported.regime, reported.workers)]):
        timing = Timing(records, regime)
        for mode, transport in _transports(timing, ranks).items():
            cell = f"{mode}-{ranks}"
            steps = "native cost" if regime == "as_is" else "emulated"
            if timing.launches(cell) and timing.oversubscribed(cell):
                steps += ", oversubscribed"
            figures = []
            for comparison, scale in _COMMUNICATION.values():
                estimate = timing.estimates.of(comparison, cell)
                figures.append(with_interval(estimate.scaled(scale), 2) if estimate else NOTHING)
            if not timing.launches(cell):
                figures[0] = "not run"
            rows.append(Row((steps, transport, str(ranks), *figures), measured=bool(timing.launches(cell))))
    columns = ("steps", "transport", "MPI ranks", *_COMMUNICATION)
    title = "Communication and waiting in a round of prl"
    return Table("transports", title, columns, tuple(rows), frozenset(range(2, 7)), frozenset(range(3, 7)))


def communication_notes(documents: Documents, records: RecordSet, total: Comparison) -> tuple[Block, ...]:
    implied = implied_rounds(documents)[0].round_seconds
    text = f"The report's figures imply {total.workers} workers and a round of {number(implied, 2)} s."
    if ray_round := sound(Timing(records, total.regime).estimates.of("ppo.round_seconds", total.cell)):
        text += f" Ray's round lasts {number(ray_round.value, 2)} s here."
        text += " Its weights count until every actor has loaded them."
    text += " prl's times are those of rank 0. Over the link, transfer and waiting overlap."
    return Paragraph(text), _transports_table(records, total)
