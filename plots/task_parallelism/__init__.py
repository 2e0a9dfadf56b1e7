"""Task and hybrid parallelism (claims D0.c4 and D0.c6): searches side by side, and the ways to share the same cores out."""

from __future__ import annotations

import math
from collections.abc import Iterator
from dataclasses import replace
from functools import partial

from prl.study.definitions import REGIME_NAMES, Experiment
from prl.study.documents import Documents
from prl.study.kinds import SECONDS, SECONDS_TO_TARGET, STEPS_TO_TARGET, STEP_SHARE, SUCCESS, QuantityKind, measures
from prl.study.planning.study import Study
from prl.study.planning.table import Values
from prl.report.estimates.estimates import Estimates
from prl.report.estimates.fastest import Fastest, fastest
from prl.report.estimates.measured import Measured
from prl.report.figures.interval_figure import interval_figure
from plots.pages.mode_names import with_usual_names
from prl.report.records import Record, RecordSet
from plots.render.blocks import Figure
from plots.render.formats import number, whole
from plots.task_parallelism.figures import search_figure
from plots.verdicts import by_parts, judge_above
from plots.verdicts.evidence import Judged, conclude, evidence_of
from plots.verdicts.rules import BESIDE, NO_PAIRS, Rules, steps_taken

_REGIMES = ("wait", "busy")


@measures(SECONDS)
def seconds_total(record: Record) -> float:
    return float(record["seconds"]["total"])


@measures(STEP_SHARE)
def saved_share(record: Record) -> float:
    """Of the steps that the runs would have taken, each from its start, those that a checkpoint has saved."""
    saved = float(record["counts"].get("saved_steps", 0))
    return saved / (steps_taken(record) + saved)


@measures(STEPS_TO_TARGET)
def steps_to_target(record: Record) -> float:
    """Steps of all runs that had ended when one had reached the target; infinity if none did."""
    steps = record["reached"]["steps"]
    return math.inf if steps is None else float(steps)


@measures(SECONDS_TO_TARGET)
def seconds_to_target(record: Record) -> float:
    seconds = record["reached"]["seconds"]
    return math.inf if seconds is None else float(seconds)


@measures(SECONDS_TO_TARGET)
def seconds_to_all(record: Record) -> float:
    """Until the last of the models had first reached the target; infinity if one did not."""
    return max((math.inf if m["reached"] is None else float(m["reached"]) for m in record["models"]), default=math.inf)


@measures(SUCCESS)
def reaches_target(record: Record) -> float:
    return float(math.isfinite(steps_to_target(record)))


@measures(QuantityKind("share", "seed", more_is_better=True))
def share_at_target(record: Record) -> float:
    return sum(model["reached"] is not None for model in record["models"]) / len(record["models"])


def search_rows(rules: Rules, parameters: Values) -> Iterator[Values]:
    searches = {"one": "random search", "two": "random search", "halving": "successive halving"}
    for key, label in searches.items():
        yield {"cell": parameters[key], "label": label, "serial": parameters["one"]}
    for key in ("evaluate_one", "evaluate_two"):
        row = {"cell": parameters[key], "label": "evaluation of policies", "serial": parameters["evaluate_one"]}
        yield row | {"only": ["of them", "at once", "seconds", "speedup", "n"]}


def way_rows(rules: Rules, parameters: Values) -> Iterator[Values]:
    for regime in _REGIMES:
        serial, ways = f"{regime}-{parameters['baseline']}", parameters[regime]
        for cell in (serial, *ways.get("beside", []), *ways["single"], *ways["hybrid"]):
            yield {"cell": cell, "regime": REGIME_NAMES[regime], "label": _label(parameters, cell)}


def _label(parameters: Values, cell: str) -> str:
    return str(parameters["labels"][cell.split("-", 1)[1]])


def two_at_once(rules: Rules, row: Values) -> Measured | str | None:
    if row["cell"] == row["serial"]:
        return number(1.0)
    return None if row["cell"] == row["halving"] else rules.estimates.of("task_parallelism.two_at_once", row["cell"])


def task_count(rules: Rules, row: Values) -> str:
    record = rules.seeds(row["cell"])[0]
    return whole(len(record["policies"]) if "policies" in record else record["configuration"]["trials"])


