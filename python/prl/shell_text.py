"""Commands for pasting into bash. Records and plans store them as shlex.join() writes them."""

from __future__ import annotations

import os
import re

# Text in single quotes. The other quoted forms are matched only to be skipped.
_QUOTED = re.compile(r"""\$'(?:\\.|[^'\\])*'|"(?:\\.|[^"\\])*"|\\.|(?P<start>(?<!\S))?'(?P<text>[^']*)'""", re.DOTALL)
_HOME = re.compile(r"~(?:[A-Za-z_][\w.-]*)?(?:/|\Z)", re.ASCII)
_ESCAPES = {"\n": r"\n", "\t": r"\t", "\r": r"\r", "\\": r"\\"}


def _escaped(character: str) -> str:
    if character in _ESCAPES:
        return _ESCAPES[character]
    if character.isprintable():
        return character
    return "".join(f"\\x{byte:02x}" for byte in os.fsencode(character))


def _quoted(text: str) -> str:
    return f"'{text}'" if text.isprintable() else f"$'{''.join(map(_escaped, text))}'"


def pasteable(command: str, expands_home: bool = False) -> str:
    """The same command in printable characters, since pages and terminals change line breaks, tabs and the like.

    `expands_home` is for a user's own trainer, in whose words prl expands a leading ~, as bash does outside quotes.
    """

    def rewritten(found: re.Match[str]) -> str:
        text = found["text"]
        if text is None:
            return found[0]
        home = _HOME.match(text) if expands_home and found["start"] is not None else None
        if home is None:
            return _quoted(text)
        rest = text[home.end() :]
        return home[0] + (rest and _quoted(rest))

    return _QUOTED.sub(rewritten, command)
