"""prl advise with real launches on a scripted clock, so that their number does not depend on the machine's speed."""

import contextlib
import io
import json

from patience import HANG_SECONDS
from program import NOT_INHERITED, PRL
from scripted_clock import ScriptedClock

from prl.advice import command, race
from prl.advice.problem import Problem


def advise(monkeypatch, options, launch_seconds):
    """The findings. Each launch is charged `launch_seconds`, and a whole training five times as much."""
    clock = ScriptedClock(monkeypatch)
    real_launch = Problem.launch

    def launch(problem, options, seconds, command="train"):
        clock.spend(5 * launch_seconds if "--stop-at-return" in options else launch_seconds, seconds)
        return real_launch(problem, options, HANG_SECONDS, command)

    monkeypatch.setattr(Problem, "launch", launch)
    monkeypatch.setattr(race, "_MOST_CONTENDERS", 2)
    monkeypatch.setenv("PRL_PROGRAM", str(PRL))
    for name in NOT_INHERITED:
        monkeypatch.delenv(name, raising=False)
    with contextlib.redirect_stdout(io.StringIO()) as output:
        assert command.main([*options.split(), "--json"]) == 0
    return json.loads(output.getvalue())
