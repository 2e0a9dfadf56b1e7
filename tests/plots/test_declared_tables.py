"""A declared table shows its study's estimates, and its CSV file is written from values and not from text."""

import csv
import math
import re
import statistics

import pytest
from plots.render.blocks import Row, Table
from plots.render.data import table_csv
from plots.render.formats import censored_interval, inline, interval, number, percent, percent_interval
from plots.render.markdown import render_markdown
from plots.tables.declared import filled_table
from program import ROOT

from prl.report.estimates.export import declared_estimates
from prl.report.estimates.measured import Measured
from prl.report.records import RecordSet
from prl.statistics import Estimate
from prl.study.planning.study import load_study

STUDY = """
[groups.modes]
options = { algorithm = "ppo", env = "CartPole-v1", steps = "100k" }
cells = { serial = {}, "threads-{workers}" = { collect = "threads" } }
"""
(TABLE,) = re.findall(r"```toml\n(\[\[table\]\].*?)```", (ROOT / "docs/writing-a-study.md").read_text(), re.DOTALL)
SPEEDS = {"serial": [1000, 1100, 1200], "threads-2": [1500, 2200, 2160], "threads-4": []}


def study_of(table):
    return load_study(ROOT / "mine.toml", outside=True, source=STUDY + table)


def records_of(study):
    curve = [{"steps": step, "seconds": step, "evaluation_return": 500.0} for step in range(1, 6)]
    runs = {}
    for cell, speeds in SPEEDS.items():
        records = [{"steps_per_second": speed, "curve": curve[: 5 if speed > 1000 else 0]} for speed in speeds]
        runs |= {f"mine.modes-{cell}": dict(enumerate(records, 1))} if records else {}
    plan = {
        "cells": {f"mine.modes-{cell}": {} for cell in SPEEDS},
        "studies": {"mine": {"source": study.source}},
        "comparisons": [vars(entry) for entry in study.comparisons if entry.id == "mine.speedup"],
    }
    return RecordSet(plan, {}, runs, {"mine.modes-threads-4": "out of memory"}, None)


def rows_of(table):
    return list(csv.DictReader(table_csv(table).splitlines()))


def test_the_table_of_the_manual_shows_exported_estimates():
    study = study_of(TABLE)
    records = records_of(study)
    serial, two, four = rows_of(filled_table(study.views[0], records))
    ratios = [fast / slow for fast, slow in zip(SPEEDS["threads-2"], SPEEDS["serial"], strict=True)]
    assert (two["mode"], float(two["speedup"]), two["held"], two["n"]) == (
        "2 threads",
        statistics.median(ratios),
        "3/3",
        "3",
    )
    assert (serial["steps/s"], serial["speedup"], serial["held"]) == ("1100", "", "")
    assert "out of memory" in four["n"]
    exported = {estimate.id: estimate.value for estimate in declared_estimates(records, ["mine"])}
    assert exported["mine.modes.steps_per_s:modes-threads-2"] == float(two["steps/s"]) == 2160


def test_only_the_baseline_gets_the_text_of_a_speedup_without_an_estimate():
    study = study_of(TABLE.replace('interval = "column"', 'otherwise = "1"'))
    records = records_of(study)
    records.runs["mine.modes-threads-2"] = {
        seed + 10: run for seed, run in records.runs["mine.modes-threads-2"].items()
    }
    serial, without_pairs, _ = rows_of(filled_table(study.views[0], records))
    assert (serial["speedup"], without_pairs["speedup"], without_pairs["n"]) == ("1", "", "3")


def test_the_text_in_place_of_a_figure_stays_text():
    study = study_of(TABLE.replace('interval = "column"', 'otherwise = "**s** `c`"'))
    assert rows_of(filled_table(study.views[0], records_of(study)))[0]["speedup"] == "**s** `c`"


