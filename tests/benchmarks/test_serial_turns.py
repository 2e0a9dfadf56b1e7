"""Rounds take turns with their serial rows, and `make bench` builds, prints and draws what belongs to them."""

import re

import pytest
from matplotlib.patches import Rectangle
from program import PRL, ROOT

from benchmarks.repeatability import compare_runs
from prl.bench import matrix_figure
from prl.bench.filters import PICTURES, matching
from prl.bench.needed_programs import PROGRAMS_WITH, programs_for, rows_built_by
from prl.bench.passes import launch_rows
from prl.bench.programs import Benchmark, find_benchmarks
from prl.bench.results import short_name
from prl.bench.speedup import SERIAL_RATE, serial_name, summarise, with_serial_rows
from prl.bench.table import benchmark_table, fitted
from prl.report.pages import table_text

FOLDER = PRL.parent / "benchmarks"
SERIAL = "a2c/round/serial/workers:1/manual_time"
THREADS = "a2c/round/threads/workers:2/manual_time"


@pytest.fixture(scope="module")
def rows():
    return find_benchmarks(FOLDER)


def repetitions(name, rates, **further):
    return [{"name": name, "real_time": 1 / rate, "time_unit": "s", "steps/s": rate} | further for rate in rates]


def readme_filter():
    return re.search(r"make bench FILTER='(.*?)'", (ROOT / "README.md").read_text())[1]


def test_each_repetition_keeps_the_rate_of_its_serial_turn(rows):
    chosen = with_serial_rows(matching(rows, "^dqn/round/(mpi/workers:2|threads/workers:2)/busy"), rows)
    launched = launch_rows(chosen, 3, 0.001)
    assert launched.failures == []
    serial, threads, mpi = (launched.results[first : first + 3] for first in (0, 3, 6))
    for own in (threads, mpi):
        assert [result[SERIAL_RATE] for result in own] == [result["steps/s"] for result in serial]
    # No round is faster than its steps' cost of 100 us allows.
    assert all(result["steps/s"] < 1e4 for result in serial)


def test_every_algorithms_costly_round_runs_and_so_does_auto(rows):
    pytest.importorskip("mujoco")
    chosen = matching(rows, r"/round/serial\w*/workers:1/(Half|busy)|^a2c/round/auto$")
    launched = launch_rows(chosen, 1, 0.001)
    assert launched.failures == []
    timed = {result["name"].split("/")[0] for result in launched.results if result["real_time"] > 0}
    assert timed == {row.name.split("/")[0] for row in matching(rows, "/round/")}
    assert not any(result.get("error_occurred") for result in launched.results)


def test_a_row_that_fails_in_its_turn_is_reported_and_the_others_are_timed(rows):
    real = matching(rows, "^a2c/round/(serial/workers:1|threads/workers:2)$")
    missing = Benchmark(real[0].program, "a2c/round/nothing/workers:2")
    launched = launch_rows([*real, missing], 1, 0.001)
    assert len(launched.failures) == 1
    assert [SERIAL_RATE in result for result in launched.results] == [False, True]


def test_the_speedup_is_that_of_the_pairs_whatever_the_drift():
    drift = [100, 50, 70, 120, 90, 60]
    ratios = [1.5, 1.4, 1.6, 1.5, 1.5, 1.5]
    own = repetitions(THREADS, [rate * ratio for rate, ratio in zip(drift, ratios, strict=True)])
    paired = [result | {SERIAL_RATE: rate} for result, rate in zip(own, drift, strict=True)]
    _, threads = summarise(repetitions(SERIAL, [1] * 6) + paired)
    assert threads["speedup"] == pytest.approx(1.5)
    assert (threads["estimate"].low, threads["estimate"].high) == pytest.approx((1.4, 1.6))


