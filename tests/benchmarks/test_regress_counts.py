"""Which counts are a regression, what may be declared, and the exit status of `--counts-only`, with programs that only
pretend to count."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from prl.launcher import BenchmarkError
from benchmarks.regress import check, counts, run_counts
from benchmarks.regress.__main__ import main
from benchmarks.regress.building import Side
from benchmarks.regress.counting import Counted
from benchmarks.regress.counts import compare_counts, read_expected, write_expected
from benchmarks.regress.outcome import Circumstances
from benchmarks.regress.record import Check, SavedBase
from benchmarks.regress.run_counts import counts_of


def red(base: dict[str, float], head: dict[str, float], declared: dict[str, int] | None = None) -> list[str]:
    return [row.name for row in compare_counts(base, head, declared) if row.red]


def test_counts_are_compared_exactly() -> None:
    assert red({"a": 10, "b": 20}, {"a": 10, "b": 20}) == []
    assert red({"a": 10, "b": 20}, {"a": 11, "b": 19}) == ["a", "b"]
    assert red({"a": 10}, {}) == ["a"]
    assert red({}, {"a": 10}) == []


def test_what_a_change_declares_is_shown_and_not_red() -> None:
    rows = compare_counts({"a": 10, "b": 20}, {"a": 12, "b": 25}, {"a": 12, "b": 20})
    assert [(row.name, row.red, row.remark) for row in rows] == [("a", False, "as declared"), ("b", True, "changed")]
    assert red({"a": 10}, {}, {"a": 10}) == ["a"]
    assert red({"a": 10}, {}, {}) == []


def test_a_commit_that_is_checked_out_declares_its_own_counts(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    side = Side("head", "c", tmp_path, tmp_path / "build")
    monkeypatch.setattr(check, "count_side", lambda *_, **__: Counted({"a": 12.0}))
    for declared, is_red in ((None, True), ({"a": 12}, False)):
        if declared:
            (tmp_path / "benchmarks/regress").mkdir(parents=True)
            write_expected(declared, tmp_path / "benchmarks/regress/counts.json")
        (row,), *_ = check.compare_sides(None, SavedBase("b", {}, {}, {"a": 10}), side, Check({}, {}, {}), Circumstances())
        assert row.red == is_red


def test_instructions_may_differ_by_two_per_cent() -> None:
    name = "instructions: returns/gae"
    assert red({name: 1000.0}, {name: 1019.0}) == []
    assert red({name: 1000.0}, {name: 1021.0}) == [name]
    assert red({name: 1000.0}, {name: 500.0}) == []
    assert red({name: 1000.0}, {}) == []


def test_hot_loops_never_allocate(tmp_path: Path) -> None:
    name = "allocations: ppo/update/d4"
    assert red({name: 1}, {name: 1}, {name: 1}) == [name]
    assert red({}, {name: 3}) == [name]
    with pytest.raises(BenchmarkError, match=f"must not allocate, but these do: {name}"):
        write_expected({name: 1}, tmp_path / "counts.json")
    assert not (tmp_path / "counts.json").exists()


def test_new_counts_are_summed_up_but_for_those_that_are_red() -> None:
    name = "allocations: ppo/update/d4"
    rows, new = check.without_new(compare_counts({"a": 10}, {"a": 11, "b": 1, "c": 1, name: 3}))
    assert ([row.name for row in rows], new) == (["a", name], 2)


def test_the_file_of_expected_counts_is_read_as_written(tmp_path: Path) -> None:
    path = tmp_path / "counts.json"
    write_expected({"a": 1, "b": 2}, path)
    assert read_expected(path) == {"a": 1, "b": 2}
    path.write_text("[]")
    with pytest.raises(BenchmarkError, match="no file of expected counts"):
        read_expected(path)
    path.unlink()
    with pytest.raises(BenchmarkError, match="--write-counts"):
        read_expected(path)


def test_what_depends_on_the_policy_is_no_count() -> None:
    record = {
        "counts": {"updates": 12, "episodes": 7},
        "communication": {"weights": {"bytes": 100, "messages": 2, "transfer_seconds": 0.1}},
        "replay": {"added": 5, "sampled": 6, "size": 5, "added_per_second": 3.0},
    }
    assert counts_of("c", record) == {
        "run: c: updates": 12,
        "run: c: weights bytes": 100,
        "run: c: weights messages": 2,
        "run: c: replay sampled": 6,
    }


def script(path: Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)


def fake_build(folder: Path, updates: int = 12, allocations: int = 0, ranks_allocations: int = 0) -> Path:
    (folder / "record.json").write_text(json.dumps({"counts": {"updates": updates}}))
    script(folder / "prl", f"while [ $# -gt 1 ]; do shift; done; cp {folder}/record.json $1")
    for name, loop, count in (
        ("loops", "returns/gae", allocations),
        ("rank_loops", "meeting/server/mpi", ranks_allocations),
    ):
        loops = [{"name": loop, "allocations": count, "instructions": None}]
        document = {"kind": "steady loops", "why_no_instructions": "none", "loops": loops}
        (folder / f"{name}.json").write_text(json.dumps(document))
    which = "case $OMPI_COMM_WORLD_RANK in '') cat loops.json;; 0) cat rank_loops.json;; esac"
    script(folder / "benchmarks/steady/steady_loops", f"cd {folder}; {which}")
    return folder


def test_exit_status_of_counts_alone(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(counts, "EXPECTED", tmp_path / "counts.json")
    monkeypatch.setattr(run_counts, "CELLS", {cell: run_counts.CELLS[cell] for cell in ("ppo serial", "ppo mpi")})
    words = ["--build", str(fake_build(tmp_path))]
    assert main(["--write-counts", *words]) == 0
    assert len(read_expected()) == 4
    assert main(["--counts-only", *words]) == 0
    fake_build(tmp_path, updates=13)
    assert main(["--counts-only", *words]) == 1
    assert "run: ppo mpi: updates" in capsys.readouterr().out
    for allocating in ({"allocations": 2}, {"ranks_allocations": 2}):
        fake_build(tmp_path, **allocating)
        assert main(["--counts-only", *words]) == 1
    (tmp_path / "prl").unlink()
    with pytest.raises(BenchmarkError, match="prl is missing"):
        main(["--counts-only", *words])
