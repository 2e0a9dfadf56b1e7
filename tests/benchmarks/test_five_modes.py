"""Which rows the filter five-modes times on machines of several sizes, and where its picture puts them."""

import math
import re

import pytest
from patience import HANG_SECONDS
from program import PRL

from prl.bench import matrix_figure
from prl.bench.filters import LARGE, LARGE_SIZES, matching
from prl.bench.programs import rows_of_programs, run_launch
from prl.bench.results import short_name
from prl.bench.speedup import serial_name, with_serial_rows


def rows_on(cores, monkeypatch):
    monkeypatch.setenv("PRL_ASSUME_CORES", str(cores))
    return rows_of_programs([PRL.parent / "benchmarks/training_round"])


def names_of(rows):
    return {short_name(row.name) for row in rows}


def texts_by_panel(matrix):
    panels = matrix_figure.five_modes_figure(matrix).axes
    return {axes.get_title(): [text.get_text() for text in axes.texts] for axes in panels}


def steps_of_a_round(rows):
    results = run_launch(rows, ["--benchmark_min_time=0.000001"], HANG_SECONDS)["benchmarks"]
    return [result["steps/s"] * result["real_time"] * 1e-9 for result in results]


@pytest.mark.parametrize("cores", [2, 8, 64])
def test_every_row_of_two_workers_is_also_timed_and_drawn_with_a_worker_for_each_core(cores, monkeypatch):
    rows = rows_on(cores, monkeypatch)
    chosen = matching(rows, "five-modes")
    names = names_of(chosen)
    assert {int(count) for name in names for count in re.findall(r"workers:(\d+)", name)} == {1, 2, cores}
    assert set(map(serial_name, names)) <= names_of(rows)
    of_cores = [name.partition("/environments")[0] for name in names if f"workers:{cores}" in name]
    of_two = [name.replace("workers:2", f"workers:{cores}") for name in names if "workers:2" in name]
    assert sorted(of_cores) == sorted(of_two)

    rates = {name: 7.0 if f"workers:{cores}" in name else 1.0 for name in names_of(with_serial_rows(chosen, rows))}
    results = [{"name": name, "real_time": 1.0, "steps/s": rate} for name, rate in rates.items()]
    panels = texts_by_panel(matrix_figure.speedups(results, "five-modes"))
    assert sum(texts.count("7.00") for title, texts in panels.items() if f" {cores} " in title) == len(of_cores)


def test_workers_that_outnumber_the_presets_environments_do_the_work_of_their_serial_row(monkeypatch):
    rows = rows_on(3, monkeypatch)
    chosen = matching(matching(rows, "five-modes"), "^trpo/round/threads/workers:3/HalfCheetah")
    serial, threads = steps_of_a_round(with_serial_rows(chosen, rows))
    assert threads == pytest.approx(serial)


def test_each_large_size_has_auto_and_a_gpu_row_that_needs_no_nvcc(monkeypatch):
    rows = rows_on(2, monkeypatch)
    names = names_of(matching(matching(rows, "five-modes"), LARGE))
    assert {name.rpartition("/")[2] for name in names} == set(LARGE_SIZES)
    for serial in map(serial_name, names):
        assert {serial.replace("serial", "gpu_learner"), serial.replace("serial/workers:1", "auto")} <= names
    steps = steps_of_a_round(matching(rows, "^a2c/round/(serial.*:4096|gpu.*:4096/kernels:host)$"))
    assert steps == pytest.approx([8 * 4096] * 3)


@pytest.mark.parametrize(("collecting", "shown"), [(math.nan, ["3.00"]), (5.0, ["5.00", "3.00"])])
def test_each_gpu_mode_has_its_own_cell(collecting, shown):
    (texts,) = texts_by_panel({"ppo": {"gpu": collecting, "gpu, learner": 3.0}}).values()
    assert texts == ["1.00", *shown]


@pytest.mark.parametrize("of_dqn", [math.nan, 3.0])
def test_only_a_column_in_which_nothing_ran_is_dropped(of_dqn):
    matrix = {"ppo": {"threads": 1.5, "gpu": math.nan}, "dqn": {"threads": 1.2, "gpu": of_dqn}}
    (axes,) = matrix_figure.five_modes_figure(matrix).axes
    has_run = not math.isnan(of_dqn)
    assert any("GPU" in label.get_text() for label in axes.get_xticklabels()) == has_run
    assert ("not run" in [text.get_text() for text in axes.texts]) == has_run


@pytest.mark.parametrize(("row", "costly"), [("ppo", False), ("ppo/HalfCheetah-v5", True), ("dqn/busy:100us", True)])
def test_the_caption_calls_costly_rows_synthetic(row, costly):
    assert ("synthetic" in matrix_figure.five_modes_figure({row: {"threads": 1.5}}).get_supxlabel()) == costly


def test_agents_that_share_a_table_have_another_line_than_those_that_average_theirs():
    cells = {"threads, shared": 0.7, "processes, shared": 0.8, "mpi, server": 1.4}
    (axes,) = matrix_figure.five_modes_figure({"q-learning, agents": cells}).axes
    lines = {text.get_text(): round(text.get_position()[1]) for text in axes.texts}
    assert lines["0.70"] == lines["0.80"] != lines["1.40"]
