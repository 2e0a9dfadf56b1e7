"""Lines of results/history, and the figure made of them."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from prl.launcher import BenchmarkError
from benchmarks.regress import check
from benchmarks.regress.batches import Batches, MeasureSetting
from benchmarks.regress.history import append_line, file_of, read_history
from benchmarks.regress.history_figure import bases_of, by_commit, history_figure, names_of
from prl.machine_load import Load

MACHINE = {"cpu": "AMD EPYC 7B13", "usable_cores": 2, "instruction_set": "AVX2"}


def line(commit: str, busy: bool = False, **medians: float) -> dict[str, object]:
    return {"commit": commit * 40, "machine": MACHINE, "busy": busy, "medians_seconds": medians}


def test_machines_have_files_of_their_own(tmp_path: Path) -> None:
    assert file_of(MACHINE, tmp_path) == tmp_path / "amd-epyc-7b13-avx2-2-cores.jsonl"
    assert file_of({**MACHINE, "usable_cores": 4}, tmp_path) != file_of(MACHINE, tmp_path)
    caches = {"l1_bytes": 32 * 1024, "l2_bytes": 512 * 1024}
    assert file_of({**MACHINE, "caches": caches}, tmp_path).name == "amd-epyc-7b13-avx2-2-cores-32-512-kib.jsonl"


def test_a_run_adds_a_line_and_leaves_the_others(tmp_path: Path) -> None:
    path = tmp_path / "history" / "m.jsonl"
    append_line(path, line("a", x=1.0))
    first = path.read_text()
    append_line(path, line("b", x=2.0))
    assert path.read_text().startswith(first) and path.read_text().count("\n") == 2
    assert [entry["commit"][0] for entry in read_history(path)] == ["a", "b"]
    path.write_text(first + '{"torn')
    with pytest.raises(BenchmarkError, match="line 2, is no line of a history"):
        append_line(path, line("c", x=1.0))
    assert path.read_text() == first + '{"torn'
    assert [file.name for file in path.parent.iterdir()] == ["m.jsonl"]


def test_a_line_has_the_medians_of_both_sides(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(check, "file_of", lambda _: tmp_path / "m.jsonl")
    monkeypatch.setattr(check, "git", lambda *_: "2026-12-20T20:00:00+00:00")
    described = {"commit": "a" * 40, "machine": MACHINE, "compiler": "", "flags": ""}
    batches = Batches({"x": [[1.0, 2.0], [7.0, 9.0], [1.5, 3.0]], "beside a record": [[4.0]] * 3}, {})
    path = check.keep_history(described, "b" * 40, batches, MeasureSetting(3, 0.05, 0.1), Load(0.0, 0.0, 0.0, 2))
    assert [entry["medians_seconds"] for entry in read_history(path)] == [{"x": 3.0, "beside a record": 4.0}]
    lines = [line("c", x=1.0), *read_history(path)]
    assert (bases_of(lines, "x"), bases_of(lines, "beside a record")) == ({1: 1.5}, {})


def test_the_figure_has_a_panel_for_every_benchmark_of_any_line() -> None:
    lines = [
        json.loads(json.dumps(entry))
        for entry in (line("a", old=1e-6, kept=2e-6), line("b", True, kept=3e-6, new=1e-3))
    ]
    assert names_of(lines) == ["kept", "new", "old"]
    assert [axes.get_title() for axes in history_figure(lines).axes] == ["kept", "new", "old"]


def test_commits_are_in_the_order_in_which_they_were_made() -> None:
    dates = {"a": "2026-12-21T01:00:00+02:00", "b": "2026-12-20T23:30:00+00:00", "c": "2026-12-20T20:00:00+00:00"}
    lines = [{**line(commit), "commit_date": date, "date": ""} for commit, date in dates.items()]
    assert [entry["commit"][0] for entry in by_commit(lines)] == ["c", "a", "b"]
