"""Waiting for quiet moments, and whose CPU time counts as load."""

import os
import subprocess
import sys
from contextlib import ExitStack
from types import SimpleNamespace

import pytest
from scripted_load import ScriptedLoad, never_rests, two_in_six

from prl import machine_load
from prl.machine_load import Usage
from prl.measuring import load_guard
from prl.measuring.busy_threads import ALL_CORES, threads_of_benchmark, threads_of_options
from prl.own_threads import OwnThreads
from prl.process_times import Process, is_started_by, read_processes, seconds_between


def time_many(count, cores=2, **keywords):
    """The timings, and how often something was launched for them."""
    launches = []
    timings = [load_guard.GUARD.until_quiet(lambda: launches.append(1), cores, **keywords) for _ in range(count)]
    return timings, len(launches)


def test_an_idle_machine_neither_waits_nor_repeats(monkeypatch):
    load = ScriptedLoad(monkeypatch, lambda _: 0.03)
    timings, launches = time_many(50)
    assert (launches, load.waited) == (50, 0) and not any(timing.disturbed_by for timing in timings)


@pytest.mark.parametrize("seconds", [0.06, 0.5, 1.5])
def test_every_timing_beside_a_program_that_rests_ends_undisturbed(monkeypatch, seconds):
    load = ScriptedLoad(monkeypatch, two_in_six, seconds=seconds)
    timings, _ = time_many(round(300 / seconds))
    assert not any(timing.needs_repeat for timing in timings)
    assert 0 < load.waited < 300


def test_the_guard_gives_up_once_beside_a_program_that_never_rests_and_recovers(monkeypatch):
    load = ScriptedLoad(monkeypatch, never_rests)
    timings, launches = time_many(50)
    assert {timing.disturbed_by for timing in timings} == {("browser",)}
    assert launches == 50 and load.waited <= 20
    load.others = two_in_six
    assert not any(timing.needs_repeat for timing in time_many(50)[0][10:])


@pytest.mark.parametrize(("seconds_left", "most_waited"), [(0, 0), (9, 3)])
def test_waiting_leaves_most_of_the_budget(monkeypatch, seconds_left, most_waited):
    load = ScriptedLoad(monkeypatch, never_rests)
    assert time_many(5, seconds_left=lambda: seconds_left)[1] == 5 and load.waited <= most_waited


def test_a_user_can_ask_for_figures_under_any_load(monkeypatch):
    load = ScriptedLoad(monkeypatch, never_rests)
    monkeypatch.setenv("PRL_IGNORE_LOAD", "1")
    timings, launches = time_many(3)
    assert (launches, load.waited) == (3, 0)
    assert all(timing.disturbed_by and not timing.needs_repeat for timing in timings)


@pytest.mark.parametrize(
    ("usage", "threads", "lost"),
    [
        pytest.param(Usage(1, 4, 1, 16), 4, 0, id="a browser on one of 16 cores"),
        pytest.param(Usage(1, 15, 1, 16), 16, 1, id="the row needs all 16"),
        pytest.param(Usage(1, 1, 1, 2), 1, 0, id="a serial run has the other core"),
        pytest.param(Usage(1, 1.5, 0.32, 2), 2, 0.32, id="two workers on two cores"),
        pytest.param(Usage(1, 0.1, 1, 2), 16, 0, id="the workers sleep"),
        pytest.param(Usage(1, 1.4, 0.6, 2), 1, 0.6, id="a library starts a second thread"),
        pytest.param(Usage(1, 4, 3, 8, busy_siblings=3), 4, 1, id="others use the cores' second hardware threads"),
        pytest.param(Usage(1, 8, 32, 64, quota=8), 8, 0, id="own cores on a half-busy host"),
        pytest.param(Usage(1, 4, 4, 64, waiting_cores=4), 8, 4, id="others are pinned to the same cores"),
        pytest.param(Usage(1, 2, 0, 2, waiting_cores=6), 8, 0, id="the workers wait for each other"),
        pytest.param(Usage(1, 3, 1, 64, quota=4, other_cores_of_quota=1), 4, 1, id="others share the quota"),
        pytest.param(Usage(1, 4, 20, 64, quota=4), 4, 0, id="others are outside the quota"),
    ],
)
def test_load_counts_only_on_the_cores_that_a_row_needs(usage, threads, lost):
    assert usage.lost_cores(usage.needed_cores(threads)) == pytest.approx(lost)


@pytest.mark.parametrize(
    ("own", "busy", "shared"),
    [
        pytest.param({0: 1, 2: 1}, {0: 1, 1: 1, 2: 1, 3: 0.5}, 1.5, id="others on the siblings"),
        pytest.param({0: 1}, {0: 1, 2: 1, 3: 1}, 0, id="others on another core"),
        pytest.param({0: 1, 1: 1}, {0: 1, 1: 1}, 0, id="own threads on one core"),
    ],
)
def test_only_other_programs_on_the_siblings_of_used_cpus_count(monkeypatch, own, busy, shared):
    monkeypatch.setattr(machine_load, "siblings_of", lambda cpu: (cpu & ~1, cpu | 1))
    assert machine_load.busy_siblings(own, busy) == shared


