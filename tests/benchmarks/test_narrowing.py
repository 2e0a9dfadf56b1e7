"""How long a small selection of benchmarks goes on, with scripted launches of two seconds."""

import math
import random
import shlex
from itertools import chain, count, cycle, repeat

import pytest
from scripted_clock import ScriptedClock

from prl.bench import narrowing, running
from prl.bench.limits.shares import Shares
from prl.bench.options import measuring_parser
from prl.bench.passes import Launched, in_passes
from prl.bench.programs import Benchmark
from prl.bench.speedup import summarise
from prl.launcher import BenchmarkError
from prl.measuring.estimates import ERROR, LOOKS, half_width, typical

SERIAL = "ppo/round/serial/workers:1/manual_time"
THREADS = "ppo/round/threads/workers:2/manual_time"


def launched(speedup, names=(SERIAL, THREADS), repetitions=5, errors=()):
    rates = {SERIAL: 1.0, THREADS: speedup}
    results = [{"name": name, "real_time": 1 / rates[name], "time_unit": "s", "steps/s": rates[name]} for name in names]
    return Launched({}, results * repetitions, list(errors))


@pytest.fixture
def measure(monkeypatch, tmp_path):
    """Gives the summary and the seconds of a measurement in which each launch has the next of `speedups`."""
    clock = ScriptedClock(monkeypatch)

    def measured(speedups, seconds=narrowing.TIME_LIMIT_SECONDS, **case):
        def launch():
            clock.spend(2)
            return launched(next(speedups), **case)

        started = clock.seconds
        *_, last = in_passes([launch], Shares(tmp_path), needs_pass=narrowing.until_narrow(seconds))
        return summarise(last.results), clock.seconds - started

    return measured


def test_a_first_launch_within_a_slow_spell_does_not_decide(measure):
    summary, _ = measure(chain([0.98], repeat(1.34)))
    assert summary[1]["speedup"] == pytest.approx(1.34, rel=0.02)


def test_the_interval_covers_the_truth_also_where_it_stopped_early(measure):
    generator = random.Random(1)
    luck = (1.5 * math.exp(generator.gauss(0, 0.03)) for _ in count())
    estimates = [measure(luck, seconds=28)[0][1]["estimate"] for _ in range(200)]
    early = [estimate for estimate in estimates if estimate.n < 14]
    for some in (estimates, early):
        assert sum(estimate.low <= 1.5 <= estimate.high for estimate in some) >= 0.95 * len(some) > 20


def test_a_steady_machine_ends_early_and_without_a_note(measure):
    summary, seconds = measure(cycle([1.33, 1.34]), seconds=100)
    assert seconds == 2 * LOOKS[0] and not narrowing.wide_rows(summary)
    # An early stop spends only a part of the 5 % of error.
    planned = typical(([1.33, 1.34] * 7)[: LOOKS[0]], error=ERROR)
    assert half_width(summary[1]["estimate"]) > 1.5 * half_width(planned)


def test_an_interval_that_stays_wide_ends_in_time_and_is_named(measure):
    summary, seconds = measure(cycle([1.0, 1.4]))
    assert 20 < seconds < 30 and narrowing.wide_rows(summary) == ["ppo/round/threads/workers:2"]


@pytest.mark.parametrize("pattern", ["^ppo/(a|b)$", "-it's free"])
def test_the_advised_command_makes_more_launches_of_the_same_rows(measure, pattern):
    _, _, *words = shlex.split(narrowing.longer_command(pattern, 25))
    arguments = measuring_parser("bench", None).parse_args(words)
    assert arguments.filter == pattern and arguments.repetitions is None
    _, seconds = measure(cycle([1.0, 2.0]), seconds=arguments.time_limit)
    assert 90 < seconds <= 100


@pytest.mark.parametrize(
    "words",
    ["--time-limit=0", "--time-limit=nan", "--time-limit=60 --repetitions=3", "--time-limit=25 --repetitions=3"],
)
def test_a_time_limit_that_cannot_apply_is_refused_before_anything_is_written(tmp_path, words):
    arguments = measuring_parser("bench", tmp_path / "out").parse_args(words.split())
    with pytest.raises(BenchmarkError, match="--time-limit"):
        running.run_selection([Benchmark(tmp_path / "training_round", SERIAL)], arguments)
    assert not arguments.output.exists()


@pytest.mark.parametrize("case", [{"names": (SERIAL,)}, {"errors": ["it crashed"]}])
def test_a_failure_or_a_row_without_a_speedup_is_launched_once(measure, case):
    _, seconds = measure(repeat(1.3), **case)
    assert seconds == 2


@pytest.fixture
def bench(tmp_path, monkeypatch, capsys):
    """Gives what the command prints with these options, if each launch has the next of `speedups`."""
    clock = ScriptedClock(monkeypatch)
    monkeypatch.setattr(running, "_draw", lambda *_: [])

    def printed(words, speedups):
        def launch(_rows, repetitions, *_, **__):
            clock.spend(1)
            return launched(next(speedups), repetitions=repetitions)

        monkeypatch.setattr(running, "launch_rows", launch)
        arguments = measuring_parser("bench", tmp_path).parse_args(words.split())
        arguments.build = tmp_path
        rows = [Benchmark(tmp_path / "rows", name) for name in (SERIAL, THREADS)]
        assert running.run_selection(rows, arguments) == 0
        return capsys.readouterr().out

    return printed


@pytest.mark.parametrize(
    ("words", "warns"), [("", False), ("--time-limit=1", True), ("--repetitions=9", True), ("--repetitions=1", False)]
)
def test_an_interval_of_one_launch_is_noted_and_the_speedup_comes_last(bench, words, warns):
    printed = bench(words, repeat(1.25))
    assert ("one launch" in printed) == warns
    assert "--repetitions" in words or "1.25" in printed.splitlines()[-1]


def test_a_wide_interval_gets_the_command_for_its_own_filter_and_limit(bench):
    printed = bench("--filter=threads --time-limit=6", cycle([1.0, 2.0]))
    assert narrowing.longer_command("threads", 6) in map(str.strip, printed.splitlines())