@pytest.mark.parametrize("width", [100, 120])
def test_tables_fit_the_terminal_and_lose_no_figure(rows, width):
    longest = max((row.name for row in rows), key=lambda name: len(short_name(name)))
    figures = {"share_of_limit": 0.42, "communication": 0.011, "share_synchronisation": 0.33, "label": "oversubscribed"}
    results = repetitions(SERIAL, [1e6] * 3) + repetitions(THREADS, [1.4e6, 1.5e6, 1.6e6], **figures)
    failed = {"name": longest, "error_occurred": True, "error_message": "a long reason " * 20}
    parts = fitted(benchmark_table("rounds", summarise([*results, failed])), width)
    table = "\n".join(table_text(part, width) for part in parts)
    assert max(map(len, table.splitlines())) <= width
    assert {"1.50", "42", "1.1", "33", "oversubscribed", "failed"} <= set(table.split())


def test_the_readmes_example_is_one_row_and_its_serial_row(rows):
    (row,) = matching(rows, readme_filter())
    assert len(with_serial_rows([row], rows)) == 2


def test_every_row_of_a_picture_has_a_serial_row_and_one_picture(rows):
    names = {short_name(row.name) for row in rows}
    first, second = (matching(rows, picture) for picture in PICTURES)
    assert first and second and not set(first) & set(second)
    assert all(serial_name(row.name) in names - {short_name(row.name)} for row in first + second)


@pytest.mark.parametrize(
    "pattern",
    [*PROGRAMS_WITH, "-/round/", "/round/|gae", "(/round/)?gae", "returns/*gae|pull", "^a.*(/round/|/update/)"],
)
def test_the_programs_of_a_filter_have_all_its_rows(rows, pattern):
    programs = programs_for(pattern)
    assert not programs or {row.program.name for row in matching(rows, pattern)} <= programs
    assert bool(programs) == (pattern in PROGRAMS_WITH)


@pytest.mark.parametrize(
    ("pattern", "needs_libtorch"),
    [(readme_filter(), False), ("^returns/", False), ("^a2c/round/gpu/", True), ("^product/", True), ("gae", True)],
)
def test_libtorch_is_built_only_for_rows_that_need_it(pattern, needs_libtorch):
    built = set()
    assert matching(rows_built_by(built.update, pattern, FOLDER), pattern)
    assert ("prl_torch_library" in built) == needs_libtorch


def matrix_of(threads_rates, mpi_rates):
    mpi = repetitions("a2c/round/mpi/workers:2", mpi_rates, label="oversubscribed")
    return matrix_figure.speedups(repetitions(SERIAL, [10] * 6) + repetitions(THREADS, threads_rates) + mpi)


def test_an_undecided_cell_is_grey_and_an_oversubscribed_one_is_marked():
    figure = matrix_figure.five_modes_figure(matrix_of([8, 12, 12, 12, 13, 15], [14, 15, 15, 15, 15, 16]))
    (axes,) = figure.axes
    assert {"1.20", "1.50*"} <= {text.get_text() for text in axes.texts}
    (grey,) = (patch for patch in axes.patches if isinstance(patch, Rectangle))
    assert axes.get_xticklabels()[round(grey.get_center()[0])].get_text() == "threads"


def test_two_runs_are_compared_cell_by_cell():
    found = compare_runs(matrix_of([15] * 6, [15] * 6), matrix_of([16] * 6, [25] * 6), 2)
    assert found.common == 2
    assert found.apart.column("row and mode") == found.too_fast.column("row and mode") == ["a2c: mpi"]


def test_an_iteration_that_averages_asynchronous_rounds_has_the_steps_of_one(rows):
    launched = launch_rows(matching(rows, "^dqn/round/(serial/workers:1|threads_server_free/workers:2)$"), 1, 1e-6)
    serial, asynchronous = (result["steps/s"] * result["real_time"] for result in launched.results)
    assert asynchronous == pytest.approx(serial)


@pytest.mark.parametrize("quiet", [False, True])
def test_only_a_quiet_launch_does_not_announce_its_turns(rows, capsys, quiet):
    launch_rows(matching(rows, "^a2c/round/(serial/workers:1|threads/workers:2)$"), 1, 0.001, quiet)
    assert (capsys.readouterr().out == "") == quiet
