"""The PPO document's four tables in their own rows and columns, each with the sentence that answers it."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from prl.study.definitions import Experiment
from prl.study.documents import Documents
from prl.study.planning.quick import SEEDS_STUDY
from prl.report.estimates.estimates import Estimates
from prl.report.records import RecordSet
from prl.report.records.stored import stored_records
from plots.render.blocks import FilesOnly, Paragraph, Table
from plots.render.formats import NOTHING, inline, inline_cell, milliseconds, number, percent, share_cells, tenths, whole
from plots.ppo import amdahl, sentences
from plots.ppo.audit import fitted_share
from plots.ppo.communication_tables import transfer, transports_table
from plots.ppo.convergence_tables import judge_row, measured_rows
from plots.ppo.deliveries import as_deliveries, clock_sentence, has_deliveries
from plots.ppo.learning import HELD, Learning
from plots.ppo.side_by_side import Comparison, has_design, speedups, transfers
from plots.ppo.timing import Timing, shown_regime
from plots.tables.document_table import Answered, Cells, answer_sentence, document_table, sound, verdict_cells
from plots.tables.host_column import with_hosts
from plots.verdicts import Kind, Verdict, not_judged
from prl.statistics import Estimate

Experiments = dict[str, Experiment]
_STEPS = {"as_is": "steps at native cost", "busy": "emulated CPU-bound steps", "wait": "emulated steps"}
_WITH_PUT = "ms, Ray with `ray.put`"
_DEFAULT_WEIGHTS = ("learning.uniform-n1", "learning.uniform-n4")
_HOSTS = "hosts, prl"
_SPEED_TABLES = {
    "speed": ("Speedup", "speedup", "Training speed of PPO on Pendulum-v1"),
    "scaling": ("Scaling", "scaling", "Scaling of distributed PPO"),
}
_PROGRAMS = Paragraph(
    "'PyTorch' is our reconstruction of the PPO document's program. Its distributed PPO has Ray actors, and its "
    "parallel PPO has Gymnasium's `AsyncVectorEnv`, whose workers only step the environments."
)
_SHARES = {
    Kind.EXCEEDED: "Ray's share of a round is lower than reported",
    Kind.NOT_REACHED: "Ray's share of a round is higher than reported",
}


def _steps_text(records: RecordSet, regime: str) -> str:
    costs = {"PyTorch": "design_step_cost_seconds", "prl": "step_cost_seconds"}
    used = [
        side for side, key in costs.items() if key in records.calibration and (side == "prl" or has_design(records))
    ]
    sleeps = " and ".join(f"{milliseconds(records.calibration[costs[side]])} ms in {side}" for side in used)
    return f"emulated steps that sleep for {sleeps}" if regime == "wait" and sleeps else _STEPS[regime]


def _speed_verdict(figure: Comparison | None, timing: Timing) -> Cells:
    """Returns a speedup's verdict cells. It may have been judged at native cost, though its table is emulated."""
    if figure is None:
        return verdict_cells(not_judged("this is the baseline"))
    if figure.design and figure.verdict.kind is Kind.NOT_COMPARABLE and timing.regime == "wait":
        return verdict_cells(figure.verdict, "with emulated steps, a speedup cannot confirm or refute the reported one")
    if figure.design and figure.regime != timing.regime:
        return verdict_cells(figure.verdict, f"without emulation, PyTorch gains {number(figure.design.value)}")
    return verdict_cells(figure.verdict)


def speedup_answer(timing: Timing, workers: int, reported: float) -> str:
    """Compares the reported speedup with PyTorch's. prl is left out, because its emulated steps sleep longer."""
    text = f"The PPO document gives a speedup of {reported:.1f} with {workers} workers"
    if gain := sound(timing.speedup(f"torch-ray-{workers}")):
        return f"{text}; here, with {_STEPS[timing.regime]}, our reconstruction reaches {inline_cell(gain)}."
    return f"{text}; our reconstruction has no valid measurement here."


