"""The GPU: rounds collected by a kernel beside those of the processor (D4.f2), and the kernels alone."""

from __future__ import annotations

import math
import re
from dataclasses import dataclass
from typing import Any

from experiments.criteria.definitions import Experiment
from experiments.criteria.documents import Documents
from experiments.planning.study import Study
from plots.verdicts.evidence import Evidence, Judged, conclude
from plots.records import Record, RecordSet
from plots.render.blocks import Block, Heading, Paragraph, Row, Table
from plots.render.formats import NOTHING, censored, interval, number, percent, rate_text, time_text
from plots.figures.interval_figure import interval_figure, labelled_estimates
from plots.render.text import literal
from plots.verdicts.rules import Rules, steps_per_second
from plots.studies import Stated
from plots.verdicts import Verdict, not_judged, not_run

_MEASURED = not_judged("measured; no claim")
_NO_FILE = "no CUDA device, and experiments/gpu.sh has left no figures of one"
_SECONDS = {"ns": 1e-9, "us": 1e-6, "ms": 1e-3, "s": 1.0}


def collected_per_second(record: Record) -> float:
    """Steps a second of collecting alone, copies to the learner included."""
    return float(record["counts"]["environment_steps"]) / float(record["seconds"]["collect"])


def share_of_round(part: float, record: Record) -> float:
    return part / sum(float(one["total"]) for one in record["seconds"]["rounds"])


def kernel_share(record: Record) -> float:
    """Of the round's seconds, those in which the kernel ran; nan where there is none."""
    return share_of_round(float(record["gpu"]["kernel_seconds"]), record) if "gpu" in record else math.nan


def copying_share(record: Record) -> float:
    """Of the round's seconds, those in which parameters and trajectories were moved; nan where that is not timed."""
    if record.get("gpu", {}).get("learner") == "in-place":
        return math.nan
    moved = (record["communication"][what]["transfer_seconds"] for what in ("weights", "trajectories"))
    return share_of_round(float(sum(moved)), record)


@dataclass(frozen=True)
class Kernel:
    """A row of gpu.sh's document."""

    where: str  # environments:4096
    seconds: float
    rate: float
    unit: str


def kernels_of(document: dict[str, Any], name: str) -> list[Kernel]:
    """The timed rows whose names are `name`, or begin with it and a slash."""
    found = []
    for row in document["benchmarks"]:
        if row["run_type"] == "check" or not re.match(re.escape(name) + r"(/|$)", row["name"]):
            continue
        rates = [(key, float(value)) for key, value in row.items() if key.endswith("/s")]
        for unit, rate in rates[:1]:
            where = row["name"].removeprefix(name).lstrip("/")
            found.append(Kernel(where, float(row["real_time"]) * _SECONDS[row["time_unit"]], rate, unit))
    return found


def checks_text(document: dict[str, Any]) -> str:
    """Which kernels were compared with the processor, and what came out."""
    checks = [row for row in document["benchmarks"] if row["run_type"] == "check"]
    failing = [row["name"].removeprefix("check/") for row in checks if row["error_occurred"]]
    context = document["context"]
    device = ", ".join(f"{what} {context[what]}" for what in ("device", "capability", "driver", "cuda", "commit") if context.get(what))
    passed = f"{len(checks) - len(failing)} of {len(checks)} checks pass, most against the CPU"
    return f"Measured on {device}; {passed}" + (f"; failing: {', '.join(failing)}." if failing else ".")


def kernels_table(experiment: Experiment, document: dict[str, Any] | None) -> Table:
    columns = ("kernel", "at", "time", "rate", "to reach on an H200", "share of that")
    rows = []
    for entry in experiment.parameters["kernels"]:
        line = float(entry["to_reach"]) if "to_reach" in entry else math.nan
        to_reach = NOTHING if math.isnan(line) else rate_text(line, "steps/s")
        found = kernels_of(document, entry["name"]) if document else []
        if not found:
            why = "not in gpu.sh's document" if document else _NO_FILE
            rows.append(Row((entry["label"], NOTHING, NOTHING, not_run(why), to_reach, NOTHING), measured=False))
            continue
        best = max(found, key=lambda kernel: kernel.rate)
        share = NOTHING if math.isnan(line) else percent(best.rate / line)
        rate = rate_text(best.rate, best.unit)
        rows.append(Row((entry["label"], best.where or NOTHING, time_text(best.seconds), rate, to_reach, share)))
    title = "The kernels alone, by the device's own clock; copies and LibTorch's learner by the host's"
    return Table("GPU.kernels", title, columns, tuple(rows), frozenset({2, 3, 4, 5}))


