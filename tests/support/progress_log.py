"""A pytest plugin that appends each failed test and each finished file to a log, which `make test` shows as it grows.

ctest holds back a group's own output until the whole group has ended.
"""

import os
import time

import pytest


def _cpu_seconds():
    """The CPU time of this process and of the programs that it has waited for."""
    times = os.times()
    return times.user + times.system + times.children_user + times.children_system


class ProgressLog:
    def __init__(self, path, is_xdist_worker):
        self._path = path
        self._is_xdist_worker = is_xdist_worker
        self._file_started = None

    def _append(self, line):
        with open(self._path, "a", encoding="utf-8") as log:
            log.write(f"{line}\n")

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_protocol(self, item, nextitem):
        if self._file_started is None:
            self._file_started = _cpu_seconds(), time.monotonic()
        result = yield
        if nextitem is None or nextitem.path != item.path:
            cpu_started, wall_started = self._file_started
            cpu_seconds = _cpu_seconds() - cpu_started
            wall_seconds = time.monotonic() - wall_started
            self._append(f"{cpu_seconds:7.1f} CPU s {wall_seconds:7.1f} s  {item.nodeid.partition('::')[0]}")
            self._file_started = None
        return result

    def pytest_runtest_logreport(self, report):
        # xdist's controller gets the reports of all workers, and also reports a worker's crash.
        if report.failed and not self._is_xdist_worker:
            self._append(f"failed: {report.nodeid}")

    pytest_collectreport = pytest_runtest_logreport
