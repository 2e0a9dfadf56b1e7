"""Finished runs to repeat: other programs have disturbed their timing, or a lost worker their learning."""

from __future__ import annotations

import math
import re
from pathlib import Path

from prl.input_file import RESULT, read_bytes
from prl.machine_load import lost_cores
from prl.records import Record

LOST_WORKER = "a worker ended early, so the run did not learn what its seed gives"
# A record without `disturbed_by` has only the coarse `other_load`, which needs these limits.
_MOST_LOST_CORES = 0.2
_LEAST_LOST_SECONDS = 0.3
UNNAMED = "their names were not recorded"
_SIGN_OF_LOAD = re.compile(rb'"(?:disturbed_by":\s*\[\s*"|other_load":\s*(?:0\.[1-9]|1))')


def _is_disturbed_by_share(record: Record) -> bool:
    cpus = record["machine"].get("real_cores", record["machine"].get("usable_cores", 1))
    configuration = record.get("configuration", {})
    steps_block = str(configuration.get("step_cost")).startswith("wait") or record.get("blocking_share")
    needed = max(1 if steps_block else configuration.get("workers", 1), configuration.get("learner_threads", 1))
    if record.get("cpu_seconds") and record.get("wall_seconds"):
        # A user's command may mostly sleep, or start threads of its own.
        own_cores = record["cpu_seconds"] / record["wall_seconds"]
        needed = min(2 * own_cores, max(needed, own_cores))
    lost = lost_cores(needed, cpus * (record["other_load"] - record.get("steal", 0.0)), cpus)
    return lost > _MOST_LOST_CORES and lost * record.get("wall_seconds", math.inf) > _LEAST_LOST_SECONDS


def disturbed_by(record: Record) -> list[str]:
    """The programs that have disturbed the run's timing. It is empty if the timing was quiet."""
    if "disturbed_by" in record or "other_load" not in record:
        return list(record.get("disturbed_by", ()))
    return [UNNAMED] if _is_disturbed_by_share(record) else []


def may_be_disturbed(path: Path) -> bool:
    """Searches a record's text, since a page would take far longer if it parsed the runs of all other studies."""
    return bool(_SIGN_OF_LOAD.search(read_bytes(path, RESULT)))


def lost_a_worker(record: Record) -> bool:
    """Whether a worker or an interpreter has died in a run that is meant to have one result for each seed."""
    configuration = record.get("configuration", {})
    is_asynchronous = configuration.get("schedule") == "free-running" or configuration.get("cut_stragglers")
    should_repeat = not is_asynchronous or configuration.get("order") == "round-robin"
    return should_repeat and bool(record.get("faults", {}).get("ended"))
