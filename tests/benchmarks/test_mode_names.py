"""Each mode's one name leads to flags that prl takes, and to benchmarks that exist."""

import re
from pathlib import Path

import pytest
from program import PRL, ROOT, run

from benchmarks import run_all
from prl.bench import matrix_figure
from prl.bench.filters import matching
from prl.bench.limits import share_figure
from prl.bench.programs import find_benchmarks
from prl.bench.results import short_name
from prl.launcher import BenchmarkError
from prl.modes import flags_and_benchmarks

SERIAL = {"name": "ppo/round/serial/workers:1", "real_time": 1.0, "time_unit": "s", "steps/s": 10.0}
GPU = {"name": "ppo/round/gpu/workers:1", "error_occurred": True, "error_message": "not run: " + "no driver " * 30}


@pytest.fixture(scope="module")
def rows():
    return find_benchmarks(PRL.parent / "benchmarks")


@pytest.mark.parametrize("name", flags_and_benchmarks())
def test_a_modes_flags_parse(name, tmp_path):
    flags, _ = flags_and_benchmarks()[name]
    # The step cost is refused after the other flags were parsed, so nothing trains.
    outcome = run(["train", *flags.split(), "--step-cost", "nothing"], tmp_path)
    assert outcome.status == 2 and "--step-cost" in outcome.errors


def test_a_modes_benchmark_exists_and_its_name_finds_it(rows):
    for name, (_, benchmark) in flags_and_benchmarks().items():
        own = {row for row in rows if f"{short_name(row.name)}/".startswith(f"{benchmark}/")}
        assert not benchmark or (own and own <= set(matching(rows, name))), name


@pytest.mark.parametrize(
    ("words", "released"),
    [
        ("async", "_free"),
        ("-asynchronous", "-_free"),
        ("all-reduce", "_split|all_reduce"),
        ("^ppo/.*(async|pipelined)", "^ppo/.*(_free|_pipelined)"),
        ("asynchronous MPI", "/mpi_free/"),
    ],
)
def test_a_filter_takes_the_words_of_the_flags(rows, words, released):
    assert matching(rows, words) == [row for row in rows if matching([row], released)] != []


def test_the_list_names_the_programs_beside_standard_output(rows, monkeypatch, capsys):
    monkeypatch.setattr(run_all, "find_benchmarks", lambda _: rows)
    assert run_all.main(["--list"]) == 0
    listed = capsys.readouterr()
    assert listed.out.splitlines() == [short_name(row.name) for row in rows]
    for program in {row.program for row in rows}:
        assert str(program) in listed.err


@pytest.mark.parametrize("seconds", [1.0, 0.0031, 0.045])
def test_the_axis_of_a_single_time_has_two_ticks(seconds):
    (axes,) = share_figure.benchmark_figure({"program": [SERIAL | {"real_time": seconds}]}).axes
    low, high = axes.get_xlim()
    assert sum(low <= tick <= high for tick in axes.get_xticks()) >= 2


def test_the_picture_says_that_the_gpu_was_not_run():
    figure = matrix_figure.matrix_figure(matrix_figure.speedups([SERIAL, GPU]))
    assert "not run" in [text.get_text() for text in figure.axes[0].texts]


@pytest.mark.parametrize("content", [None, "[", "[]", '{"benchmarks": []}'])
def test_samples_without_rounds_are_refused(tmp_path: Path, content):
    if content:
        (tmp_path / "training_round.json").write_text(content)
    with pytest.raises(BenchmarkError, match=re.escape(str(tmp_path))):
        run_all.main(["--draw", str(tmp_path), "--output", str(tmp_path)])


def test_the_stored_rounds_can_be_drawn(tmp_path: Path):
    (stored,) = ROOT.glob("results/reference/bench-*/rounds*.tar.xz")
    run_all.main(["--draw", str(stored), "--output", str(tmp_path)])
    assert (tmp_path / "speedups.svg").is_file()