def test_options_and_names_tell_the_busy_threads():
    assert threads_of_options({"--workers": "4", "--learner-threads": "2"}) == 4
    assert threads_of_options({"workers": "4", "schedule": "async"}) == 5
    assert threads_of_options({"workers": "auto"}) == ALL_CORES
    assert threads_of_benchmark("ppo/round/mpi/workers:2/ranks:3") == 3
    assert threads_of_benchmark("transport/round_trip/threads/bytes:16") == 2
    assert threads_of_benchmark("image/gradient/batch:256") == 1


def process(name, parent, seconds, children_seconds=0.0, session=1, cpu=0):
    return Process(name, parent, session, False, cpu, seconds, children_seconds)


def test_a_child_that_has_ended_counts_once():
    before = {10: process("make", 1, 1), 11: process("sh", 10, 0.5), 12: process("cc", 11, 5)}
    assert seconds_between(before, {10: process("make", 1, 1, children_seconds=7.5)}) == {10: 2}


@pytest.mark.parametrize(
    ("busy_seconds", "awaits_children", "other_cores"),
    [(30, True, 1), (20, True, 0), (40, True, 1.9), (40, False, 1)],
    ids=["all is visible", "the browser ran on other CPUs", "some is hidden", "hidden time may be our orphans'"],
)
def test_our_descendants_and_their_orphans_are_no_load(monkeypatch, busy_seconds, awaits_children, other_cores):
    me = os.getpid()
    top = me + 100

    def table(seconds):
        return {
            me: process("python", 1, 0),
            top: process("mpirun", me, 0, session=top),
            top + 1: process("rank", top, seconds, session=top + 1),
            top + 2: process("orphan", 1, seconds, session=top),
            top + 3: process("browser", 1, seconds),
            top + 4: process("pinned elsewhere", 1, seconds, cpu=9),
            1: process("init", 0, 0, children_seconds=seconds),
        }

    threads = SimpleNamespace(stop=lambda: table(10), waiting_seconds=0.0, seconds_by_cpu={})
    monkeypatch.setattr(machine_load, "read_processes", lambda: table(0))
    monkeypatch.setattr(machine_load, "OwnThreads", lambda _: threads)
    monkeypatch.setattr(machine_load, "siblings_of", lambda cpu: (cpu,))
    watch = machine_load.TimingWatch({0, 1, 2, 3})
    monkeypatch.setattr(watch, "_totals", lambda: (10, busy_seconds, 0, 0))
    usage = watch.usage(awaits_children)
    assert (usage.own_cores, usage.programs) == (2, ("browser",))
    assert usage.other_cores == pytest.approx(other_cores, abs=0.03)


def test_a_living_childs_cpu_time_is_read():
    spin = "import time\nwhile time.process_time() < 0.05: pass\nprint(flush=True)\ninput()"
    before = read_processes()
    with subprocess.Popen([sys.executable, "-c", spin], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as child:
        child.stdout.readline()
        after = read_processes()
        child.kill()
    assert seconds_between(before, after)[child.pid] >= 0.05
    assert is_started_by(os.getpid(), child.pid, after) and not is_started_by(child.pid, os.getpid(), after)


def test_threads_on_one_cpu_are_seen_to_run_there_and_to_wait():
    cpu = max(os.sched_getaffinity(0))
    # The second child starts last, and so waits for the first one, which never stops computing.
    computing = "print(flush=True)\nwhile True: pass"
    waiting = "import time\nwhile time.process_time() < 0.2: pass\nprint(flush=True)\ninput()"
    threads = OwnThreads(read_processes())
    with ExitStack() as children:
        for code in (computing, waiting):
            command = ["taskset", "-c", str(cpu), sys.executable, "-c", code]
            child = children.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
            children.callback(child.kill)
            child.stdout.readline()
        threads.stop()
    assert threads.seconds_by_cpu[cpu] > 0.2 and threads.waiting_seconds > 0.2


@pytest.mark.parametrize(
    ("others", "cores", "names"),
    [
        (never_rests, 2, ["browser"]),
        (never_rests, 1, []),
        (lambda now: float(now % 0.1 < 0.005), 2, []),
        (lambda _: 0.03, 2, []),
    ],
    ids=["never rests", "leaves a core", "brief services", "idle"],
)
def test_turns_that_are_too_short_to_judge_are_judged_together(monkeypatch, others, cores, names):
    ScriptedLoad(monkeypatch, others, seconds=0.01)
    turns = [load_guard.GUARD.once(lambda: None, cores) for _ in range(50)]
    assert not any(turn.disturbed_by for turn in turns)
    assert load_guard.disturbers_of_turns(turns) == names
