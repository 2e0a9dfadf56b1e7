"""The tables of the standard page, with their CSV and LaTeX files, and a user's own tables."""

import csv
import math
import re
from unittest import mock

import pytest
import synthetic
from model_study import (
    MACHINE,
    PAIR,
    SWEEP,
    blocks_of,
    change,
    column,
    curve,
    noisy_study,
    page_of,
    study_and_records,
)
from plots.pages.chosen import page_for_terminal
from plots.pages.shape import shaped
from plots.pages.standard.curves import scaling_curves
from plots.pages.standard.groups import groups_of
from plots.pages.standard.tables import speed_table
from plots.pages.study import commands_table
from plots.ppo.communication_tables import communication_tables
from plots.ppo.speed_tables import speed_tables
from plots.render.cells import Bounds
from plots.render.data import table_csv
from plots.render.files import figure_and_table_files
from plots.render.html import render_html
from plots.render.markdown import render_markdown
from plots.render.terminal import WIDTH, render_table
from traced_intervals import formatted_intervals, untraced

from plots.ppo.timing import Timing
from prl.report.estimates.export import declared_estimates, estimates_document
from prl.report.records import RecordSet
from prl.study.documents import load_documents
from prl.study.planning.study import study_named


def test_hosts_get_a_column_a_curve_and_a_bound_from_all_their_cores():
    study, records = study_and_records(SWEEP + 'cells.far = { collect = "mpi", workers = 128, hosts = 2 }', seeds=3)
    ranks = [{"host": host, "cpus": [cpu]} for host in "ab" for cpu in range(64)]
    change(records, "far", hosts=["a", "b"], ranks=ranks, machine=MACHINE | {"usable_cores": 1})
    (point,) = scaling_curves(records)[-1].points
    assert (point.hosts, point.speedup.bound, point.speedup.faults) == (2, 128, ())
    for table in page_of(study, records)[1].values():
        if table.data:
            assert table.rows[-1].cells[table.columns.index("hosts")] == "2"
        assert max(map(len, render_table(table).splitlines())) <= WIDTH


def test_own_entries_and_missing_runs_reach_the_page_as_text():
    study, records = study_and_records("""
        groups.g.cells = { serial = {}, "`a` $b$" = { n-epochs = 2 } }
        comparison = [{ id = "rate", quantity = "steps_per_second", subjects = "g-*" }]
        experiment = [{ id = "mine.c1", quantity = "speed", line = "above **2**", setting = "any" }]
    """)
    del records.runs["mine.g-serial"]
    records.missing["mine.g-serial"] = "the simulator crashed"
    text, tables = page_of(study, records)
    for part in ("`a` $b$", "above **2**", "No time for gossip."):
        assert part in text
    assert "the simulator crashed" in tables["mine.g.remarks"].rows[0].cells[-1]
    assert tables["no_estimate"].rows[0].cells[:2] == ("rate", "g-serial")
    assert "10,000" in tables["mine.rate"].rows[0].cells
    assert "speedup" not in tables["mine.g.speedup"].columns


def test_a_users_criteria_stay_on_the_shaped_page():
    criterion = 'experiment = [{ id = "mine.c1", quantity = "speed", line = "twice as fast", setting = "any" }]'
    study, records = study_and_records(criterion + PAIR)
    assert "twice as fast" in render_markdown(shaped(blocks_of(study, records)).further)


@pytest.mark.parametrize("hosts", [1, 2])
def test_the_ppo_tables_count_the_cores_of_all_hosts_and_keep_their_columns_on_one(hosts):
    cell = {"workers": 4, "agreement": "none", "hosts": hosts, "cores_of_hosts": 2 * hosts}
    records = RecordSet(
        {"cells": {"as_is.mpi-4": cell}, "machine": synthetic.MACHINE}, {"step_cost_seconds": 1}, {}, {}, None
    )
    experiments = study_named("ppo").by_id
    documents = load_documents()
    scaling = speed_tables(experiments["D4.scaling"], documents, records)[0]
    for table in (scaling, *communication_tables(experiments["D4.communication"], documents, records)[:2]):
        assert dict(zip(table.columns, table.rows[0].cells, strict=True)).get("hosts") == {2: "2"}.get(hosts)
    assert Timing(records, "as_is").oversubscribed("mpi-4") == (hosts == 1)