def speed_table(experiment: Experiment, rules: Rules) -> Table:
    columns = ("environment", "where rounds are collected", "steps/s", "95 % interval", "over 2 threads", "collecting, steps/s",
               "kernel", "copies", "n")  # fmt: skip
    rows = []
    for environment in experiment.parameters["environments"]:
        for place in experiment.parameters["places"]:
            cell, base = (f"speed-{environment['name']}-{name}" for name in (place["name"], "threads"))
            known = (environment["label"], place["label"])
            if why := rules.why_not([cell]):
                rows.append(Row((*known, why, *[NOTHING] * (len(columns) - 3)), measured=False))
                continue
            speed, ratio = rules.estimate(cell, steps_per_second), rules.estimates.of("gpu.speedup", cell, base)
            speedup = number(1.0) if cell == base else NOTHING
            if ratio:
                speedup = number(ratio.value) + (ratio.caveat if ratio.faults else "")
            shares = [rules.estimate(cell, share).value for share in (kernel_share, copying_share)]
            figures = (
                number(speed.value),
                interval(speed),
                speedup,
                number(rules.estimate(cell, collected_per_second).value),
                *(NOTHING if math.isnan(share) else percent(share) for share in shares),
                str(speed.n),
            )
            rows.append(Row((*known, *figures)))
    title = "PPO, 4,096 environments of 32 steps a round; kernel and copies are shares of a round"
    return Table("D4.gpu", title, columns, tuple(rows), frozenset(range(2, len(columns))))


def learning_table(experiment: Experiment, rules: Rules) -> Table:
    columns = ("environment", "threshold", "seeds that hold it", "steps", "seconds", "n")
    rows = []
    for environment in experiment.parameters["environments"]:
        cell, threshold = f"learning-{environment['name']}", float(environment["threshold_return"])
        if why := rules.why_not([cell]):
            rows.append(Row((environment["label"], number(threshold), why, NOTHING, NOTHING, NOTHING), measured=False))
            continue
        passage = rules.passage(cell, threshold)
        steps = censored(passage.steps.value, passage.steps_budget)
        seconds = censored(passage.seconds.value, passage.seconds_budget)
        reached = f"{passage.reached}/{passage.n}"
        rows.append(Row((environment["label"], number(threshold), reached, steps, seconds, str(passage.n))))
    title = "PPO, preset tuned with 64x64, collected on the GPU: medians over seeds"
    return Table("GPU.learning", title, columns, tuple(rows), frozenset(range(1, len(columns))))


def judge_gpu(experiment: Experiment, documents: Documents, rules: Rules) -> Judged:
    evidence, verdicts = [], []
    for environment in experiment.parameters["environments"]:
        gpu, threads = (f"speed-{environment['name']}-{place}" for place in ("gpu", "threads"))
        for what, comparison in (("steps/s", "gpu.speedup"), ("steps/s of collecting", "gpu.collection_speedup")):
            where = f"{environment['label']}, GPU over 2 threads"
            ratio = rules.estimates.of(comparison, gpu, threads)
            verdict: Verdict = rules.why_not([gpu, threads]) or _MEASURED
            verdicts.append(verdict)
            figures = (NOTHING, NOTHING, 0) if ratio is None else (number(ratio.value), interval(ratio), ratio.n)
            evidence.append(Evidence(where, what, *figures, verdict))
    decided = next((verdict for verdict in verdicts if verdict is not _MEASURED), _MEASURED)
    return conclude(experiment, documents, decided, evidence)


def blocks(study: Study, documents: Documents, records: RecordSet, stated: Stated) -> list[Block]:
    rules, experiment = Rules(records, study.name), study.experiment("D4.f2")
    document = records.gpu_kernels
    speed = speed_table(experiment, rules)
    return [
        Heading(3, "D4.f2: rounds collected on a GPU"),
        stated(experiment),
        *interval_figure("gpu-speed", "speed in steps/s", labelled_estimates(speed)),
        speed,
        learning_table(experiment, rules),
        Heading(3, "Kernels"),
        kernels_table(experiment, document),
        *([Paragraph(literal(checks_text(document)))] if document else []),
    ]


def judge(study: Study, documents: Documents, records: RecordSet) -> list[Judged]:
    return [judge_gpu(study.experiment("D4.f2"), documents, Rules(records, study.name))]
