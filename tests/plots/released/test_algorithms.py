"""The released functions of the studies rules, gossip, communication and task_parallelism, under their old names."""

from unittest import mock

import numpy as np
import pytest
from program import ROOT

from experiments.criteria.definitions import load_experiments
from experiments.criteria.documents import load_documents
from experiments.planning.study import study_named
from plots import controls, rules, rules_section, rules_tables, time_to_target
from plots.records import load_records
from plots.render.blocks import Figure, Paragraph, Table
from plots.studies import communication, communication_meetings, gossip, task_parallelism
from plots.studies import rules as rules_study

EXPERIMENTS = load_experiments()


@pytest.fixture(scope="module")
def records():
    with mock.patch("matplotlib.figure.Figure.savefig"):
        yield load_records(ROOT / "tests/released/f21396c9/records")


def figures_in(table, heading):
    return [row.cells[table.columns.index(heading)] for row in table.rows if row.measured]


def test_the_tables_of_the_algorithms(records):
    tables = [
        *rules_tables.learning_tables(EXPERIMENTS["rules.learning"], records),
        rules_tables.lag_table(EXPERIMENTS["D3.c4"], records),
        rules_tables.staleness_table(EXPERIMENTS["D3.c4"].parameters["measured"], records),
        rules_tables.forms_table(EXPERIMENTS["D3.c3"], records),
        *rules_tables.actors_tables(EXPERIMENTS["D3.c5"], records),
        rules_tables.agents_table(EXPERIMENTS["D1.c4"], records),
    ]
    section = rules_section.rule_blocks(EXPERIMENTS, records, lambda experiment: Paragraph(experiment.id))
    assert [block for block in section if isinstance(block, Table)] == tables
    assert "rules-passage" in [block.name for block in section if isinstance(block, Figure)]
    narrow = rules_tables.narrow_learning_table(EXPERIMENTS["rules.learning"], records)
    assert narrow.columns == ("algorithm", "held", "steps", "95 % interval", "seconds", "end solved", "verdict")
    assert figures_in(narrow, "steps") == figures_in(tables[0], "steps") != []


def test_the_time_to_a_target(records):
    runs, cell = rules.Rules(records), "learning-ppo-cartpole"
    table = time_to_target.passage_table("mine", "Mine", runs, [{"cell": cell, "label": "PPO"}], 0.0)
    assert table.id == "mine"
    assert table.columns == ("parallel mode", *time_to_target.PASSAGE_COLUMNS, "updates", "steps/s")
    assert table.rows[0].cells[1:-2] == time_to_target.passage_cells(runs, cell, 0.0)
    assert figures_in(table, "steps")[0].value == runs.passage(cell, 0.0).steps.value
    assert time_to_target.updates({"counts": {"updates": 3}}) == 3


def test_evidence_from_counts_and_differences_of_pairs():
    assert rules.seeds_evidence("here", "seeds", 20, 20, {"rate_line": 0.5}).verdict.kind.value == "confirmed"
    assert rules.share_of_seeds(1, 4).value == 0.25
    assert rules.paired_difference(np.array([[[3.0, 1.0], [5.0, 1.0]]])) == [3.0]


def test_the_tables_of_gossip(records):
    runs = rules.Rules(records, "gossip")
    claim = EXPERIMENTS["D3.c2"]
    assert figures_in(gossip.traffic_table(claim, runs), "bytes in all")[0].endswith("MB")
    table, _ = controls.control_blocks(runs, "gossip.gain", claim.parameters["rows"], "a control")
    assert table.id == "gossip.gain" and table.rows[0].cells[0] == "parameter server"
    assert gossip.mean_of([1.0, 3.0]) == 2


def test_the_tables_of_communication(records):
    less, meetings = EXPERIMENTS["communication.less"], EXPERIMENTS["communication.meetings"]
    runs = rules.Rules(records, "communication")
    assert figures_in(communication.moved_table(less, records), "sent per round")[0] == "86.2 MB"
    assert figures_in(communication.learned_table(less, records), "return at the end")[0].value < 0
    assert "1 Gb/s" in communication.crossover_words(less, records)[0].text
    assert figures_in(communication_meetings.meetings_table(meetings, runs), "final return")[0].value > 0
    assert communication_meetings.meetings_figure(meetings, runs).name == "communication-meetings"


def test_the_tables_of_task_parallelism(records):
    runs = rules.Rules(records, "task_parallelism")
    assert figures_in(task_parallelism.search_table(EXPERIMENTS["D0.c4"], runs), "of them") == ["8", "4"]
    assert figures_in(task_parallelism.ways_table(EXPERIMENTS["D0.c6"], runs), "to serial")[0] == "1.00"
    assert task_parallelism.steps_per_second({"steps_per_second": 7}) == 7


@pytest.mark.parametrize("module", [rules_study, gossip, communication, task_parallelism])
def test_a_section_has_the_tables_that_its_page_omits(module, records):
    study = study_named(module.__name__.rpartition(".")[2])
    blocks = module.blocks(study, load_documents(), records, lambda experiment: Paragraph(experiment.id))
    assert {block.id for block in blocks if isinstance(block, Table)} >= set(study.tables)
    assert any(row.measured for block in blocks if isinstance(block, Table) for row in block.rows)
