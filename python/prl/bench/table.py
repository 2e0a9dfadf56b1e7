"""Google Benchmark's documents as tables: name, time, rate, speedup, share of the limit, largest loss."""

from __future__ import annotations

import re
import textwrap
from collections.abc import Sequence
from typing import Any

from plots.render.formats import SECONDS, interval, number, percent, rate_text, time_text
from prl.text_table import GAP, line_width, text_table

_NOT_RUN = "not run: "  # benchmarks/micro/support/harness.hpp
_NEEDS_MPIRUN = "runs under mpirun"  # as released programs say it
_LOSSES = ("serial", "uneven", "transfer", "synchronisation")
_LEAST_LOSS = 0.005
_LEAST_REMARK = len("oversubscribed")
COLUMNS = 100
_ADDED_BY_THE_LIBRARY = re.compile(r"(/iterations:\d+)?(/(manual|real|process)_time)*(?=(/threads:\d+)?$)")


def short_name(name: str) -> str:
    """Without what Google Benchmark adds to say how it measured."""
    return _ADDED_BY_THE_LIBRARY.sub("", name)


def was_not_run(result: dict[str, Any]) -> bool:
    """Of a row that this machine cannot run, such as a GPU's. That is no failure."""
    return str(result.get("error_message", "")).startswith((_NOT_RUN, _NEEDS_MPIRUN))


def _share(result: dict[str, Any], key: str) -> str:
    value = result.get(key)
    return "" if value is None else percent(float(value))


def row(result: dict[str, Any]) -> tuple[str, ...]:
    """Name, time of an iteration, rates, share of the limit, share of the time spent on moving data, remark."""
    name = short_name(str(result["name"]))
    if was_not_run(result):
        return name, "not run", "", "", "", str(result["error_message"]).removeprefix(_NOT_RUN)
    if result.get("error_occurred"):
        return name, "failed", "", "", "", str(result.get("error_message", ""))
    seconds = float(result["real_time"]) * SECONDS[result["time_unit"]]
    rates = [rate_text(float(value), key) for key, value in result.items() if key.endswith("/s")]
    shares = _share(result, "share_of_limit"), _share(result, "communication")
    return name, time_text(seconds), ", ".join(rates), *shares, str(result.get("label", ""))


def _largest_loss(result: dict[str, Any]) -> str:
    """With its share of all threads' time. It is empty for a row that loses nothing, such as a serial one."""
    shares = {loss: float(result.get(f"share_{loss}", 0.0)) for loss in _LOSSES}
    largest = max(shares, key=shares.__getitem__)
    return f"{largest} {percent(shares[largest])}" if shares[largest] >= _LEAST_LOSS else ""


def _row_with_speedup(result: dict[str, Any], widest_name: int) -> tuple[str, ...]:
    name, time, rate, *shares, remark = row(result)
    remark = "" if was_not_run(result) else remark
    speedup = number(result["speedup"], 3) if "speedup" in result else ""
    bounds = interval(result["estimate"]) if "estimate" in result and result["estimate"].n > 1 else ""
    gains = speedup, bounds, _share(result, "efficiency")
    # The whole message of a failure is printed after the tables.
    remark = textwrap.shorten(remark, max(_LEAST_REMARK, line_width(COLUMNS) - len(GAP) - widest_name), placeholder=" ...")
    return name, time, *gains, _share(result, "spread"), rate, *shares, _largest_loss(result), remark


def speedup_sentence(result: dict[str, Any]) -> str:
    name, _, speedup, bounds, *_ = _row_with_speedup(result, 0)
    return f"{name}: speedup {speedup} {bounds}"


_HEADER = (
    ("", "", "", "", "", "", "", "share of", "time com-", "", ""),
    ("benchmark", "time", "speedup", "95 % interval", "efficiency", "spread", "rate", "the limit", "municating", "main overhead", ""),
)
_ALWAYS_SHOWN = ("time", "rate")


def _table(rows: Sequence[tuple[str, ...]], columns: Sequence[int]) -> str:
    """The names and these columns, without the rows that have nothing in them."""
    upper = list(_HEADER[0])
    # The speedup is not the ratio of these times or rates, which come from different moments.
    if any(line[_HEADER[1].index("95 % interval")] for line in rows):
        upper[1:3] = "shortest", "typical"
        upper[_HEADER[1].index("rate")] = "best"
    header = (upper, _HEADER[1]) if any(upper[column] for column in columns) else _HEADER[1:]
    filled = [line for line in rows if any(line[column] for column in columns)]
    cells = [[line[column] for column in (0, *columns)] for line in (*header, *filled)]
    flush_right = [at for at, title in enumerate(cells[len(header) - 1]) if at > 0 and title]
    if list(columns) == [len(_HEADER[1]) - 1]:
        cells[0][1] = "remark"
    return text_table(cells, flush_right, len(header))


def render(results: Sequence[dict[str, Any]]) -> str:
    """A table, whose columns go on in another one where they would exceed the line width.

    A column that no row has anything in is left out. The reasons for 'not run' stand below.
    """
    widest_name = max((len(short_name(str(result["name"]))) for result in results), default=0)
    rows = [_row_with_speedup(result, widest_name) for result in results]
    tables: list[list[int]] = [[]]
    for column, title in enumerate(_HEADER[1][1:], 1):
        if title not in _ALWAYS_SHOWN and not any(line[column] for line in rows):
            continue
        if tables[-1] and max(map(len, _table(rows, [*tables[-1], column]).splitlines())) > line_width(COLUMNS):
            tables.append([])
        tables[-1].append(column)
    reasons = dict.fromkeys(row(result)[-1] for result in results if was_not_run(result))
    notes = [textwrap.fill(_NOT_RUN + reason, line_width(COLUMNS), subsequent_indent="  ") for reason in reasons]
    return "\n".join(["\n\n".join(_table(rows, columns) for columns in tables), *notes])