def convergence_answer(experiment: Experiment, documents: Documents, learning: Learning, row: dict[str, Any]) -> str:
    reported, target = documents.row(experiment.id, *row["document"]), experiment.parameters["threshold_return"]
    text = f"With {reported['workers']} workers, the PPO document needs {whole(reported['steps_to_minus_200'])} steps"
    median = inline(*learning.steps_cells(row["cell"], target, HELD)[:2])
    held = f"the median seed of prl needs {median} to hold it"
    here = held if learning.seeds(row["cell"]) else "that was not measured"
    return f"{text} to reach a return of {target:g}; here {here}."


def communication_answer(records: RecordSet, time: Comparison, share: Comparison) -> str:
    """`time` and `share` are those of weights and trajectories together."""
    text = (
        f"In the PPO document, communication takes {whole(time.document)} ms, or {percent(share.document, 3)} of a "
        f"round; here, with {share.workers} workers and {_STEPS[share.regime]},"
    )
    shares = {"Ray takes": share.design, "prl's MPI takes": share.ours}
    return answer_sentence(text, shares, lambda part: inline(*share_cells(part)[:2]))


def _row_with_real_steps(documents: Documents, records: RecordSet) -> tuple[str, ...]:
    reported = next(row["speedup"] for row in documents.rows("D4.scaling") if row["workers"] == 2)
    measured = [inline_cell(Timing(records, "as_is").speedup(cell)) for cell in ("torch-ray-2", "mpi-2")]
    return ("distributed PPO, real steps", "2", tenths(reported), *measured)


def speeds(experiments: Experiments, documents: Documents, records: RecordSet, name: str) -> Answered:
    """The speed table or the scaling table. All rows of a table have the same kind of steps, so that they compare."""
    parameters, theirs = experiments["D4.programs"].parameters, documents.rows(f"D4.{name}")
    timing = Timing(records, shown_regime(records, theirs[-1]["workers"]))
    judged = {(one.label, one.workers): one for one in speedups(experiments["D4.programs"], documents, records)}
    our_cells = {parameters["single"]: "serial"} | {row["design"]: row["ours"] for row in parameters["speedups"]}
    rows, hosts, figures = [], [], {}
    for row in theirs:
        configuration = row.get("configuration", NOTHING).partition(" (")[0]
        figure = judged.get(("parallel" if configuration.startswith("parallel") else "distributed", row["workers"]))
        design = figure.cell if figure else parameters["single"]
        if figure:
            figures["speedup" if figure.regime == "as_is" else "emulated speedup", design] = figure.verdict
        sides = {"PyTorch": design, "prl": our_cells[design]}
        cells: Cells = {"configuration": configuration, "workers": whole(row["workers"])}
        cells["steps/s, reported"] = whole(row["fps"])
        for side, cell in sides.items():
            cells[f"steps/s, {side}"] = whole(speed.value) if (speed := timing.speed(cell)) else NOTHING
        cells["speedup, reported"] = tenths(row["speedup"])
        cells |= {f"speedup, {side}": inline_cell(timing.speedup(cell)) for side, cell in sides.items()}
        rows.append(cells | _speed_verdict(figure, timing))
        hosts.append(timing.hosts(sides["prl"]))
    heading, identity, title = _SPEED_TABLES[name]
    texts = 1 if name == "speed" else 0
    title += f", with {_steps_text(records, timing.regime)}"
    if name == "speed":
        title += "; prl's workers run the policy in both parallel and distributed PPO"
    table = document_table(identity, title, rows, texts)
    answer = speedup_answer(timing, theirs[-1]["workers"], theirs[-1]["speedup"])
    answered = Answered(heading, answer, with_hosts(table, hosts, texts + 1, _HOSTS), figures, regime=timing.regime)
    audit = experiments["D4.audit"]
    share = fitted_share(audit, documents)
    answered = replace(answered, fitted=tuple(tenths(amdahl.speedup(row["workers"], share)) for row in theirs))
    finding = sentences.speedup_finding(audit, documents, timing, theirs[-1]["workers"])
    if name == "scaling":
        limit = sentences.scaling_limit(timing, theirs[-1]["workers"])
        return replace(answered, finding=finding, limit=limit, drawing="speedup", omits=("steps/s",))
    limit = f"{sentences.real_steps_sentence(timing)} {sentences.speedup_limit(timing, theirs[-1]['workers'])}".strip()
    notes = (_PROGRAMS,) if "speedup, PyTorch" in table.columns else ()
    real_steps = _row_with_real_steps(documents, records)
    return replace(answered, finding=finding, limit=limit, notes=notes, with_real_steps=real_steps)


