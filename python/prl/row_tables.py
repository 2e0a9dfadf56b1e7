"""Lists of alike objects, such as a run's rounds, in fewer bytes: their names once, then a line of values an object.

    {"columns": ["steps", "seconds", "evaluation_return"], "rows": [[80, 0.00012], [160, 0.00021, 9.3]]}

A shorter row is of an object that lacks the last names. Objects of which another name is missing stay as they are.
"""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Sequence
from typing import Any

_KEYS = {"columns", "rows"}


def as_table(objects: Sequence[dict[str, Any]]) -> dict[str, Any] | None:
    """None where they can't be one."""
    counts = Counter(name for one in objects for name in one)
    columns = sorted(counts, key=lambda name: -counts[name])
    if any(one.keys() != set(columns[: len(one)]) for one in objects):
        return None
    return {"columns": columns, "rows": [[one[name] for name in columns[: len(one)]] for one in objects]}


def _from_table(table: dict[str, Any]) -> Any:
    if table.keys() != _KEYS:
        return table
    return [dict(zip(table["columns"], row, strict=False)) for row in table["rows"]]


def read_with_tables(text: str) -> Any:
    """The document with every such table as the list that it stands for. Raises ValueError."""
    # Looking at each object takes longer than reading, and most documents have no table.
    return json.loads(text, object_hook=_from_table if '"columns"' in text else None)
