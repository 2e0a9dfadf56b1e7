"""Times whole rounds in turns with their serial row, as the regression check times head and base (regress/pairing.py).

Each row is a program of its own, which is stopped while another runs a repetition. A few rows share one launch of
their serial row, and each of their repetitions keeps the rate of the serial repetition with the same index.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import Any

from benchmarks.programs import Benchmark
from benchmarks.regress.pairing import SideFailedError, documents_in_turns
from benchmarks.repetitions import is_measurement, repeated
from benchmarks.speedup import SERIAL_RATE, rate_of, serial_name
from benchmarks.table import short_name

Document = dict[str, Any]

_WHOLE_ROUND = re.compile(r"/(round|end_to_end|step_cost)/")
# The more rows share a serial launch, the further apart in time lie the two repetitions of a pair.
_ROWS_OF_A_GROUP = 6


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


def _time_group(group: Sequence[Benchmark], options: Sequence[str], seconds: float) -> dict[Benchmark, Document]:
    """The document of each row. A row whose program fails is left out, and the others start again without it."""
    # The serial row has the middle turn of each cycle, which is near to all others.
    middle = len(group) // 2 + 1
    rows = {str(place): group[place] for place in (*range(middle, len(group)), *range(middle))}
    while "0" in rows and len(rows) > 1:
        try:
            documents = documents_in_turns(rows, options, seconds)
        except SideFailedError as error:
            del rows[error.side]
        else:
            return {rows[side]: document for side, document in documents.items()}
    return {}


def _add_serial_rates(document: Document, serial: Document) -> None:
    own_results = filter(is_measurement, document["benchmarks"])
    serial_results = filter(is_measurement, serial["benchmarks"])
    for result, serial_result in zip(own_results, serial_results, strict=False):
        result[SERIAL_RATE] = rate_of(serial_result)


def time_in_turns(
    rows: Sequence[Benchmark], repetitions: int, min_time_seconds: float, timeout_seconds: float, quiet: bool = False
) -> dict[Benchmark, Document]:
    """Google Benchmark's document for each of the rows that has taken turns. A serial row keeps its first one."""
    timed: dict[Benchmark, Document] = {}
    for group in _groups(rows):
        serial = group[0]
        if not quiet:
            print(f"bench: timing rows in turns with {short_name(serial.name)}", flush=True)
        documents = _time_group(group, repeated([serial], repetitions, min_time_seconds), timeout_seconds)
        for row, document in documents.items():
            if row != serial:
                _add_serial_rates(document, documents[serial])
            timed.setdefault(row, document)
    return timed
