"""Times whole rounds in turns with their serial row (prl/measuring/turn_taking.py).

Each row is a program of its own, which is stopped while another runs a repetition. A few rows share one launch of
their serial row, and each of their repetitions keeps the rate of the serial repetition with the same index.
"""

from __future__ import annotations

import json
import math
import re
import tempfile
from collections import defaultdict
from collections.abc import Iterator, Sequence
from pathlib import Path

from prl.bench.programs import Benchmark, launch_command, repeated
from prl.bench.results import Document, busy_programs, is_measurement, mark_disturbed, short_name
from prl.bench.speedup import SERIAL_RATE, rate_of, serial_name
from prl.launcher import OUTPUT
from prl.measuring import load_guard
from prl.measuring.busy_threads import threads_of_benchmark
from prl.measuring.load_guard import MOST_REPEATS
from prl.measuring.turn_taking import REPETITIONS, Launch, TurnTaking

_WHOLE_ROUND = re.compile(r"/(round|end_to_end|step_cost)/")
# The more rows share a serial launch, the further apart in time lie the two repetitions of a pair.
_ROWS_OF_A_GROUP = 6
_Timed = tuple[Launch, Document]


def _groups(rows: Sequence[Benchmark]) -> Iterator[list[Benchmark]]:
    """Yields lists of a serial row and the rows that take turns with it."""
    by_name = {short_name(row.name): row for row in rows}
    parallel_rows: defaultdict[Benchmark, list[Benchmark]] = defaultdict(list)
    for row in rows:
        serial = by_name.get(serial_name(row.name), row)
        if serial is not row and _WHOLE_ROUND.search(row.name):
            parallel_rows[serial].append(row)
    for serial, own in parallel_rows.items():
        for first in range(0, len(own), _ROWS_OF_A_GROUP):
            yield [serial, *own[first : first + _ROWS_OF_A_GROUP]]


def _take_turns(group: Sequence[Benchmark], options: Sequence[str], seconds: float) -> dict[Benchmark, _Timed]:
    """The launch and the document of each row whose program did not fail. There are none without the serial row's."""
    with tempfile.TemporaryDirectory() as folder:
        files = {row: Path(folder, str(place)) for place, row in enumerate(group)}
        # The serial row has the middle turn of each cycle, which is near to all others.
        middle = len(group) // 2 + 1
        launches = {}
        for row in (*group[middle:], *group[:middle]):
            command = [word.replace(OUTPUT, str(files[row])) for word in launch_command([row], options)]
            launches[row] = Launch(command, lambda: seconds, threads_of_benchmark(row.name))
        TurnTaking(REPETITIONS, seconds_to_wait=lambda: math.inf).run(list(launches.values()))
        if launches[group[0]].failure:
            return {}
        working = [row for row in group if not launches[row].failure]
        return {row: (launches[row], json.loads(files[row].read_bytes())) for row in working}


def _add_serial_rates(document: Document, serial: Document) -> None:
    own_results = filter(is_measurement, document["benchmarks"])
    serial_results = filter(is_measurement, serial["benchmarks"])
    for result, serial_result in zip(own_results, serial_results, strict=False):
        result[SERIAL_RATE] = rate_of(serial_result)


def _is_disturbed(document: Document) -> bool:
    return bool(busy_programs(document["benchmarks"]))


def _time_group(group: Sequence[Benchmark], options: Sequence[str], seconds: float) -> dict[Benchmark, Document]:
    """The documents of a group. Rows that other programs have disturbed take turns with the serial row again."""
    serial, *due = group
    documents: dict[Benchmark, Document] = {}
    for repeats_left in range(MOST_REPEATS, -1, -1):
        timed = _take_turns([serial, *due], options, seconds)
        due = []
        for row, (launch, document) in timed.items():
            serial_launch, serial_document = timed[serial]
            mark_disturbed(document["benchmarks"], launch.disturbed_by or serial_launch.disturbed_by)
            if row != serial:
                _add_serial_rates(document, serial_document)
            if row not in documents or _is_disturbed(documents[row]):
                documents[row] = document
            if repeats_left and row != serial and (launch.needs_repeat or serial_launch.needs_repeat):
                due += [row] if load_guard.GUARD.may_repeat(launch.cores, launch.seconds) else []
        if not due:
            break
    return documents


def time_in_turns(
    rows: Sequence[Benchmark], repetitions: int, min_time_seconds: float, timeout_seconds: float, quiet: bool = False
) -> dict[Benchmark, Document]:
    """Google Benchmark's document for each of the rows that has taken turns. A serial row keeps its first result."""
    timed: dict[Benchmark, Document] = {}
    for group in _groups(rows):
        serial = group[0]
        if not quiet:
            print(f"bench: timing rows in turns with {short_name(serial.name)}", flush=True)
        documents = _time_group(group, repeated([serial], repetitions, min_time_seconds), timeout_seconds)
        for row, document in documents.items():
            if row not in timed or _is_disturbed(timed[row]):
                timed[row] = document
    return timed
