"""Inline text. It may hold `code` and **bold**; a backslash before one of those marks makes it an ordinary one."""

from __future__ import annotations

import re
from collections.abc import Iterator

_MARKUP = re.compile(r"\\[\\`*]|`(?P<code>[^`]+)`|\*\*(?P<bold>(?:\\.|[^*\\])+)\*\*")
_CONTROL = re.compile(r"[\x00-\x1f\x7f-\x9f\u2028\u2029]+")


class Link(str):
    """A table cell or list item that leads to another page. `page` has no suffix, since each format has its own.

    A page that exists only as Markdown is named with its suffix, and so is a C++ header.
    """

    page: str
    anchor: str

    def __new__(cls, text: str, page: str, anchor: str = "") -> Link:
        link = super().__new__(cls, text)
        link.page, link.anchor = page, anchor
        return link

    def file(self, suffix: str) -> str:
        return self.page if self.page.endswith((".md", ".hpp")) else self.page + suffix


def literal(text: object) -> str:
    """The text with its marks escaped, since nothing that comes from a record is markup."""
    return re.sub(r"([\\`*])", r"\\\1", str(text))


def _unescaped(text: str) -> str:
    return re.sub(r"\\([\\`*])", r"\1", text)


def spans(text: str) -> Iterator[tuple[str, str]]:
    """The style (text, code or bold) and the characters of each part, on one line."""
    text, at = _CONTROL.sub(" ", text), 0
    for found in _MARKUP.finditer(text):
        if style := found.lastgroup:
            yield "text", _unescaped(text[at : found.start()])
            yield style, found[style] if style == "code" else _unescaped(found[style])
            at = found.end()
    yield "text", _unescaped(text[at:])


def plain(text: str) -> str:
    return "".join(part for _, part in spans(text))
