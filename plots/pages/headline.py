"""The documents' tables in their own rows and columns, with what was measured here beside each figure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from plots.render.blocks import Block, Figure, Heading, Paragraph, Row, Table
from plots.render.formats import NOTHING, censored, censored_interval, inline, interval, number, whole, with_interval
from plots.studies.ppo import findings
from plots.studies.ppo.convergence_tables import judge_row, measured_rows
from plots.studies.ppo.learning import HELD, Learning
from plots.studies.ppo.side_by_side import Comparison, has_design, shown_regime, speedups, transfers
from plots.studies.ppo.timing import Timing
from plots.studies.reinforce.runs import Reinforce
from plots.studies.reinforce.section import returns_text
from plots.studies.reinforce.tables import return_rows, time_rows
from plots.tables.host_column import with_hosts
from plots.verdicts import Kind, Verdict, not_judged
from plots.verdicts.material import Material
from prl.statistics import Estimate

_DESIGN = "PyTorch"
_HOSTS = "hosts, prl"
_READING = (
    "The first four tables are those of a report on PPO. Its program, written again in PyTorch and Ray, runs here "
    "beside prl. Where this machine has too few cores, steps are emulated: each blocks for so long that one process "
    "has the reported speed. A round is one training iteration."
)
Columns = list[tuple[str, list[str]]]


@dataclass(frozen=True)
class Answered:
    """A table, and the sentence above it that gives its answer."""

    heading: str
    answer: str
    table: Table
    # The verdict on each reported figure, by its quantity and its row.
    figures: dict[tuple[str, str], Verdict] = field(default_factory=dict)
    notes: tuple[Block, ...] = ()  # shown after the table


def brief(verdict: Verdict) -> Verdict:
    """Why something was not run can be long, and stands on the study's page."""
    return Verdict(Kind.NOT_RUN) if verdict.kind is Kind.NOT_RUN else verdict


def _about(subject: str, verdict: Verdict) -> Verdict:
    """Names what was judged. The verdict keeps the words that it has on every other page."""
    return replace(brief(verdict), words=f"{subject}: {brief(verdict).short()}")


def _notes(*sentences: str) -> tuple[Block, ...]:
    text = " ".join(filter(None, sentences))
    return (Paragraph(text),) if text else ()


def _table(name: str, title: str, columns: Columns, verdicts: Sequence[Verdict], texts: int = 1) -> Table:
    """The first `texts` columns name the rows. A column that these records have no figure for is left out."""
    kept = [(heading, cells) for heading, cells in columns if set(cells) != {NOTHING} or "prl" in heading]
    rows = zip(*(cells for _, cells in kept), verdicts, strict=True)
    ours = [index for index, (heading, _) in enumerate(kept) if "prl" in heading]
    return Table(
        name,
        title,
        (*(heading for heading, _ in kept), "verdict"),
        tuple(Row(cells, any(cells[index] not in (NOTHING, "not run") for index in ours)) for cells in rows),
        frozenset(range(texts, len(kept))),
        frozenset(index for index, (_, cells) in enumerate(kept) if any("[" in cell for cell in cells)),
    )


def _shown(estimate: Estimate | None, digits: int = 3) -> str:
    return with_interval(estimate, digits) if estimate else NOTHING


def _speeds(material: Material, name: str, title: str) -> Answered:
    """The speed table or the scaling table. All rows of a table have the same kind of steps, so that they compare."""
    experiment, records = material.experiments["D4.programs"], material.records
    theirs = material.documents.rows(f"D4.{name}")
    timing = Timing(records, shown_regime(records, theirs[-1]["workers"]))
    judged = speedups(experiment, material.documents, records)
    by_row = {(figure.label, figure.workers): figure for figure in judged}
    our_cells = {row["design"]: row["ours"] for row in experiment.parameters["speedups"]}
    rates, gains, verdicts = [], [], []
    hosts = []
    figures = {}
    for row in theirs:
        kind = "parallel" if row.get("configuration", "").startswith("parallel") else "distributed"
        if figure := by_row.get((kind, row["workers"])):
            cells = (figure.cell, our_cells[figure.cell])
            figures["speedup" if figure.regime == "as_is" else "emulated speedup", figure.cell] = figure.verdict
            subject = _DESIGN
            if figure.regime != timing.regime and figure.design:
                subject += f" without emulation, which gains {number(figure.design.value)}"
            verdicts.append(_about(subject, figure.verdict) if has_design(records) else figure.verdict)
        else:
            cells = (experiment.parameters["single"], "serial")
            verdicts.append(not_judged("the baseline"))
        rates.append([whole(speed.value) if speed else NOTHING for speed in map(timing.speed, cells)])
        hosts.append(timing.hosts(cells[1]))
        gains.append([timing.speedup(cell) for cell in cells])
    columns: Columns = [
        *([("configuration", [row["configuration"].partition(" (")[0] for row in theirs])] if name == "speed" else []),
        ("workers", [str(row["workers"]) for row in theirs]),
        ("steps/s, reported", [whole(row["fps"]) for row in theirs]),
        (f"steps/s, {_DESIGN}", [design for design, _ in rates]),
        ("steps/s, prl", [ours for _, ours in rates]),
        ("speedup, reported", [f"{row['speedup']:.1f}" for row in theirs]),
        (f"speedup, {_DESIGN}", [_shown(design) for design, _ in gains]),
        ("speedup, prl", [_shown(ours) for _, ours in gains]),
    ]
    answer = findings.speedup_answer(timing, theirs[-1]["workers"], theirs[-1]["speedup"])
    if name == "speed":
        notes = _notes(findings.vector_loop_text(records), findings.networks_text(records))
        table = with_hosts(_table("speedup", title, columns, verdicts), hosts, 2, _HOSTS)
        return Answered("Speedup", answer, table, figures, notes)
    notes = _notes(findings.scaling_text(material.documents, judged, timing.regime))
    table = with_hosts(_table(name, title, columns, verdicts, texts=0), hosts, 1, _HOSTS)
    return Answered("Scaling", answer, table, figures, notes)