def tasks_at_once(rules: Rules, row: Values) -> str:
    record = rules.seeds(row["cell"])[0]
    return whole(record["workers"] if "policies" in record else record["configuration"]["workers"])


def models_at_target(rules: Rules, row: Values) -> str:
    reached = [model["reached"] is not None for record in rules.seeds(row["cell"]) for model in record["models"]]
    return f"{sum(reached)}/{len(reached)}"


def ways_figure(experiment: Experiment, rules: Rules) -> Figure | None:
    speedups = []
    for row in way_rows(rules, experiment.parameters):
        if speedup := rules.estimates.of("task_parallelism.speedup", row["cell"]):
            speedups.append((f"{row['regime']} steps; {with_usual_names(row['label'])}", speedup))
    quantity = "speedup over training four models serially\n(emulated steps, 95 % intervals)"
    for figure in interval_figure("task-parallelism-ways", quantity, speedups, mark=1):
        return replace(figure, caption="Each kind of step has its own serial baseline.", description="Speedups.")
    return None


def special_blocks(study: Study, documents: Documents, records: RecordSet) -> list[Figure | None]:
    rules = Rules(records, family=study.name)
    return [search_figure(study.experiment("D0.c4"), rules), ways_figure(study.experiment("D0.c6"), rules)]


def judge_tasks(experiment: Experiment, documents: Documents, rules: Rules) -> Judged:
    p = experiment.parameters
    evidence, faster = [], partial(judge_above, line=p["line"])
    pairs = ((p["one"], p["two"], "8 trials"), (p["evaluate_one"], p["evaluate_two"], "evaluating 4 policies"))
    for one, two, tasks in pairs[: 1 if p.get("search_only") else None]:
        what = f"seconds of {tasks}, one after another / two at once"
        evidence.append(rules.evidence("native cost", what, "task_parallelism.two_at_once", [two, one], faster))
    verdicts = [row.verdict for row in evidence]
    sooner = rules.estimates.of("task_parallelism.speedup_to_target", p["two"], p["one"])
    if sooner is not None and math.isfinite(sooner.value):
        evidence.append(evidence_of("native cost", "seconds until a trial has reached 475, one after another / two at once", sooner, BESIDE))
    for what in ("steps", "seconds"):
        ratio = rules.estimates.of(f"task_parallelism.halving_{what}", p["halving"], p["two"])
        evidence.append(evidence_of("native cost", f"{what} of successive halving of 18 trials / random search of 8", ratio, BESIDE))
    return conclude(experiment, documents, by_parts(verdicts), evidence, "native cost")


def _best_hybrid(rules: Rules, regime: str, cells: list[str]) -> Fastest | None:
    """Only `cells` compete, since an earlier criterion names fewer than are declared."""
    runs = {rules.estimates.prefix + cell: rules.runs(cell) for cell in cells}
    return fastest(Estimates(replace(rules.estimates.records, runs=runs)), f"task_parallelism.best_hybrid_{regime}")


def judge_hybrid(experiment: Experiment, documents: Documents, rules: Rules) -> Judged:
    p, verdicts, evidence = experiment.parameters, [], []
    for regime in _REGIMES:
        single, hybrid = p[regime]["single"], p[regime]["hybrid"]
        way = "the best hybrid" if regime == "wait" else "divided sampling and learning"
        what, ratio = f"steps/s of {way} / the best single kind", None
        if not rules.why_not(single + hybrid) and (best := _best_hybrid(rules, regime, single + hybrid)):
            ratio = best.speedup
            what += f"; {_label(p, ratio.subject)} / {_label(p, ratio.baseline)}"
            if best.tied:
                what += f" (tied hybrids: {len(best.tied)})"
        verdicts.append(judge_above(ratio, p["line"]) if ratio else rules.why_not(single + hybrid) or NO_PAIRS)
        evidence.append(evidence_of(REGIME_NAMES[regime], what, ratio, verdicts[-1]))
    return conclude(experiment, documents, by_parts(verdicts), evidence, "wait and busy")


def judge(study: Study, documents: Documents, records: RecordSet) -> list[Judged]:
    rules = Rules(records, family=study.name)
    return [
        judge_tasks(study.experiment("D0.c4"), documents, rules),
        judge_hybrid(study.experiment("D0.c6"), documents, rules),
    ]