def test_headings_give_the_true_confidence_and_csv_columns_stay_the_same():
    tables = [speed_table(groups_of(noisy_study(seeds)[1], "mine")[0])[0] for seeds in (1, 3, 5)]
    rows = [list(csv.DictReader(table_csv(table).splitlines()))[-1] for table in tables]
    assert list(rows[0]) == list(rows[1]) == list(rows[2])
    assert [row["speedup_confidence"] for row in rows] == ["", "rough", str(1 - 2 / 2**5)]
    bounds = tables[2].rows[-1].cells[tables[2].columns.index("94 % interval")]
    assert isinstance(bounds, Bounds) and bounds.endswith("]") and bounds.estimate.confidence == 1 - 2 / 2**5


def test_latex_captions_and_labels_name_the_environment():
    _, records = study_and_records('groups.g.cells.serial = { env = "Acrobot-v1" }')
    files = figure_and_table_files("mine", speed_table(groups_of(records, "mine")[0]), latex=True)
    assert re.search(r"caption\{[A-Z].*Acrobot.*label\{.*Acrobot", files["tables/mine/mine.g.speedup.tex"])


def test_the_commands_of_an_outside_study_need_no_checkout():
    study, records = study_and_records(PAIR, seeds=1)
    records.plan["runs"] = [{"cell": "mine.g-serial", "replicate": 1, "record": "a", "command": "build/prl train"}]
    assert commands_table(mock.Mock(records=records), study).rows[0].cells[-1] == "prl train"


TABLE = """
[[table]]
id = "mine.paper"
title = "For the <paper>"
rows = [{ cell = "g-serial", label = "**one** <b>`x`" }, { cell = "g-threads", label = "=two | 2" }]
columns = [
  { heading = "mode", text = "{label}" },
  { heading = "speedup", comparison = "speedup", interval = "column" },
  { heading = "steps/s", quantity = "steps_per_second", format = "whole", interval = "inline" },
]
"""


def test_a_table_of_a_users_study_is_shown_with_its_labels_as_text_and_its_intervals_exported():
    study, records = study_and_records(PAIR + TABLE)
    with formatted_intervals() as seen:
        blocks = blocks_of(study, records)
    file = figure_and_table_files("studies/mine", blocks, latex=False)["tables/mine/mine.paper.csv"]
    serial, threads = csv.DictReader(file.splitlines())
    assert (serial["mode"], serial["steps/s"], threads["mode"]) == ("**one** <b>`x`", "10000", "'=two | 2")
    assert float(threads["speedup"]) == pytest.approx(1 / (0.1 + 0.9 / 2), abs=0.005)
    assert "**one** &lt;b&gt;`x`" in render_html("", blocks)
    assert "For the <paper>" in page_for_terminal(blocks)
    records.plan["build"] = synthetic.BUILD
    records.plan["profile"] = {"name": "default"}
    document = estimates_document(records, declared_estimates(records, ["mine"]))
    assert seen and untraced(render_markdown(blocks), seen, document) == []


def test_a_function_in_the_table_of_a_stored_study_is_refused():
    study, records = study_and_records(PAIR + TABLE)
    records.plan["studies"]["mine"]["source"] = PAIR + TABLE.replace('comparison = "speedup"', 'function = "math:sqrt"')
    with pytest.raises(ValueError, match="module:function"):
        blocks_of(study, records)


def test_an_interval_ends_with_the_runs_and_no_comma_has_two_meanings():
    study, records = study_and_records("target_return = 5\ngroups.g.cells.serial = {}", seeds=2)
    records.runs["mine.g-serial"][1]["curve"] = curve([9] * 10)
    records.runs["mine.g-serial"][1]["steps_per_second"] *= 1.01
    text, tables = page_of(study, records)
    assert column(tables["mine.g.steps_to_target"], "rough interval") == ["[1,000 to ∞]"]
    assert re.search(r"\[[\d,]+ to [\d,]+\] \(rough\) steps/s", text)
    (row,) = csv.DictReader(table_csv(tables["mine.g.steps_to_target"]).splitlines())
    assert (float(row["held_steps_low"]), float(row["held_steps_high"])) == (1000, math.inf)
