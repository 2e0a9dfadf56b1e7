"""How long runs are stopped."""

from __future__ import annotations

import subprocess
import sys

from prl.suite import SUITE
from prl.launcher import Child

PROGRAM = """
import os, signal
from prl.launcher import stop_by_signals
signal.signal(signal.SIGHUP, signal.SIG_IGN)  # as nohup does
stop_by_signals()
os.kill(os.getpid(), signal.SIGHUP)
print("goes on")
try:
    os.kill(os.getpid(), signal.SIGTERM)
except KeyboardInterrupt:
    os.kill(os.getpid(), signal.SIGTERM)
    print("clears up")
"""


def test_a_signal_stops_once_and_what_was_ignored_stays_so() -> None:
    ended = subprocess.run([sys.executable, "-c", PROGRAM], cwd=SUITE / "python", capture_output=True, text=True)
    assert (ended.returncode, ended.stdout.split("\n")) == (0, ["goes on", "clears up", ""]), ended.stderr


def test_a_kernel_without_pidfd_open_waits_too(monkeypatch) -> None:
    monkeypatch.setattr("prl.launcher._PIDFD_OPEN", -1)
    with Child(["sh", "-c", "sleep 0.1; exit 3"], 60.0) as child:
        child.wait(60.0)
        assert child.poll() == 3
