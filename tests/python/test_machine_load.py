"""The load of large machines, from a scripted /proc/stat."""

import math
import os
from types import SimpleNamespace

import pytest

from prl import machine_load

SECONDS = 10
BUSY, IDLE = (1, 0), (0, 0)


def stat_text(shares, seconds):
    ticks = seconds * os.sysconf("SC_CLK_TCK")
    total = [sum(column) for column in zip(*shares, strict=True)]
    lines = [("", total), *enumerate(shares)]
    return "\n".join(
        f"cpu{cpu} {round(busy * ticks)} 0 0 0 0 0 0 {round(steal * ticks)}" for cpu, (busy, steal) in lines
    )


@pytest.mark.parametrize(
    ("shares", "mask", "quota", "own_cores", "others", "steal"),
    [
        pytest.param([(0.5, 0.5)] * 2 + [IDLE] * 14, 16, math.inf, 1, 0, 0.5, id="half of two workers is stolen"),
        pytest.param([(0.002, 0.001), IDLE], 2, math.inf, 0.002, 0, 0.001, id="a sleeping run loses one tick"),
        pytest.param([BUSY] * 64, 8, math.inf, 8, 0, 0, id="others are outside the mask"),
        pytest.param([BUSY] * 64, 8, math.inf, 4, 0.5, 0, id="others are inside the mask"),
        pytest.param([IDLE] * 4 + [BUSY] * 4, 4, math.inf, 0, 0, 0, id="others are next to the mask"),
        pytest.param([BUSY] * 24 + [IDLE] * 40, 64, 8, 8, 0, 0, id="others leave the quota free"),
        pytest.param([BUSY] * 64, 64, 8, 2, 0.75, 0, id="others leave two cores of the quota"),
    ],
)
@pytest.mark.parametrize("first_cpu", [0, pytest.param(4, id="lxcfs has renumbered the CPUs")])
def test_only_what_the_job_loses_counts(monkeypatch, shares, mask, quota, own_cores, others, steal, first_cpu):
    now = SimpleNamespace(seconds=0)
    stat = SimpleNamespace(read_text=lambda encoding: stat_text(shares, now.seconds))
    monkeypatch.setattr(machine_load, "Path", lambda _: stat)
    monkeypatch.setattr(machine_load, "time", SimpleNamespace(monotonic=lambda: now.seconds))
    monkeypatch.setattr(machine_load, "_own_seconds", lambda: own_cores * now.seconds)
    monkeypatch.setattr(machine_load, "cpu_quota", lambda: (quota, None))
    cpus = range(first_cpu, first_cpu + len(shares))
    monkeypatch.setattr(os, "sched_getaffinity", lambda process: set(cpus if process == 1 else cpus[:mask]))
    watch = machine_load.LoadWatch()
    now.seconds = SECONDS
    load = watch.load()
    assert (load.others, load.steal) == pytest.approx((others, steal))


@pytest.mark.parametrize(
    ("group", "file", "unit"),
    [("job", "job/cpu.stat", "usage_usec {}"), ("cpu/job", "cpuacct/job/cpuacct.usage", "{}000")],
)
def test_other_processes_of_the_control_group_take_from_its_quota(monkeypatch, tmp_path, group, file, unit):
    monkeypatch.setattr(machine_load, "parse_stat", lambda *_: (0, 0, 64))
    monkeypatch.setattr(machine_load, "time", SimpleNamespace(monotonic=iter([0, 1]).__next__))
    monkeypatch.setattr(machine_load, "_own_seconds", iter([0, 2]).__next__)
    monkeypatch.setattr(machine_load, "cpu_quota", lambda: (8, tmp_path / group))
    watch = machine_load.LoadWatch()
    (tmp_path / file).parent.mkdir(parents=True)
    (tmp_path / file).write_text(unit.format(8_000_000))
    assert watch.load().others == 0.75
