"""Whether the race's result can be trusted: equal digests and possible ratios."""

from __future__ import annotations

from prl.advice.candidates import SERIAL, Candidate
from prl.advice.problem import Problem
from prl.advice.race import Race
from prl.advice.workload import Workload
from prl.errors import Error
from prl.measuring.clock import OutOfTime
from prl.records import Record

_NOISE = 1.05


def is_impossible(workload: Workload, one: Candidate, speedup: float) -> bool:
    """Whether a speedup exceeds its bound: the cores, or the workers if these overlap steps that block."""
    return speedup > _NOISE * max(workload.cores, one.workers if workload.blocks else 1)


def reproducibility(race: Race) -> Record:
    """Whether launches repeat bitwise and equal the serial run. A value is None if there was nothing to compare."""
    leader, digests = race.leader(), race.digests
    shards = race.configurations[leader]["shards"]
    repeated = [len(set(own)) == 1 for own in digests.values() if len(own) > 1]
    deterministic = all(repeated) if repeated else None
    modules = [record["module"] for record in race.records.get(leader, ()) if record.get("module")]
    if not all(module["exact"] for module in modules):
        return {"deterministic": deterministic, "equals_serial": None, "module_is_exact": False}
    serial = digests[SERIAL] if shards == race.configurations[SERIAL]["shards"] else []
    if not serial:
        try:
            options = f"{race.options} {SERIAL.mode.options} --shards {shards}"
            # A digest needs no quiet machine.
            serial = [Problem.launch(race.problem, options, race.budget.left())["parameters_digest"]]
        except Error, OutOfTime:
            serial = []
    return {
        "deterministic": deterministic,
        "equals_serial": len({*serial, *digests[leader]}) == 1 if serial and leader != SERIAL else None,
    }
