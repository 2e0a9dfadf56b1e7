"""The rows and columns of the study's declared tables, and the tables of the fastest modes."""

from __future__ import annotations

import math
from collections.abc import Iterator

from prl.study.planning.table import Values
from prl.report.estimates.declared import built_in_table
from prl.report.estimates.measured import Measured
from prl.report.estimates.pairing import pairs_of
from prl.report.records import RecordSet
from plots.render.blocks import Row, Table
from plots.render.formats import NOTHING, with_interval
from plots.render.text import Link
from plots.whole_training.quantities import holds_target
from plots.whole_training.rankings import (
    Ranking,
    headline_rankings,
    short_timing,
    stated_entries,
    whole_trainings,
)
from plots.tables.declared import filled_table
from plots.verdicts.rules import Rules


def _row(ranking: Ranking, cell: str) -> Values:
    row = {"workload": ranking.workload, "label": ranking.labels.get(cell, "serial"), "strong": cell in ranking.fastest}
    names = {"cell": cell.partition(".")[2], "serial": ranking.baseline.partition(".")[2]}
    return row | names | {"comparison": ranking.comparison}


def mode_rows(rules: Rules, parameters: Values) -> list[Values]:
    rankings = whole_trainings(rules.records)
    return [_row(ranking, cell) for ranking in rankings for cell in (ranking.baseline, *ranking.labels)]


def headline_rows(rules: Rules, parameters: Values) -> Iterator[Values]:
    for ranking in whole_trainings(rules.records):
        yield from (_row(ranking, cell) for cell in ranking.fastest or [ranking.chosen or ranking.baseline])


def speedup(rules: Rules, row: Values) -> Measured | None:
    return rules.estimates.of(row["comparison"], row["cell"])


def identical_seeds(rules: Rules, row: Values) -> str | None:
    pairs = pairs_of(rules.runs(row["cell"]), rules.runs(row["serial"]))
    identical = sum(run["parameters_digest"] == baseline["parameters_digest"] for run, baseline in pairs)
    return None if row["cell"] == row["serial"] else f"{identical} of {len(pairs)}"


def seeds_at_target(rules: Rules, row: Values) -> str:
    runs = rules.seeds(row["cell"])
    return f"{sum(map(holds_target, runs))} of {len(runs)}"


def _if_held(seconds: Measured | None) -> Measured | str | None:
    return "not reached" if seconds and math.isinf(seconds.value) else seconds


def time_to_target(rules: Rules, row: Values) -> Measured | str | None:
    return _if_held(rules.estimates.of("whole_training.wall_seconds_to_target", row["cell"]))


def time_to_exit(rules: Rules, row: Values) -> Measured | str | None:
    return _if_held(rules.estimates.of("whole_training.wall_seconds_to_exit", row["cell"]))


def linked_mode(rules: Rules, row: Values) -> str:
    return Link(row["label"], "studies/whole_training")


def headline_table(records: RecordSet) -> Table:
    """The fastest modes of each whole training. Records without whole trainings get the table `real`."""
    if not headline_rankings(records)[0].whole_training:
        return fastest_table(records)
    return filled_table(built_in_table("whole_training", "whole_training"), records)


def fastest_table(records: RecordSet) -> Table:
    others = [short_timing(records, stated) for stated in stated_entries("workload") if stated["against"] != "serial"]
    rows = []
    for ranking in headline_rankings(records) + others:
        known = (ranking.description, ranking.against)
        for cell in dict.fromkeys([*ranking.simplest_and_chosen, *ranking.fastest]):
            gain = ranking.speedups[cell]
            mode = Link(ranking.labels[cell], f"studies/{ranking.study}")
            rows.append(Row((*known, mode, with_interval(gain), str(gain.n)), strong=cell in ranking.fastest))
        if not ranking.speedups:
            rows.append(Row((*known, NOTHING, "not run", "0"), measured=False))
    title = "The simplest and the fastest mode: speedup in steps/s, with 95 % intervals"
    columns = ("workload", "baseline", "parallel mode", "speedup", "pairs")
    return Table("real", title, columns, tuple(rows), frozenset({3, 4}), frozenset({3}))
