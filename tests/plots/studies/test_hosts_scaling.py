"""Speedups between two hosts, and which ranks are on which."""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace

from program import ROOT

from experiments.hosts.run import mpirun_command
from prl.study.planning.study import study_named
from prl.report.estimates.declared import built_in_table
from prl.report.records import load_records
from plots.tables.declared import filled_table


def launches(*rates: float) -> dict[int, dict[str, float]]:
    return {number: {"steps_per_second": rate} for number, rate in enumerate(rates, 1)}


def test_a_speedup_is_over_the_serial_rounds_beside_it() -> None:
    runs = {
        "hosts.scaling-serial": launches(240.0, 260.0),
        "hosts.scaling-4-here": launches(1000.0, 1000.0),
        # Of another stage, in which all was twice as fast.
        "wait.serial": launches(500.0, 500.0),
        "wait.mpi-4": launches(2000.0, 2000.0),
        "hosts.scaling-4-100m-0": launches(740.0, 760.0),
    }
    records = SimpleNamespace(runs=runs, missing={"hosts.scaling-8-100m-0": "no network namespaces"})
    table = filled_table(built_in_table("hosts", "D4.hosts_scaling"), records)  # type: ignore[arg-type]
    first, second = table.rows[:2]
    assert first.measured and first.cells[:4] == ("100 Mb/s", "4", "750", "3.00") and first.cells[5:8] == ("4.01", "2.90", "2")
    assert not second.measured and second.cells[-1].reason == "no network namespaces"


def test_the_page_names_the_size_of_the_network_that_was_sent() -> None:
    run = load_records(ROOT / "tests/stored/f21396c9/records").runs["hosts.one-central-100m-0"][1]
    assert f"{run['counts']['parameters']:,}" in " ".join(study_named("hosts").outline.method)


def test_either_host_has_half_of_the_ranks() -> None:
    command = mpirun_command(Path("prl"), 5, ["train"])
    assert command[command.index("--host") + 1] == "hosta:3,hostb:2"
