"""A page's Markdown as HTML."""

from __future__ import annotations

import base64
import re
from collections.abc import Mapping, Sequence
from html import escape
from itertools import pairwise
from typing import Any

from markdown_it.token import Token

from prl.report.render.markdown import anchor, parser, text_of

_INTERVAL = re.compile(r"\[[^\[\],]*\d[^\[\]]{0,28}\]( %)?|\d %|> \d")


def unbroken(text: str) -> str:
    """The text with no-break spaces inside its intervals, so that a line breaks before an interval."""
    return _INTERVAL.sub(lambda found: found[0].replace(" ", "\N{NO-BREAK SPACE}"), text)


def _fold_open(renderer: Any, tokens: Sequence[Token], index: int, *_: Any) -> str:
    return f"<details><summary>{escape(tokens[index].content)}</summary>\n"


def _adapt(token: Token, embedded: Mapping[str, bytes]) -> None:
    if token.type == "text":
        token.content = unbroken(token.content)
    elif token.type == "link_open":
        token.attrSet("href", re.sub(r"^([^:#]*)\.md(?=#|$)", r"\1.html", str(token.attrGet("href"))))
    elif token.type == "image" and (svg := embedded.get(str(token.attrGet("src")))):
        token.attrSet("src", f"data:image/svg+xml;base64,{base64.b64encode(svg).decode()}")


def title_and_body(markdown: str, embedded: Mapping[str, bytes]) -> tuple[str, str]:
    """The page's first heading, and its HTML. Figures whose paths are in `embedded` become part of it."""
    converter = parser()
    converter.add_render_rule("fold_open", _fold_open)
    converter.add_render_rule("fold_close", lambda *_: "</details>\n")
    converter.add_render_rule("table_open", lambda *_: '<div class="table"><table>\n')
    converter.add_render_rule("table_close", lambda *_: "</table></div>\n")
    tokens = converter.parse(markdown)
    headings = []
    for opening, inline in pairwise(tokens):
        if opening.type == "heading_open":
            headings.append(text_of(inline))
            opening.attrSet("id", anchor(headings[-1]))
        for child in inline.children or ():
            _adapt(child, embedded)
    return next(iter(headings), ""), converter.renderer.render(tokens, converter.options, {})
