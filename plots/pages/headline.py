"""The documents' tables in their own rows and columns, with what was measured here beside each figure."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from plots.learning import HELD, Learning
from plots.material import Material
from plots.render.blocks import Block, Row, Table
from plots.render.formats import NOTHING, censored, censored_interval, inline, interval, number, percent, whole
from plots.studies.ppo.convergence_tables import judge_row, measured_rows
from plots.studies.ppo.side_by_side import WITHOUT_DESIGN, has_design, transfers
from plots.studies.reinforce.runs import Reinforce
from plots.studies.reinforce.tables import return_rows, time_rows
from plots.subjects import with_interval
from plots.timing import Timing, rate
from plots.verdicts import EMULATED, Kind, Verdict, emulated, judge_figure, not_judged
from prl.statistics import Estimate

_DESIGN = "PyTorch"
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


def _in_words(verdict: Verdict, better: str, worse: str) -> Verdict:
    words = {
        Kind.MATCHED: "within 10 % of the report",
        Kind.EXCEEDED: f"{better} than reported",
        Kind.NOT_REACHED: f"{worse} than reported",
        Kind.INCONCLUSIVE: "too close to tell" if verdict.reason in ("", EMULATED) else f"undecided, {verdict.reason}",
    }
    if verdict.kind not in words:
        return brief(verdict)
    return replace(verdict, words=words[verdict.kind] + f" ({EMULATED})" * (verdict.reason == EMULATED))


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
    parameters, theirs = material.experiments["D4.programs"].parameters, material.documents.rows(f"D4.{name}")
    native = theirs[-1]["workers"] <= material.records.usable_cores
    timing = Timing(material.records, "as_is" if native else "wait")
    baselines, rates, gains, verdicts = (parameters["single"], "serial"), [], [], []
    figures = {}
    for row in theirs:
        kind = "parallel" if row.get("configuration", "").startswith("parallel") else "distributed"
        stated = (
            one for one in parameters["speedups"] if (one["label"], one["document"][-1]) == (kind, row["workers"])
        )
        cells = next(((one["design"], one["ours"]) for one in stated), baselines)
        rates.append([whole(timing.typical(cell, rate)) if timing.launches(cell) else NOTHING for cell in cells])
        gains.append(
            [
                None if cell in baselines else timing.rate_ratio(cell, base)
                for cell, base in zip(cells, baselines, strict=True)
            ]
        )
        if cells == baselines:
            verdicts.append(not_judged("the baseline"))
        elif design := gains[-1][0]:
            verdict = judge_figure(design, row["speedup"], parameters["tolerance"])
            verdicts.append(
                _in_words(verdict if native else emulated(verdict), "PyTorch gains more", "PyTorch gains less")
            )
        else:
            verdicts.append(
                Verdict(Kind.NOT_RUN, words="PyTorch not run") if has_design(material.records) else WITHOUT_DESIGN
            )
        if cells != baselines:
            figures["speedup" if native else "emulated speedup", cells[0]] = verdicts[-1]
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
    sides = zip(("the same design in PyTorch", "prl"), gains[-1], strict=True)
    here = " and ".join(f"{side} reaches {number(gain.value)}" for side, gain in sides if gain)
    answer = f"The PPO report gives a speedup of {theirs[-1]['speedup']:.1f} with {theirs[-1]['workers']} workers. "
    answer += f"Here{', with emulated steps,' * (not native)} {here}." if here else "It was not measured here."
    table = _table("speedup" if name == "speed" else name, title, columns, verdicts, int(name == "speed"))
    return Answered("Speedup" if name == "speed" else "Scaling", answer, table, figures)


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
        verdict = _in_words(of_steps, "fewer steps", "more steps")
        if learning.seeds(row["cell"]):
            held, end = learning.crossing(row["cell"], target, HELD), learning.final_return(row["cell"])
            steps = inline(censored(held.steps.value, held.budget), censored_interval(held.steps, held.budget))
            found.append([steps, f"{held.reached} of {held.steps.n}", inline(whole(end.value), interval(end))])
            worded = _in_words(of_return, "a higher return", "a lower return").words
            verdict = replace(verdict, words=f"{verdict.words}; {worded or 'the reported return is above the optimum'}")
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
    answer = "Convergence was not measured here."
    if runs := learning.seeds(stated[1]["cell"]):
        answer = (
            f"With {theirs[1]['workers']} workers, the PPO report needs {whole(theirs[1]['steps_to_minus_200'])} steps "
            f"to reach a return of {target:g}. With preset `{runs[0]['configuration']['preset']}`, prl needs "
            f"{found[1][0].partition(' [')[0].replace('>', 'more than')}"
        )
        optimum = learning.optimum and learning.optimum["mean_return"]
        answer += f". No policy can average a return above {optimum:.1f} on this task." if optimum else "."
    return Answered(
        "Convergence", answer, _table("convergence", "Convergence of PPO on Pendulum-v1", columns, verdicts), figures
    )


def _communication(material: Material) -> Answered:
    given = (material.experiments["D4.programs"], material.documents, material.records)
    times, shares = (transfers(*given, as_share=as_share) for as_share in (False, True))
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
    verdicts = [_in_words(one.verdict, "Ray's share is smaller", "Ray's share is larger") for one in shares]
    total = shares[-1]
    sides = (("on Ray", total.design), ("in prl", total.ours))
    here = " and ".join(f"{percent(share.value)} {side}" for side, share in sides if share)
    answer = f"In the PPO report, communication takes {percent(total.document, 3)} of a round. "
    steps = " and emulated steps" * (total.regime != "as_is")
    answer += f"Here, with {total.workers} workers{steps}, it takes {here}." if here else "It was not measured here."
    return Answered(
        "Communication",
        answer,
        _table("communication", "Communication in a round of distributed PPO", columns, verdicts),
        {("emulated " * bool(steps) + "communication share", one.label): one.verdict for one in shares[:-1]},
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
    verdicts = [_in_words(row.verdict, "higher", "lower") for row in returns]
    verdicts = [replace(one, words=f"return {one.words}") if one.words else one for one in verdicts]
    answer = f"The techniques survey gives a speedup of {number(theirs[-1]['speedup'])} with 4 processes"
    gain = timed[-1] and timed[-1].speedup
    answer += f". Here, with emulated steps, prl reaches {number(gain.value)}" if gain else ". It was not measured here"
    answer += "."
    if returns[0].value:
        answer += f" The returns here are of episodes of at most {Reinforce(records).curve(experiment)[1]} steps."
    figures = {("REINFORCE return", row["configuration"]): one for row, one in zip(theirs, verdicts, strict=True)}
    return Answered(
        "REINFORCE", answer, _table("reinforce", "REINFORCE on CartPole after 200 epochs", columns, verdicts), figures
    )


def speedup_table(material: Material) -> Table:
    return _speeds(material, "speed", "Training speed of PPO on Pendulum-v1").table


def convergence_table(material: Material) -> Table:
    return _convergence(material).table


def communication_table(material: Material) -> Table:
    return _communication(material).table


def answered_tables(material: Material) -> list[Answered]:
    """The PPO report's four in its order, and then the techniques survey's one."""
    return [
        _speeds(material, "speed", "Training speed of PPO on Pendulum-v1"),
        _convergence(material),
        _speeds(material, "scaling", "Scaling of distributed PPO"),
        _communication(material),
        _reinforce(material),
    ]


def headline_tables(material: Material) -> list[Table]:
    return [speedup_table(material), convergence_table(material), communication_table(material)]