def _convergence(material: Material) -> Answered:
    experiment, learning = material.experiments["D4.convergence"], Learning(material.records)
    target, theirs = experiment.parameters["threshold_return"], material.documents.rows("D4.convergence")
    stated = measured_rows(experiment, material.records)[: len(theirs)]
    found: list[list[str]] = []
    figures: dict[tuple[str, str], Verdict] = {}
    verdicts = []
    for row in stated:
        of_steps, of_return = judge_row(experiment, material.documents, learning, row)
        figures |= {("convergence speed", row["label"]): of_steps, ("PPO return", row["label"]): of_return}
        verdict = brief(of_steps)
        if learning.seeds(row["cell"]):
            held, end = learning.crossing(row["cell"], target, HELD), learning.final_return(row["cell"])
            steps = inline(censored(held.steps.value, held.budget), censored_interval(held.steps, held.budget))
            found.append([steps, f"{held.reached} of {held.steps.n}", inline(whole(end.value), interval(end))])
            verdict = replace(verdict, words=f"steps: {of_steps.short()}; return: {of_return.kind.value}")
        else:
            found.append([NOTHING] * 3)
        verdicts.append(verdict)
    columns: Columns = [
        ("configuration", [row["configuration"] for row in theirs]),
        ("workers", [str(row["workers"]) for row in theirs]),
        (f"steps to {target:g}, reported", [whole(row["steps_to_minus_200"]) for row in theirs]),
        (f"steps to {target:g}, prl", [cells[0] for cells in found]),
        ("seeds of prl that got there", [cells[1] for cells in found]),
        ("final return, reported", [f"{row['final_mean_reward']:.1f}" for row in theirs]),
        ("final return, prl", [cells[2] for cells in found]),
    ]
    answer = findings.convergence_answer(experiment, material.documents, learning, stated[1])
    table = _table("convergence", "Convergence of PPO on Pendulum-v1", columns, verdicts)
    notes = _notes(findings.convergence_text(learning, stated[1]["cell"]))
    return Answered("Convergence", answer, table, figures, notes)


def _transfers(material: Material, as_share: bool) -> list[Comparison]:
    return transfers(material.experiments["D4.programs"], material.documents, material.records, as_share)


def _of_rays_share(verdict: Verdict) -> Verdict:
    """A smaller share is the better one, which the word 'exceeded' alone would hide."""
    if side := {Kind.EXCEEDED: "smaller", Kind.NOT_REACHED: "larger"}.get(verdict.kind):
        return replace(verdict, words=f"Ray's share is {side} than reported ({verdict.short()})")
    return brief(verdict)


def communication_table(material: Material) -> Table:
    times, shares = _transfers(material, as_share=False), _transfers(material, as_share=True)
    columns: Columns = [
        ("communication", [one.label for one in times]),
        ("ms, reported", [f"{one.document:.1f}" for one in times]),
        ("ms, Ray", [_shown(one.design, 2) for one in times]),
        ("ms, Ray with `ray.put`", [_shown(one.put, 2) for one in times]),
        ("ms, prl", [_shown(one.ours, 2) for one in times]),
        ("% of a round, reported", [f"{100 * one.document:.1f}" for one in shares]),
        ("% of a round, Ray", [_shown(one.design and one.design.scaled(100), 2) for one in shares]),
        ("% of a round, prl", [_shown(one.ours and one.ours.scaled(100), 2) for one in shares]),
    ]
    verdicts = [_of_rays_share(share.verdict) for share in shares]
    table = _table("communication", "Communication in a round of distributed PPO", columns, verdicts)
    hosts = [Timing(material.records, time.regime).hosts(f"mpi-{time.workers}") for time in times]
    return with_hosts(table, hosts, 1, _HOSTS)


