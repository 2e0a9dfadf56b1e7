"""Choosing and grouping benchmarks, and the table, with programs that only list names."""

from __future__ import annotations

import os
from pathlib import Path
from typing import Any

import pytest

from benchmarks import run_all
from prl.bench.programs import Benchmark, find_benchmarks, launches, mpirun, run_launch
from prl.launcher import BenchmarkError
from prl.bench.results import fastest
from prl.bench.programs import repeated
from prl.bench.filters import select
from prl.bench.table import benchmark_table, not_run, rate
from prl.bench.results import short_name

NAMES = ("ppo/round/serial/workers:1/manual_time", "ppo/round/threads/workers:4/manual_time", "ppo/round/mpi_split/workers:4")


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    program = tmp_path / "training_round"
    program.write_text("#!/bin/sh\n" + "".join(f"echo {name}\n" for name in NAMES))
    program.chmod(0o755)
    (tmp_path / "libprl_benchmark.a").write_text("")
    return tmp_path


def test_programs_list_their_benchmarks(folder: Path) -> None:
    found = find_benchmarks(folder)
    assert [b.name for b in found] == list(NAMES)
    assert [b.ranks for b in found] == [0, 0, 4]


def test_a_build_without_benchmarks_is_named(tmp_path: Path) -> None:
    with pytest.raises(BenchmarkError, match=f"no benchmark programs in {tmp_path}"):
        find_benchmarks(tmp_path)


def test_an_unknown_filter_lists_what_there_is(folder: Path) -> None:
    found = find_benchmarks(folder)
    assert [b.name for b in select(found, r"threads/workers:4$")] == [NAMES[1]]
    with pytest.raises(BenchmarkError, match=r"(?s)matches none.*serial/workers:1\n.*mpi_split/workers:4"):
        select(found, "gossip")
    with pytest.raises(BenchmarkError, match="no regular expression"):
        select(found, "(")


def test_ranks_are_launched_one_benchmark_at_a_time() -> None:
    local = [Benchmark(Path("p"), f"a/threads/{i}") for i in range(2)]
    ranks = [Benchmark(Path("p"), f"a/mpi/ranks:{i}") for i in (2, 4)]
    assert launches([ranks[0], *local, ranks[1]]) == [local, [ranks[0]], [ranks[1]]]


def test_mpirun_starts_more_ranks_than_it_counts_cores() -> None:
    assert "--oversubscribe" in mpirun(1)
    assert "mpi_yield_when_idle" in mpirun(len(os.sched_getaffinity(0)) + 1)
    assert "mpi_yield_when_idle" not in mpirun(1)


def test_no_earlier_document_stands_for_a_program_that_fails(folder: Path, tmp_path: Path) -> None:
    program, output = folder / "training_round", tmp_path / "output"
    program.write_text("#!/bin/sh\ncase $* in *list_tests*) echo a;; *) exit 3;; esac\n")
    output.mkdir()
    for name in ("training_round", "transport"):
        (output / f"{name}.json").write_text("{}")
    (tmp_path / "build").mkdir()
    (tmp_path / "build/benchmarks").symlink_to(folder)
    assert run_all.main(["--build", str(tmp_path / "build"), "--output", str(output)]) == 1
    assert [file.name for file in output.iterdir()] == ["transport.json"]


def test_what_was_asked_for_and_not_measured_is_a_failure(tmp_path: Path) -> None:
    program = tmp_path / "program"
    program.write_text(
        '#!/bin/sh\nfor word; do case $word in --benchmark_out=*) file=${word#*=};; esac; done\n'
        'echo \'{"benchmarks": [{"name": "a"}]}\' >"$file"\n'
    )
    program.chmod(0o755)
    with pytest.raises(BenchmarkError, match="program measured no b$"):
        run_launch([Benchmark(program, "a"), Benchmark(program, "b")], [], 10.0)


def test_names_and_figures_are_readable() -> None:
    assert short_name("ppo/round/mpi/workers:4/wait:100us/iterations:4/manual_time") == "ppo/round/mpi/workers:4/wait:100us"
    assert short_name("agreement/update/threads/members:2/real_time") == "agreement/update/threads/members:2"
    assert short_name("step/pull/real_time/threads:2") == "step/pull/threads:2"
    assert str(rate(1.09e9, "steps/s")) == "1.09 G steps/s"


def test_the_fastest_repetition_stands_for_a_benchmark() -> None:
    times = (("a", 3.0), ("b", 9.0), ("a", 2.0), ("b", 8.0), ("a", 4.0))
    results: list[dict[str, Any]] = [{"name": name, "real_time": time} for name, time in times]
    mean = {"name": "a_mean", "real_time": 1.0, "run_type": "aggregate"}
    assert fastest([*results, mean]) == [results[2], results[3]]
    failed = {"name": "b", "real_time": 0.0, "error_occurred": True}
    assert fastest([*results, failed, results[1]]) == [results[2], failed]


def test_ranks_repeat_in_the_same_order() -> None:
    local, ranks = ([Benchmark(Path("p"), name)] for name in ("a", "a/mpi/ranks:2"))
    assert any("random" in option for option in repeated(local, 5, 0.1))
    assert not any("random" in option for option in repeated(ranks, 5, 0.1))
    assert repeated(local, 1, 0.1) == ["--benchmark_min_time=0.1"]


def test_the_table_has_the_rows_that_ran_or_failed_and_only_filled_columns() -> None:
    serial = {"name": "a/real_time", "real_time": 2.0, "time_unit": "ms", "steps/s": 5e6, "share_serial": 0.0}
    threads = serial | {"name": "b", "share_serial": 0.1, "share_uneven": 0.3, "share_of_limit": 0.42}
    failed = {"name": "c", "error_occurred": True, "error_message": "worker 1 died"}
    gpu = {"name": "d", "error_occurred": True, "error_message": "not run: no driver"}
    table = benchmark_table("program", [serial, threads, failed, gpu])
    assert {heading: [str(cell or "") for cell in table.column(heading)] for heading in table.columns} == {
        "benchmark": ["a", "b", "c"],
        "shortest time": ["2.00 ms", "2.00 ms", "failed"],
        "best rate": ["5.00 M steps/s", "5.00 M steps/s", ""],
        "share of the limit": ["", "42 %", ""],
        "main overhead": ["", "uneven 30 %", ""],
    }
    assert not_run([serial, failed, gpu]) == {"no driver": ["d"]}
