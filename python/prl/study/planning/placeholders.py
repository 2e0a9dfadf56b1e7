"""The placeholders of a study file, such as {workers} and {4*workers}."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

PLACEHOLDER = re.compile(r"\{(?:(?P<factor>\d+) ?\* ?)?(?P<name>\w+)\}")


def fill(text: str, values: Mapping[str, Any]) -> str:
    """Replaces each {name} or {4*name} that `values` has. Other braces stay, since an option may hold JSON."""

    def filled(found: re.Match[str]) -> str:
        if found["name"] not in values:
            return found[0]
        value = values[found["name"]]
        return str(int(found["factor"]) * int(value) if found["factor"] else value)

    return PLACEHOLDER.sub(filled, text)