def _communication(material: Material) -> Answered:
    *parts, total = _transfers(material, as_share=True)
    quantity = "communication share" if total.regime == "as_is" else "emulated communication share"
    return Answered(
        "Communication",
        findings.communication_answer(material.records, _transfers(material, as_share=False)[-1], total),
        communication_table(material),
        {(quantity, part.label): part.verdict for part in parts},
        findings.communication_notes(material.documents, material.records, total),
    )


def _reinforce(material: Material) -> Answered:
    experiment, documents, records = material.experiments["D0.reinforce"], material.documents, material.records
    theirs, returns = documents.rows("D0.reinforce"), return_rows(experiment, documents, records)
    by_regime: dict[str, list[Any]] = {regime: [] for regime in experiment.parameters["decides"]}
    for row in time_rows(experiment, documents, records):
        if "document" in row.definition and row.minutes and row.regime in by_regime:
            by_regime[row.regime].append(row)
    timed = next((rows for rows in by_regime.values() if len(rows) == len(theirs)), [None] * len(theirs))
    columns: Columns = [
        ("configuration", [row["configuration"] for row in theirs]),
        ("return, reported", [whole(row["mean_return_after_200_epochs"]) for row in theirs]),
        ("return, prl", [_shown(row.value) for row in returns]),
        ("minutes, reported", [whole(row["minutes"]) for row in theirs]),
        ("minutes, prl", [_shown(row and row.minutes) for row in timed]),
        ("speedup, reported", [number(row["speedup"]) for row in theirs]),
        ("speedup, prl", [NOTHING, _shown(timed[-1] and timed[-1].speedup)]),
    ]
    verdicts = [_about("return", row.verdict) for row in returns]
    gains = {
        "its own program": findings.sound(Reinforce(records).estimates.of("reinforce.speedup", "program-wait-pool-4")),
        "prl": findings.sound(timed[-1] and timed[-1].speedup),
    }
    here = " and ".join(f"{side} reaches {number(gain.value)}" for side, gain in gains.items() if gain)
    answer = f"The techniques survey gives a speedup of {number(theirs[-1]['speedup'])} with 4 processes"
    answer += f"; here, with emulated steps, {here}. " if here else ". There is no valid measurement of it here. "
    answer += returns_text(experiment, documents, records)
    figures = {("REINFORCE return", row["configuration"]): one for row, one in zip(theirs, verdicts, strict=True)}
    table = _table("reinforce", "REINFORCE on CartPole after 200 epochs", columns, verdicts)
    notes = _notes("prl's minutes are projected from a few epochs, with a step cost calibrated to the serial row.")
    return Answered("REINFORCE", answer, table, figures, notes if timed[-1] else ())


def speedup_table(material: Material) -> Table:
    return _speeds(material, "speed", "Training speed of PPO on Pendulum-v1").table


def convergence_table(material: Material) -> Table:
    return _convergence(material).table


def answered_tables_of(material: Material, study: str) -> list[Answered]:
    """Empty for a study that measures no table of a document."""
    if study == "reinforce":
        return [_reinforce(material)]
    if study != "ppo":
        return []
    return [
        _speeds(material, "speed", "Training speed of PPO on Pendulum-v1"),
        _convergence(material),
        _speeds(material, "scaling", "Scaling of distributed PPO"),
        _communication(material),
    ]


def answered_tables(material: Material) -> list[Answered]:
    """The PPO report's four in its order, and then the techniques survey's one."""
    return [*answered_tables_of(material, "ppo"), *answered_tables_of(material, "reinforce")]


def headline_tables(material: Material) -> list[Table]:
    return [speedup_table(material), convergence_table(material), communication_table(material)]


def document_blocks(tables: Sequence[Answered], figures: Mapping[str, Figure]) -> list[Block]:
    """The first page's part on the documents' tables. `figures` are those of the studies' pages, by name."""

    def plot(name: str, description: str, caption: str) -> list[Block]:
        return [replace(figures[name], description=description, caption=caption)] if name in figures else []

    def section(one: Answered) -> list[Block]:
        return [Heading(3, one.heading), Paragraph(one.answer), one.table, *one.notes]

    speed, convergence, scaling, communication, reinforce = tables
    return [
        Heading(2, "The documents' tables"),
        Paragraph(_READING),
        *section(speed),
        *section(convergence),
        *plot("learning-over-steps", "Return over steps", "Lines are interquartile means over seeds, with 95 % bands."),
        *section(scaling),
        *plot("speedup", "Speedup by workers", "Runs with more busy workers than cores are left out."),
        *section(communication),
        *plot("communication", "Communication by workers", "Only transfers count, and waiting does not."),
        *section(reinforce),
    ]
