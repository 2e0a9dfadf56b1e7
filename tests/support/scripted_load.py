"""Other programs on a scripted machine, so that no test reads the real load or waits for it."""

from types import SimpleNamespace

from prl.machine_load import Usage
from prl.measuring import load_guard


class ScriptedLoad:
    """`others` gives the cores that other programs use at a time. A timing lasts `seconds`, and a wait its own."""

    def __init__(self, monkeypatch, others, cpus=2, seconds=1.0):
        self.others = others
        self.now = 0.0
        self.waited = 0.0
        self._cpus = cpus
        self._seconds = seconds
        self._slept = 0.0
        monkeypatch.delenv(load_guard.IGNORING_VARIABLE)
        monkeypatch.delenv(load_guard.ASSUMING_VARIABLE)
        monkeypatch.setattr(load_guard, "GUARD", load_guard.LoadGuard())
        monkeypatch.setattr(load_guard, "TimingWatch", lambda: self)
        monkeypatch.setattr(load_guard, "time", SimpleNamespace(sleep=self._sleep))

    def _sleep(self, seconds):
        self._slept = seconds
        self.waited += seconds

    def usage(self, awaits_children=True):
        seconds, self._slept = self._slept or self._seconds, 0.0
        others = sum(self.others(self.now + seconds * (tenth + 0.5) / 10) for tenth in range(10)) / 10
        self.now += seconds
        return Usage(seconds, 1.0, others, self._cpus, ("browser",))


def never_rests(_):
    return 1.0


def two_in_six(now):
    return float(now % 6 < 2)
