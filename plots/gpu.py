"""The GPU: rounds collected by a kernel beside those of the processor (D4.f2), and the kernels alone."""

from __future__ import annotations

import math
import re
from dataclasses import dataclass
from typing import Any

from prl.study.definitions import Experiment
from prl.study.documents import Documents
from prl.study.kinds import BYTES, SPEED, TIME_SHARE, measures
from prl.study.planning.study import Study
from prl.study.running.gpu_result import ALL_CORES, STAND_IN, is_stand_in
from plots.ppo.timing import counted_seconds
from plots.verdicts.evidence import Judged, conclude
from prl.report.records import Record, RecordSet
from plots.render.blocks import Answer, Block, Row, Table
from plots.render.formats import NOTHING, SECONDS, number, percent, rate_text, time_text
from prl.report.figures.interval_figure import interval_figure, labelled_estimates
from plots.render.text import literal
from plots.tables.declared import filled_table
from plots.verdicts.rules import NO_CLAIM, Rules
from plots.verdicts import not_run

_NO_FILE = "no CUDA device, and experiments/gpu.sh has left no figures of one"


@measures(SPEED)
def collected_per_second(record: Record) -> float:
    """Steps a second of collecting alone, copies to the learner included."""
    return float(record["counts"]["environment_steps"]) / float(record["seconds"]["collect"])


def share_of_round(part: float, record: Record) -> float:
    return part / counted_seconds(record)


@measures(TIME_SHARE)
def kernel_share(record: Record) -> float:
    """Of the round's seconds, those in which the kernel ran; nan where there is none."""
    return share_of_round(float(record["gpu"]["kernel_seconds"]), record) if "gpu" in record else math.nan


@measures(TIME_SHARE)
def copying_share(record: Record) -> float:
    """Of the round's seconds, those in which parameters and trajectories were moved; nan where that is not timed."""
    if record.get("gpu", {}).get("learner") == "in-place":
        return math.nan
    moved = (record["communication"][what]["transfer_seconds"] for what in ("weights", "trajectories"))
    return share_of_round(float(sum(moved)), record)


@measures(BYTES)
def peak_memory_bytes(record: Record) -> float:
    """The most GPU memory that the run held, or nan if its record does not say."""
    peak = record.get("gpu", {}).get("peak_memory_bytes")
    return math.nan if peak is None else float(peak)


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
            found.append(Kernel(where, float(row["real_time"]) * SECONDS[row["time_unit"]], rate, unit))
    return found


def checks_text(document: dict[str, Any]) -> str:
    """Which kernels were compared with the processor, and what came out."""
    checks = [row for row in document["benchmarks"] if row["run_type"] == "check"]
    failing = [row["name"].removeprefix("check/") for row in checks if row["error_occurred"]]
    context = document["context"]
    device = ", ".join(f"{what} {context[what]}" for what in ("device", "capability", "driver", "cuda", "commit") if context.get(what))
    passed = f"{len(checks) - len(failing)} of {len(checks)} checks pass, most against the CPU"
    verb = "checked" if is_stand_in(context["device"]) else "measured"
    text = f"The GPU's code was {verb} on {device}; {passed}" + (f"; failing: {', '.join(failing)}." if failing else ".")
    if unfinished := context.get("unfinished"):
        text += f" These parts of the run did not finish: {', '.join(unfinished)}."
    return text


def _why_untimed(document: dict[str, Any] | None, name: str) -> str:
    if not document:
        return _NO_FILE
    if is_stand_in(document["context"]["device"]):
        return STAND_IN
    return "" if kernels_of(document, name) else "not in gpu.sh's document"


def kernels_table(experiment: Experiment, document: dict[str, Any] | None) -> Table:
    columns = ("kernel", "at", "time", "rate", "to reach on an H200", "share of that", "over all CPU cores")
    rows = []
    for entry in experiment.parameters["kernels"]:
        line = float(entry["to_reach"]) if "to_reach" in entry else math.nan
        to_reach = NOTHING if math.isnan(line) else rate_text(line, "steps/s")
        why = _why_untimed(document, entry["name"])
        if why or not document:
            rows.append(Row((entry["label"], NOTHING, NOTHING, not_run(why), to_reach, NOTHING, NOTHING), measured=False))
            continue
        best = max(kernels_of(document, entry["name"]), key=lambda kernel: kernel.rate)
        on_cpu = kernels_of(document, f"{ALL_CORES}/{entry['name']}")
        gain = number(best.rate / on_cpu[0].rate) if on_cpu else NOTHING
        share = NOTHING if math.isnan(line) else percent(best.rate / line)
        rate = rate_text(best.rate, best.unit)
        rows.append(Row((entry["label"], best.where or NOTHING, time_text(best.seconds), rate, to_reach, share, gain)))
    title = "The kernels alone, by the device's own clock; copies and LibTorch's learner by the host's"
    return Table("GPU.kernels", title, columns, tuple(rows), frozenset({2, 3, 4, 5, 6}))


def judge_gpu(experiment: Experiment, documents: Documents, rules: Rules) -> Judged:
    evidence = []
    for environment in experiment.parameters["environments"]:
        gpu, threads = (f"speed-{environment['name']}-{place}" for place in ("gpu", "threads"))
        for what, comparison in (("steps/s", "gpu.speedup"), ("steps/s of collecting", "gpu.collection_speedup")):
            where = f"{environment['label']}, GPU over 2 threads"
            evidence.append(rules.evidence(where, what, comparison, [gpu, threads], NO_CLAIM, NO_CLAIM))
    for environment in experiment.parameters["environments"]:
        cells = [f"speed-{environment['name']}-{place}" for place in ("gpu", "all-cores")]
        # Records of earlier releases have no such baseline.
        if rules.exists(cells[1]):
            where = f"{environment['label']}, GPU over all cores"
            evidence.append(rules.evidence(where, "steps/s", "gpu.speedup_over_all_cores", cells, NO_CLAIM, NO_CLAIM))
    decided = next((row.verdict for row in evidence if row.verdict is not NO_CLAIM), NO_CLAIM)
    return conclude(experiment, documents, decided, evidence)


def special_blocks(study: Study, documents: Documents, records: RecordSet) -> list[Block | None]:
    speeds = filled_table(next(view for view in study.views if view.id == "D4.gpu"), records)
    document = records.gpu_kernels
    return [
        *interval_figure("gpu-speed", "speed in steps/s, at native cost", labelled_estimates(speeds)),
        kernels_table(study.experiment("D4.f2"), document),
        Answer((literal(checks_text(document)),)) if document else None,
    ]


def judge(study: Study, documents: Documents, records: RecordSet) -> list[Judged]:
    return [judge_gpu(study.experiment("D4.f2"), documents, Rules(records, study.name))]
