"""What a user waits for: whole trainings to a held target return by parallel mode, from launch to exit."""

from __future__ import annotations

import math
from collections.abc import Callable

from experiments.criteria.documents import Documents
from experiments.planning.study import Study
from plots.estimates.estimates import Estimates
from plots.estimates.pairing import pairs_of
from plots.mode_tables import setting_sentence
from plots.records import RecordSet
from plots.render.blocks import Block, Bullets, Caveat, Heading, MethodNotes, Paragraph, Row, Table
from plots.render.formats import NOTHING, number, percent, whole, with_interval
from plots.studies import Stated
from plots.studies.whole_training.quantities import holds_target, target_of
from plots.studies.whole_training.rankings import Ranking, whole_trainings
from plots.verdicts import not_run
from plots.verdicts.evidence import Judged

COLUMNS_EXPLAINED = (
    "A whole training is timed from launch to exit, and ends once five evaluations in a row reach the target. Its "
    "speedup compares wall time per step, so that lucky seeds do not decide the ranking. The steady speedup omits "
    "start-up and evaluation, and is what a long run gets. A mode is ranked only if most of its seeds hold the target."
)
CHOICE_EXPLAINED = (
    "Bold rows are the modes that no other one beat in their own pairs of timings, with intervals that are widened for "
    "the number of rivals. No row is bold unless the serial run was beaten."
)
_SEED_NOISE = (
    "Rollout threads and learner threads do the serial run's arithmetic, so they stop at the same step, and their "
    "speedup above is the ratio of the two wall times. With all-reduce each worker shuffles its own samples, so the "
    "minibatches differ, and the same seed can hold the target much sooner or later. The table below includes "
    "that luck, and shows whether a mode needs more steps. A seed that misses the target has an infinite time to "
    "target, and counts with its whole run in all other figures."
)


def figure_of(records: RecordSet, comparison: str, cell: str) -> str:
    """An estimate of this study with its interval."""
    estimate = Estimates(records).of(f"whole_training.{comparison}", cell)
    if estimate is None:
        return NOTHING
    if math.isinf(estimate.value) and not estimate.baseline:
        return "not held"
    return with_interval(estimate)


def level_of(records: RecordSet, comparison: str, cell: str) -> float:
    estimate = Estimates(records).of(f"whole_training.{comparison}", cell)
    return estimate.value if estimate else math.nan


def seeds_held(records: RecordSet, cell: str) -> str:
    runs = records.runs[cell].values()
    return f"{sum(map(holds_target, runs))} of {len(runs)}"


def _speed(records: RecordSet, ranking: Ranking, cell: str) -> list[str]:
    speedup = ranking.speedups.get(cell)
    return [
        with_interval(speedup) if speedup else NOTHING,
        figure_of(records, "steady_speedup", cell),
        number(level_of(records, "start_up_seconds", cell), 2),
        percent(level_of(records, "evaluation_share", cell)),
        str(speedup.n if speedup else len(records.runs[cell])),
    ]


def _target(records: RecordSet, ranking: Ranking, cell: str) -> list[str]:
    pairs = pairs_of(records.runs[cell], records.runs.get(ranking.baseline, {}))
    identical = sum(run["parameters_digest"] == serial["parameters_digest"] for run, serial in pairs)
    any_held = any(holds_target(run) for pair in pairs for run in pair)
    return [
        figure_of(records, "wall_seconds_to_target", cell),
        figure_of(records, "speedup_to_target", cell) if any_held else NOTHING,
        figure_of(records, "steps_over_serial", cell),
        NOTHING if cell == ranking.baseline else f"{identical} of {len(pairs)}",
        seeds_held(records, cell),
    ]


def _rows(
    records: RecordSet, rankings: list[Ranking], figures: Callable[[RecordSet, Ranking, str], list[str]]
) -> tuple[Row, ...]:
    rows = []
    for ranking in rankings:
        for cell, label in {ranking.baseline: "serial", **ranking.labels}.items():
            if cell not in records.runs:
                why = not_run(records.missing.get(cell, "no such configuration in these records"))
                rows.append(Row((ranking.workload, label, *[NOTHING] * 4, str(why)), measured=False))
                continue
            oversubscribed = any(run["oversubscribed"] for run in records.runs[cell].values())
            mode = f"{label} (more workers than cores)" if oversubscribed else label
            rows.append(Row((ranking.workload, mode, *figures(records, ranking, cell)), strong=cell in ranking.fastest))
    return tuple(rows)


def _setting(records: RecordSet, serial: str) -> str:
    record = next(iter(records.runs[serial].values()))
    configuration = record["configuration"]
    evaluation = configuration["evaluation"]
    return (
        f"{setting_sentence(records, serial)} The target is a mean return of {target_of(record):g} in "
        f"{whole(evaluation['episodes'])} episodes, evaluated every {whole(evaluation['every_rounds'])} rounds. "
        f"A run gives up {whole(configuration['steps'])} steps after its first round."
    )


def blocks(study: Study, documents: Documents, records: RecordSet, stated: Stated) -> list[Block]:
    rankings = whole_trainings(records)
    settings = tuple(_setting(records, ranking.baseline) for ranking in rankings if ranking.baseline in records.runs)
    if not settings:
        return [Caveat(f"This study was not run. Run `make reproduce ONLY={study.name}`.")]
    labels = ("environment", "parallel mode")
    speed = ("speedup of the whole training", "steady speedup", "start-up, s", "share of evaluation", "n")
    target = ("wall time to target, s", "speedup to target", "steps over the serial run's")
    return [
        MethodNotes((COLUMNS_EXPLAINED, CHOICE_EXPLAINED)),
        Bullets(settings),
        stated(study.experiment("whole_training.speedup")),
        Table(
            "whole_training.speedup",
            "Speedup of PPO over the serial run, with 95 % intervals",
            (*labels, *speed),
            _rows(records, rankings, _speed),
            numeric=frozenset(range(2, 7)),
            with_intervals=frozenset({2, 3}),
        ),
        Paragraph(
            "Start-up includes the exit, and the time by which the first round exceeds a steady "
            "one. Every mode evaluates on one thread, so evaluation takes a larger share of a faster mode's wall time."
        ),
        Heading(3, "Time to the target, with the luck of the seeds"),
        Paragraph(_SEED_NOISE),
        Table(
            "whole_training.target",
            "Wall time and steps until the target is held, with 95 % intervals",
            (*labels, *target, "seeds bitwise identical to serial", "seeds that held the target"),
            _rows(records, rankings, _target),
            numeric=frozenset(range(2, 7)),
            with_intervals=frozenset({2, 3, 4}),
        ),
    ]


def judge(study: Study, documents: Documents, records: RecordSet) -> list[Judged]:
    """The documents claim nothing about these trainings."""
    return []
