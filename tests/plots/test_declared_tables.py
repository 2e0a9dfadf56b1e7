"""A declared table shows its study's estimates."""

import csv
import statistics

import pytest
from given_results import study_results

from prl.report.render.csv_file import table_csv

STUDY = """
[groups.modes]
options = { algorithm = "ppo", env = "CartPole-v1", steps = "100k" }
cells = { serial = {}, "threads-{workers}" = { collect = "threads" } }
"""
TABLE = """
[[table]]
id = "modes"
title = "Modes"
target = 475
rows = [{ cell = "modes-serial", label = "serial" }, { cell = "modes-threads-{workers}", label = "{workers} threads" }]
columns = [
  { heading = "mode", text = "{label}" },
  { heading = "steps/s", quantity = "steps_per_second", format = "whole" },
  { heading = "speedup", comparison = "speedup", interval = "column" },
  { heading = "held", quantity = "holds_target", estimator = "share", format = "seeds" },
  { heading = "n", shows = "runs" },
]
"""
SPEEDS = {"modes-serial": [1000, 1100, 1200], "modes-threads-2": [1500, 2200, 2160]}


def study_of(table):
    curve = [{"steps": step, "seconds": step, "evaluation_return": 500.0} for step in range(1, 6)]
    runs = {cell: [{"steps_per_second": speed, "curve": curve} for speed in speeds] for cell, speeds in SPEEDS.items()}
    return study_results(STUDY + table, runs, {"modes-threads-4": "out of memory"})


def rows_of(study, name="modes"):
    return list(csv.DictReader(table_csv(study.item(name)).splitlines()))


def test_a_table_shows_exported_estimates_and_why_a_row_is_missing():
    study = study_of(TABLE)
    serial, two = rows_of(study)
    ratios = [fast / slow for fast, slow in zip(SPEEDS["modes-threads-2"], SPEEDS["modes-serial"], strict=True)]
    assert (two["mode"], float(two["speedup"])) == ("2 threads", statistics.median(ratios))
    assert (two["held"], two["held_n"], two["n"]) == ("3", "3", "3")
    assert (serial["steps/s"], serial["speedup"]) == ("1100", "")
    assert study.item("modes").rows[-1].not_run == "out of memory"
    assert study.by_id("modes.steps_per_s:modes-threads-2").value == float(two["steps/s"]) == 2160


def test_only_the_baseline_gets_the_text_of_a_speedup_without_an_estimate():
    study = study_of(TABLE.replace('interval = "column"', 'otherwise = "1"'))
    runs = study.records.runs
    runs["mine.modes-threads-2"] = {seed + 10: run for seed, run in runs["mine.modes-threads-2"].items()}
    serial, without_pairs = rows_of(study)
    assert (serial["speedup"], without_pairs["speedup"], without_pairs["n"]) == ("1", "", "3")


def test_the_format_seeds_counts_seeds_without_being_told_the_estimator():
    assert rows_of(study_of(TABLE.replace('estimator = "share", ', "")))[0]["held"] == "3"


def test_a_repeated_table_fills_its_values_into_its_rows():
    source = TABLE.replace('id = "modes"', 'id = "of-{group}"\nfor_each = [{ group = "modes" }]')
    study = study_of(source.replace('"modes-', '"{group}-'))
    assert [row["n"] for row in rows_of(study, "of-modes")] == ["3", "3"]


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
        ("target = 475", 'target = "475"', "parameters"),
        ("[[table]]", TABLE.replace('heading = "', 'heading = "other ') + "[[table]]", "two tables"),
        ("heading = ", "header = ", "heading"),
    ],
)
def test_a_bad_table_is_refused_with_its_cause(old, new, named):
    with pytest.raises(ValueError, match=named):
        study_of(TABLE.replace(old, new))
