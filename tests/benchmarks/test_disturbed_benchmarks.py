"""`make bench` and `make compare` beside other programs."""

from pathlib import Path
from types import SimpleNamespace

import pytest
from scripted_load import ScriptedLoad, never_rests

from benchmarks.compare import fastest
from benchmarks.compare.disturbed import undisturbed_lines
from benchmarks.compare.entrants import OURS, Taken
from prl import interleave
from prl.bench import passes, serial_turns
from prl.bench.programs import Benchmark
from prl.bench.results import busy_programs
from prl.bench.speedup import SERIAL_RATE, status_of_load, summarise
from prl.bench.table import benchmark_table
from prl.core_distance import CoreDistance, Look
from prl.report.estimates.measured import mark_of

SERIAL, THREADS, MPI = (
    Benchmark(Path("rounds"), f"ppo/round/{mode}")
    for mode in ("serial/workers:1", "threads/workers:2", "mpi/workers:2")
)


def document_of(rows, rate=1.0):
    return {
        "context": {},
        "benchmarks": [{"name": row.name, "real_time": 1.0, "time_unit": "s", "steps/s": rate} for row in rows],
    }


@pytest.mark.parametrize(("others", "marks"), [(never_rests, ["", "disturbed"]), (lambda now: now < 3, ["", ""])])
def test_a_disturbed_launch_is_repeated_row_by_row_or_marked(monkeypatch, others, marks):
    ScriptedLoad(monkeypatch, others)
    monkeypatch.setattr(passes, "run_launch", lambda rows, *_: document_of(rows))
    launched = passes.Launched()
    launched.run([SERIAL, THREADS], [])
    table = benchmark_table("rounds", summarise(launched.results))
    assert [mark_of(time.estimate) for time in table.column("shortest time")] == marks
    assert mark_of(table.column("speedup")[1]) == marks[1] and not launched.failures
    assert status_of_load(launched.results) == any(marks)


@pytest.mark.parametrize("disturbed_launches", [1, 100])
def test_a_disturbed_row_takes_turns_with_its_serial_row_again(monkeypatch, disturbed_launches):
    ScriptedLoad(monkeypatch, lambda _: 0.0)
    groups = []

    def take_turns(group, *_):
        groups.append(group)
        timed = {}
        for row in group:
            busy = ["browser"] if row == MPI and len(groups) <= disturbed_launches else []
            launch = SimpleNamespace(needs_repeat=bool(busy), disturbed_by=busy, cores=2, seconds=1.0)
            timed[row] = launch, document_of([row], rate=len(groups))
        return timed

    monkeypatch.setattr(serial_turns, "_take_turns", take_turns)
    timed = serial_turns.time_in_turns([SERIAL, THREADS, MPI], 1, 0.1, 10.0, quiet=True)
    assert groups[:2] == [[SERIAL, THREADS, MPI], [SERIAL, MPI]]
    assert timed[THREADS]["benchmarks"][0][SERIAL_RATE] == 1
    assert timed[MPI]["benchmarks"][0][SERIAL_RATE] == len(groups)
    assert bool(busy_programs(timed[MPI]["benchmarks"])) == (disturbed_launches > 1)


@pytest.mark.parametrize(("others", "marks"), [(never_rests, ("browser",)), (lambda now: now < 3, ())])
def test_a_comparisons_sample_is_taken_again_or_marked(monkeypatch, others, marks):
    ScriptedLoad(monkeypatch, others)
    monkeypatch.setattr(interleave, "run_for_document", lambda *_: {})
    rows = [interleave.Row("ours", ["prl", "train", "--workers", "2"], dict)]
    *_, (samples, _) = interleave.interleaved_passes("", lambda _: rows, 2, CoreDistance(Look))
    assert [sample["disturbed_by"] for sample in samples["ours"]] == [marks] * 2


def test_both_sides_lose_a_disturbed_pass_and_a_work_without_any_is_marked():
    disturbed = {"rate": 1.0, "disturbed_by": ["browser"]}
    taken = [
        Taken("one", OURS, "", [], [{"rate": 99.0}, {"rate": 20.0}]),
        Taken("one", "peer", "", [], [disturbed, {"rate": 10.0}]),
        Taken("two", OURS, "", [], [disturbed, {"rate": 20.0}]),
        Taken("two", "peer", "", [], [{"rate": 10.0}, disturbed]),
    ]
    one, two = undisturbed_lines(taken, lambda kept: fastest.judge(kept, "peer"))
    assert (one.ratio.value, one.ratio.n) == (pytest.approx(2), 1)
    assert (two.ratio.n, mark_of(two.ratio), mark_of(two.own.estimate)) == (2, "disturbed", "disturbed")
    assert "browser" in two.remark and not mark_of(one.ratio)