def fit_table(experiments: Experiments, documents: Documents, records: RecordSet) -> Table:
    """The reported speedups beside Amdahl's law, which is fitted to them."""
    scaling = speeds(experiments, documents, records, "scaling")
    table = scaling.with_fit(scaling.table.without("steps/s", "verdict", "reason"))
    title = sentences.scaling_finding(experiments["D4.audit"], documents).removesuffix(".")
    return replace(table.without("speedup, PyTorch", "speedup, prl"), id="D4.fit", title=title, data=None)


def _saving_finding(records: RecordSet, saving: Estimate | None, reported: float) -> str:
    """The study of many seeds answers best. Steps do not depend on the machine, so its stored run serves any report."""
    for source in filter(None, (records, stored_records(SEEDS_STUDY))):
        if many_seeds := sound(Estimates(source, f"{SEEDS_STUDY}.").of(f"{SEEDS_STUDY}.saving", "steps-n1")):
            return sentences.convergence_finding(many_seeds, reported, is_stored=source is not records)
    return sentences.convergence_finding(saving, reported)


def convergence(experiments: Experiments, documents: Documents, records: RecordSet) -> Answered:
    experiment, learning = experiments["D4.convergence"], Learning(records)
    target, stated = experiment.parameters["threshold_return"], measured_rows(experiment, records)
    rows = []
    figures: dict[tuple[str, str], Verdict] = {}
    for theirs, row in zip(documents.rows(experiment.id), stated, strict=False):
        cell = row["cell"]
        verdicts = of_steps, of_return = judge_row(experiment, documents, learning, row)
        figures |= {("convergence speed", row["label"]): of_steps, ("PPO return", row["label"]): of_return}
        clauses = [verdict.reason for verdict in verdicts if verdict.kind is Kind.NOT_COMPARABLE and verdict.reason]
        cells: Cells = {
            "configuration": theirs["configuration"],
            "workers": whole(theirs["workers"]),
            f"steps to {target:g}, reported": whole(theirs["steps_to_minus_200"]),
            f"steps to {target:g}, prl": inline(*learning.steps_cells(cell, target, HELD)[:2]),
            "seeds of prl that got there": learning.held_cell(cell, target).replace("/", " of "),
            "final return, reported": tenths(theirs["final_mean_reward"]),
            "final return, prl": inline_cell(learning.estimates.of("ppo.final_return", cell)),
            **verdict_cells(of_steps, ", and ".join(clauses)),
        }
        if of_steps.kind is not of_return.kind:
            cells["verdict"] = replace(of_steps, words=f"steps: {of_steps.kind.value}; return: {of_return.kind.value}")
        rows.append(cells)
    title = (
        f"Convergence of PPO on Pendulum-v1; prl's columns are the median steps until five evaluations in a row reach "
        f"{target:g}, and the interquartile mean of the final returns"
    )
    if stated[1]["cell"] == stated[2]["cell"] and learning.seeds(stated[1]["cell"]):
        title += "; the last two rows share their runs"
    table = document_table("convergence", title, rows)
    answer = convergence_answer(experiment, documents, learning, stated[1])
    difference = learning.estimates.of("ppo.paired_steps_difference", stated[1]["cell"], stated[0]["cell"])
    saving = difference.scaled(-1) if difference else None
    finding = _saving_finding(records, saving, experiments["D4.c3"].parameters["reported_saving"])
    ends = [learning.estimates.of("ppo.ends_at_target", row["cell"]) for row in stated[:2]]
    limit = f"{sentences.relapse_sentence(ends, target)} {sentences.convergence_limit(saving)}".strip()
    if all(map(learning.seeds, _DEFAULT_WEIGHTS)):
        one, four = (inline(*learning.steps_cells(cell, target, HELD)[:2]) for cell in _DEFAULT_WEIGHTS)
        limit += f" With PyTorch's initialisation in place of our orthogonal one, one environment needed {one} steps,"
        limit += f" and four needed {four}."
    return Answered("Convergence", answer, table, figures, drawing="learning-over-steps", finding=finding, limit=limit)


