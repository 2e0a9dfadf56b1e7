"""Google Benchmark's documents as tables: name, time, rate, speedup, share of the limit, largest loss."""

from __future__ import annotations

import re
import textwrap
from collections.abc import Sequence
from typing import Any

from plots.render.formats import SECONDS, number, percent, rate_text, time_text
from prl.text_table import text_table

_NOT_RUN = "not run: "  # benchmarks/micro/support/harness.hpp
_NEEDS_MPIRUN = "runs under mpirun"  # as released programs say it
_LOSSES = ("serial", "uneven", "transfer", "synchronisation")
_LEAST_LOSS = 0.005
_NOTE_COLUMNS = 100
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


def _row_with_speedup(result: dict[str, Any]) -> tuple[str, ...]:
    name, time, rate, *shares, remark = row(result)
    remark = "" if was_not_run(result) else remark
    speedup = number(result["speedup"], 3) if "speedup" in result else ""
    efficiency = _share(result, "efficiency")
    return name, time, _share(result, "spread"), rate, speedup, efficiency, *shares, _largest_loss(result), remark


_HEADER = (
    ("", "", "", "", "", "", "share of", "time com-", "", ""),
    ("benchmark", "time", "spread", "rate", "speedup", "efficiency", "the limit", "municating", "largest loss", ""),
)
_ALWAYS_SHOWN = ("benchmark", "time", "rate", "")


def render(results: Sequence[dict[str, Any]]) -> str:
    """One table. A column that no row has anything in is left out. The reasons for 'not run' stand below it."""
    rows = list(map(_row_with_speedup, results))
    columns = [at for at, title in enumerate(_HEADER[1]) if title in _ALWAYS_SHOWN or any(line[at] for line in rows)]
    header = _HEADER if any(_HEADER[0][column] for column in columns) else _HEADER[1:]
    table = text_table([[line[column] for column in columns] for line in (*header, *rows)], range(1, len(columns) - 1), len(header))
    reasons = dict.fromkeys(row(result)[-1] for result in results if was_not_run(result))
    return "\n".join([table, *(textwrap.fill(_NOT_RUN + reason, _NOTE_COLUMNS, subsequent_indent="  ") for reason in reasons)])