def test_a_joined_interval_shares_its_figures_column():
    study = study_of(TABLE.replace('interval = "column"', 'interval = "joined"'))
    two = rows_of(filled_table(study.views[0], records_of(study)))[1]
    assert two["speedup"].startswith("1.80 [") and "speedup low" not in two


def test_the_format_seeds_counts_seeds_without_being_told_the_estimator():
    (table,) = study_of(TABLE.replace('estimator = "share", ', "")).views
    assert [column.declaration.estimator for column in table.columns if column.format == "seeds"] == ["share"]


def test_a_repeated_table_fills_its_values_into_its_rows():
    source = TABLE.replace('id = "modes"', 'id = "of-{group}"\nfor_each = [{ group = "modes" }]')
    study = study_of(source.replace('"modes-', '"{group}-'))
    assert [row["n"] for row in rows_of(filled_table(study.views[0], records_of(study)))][:2] == ["3", "3"]


def test_a_widened_interval_names_its_level():
    assert interval(Measured(1.5, 1.0, 2.0, 20, among=4)).endswith("(98.75 %)")


def test_a_label_stays_text():
    study = study_of(TABLE.replace('label = "serial"', 'label = "=1,000 **x** | [2, 3]"'))
    table = filled_table(study.views[0], records_of(study))
    assert rows_of(table)[0]["mode"] == "'=1,000 **x** | [2, 3]"
    assert r"\*\*x\*\* \|" in render_markdown([table])


@pytest.mark.parametrize(
    ("old", "new", "named"),
    [
        ("modes-serial", "modes-cereal", "modes-serial"),
        ('comparison = "speedup"', 'comparison = "speed_up"', "speedup"),
        ('"steps_per_second"', '"os:system"', "module:function"),
        ('shows = "runs"', 'function = "os:system"', "module:function"),
        ('"whole"', '"integer"', "whole"),
        ('text = "{label}"', 'text = "{label}", quantity = "updates"', "exactly one"),
        ('text = "{label}"', 'text = "{lable}"', "label"),
        ("target = 475", "", "target"),
        ('id = "modes"', 'id = "../modes"', "names a file"),
        ('id = "modes"', 'id = "commands"', "choose another"),
        ('estimator = "share", format', 'estimator = "median", format', "share"),
        ('"whole"', '"seeds"', "0 or 1"),
        ('shows = "runs"', 'shows = "runs", interval = "column"', "interval"),
        ('comparison = "speedup"', 'comparison = "speedup", baseline = "modes-threads-4"', "does not compare"),
        ('label = "serial"', 'label = "serial", onyl = ["n"]', "only"),
        ('label = "serial"', 'label = "serial", only = ["typo"]', "typo"),
        ('label = "serial"', 'label = "serial", only = 3', "list of headings"),
        ("modes-serial", "modes-*", "configuration"),
        ("[[table]]", f"{TABLE}[[table]]", "two columns"),
        ("target = 475", 'target = "475"', "no experiment"),
        ("[[table]]", TABLE.replace('heading = "', 'heading = "other ') + "[[table]]", "two tables"),
        ("heading = ", "header = ", "heading"),
    ],
)
def test_a_bad_table_is_refused_with_its_cause(old, new, named):
    with pytest.raises(ValueError, match=named):
        study_of(TABLE.replace(old, new))


def test_a_csv_file_has_the_ends_of_each_kind_of_interval():
    estimate = Estimate(12345.6, 0.12, math.inf, 3, confidence=0.0)
    share = Estimate(-0.125, -0.25, 0.5, 9)
    cells = (
        inline(number(estimate.value), interval(estimate)),
        percent(share.value, 3),
        percent_interval(share, 3),
        number(1),
        censored_interval(estimate, 60000),
    )
    columns = ("a", "b", "95 % interval", "c", "95 % interval")
    (row,) = rows_of(Table("", "", columns, (Row(cells),), with_intervals=frozenset({0})))
    assert list(row.values()) == ["12346", "0", "∞", "-12.5 %", "-25.0 %", "50.0 %", "1.00", "0.120", "> 60000"]