def _alternative_row(usual: Cells, label: str, time: Estimate, share: Estimate | None) -> Cells:
    """The row of another way in which Ray can send something, with the reported figures of the row `usual`."""
    cells: Cells = {heading: cell if heading.endswith("reported") else NOTHING for heading, cell in usual.items()}
    cells["communication"] = label
    cells["ms, Ray"] = inline_cell(time, 2)
    cells["% of a round, Ray"] = inline_cell(share, 2, 100)
    return cells | verdict_cells(not_judged("the document does not say how it sends them"))


def communication(experiments: Experiments, documents: Documents, records: RecordSet) -> Answered:
    times, shares = (transfers(experiments["D4.programs"], documents, records, as_share) for as_share in (False, True))
    timing = Timing(records, times[0].regime)
    one_clock = has_deliveries(timing, times[0].workers)
    if one_clock:
        times = as_deliveries(times, timing, as_share=False)
        shares = as_deliveries(shares, timing, as_share=True)
    rows = []
    for time, share in zip(times, shares, strict=True):
        cells: Cells = {
            "communication": time.label,
            "ms, reported": tenths(time.document),
            "ms, Ray": inline_cell(time.design, 2),
            "ms, prl": inline_cell(time.ours, 2),
            "% of a round, reported": tenths(100 * share.document),
            "% of a round, Ray": inline_cell(share.design, 2, 100),
            "% of a round, prl": inline_cell(share.ours, 2, 100),
        }
        cells |= verdict_cells(share.verdict, _SHARES.get(share.verdict.kind, ""))
        # Only the CSV file has this column, and only if it was measured. It comes last, so that no other one moves.
        rows.append(cells | {_WITH_PUT: inline_cell(time.put, 2)})
    *parts, total = shares
    title = f"Communication in a round of distributed PPO, with {total.workers} workers and {_STEPS[total.regime]}"
    lists = f"torch-ray-lists-{total.workers}"
    if as_lists := transfer(timing, lists, ("trajectories",), as_share=False):
        share_of_lists = transfer(timing, lists, ("trajectories",), as_share=True)
        rows.append(_alternative_row(rows[1], "trajectories as lists", as_lists, share_of_lists))
    if times[0].put:
        rows.append(_alternative_row(rows[0], "weights through the object store", times[0].put, shares[0].put))
    hosts = [timing.hosts(f"mpi-{total.workers}")] * len(rows)
    table = with_hosts(document_table("communication", title, rows), hosts, 1, _HOSTS)
    quantity = "communication share" if total.regime == "as_is" else "emulated communication share"
    figures = {(quantity, part.label): part.verdict for part in parts}
    answer = communication_answer(records, times[-1], total)
    finding = sentences.communication_finding(times, as_lists)
    limit = f"{clock_sentence(one_clock)} {sentences.communication_limit(documents, total.workers)}"
    answered = Answered("Communication", answer, table, figures, finding=finding, limit=limit, regime=total.regime)
    return replace(answered, omits=(_WITH_PUT,))


def document_tables(experiments: Experiments, documents: Documents, records: RecordSet) -> list[Answered]:
    return [
        speeds(experiments, documents, records, "speed"),
        convergence(experiments, documents, records),
        speeds(experiments, documents, records, "scaling"),
        replace(communication(experiments, documents, records), notes=(FilesOnly("", (transports_table(records),)),)),
    ]
