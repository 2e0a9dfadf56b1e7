"""What a reader must know beside a group's tables: its setting, what differs between rows, and what is missing."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence

import numpy as np

from experiments.criteria.quantities import (
    LAST_EPISODES,
    counted_workers,
    evaluation_returns,
    evaluation_steps,
    updates_per_step,
)
from plots.pages.standard.groups import Cell, Group, work_factor
from plots.pages.standard.tables import communicating
from plots.render.formats import number, whole
from plots.render.text import literal

_MOST_NAMES = 8


def listed(parts: Sequence[str]) -> str:
    """A long list ends with the number of those that it leaves out."""
    if len(parts) > _MOST_NAMES:
        parts = [*parts[: _MOST_NAMES - 1], f"{len(parts) - _MOST_NAMES + 1} more"]
    return " and ".join(filter(None, [", ".join(parts[:-1]), *parts[-1:]]))


def titles(cells: Iterable[Cell]) -> str:
    return listed([literal(cell.title) for cell in cells])


def _gathered(facts: Iterable[tuple[Cell, str]], everyone: Sequence[Cell] = ()) -> Iterator[tuple[str, str]]:
    """Each fact once, after the titles of the cells of which it is true."""
    by_fact = defaultdict(list)
    for cell, fact in facts:
        by_fact[fact].append(cell)
    for fact, cells in by_fact.items():
        yield "all configurations" if len(cells) == len(everyone) > 1 else titles(cells), fact


def setting(group: Group) -> Iterator[str]:
    """What all its runs have in common."""
    phrases = {
        "algorithm": "the algorithm {}",
        "environment": "the environment {}",
        "preset": "the preset {}",
        "environments": "{:,} environments",
        "steps_per_round": "{:,} steps per round",
        "steps": "{:,} steps in total",
    }
    common = []
    for key, phrase in phrases.items():
        values = {cell.configuration.get(key) for cell in group.measured}
        if len(values) == 1 and (value := values.pop()):
            common.append("one environment" if (key, value) == ("environments", 1) else literal(phrase.format(value)))
    if common:
        yield f"All runs have {listed(common)}."
    emulated = [cell for cell in group.measured if cell.emulated]
    for names, _ in _gathered(((cell, "") for cell in emulated), group.measured):
        yield f"The figures of {names} are **emulated**: a step cost or a network link was injected."
    if not group.timed:
        yield "These runs shared the machine, so no times are shown. A group with `timed = true` has them."
    yield from _differences(group)


def _differences(group: Group) -> Iterator[str]:
    facts = []
    for cell in group.measured:
        if not cell.baseline:
            continue
        baseline = group.known[cell.baseline]
        changes = [
            f"{key} is {cell.settings.get(key, 'the default')} instead of {baseline.settings.get(key, 'the default')}"
            for key in sorted(cell.settings | baseline.settings)
            if cell.settings.get(key) != baseline.settings.get(key)
        ]
        if changes or len(group.baselines) > 1 or baseline not in group.cells:
            name = baseline.title if baseline in group.cells else baseline.name
            facts.append((cell, literal(f"{name}, and {listed(changes)}" if changes else name)))
    for names, fact in _gathered(facts):
        yield f"For {names}, the baseline is {fact}."


def speed_notes(group: Group) -> Iterator[str]:
    pairs = [(cell, group.known[cell.baseline]) for cell in group.having("speedup")]
    if parallel := [baseline for baseline in group.baselines if pairs and baseline.workers > 1]:
        yield f"Speedup and efficiency are relative to {titles(parallel)}, and not to a serial run."
    factors = [(cell, work_factor(cell, baseline)) for cell, baseline in pairs]
    if unequal := [(cell, number(factor, 2)) for cell, factor in factors if factor != 1]:
        parts = [f"{factor} for {names}" for names, factor in _gathered(unequal)]
        yield "The rows do **different work**."
        yield f"Relative to the baseline, the number of updates per step is {'; '.join(parts)}."
    if group.scaling == "weak":
        uneven = [cell for cell, baseline in pairs if _worker_environments(cell) != _worker_environments(baseline)]
        if uneven:
            yield f"This is not weak scaling for {titles(uneven)}: a worker has another number of environments there."
    if threaded := [cell for cell in group.having("efficiency") if counted_workers(cell.record) > cell.workers]:
        yield f"The efficiency of {titles(threaded)} also counts the threads that run beside the workers."
    if any(cell.oversubscribed for cell in group.cells):
        yield "The rows marked (o) are oversubscribed, so they say nothing about scaling."
    if idle := [cell for cell in group.measured if updates_per_step(cell.record) == 0]:
        yield f"The runs of {titles(idle)} **made no update**, so their speed is only that of collecting."


def _worker_environments(cell: Cell) -> float:
    """A tabular worker has one."""
    return float(cell.configuration.get("environments", cell.workers) / cell.workers)


def _return_source(cell: Cell) -> str:
    if cell.record.get("final_evaluation"):
        return f"a final evaluation of {whole(cell.record['final_evaluation']['episodes'])} episodes"
    if evaluation_returns(cell.record):
        return "the last evaluation"
    return f"about the last {LAST_EPISODES} training episodes, or all if there were fewer"


def learning_notes(group: Group) -> Iterator[str]:
    cells = group.having("last_return")
    for names, source in _gathered(((cell, _return_source(cell)) for cell in cells), cells):
        yield f"The final return of {names} comes from {source}."
    if cells and all((cell.record.get("final_evaluation") or {}).get("action") == "mean" for cell in cells):
        yield "Evaluations take the policy's most likely action, so their returns can differ widely from training's."
    if group.having("last_error"):
        yield "A tabular run has no returns. Its error is the distance of its table Q from the optimal one."
    wanted = [entry for entry in group.declared if entry.quantity == "last_return"]
    silent = [cell for cell in group.measured if not cell.estimates.keys() & {"last_return", "last_error"}]
    if silent := [cell for cell in silent if any(entry.baselines_of(cell.name) for entry in wanted)]:
        yield f"Not every run of {titles(silent)} recorded a return. Set `final-episodes`, or train for longer."
    if repeated := [cell for cell in cells if _repeats_a_seed(cell)]:
        yield f"The runs of {titles(repeated)} repeat a seed, so their intervals do not show how seeds vary."
    if same := [cell for cell in cells if cell.baseline and _learns_the_same(cell, group.known[cell.baseline])]:
        yield f"The final weights of {titles(same)} are bitwise identical to the baseline's."


def _repeats_a_seed(cell: Cell) -> bool:
    seeds = {run.get("configuration", {}).get("seed", replicate) for replicate, run in cell.runs.items()}
    return len(seeds) < len(cell.runs)


def _learns_the_same(cell: Cell, baseline: Cell) -> bool:
    digests = {replicate: run.get("parameters_digest") for replicate, run in baseline.runs.items()}
    return all(digests.get(replicate) == run.get("parameters_digest", "") for replicate, run in cell.runs.items())


def communication_notes(group: Group) -> Iterator[str]:
    if not any(entry.quantity == "transfer_share" for entry in group.declared):
        return
    if uncounted := [cell for cell in group.measured if cell.workers > 1 and "communication" not in cell.record]:
        yield f"The records of {titles(uncounted)} do not count communication by kind."
    if any(cell.configuration.get("collect") in ("threads", "processes") for cell in group.having("transfer_share")):
        yield (
            "Threads and processes share memory. What they read in place counts as bytes and takes no transfer time, "
            "but gradients between threads are not counted."
        )
    if any(cell.configuration.get("schedule") == "pipelined" for cell in group.measured):
        yield "In a pipeline, waiting adds up the learner's and that of the thread that collects beside it."
    if any(cell.configuration.get("environment", "").startswith(("gym:", "py:")) for cell in communicating(group)):
        yield "What a worker exchanges with its own Python interpreter counts as collection time."


def limits(group: Group) -> Iterator[str]:
    """What the runs cannot show. It opens the page, so that the terminal prints it too."""
    if late := [cell for cell in group.cells if cell.out_of_turn]:
        yield (
            f"The runs of {titles(late)} **did not take turns** with the baseline's, so a change in the machine's "
            "speed would look like a speedup. Such a row is never named as the fastest."
        )
    cells = group.measured
    if unjudged := [cell for cell in cells if cell.target is not None and "held_share" not in cell.estimates]:
        yield (
            f"The runs of {titles(unjudged)} have fewer than {group.records.method.in_a_row} evaluations, "
            "so the steps and seconds to the target are missing. Set `evaluate-every`, or train for longer."
        )


def evaluation_spacing(group: Group) -> Iterator[str]:
    cells = group.having("held_share")
    gaps = [(cell, whole(float(np.median(np.diff([0, *evaluation_steps(cell.record)]))))) for cell in cells]
    for names, gap in _gathered(gaps, cells):
        yield f"In '{literal(group.title)}', the evaluations of {names} are typically {gap} steps apart."


def missing_runs(group: Group) -> Iterator[str]:
    records = group.records
    # The reasons are literal already.
    absent = [(cell, records.missing.get(cell.name, "no record")) for cell in group.cells if not cell.runs]
    for names, reason in _gathered(absent, group.cells):
        yield f"Results are missing for {names}: {reason.rstrip('.')}."
    planned = Counter(run["cell"] for run in records.plan.get("runs", ()))
    short = [cell for cell in group.measured if len(cell.runs) < planned[cell.name]]
    for names, done in _gathered(((cell, f"{len(cell.runs)} of {planned[cell.name]}") for cell in short), group.cells):
        yield f"For {names}, only {done} planned runs finished."
    baselines = {name for entry in group.declared for _, name in entry.rows(cell.name for cell in group.measured)}
    for name in sorted(baselines - {"", *records.runs}):
        yield f"The baseline {literal(name)} has no results, so nothing is compared with it."
