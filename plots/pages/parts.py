"""The generated parts of a hand-written page. A part begins with <!-- KIND: NAME --> and ends with <!-- end -->."""

from __future__ import annotations

import re
from collections.abc import Mapping

_PART = re.compile(r"<!-- (\w+: \w+) -->\n(?:(?!<!--).)*(<!-- end -->)?", re.DOTALL)


def names_of_parts(page: str, text: str) -> list[str]:
    """The names of the page's generated parts. Raises ValueError if a part has no end."""
    places = _PART.findall(text)
    if endless := [name for name, end in places if not end]:
        raise ValueError(f"{page} lacks the <!-- end --> of <!-- {endless[0]} -->")
    return [name for name, _ in places]


def with_parts(page: str, text: str, parts: Mapping[str, str | None]) -> str:
    """Replaces each generated part whose new text is not None. Raises ValueError for an unknown or unclosed part."""
    if unknown := [name for name in names_of_parts(page, text) if name not in parts]:
        raise ValueError(f"{page} asks for '{unknown[0]}', which is not one of {', '.join(parts)}")

    def filled(place: re.Match[str]) -> str:
        part = parts[place[1]]
        return place[0] if part is None else f"<!-- {place[1]} -->\n\n{part}\n{place[2]}"

    return _PART.sub(filled, text)
