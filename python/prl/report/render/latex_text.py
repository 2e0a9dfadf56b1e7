"""Text as LaTeX. No character is markup, and none needs a package or a particular font encoding.

pdfLaTeX sets Latin letters and common mathematical symbols, and shows other characters as code points, such as
[U+73AF]. XeLaTeX and LuaLaTeX get those characters unchanged.
"""

from __future__ import annotations

import re
import unicodedata

_MATH = {
    "<": "<", ">": ">", "|": "|", "\\": r"\backslash", "{": r"\{", "}": r"\}", "~": r"\sim",
    "\N{MINUS SIGN}": "-", "\N{MULTIPLICATION SIGN}": r"\times", "±": r"\pm", "·": r"\cdot", "∞": r"\infty",
    "≤": r"\leq", "≥": r"\geq", "≈": r"\approx", "≠": r"\neq", "→": r"\rightarrow", "←": r"\leftarrow",
    "√": r"\surd", "†": r"\dagger", "‡": r"\ddagger", "\N{MICRO SIGN}": r"\mu", "‖": r"\|", "∈": r"\in",
}  # fmt: skip
_TEXT = {
    **{character: f"\\{character}" for character in "#$%&_"},
    "^": r"\textasciicircum{}",
    '"': r"\texttt{\char34}",
    "`": r"\`{}",
    "\N{EN DASH}": r"\textendash{}",
}
_GREEK_WITH_COMMANDS = "αβγδεζηθικλμνξπρστυφχψωΓΔΘΛΞΠΣΦΨΩ"
# pdfLaTeX reads Latin letters and common punctuation. Its default fonts lack some, and it has no font for a few.
_READ_BY_PDFLATEX = re.compile("(?![ĦħĸĿŀŉŦŧ])[ -~\xa0-\u017e\u0218-\u021b\u2014\u2018\u2019\u201c\u201d…•€™]")
_ONLY_IN_T1 = "«»ÐÞðþĄąĐđĘęĮįŊŋŲų„"
_MINUS = re.compile(r"(?<![^\s\[(])-(?=\d|∞)")
_LIGATURE = re.compile(r"([-,'])(?=\1)")


def _character(character: str) -> str:
    if character in _TEXT:
        return _TEXT[character]
    if character in _MATH:
        return f"${_MATH[character]}$"
    if character in _GREEK_WITH_COMMANDS:
        name = unicodedata.name(character).split()[-1].lower().replace("lamda", "lambda")
        return f"$\\{name.capitalize() if character.isupper() else name}$"
    if script := re.fullmatch(r"<(sub|super)> 003(\d)", unicodedata.decomposition(character)):
        return rf"\text{script[1]}script{{{script[2]}}}"
    if character in _ONLY_IN_T1:
        return rf"{{\fontencoding{{T1}}\selectfont {character}}}"
    if _READ_BY_PDFLATEX.match(character):
        return character
    # XeLaTeX and LuaLaTeX take any character. pdfLaTeX would stop, so it shows the code point.
    return rf"{{\ifdefined\Umathcode {character}\else[U+{ord(character):04X}]\allowbreak\fi}}"


def escaped(text: str) -> str:
    """LaTeX that shows the text as it is."""
    text = _MINUS.sub("\N{MINUS SIGN}", unicodedata.normalize("NFC", text))
    latex = _LIGATURE.sub(r"\1{}", "".join(map(_character, text)))
    # After the end of a row or a rule, LaTeX would read these as an argument.
    return "{}" + latex if latex.lstrip().startswith(("[", "*")) else latex
