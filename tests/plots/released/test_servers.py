"""Calls the released functions of the studies of servers, Q tables, hosts, the simulation, the GPU and the searches."""

from dataclasses import replace
from importlib import import_module
from unittest import mock

import pytest
from plots.rules import Rules
from plots.tabular import Tabular, relative_error
from plots.tabular_tables import agents_table, error_table, speed_table, tabular_tables
from program import ROOT

from experiments.criteria.documents import load_documents
from experiments.planning.study import study_named
from plots.records import RecordSet, load_records
from plots.render.blocks import Paragraph, Table
from plots.render.formats import number, percent, whole
from plots.studies import gpu, hosts_codecs, hosts_scaling, parameter_servers_networks, parameter_servers_tables
from plots.studies.parameter_servers import q_network

DOCUMENTS = load_documents()


@pytest.fixture(scope="module")
def records():
    return load_records(ROOT / "tests/released/f21396c9/records")


def records_of(runs):
    return RecordSet({"cells": {}}, {}, runs, {}, None)


def learning_run(held_from, steps_per_second=1000.0):
    """A run of ten evaluations, 100 steps apart, that has a return of 500 from the given one on."""
    returns = [500 if at >= held_from else 10 for at in range(1, 11)]
    curve = [{"steps": 100 * at, "seconds": at, "evaluation_return": value} for at, value in enumerate(returns, 1)]
    return {
        "configuration": {"workers": 2},
        "counts": {"environment_steps": 1000, "updates": 10},
        "curve": curve,
        "final_evaluation": {"mean": returns[-1]},
        "steps_per_second": steps_per_second,
    }


@pytest.mark.parametrize(
    ("name", "table"),
    [
        ("parameter_servers", "D2.servers"),
        ("tabular", "D1.tabular_error"),
        ("hosts", "D4.links"),
        ("simulated_scaling", "D4.shape"),
        ("gpu", "GPU.kernels"),
        ("zoo", "zoo.returns"),
        ("ppo_search", "D4.search"),
    ],
)
def test_a_section_has_the_tables_that_its_page_omits(records, name, table):
    module = import_module(f"plots.studies.{name}")
    study = study_named(name)
    with mock.patch("matplotlib.figure.Figure.savefig"):
        blocks = module.blocks(study, DOCUMENTS, records, lambda experiment: Paragraph(experiment.line))
    assert next(block for block in blocks if isinstance(block, Table) and block.id == table).rows
    assert {claim.id for claim in module.judge(study, DOCUMENTS, records)} <= study.by_id.keys()


def test_the_tabular_tables_show_the_records(records):
    tabular = Tabular(records)
    assert tabular_tables(records) == [speed_table(records), error_table(records), agents_table(records)]
    rate = tabular.timing(tabular.cells("speed")[0], lambda run: run["updates_per_second"])
    assert speed_table(records).rows[0].cells[3] == number(rate.value / 1e6)
    error = tabular.estimate(tabular.cells("limit")[0], relative_error)
    assert error_table(records).rows[0].cells[7] == percent(error.value)
    assert agents_table(records).rows[0].cells[3] == tabular.reached(tabular.cells("agents")[0])


def test_the_tables_of_servers_take_the_callers_group_and_experiment(records):
    tabular = Tabular(records, "parameter_servers")
    forms = parameter_servers_tables.servers_table(tabular, "forms", "mine", "My title")
    assert (forms.id, forms.title, forms.rows[0].cells[1]) == ("mine", "My title", "experience sent")
    assert parameter_servers_tables.steps_table(tabular).rows[0].cells[1:3] == ("one shared table", "1/n^0.6")
    assert parameter_servers_tables.undone_table(tabular).columns[1] == "transitions to 5 %"
    networks = parameter_servers_networks.networks_table(tabular)
    run = tabular.seeds("networks-merge-processes")[0]
    assert networks.id == parameter_servers_networks.IDENTITY
    assert networks.rows[0].cells[1] == parameter_servers_networks.place(run)
    assert networks.rows[0].cells[2] == number(parameter_servers_networks.steps_per_second(run))

    rates = {"parameter_servers.slow": 1.0, "parameter_servers.fast": 4.0}
    runs = {cell: {seed: {"updates_per_second": rate} for seed in range(8)} for cell, rate in rates.items()}
    experiment = study_named("parameter_servers").experiment("parameter_servers.coordination")
    experiment = replace(experiment, parameters=experiment.parameters | {"pair": ["slow", "fast"]})
    table = parameter_servers_tables.coordination_table(experiment, Tabular(records_of(runs), "parameter_servers"))
    assert (table.rows[0].cells[1], str(table.rows[0].cells[-1])) == ("0.250", "confirmed")


def test_the_q_network_is_described_by_its_ratios():
    runs = {"average": learning_run(2), "merge": learning_run(4, 3000.0), "alone": learning_run(6)}
    records = records_of({f"parameter_servers.dqn-{cell}": dict.fromkeys(range(8), run) for cell, run in runs.items()})
    rules = Rules(records, "parameter_servers")
    assert "3.00" in q_network.q_network_words(rules, ["dqn_speedup"])
    _, passages, gains = q_network.q_network_blocks(rules)
    assert passages.rows[1].cells[1:3] == ("8/8", "400")
    assert gains.rows[0].cells[3] == "3.00"


def test_the_tables_of_hosts_take_the_callers_rows(records):
    study = study_named("hosts")
    codecs = study.experiment("D4.hosts_codecs")
    table = hosts_codecs.codecs_table(replace(codecs, parameters=codecs.parameters | {"codecs": ["int8"]}), records)
    assert table.rows[0].measured and {row.cells[0] for row in table.rows} == {"int8"}

    rates = {"hosts.scaling-serial": 100.0, "hosts.scaling-4-100m-0": 300.0}
    records = records_of({cell: {1: {"steps_per_second": rate}} for cell, rate in rates.items()})
    launches, speedup = hosts_scaling.Scaling(records).over("100m-0", 4)
    assert (len(launches), speedup.value) == (1, pytest.approx(3))
    table = hosts_scaling.scaling_table(study.experiment("D4.hosts_scaling"), DOCUMENTS, records)
    assert table.rows[0].cells[2:4] == (whole(300), "3.00")


def test_the_tables_of_the_gpu_take_the_callers_threshold():
    runs = {
        "gpu.learning-cartpole": dict.fromkeys(range(3), learning_run(3)),
        "gpu.speed-cartpole-threads": {1: learning_run(3)},
    }
    rules = Rules(records_of(runs), "gpu")
    experiment = study_named("gpu").experiment("D4.f2")
    assert gpu.speed_table(experiment, rules).rows[1].cells[:3] == ("CartPole-v1", "2 threads", "1,000")
    assert gpu.learning_table(experiment, rules).rows[0].cells == ("CartPole-v1", "475", "3/3", "300", "3.00", "3")
    harder = {"environments": [{"name": "cartpole", "label": "mine", "threshold_return": 600}]}
    (row,) = gpu.learning_table(replace(experiment, parameters=harder), rules).rows
    assert row.cells[:4] == ("mine", "600", "0/3", "> 1,000")
