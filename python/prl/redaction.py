"""Keeps secrets, host names and absolute paths out of the results that people share.

An argument of an environment, a network or a trainer keeps its text only if shared_arguments.txt allows it. The
variables that a command begins with keep only small numbers, as in OMP_NUM_THREADS={workers}. Other text, such as a
message, loses the values of private names, the login and host of a URL, and absolute paths.
"""

from __future__ import annotations

import json
import os
import re
import shlex
import socket
import zlib
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Any

from prl.input_file import LimitError, parse_toml

OMITTED = "<omitted>"
# Rewrites a text, given the name of its key or option.
Rule = Callable[[str, str], str]

_VARIABLE = "a variable that a command begins with"
_PLACEHOLDER = r"\{(?:\d+ ?\* ?)?(?:workers|one_worker_less|seed|replicate|output)\}"
_HARMLESS_SETTING = re.compile(rf"(?:(?:-?\d{{1,5}}|{_PLACEHOLDER})(?:[.,]|$))*|true|false", re.IGNORECASE)
_PUNCTUATION = re.compile("[/=: ]")
_OPTION = re.compile(r"-[\w.-]+")
_ASSIGNMENT = re.compile(r"([+-]*[\w.-]+ *= *)(.*)", re.DOTALL)
# What comes before the value in NAME=value, "name": "value", --name value and "--name", "value".
_NAME = re.compile(
    r"""(?<![\w.-])([\w.-]{1,80})(?:=|["']? ?[:=] ?(?=["'])|["']: ?)|(?<![\w.-])(--[\w.-]+)(?: +|["'], *)(?!["']?--)"""
)
_VALUE = re.compile(r""""((?:\\.|[^"\\\n])*)"|'([^'\n]*)'|([^\s'"&,;)}\]]+)""")
# A URL's user and password, and then its host.
_URL = re.compile(r"""://(?:([^\s'"@]+)@)?([\w.-]*)""")
# The login and host of scp and rsync.
_REMOTE = re.compile(r"(?<![\w./:-])[\w.-]+@[\w.-]+(?=:)")
# What follows the scheme of an HTTP header's credentials.
_CREDENTIALS = re.compile(r"""(?:(?<=Bearer )|(?<=uthorization: Basic )|(?<=uthorization: Token ))[^\s'"]+""")
_PATH = re.compile(
    r"""(?:(?<![^\s=:,'"(\[`])|(?<=file://)|(?<=:///)|(?<=(?<![\w-])-[A-Za-z]))/[\w.~@+-]+/[^\s:;,'"`)\]]*"""
)
# A word's first path may contain spaces.
_LEADING_PATH = re.compile(r"^((?:[+-]*[\w.-]+=)?(?:py:)?)(/[\w.~@+-][^/:;,\n]*/[^:;,'\"\n]*)")
_SYSTEM_FOLDERS = ("/bin/", "/dev/", "/proc/", "/sys/", "/usr/")
_FILE_NAME = re.compile(r"prl|python[\d.]*|.+\.(py|sh|toml|ya?ml|json|csv|xml|so|policy|checkpoint)")
_CODE_FILE = re.compile(r"/[^:;,=\n]*/(?P<name>prl|python[\d.]*|(ba)?sh|env|[^/]+\.(py|sh))")
# Of the options of prl and its benchmarks, only --env-arg and --network-arg take free text.
_OWN_COMMAND = re.compile(r"(^|[ /])prl (train|tune)\b| --benchmark_filter=")
_ARGUMENT_KEY = re.compile(r"(--)?(env|network)[-_]arg|(environment|network)_arguments")
# A study's other keys say what is run.
_PAGE_KEYS = ("title", "question", "left_out", "page", "table", "figure", "claim", "parameters")
# Elsewhere a word that equals a host's name, such as gpu, means something else.
_MESSAGE_KEYS = (
    *("failures", "unavailable", "left_out", "warnings", "traceback", "steps_from"),
    *("error_message", "sampler_failure", "printed_traceback"),
)
_SHORTEST_ECHO = 4
_STRING = r'''"""(?:\\.|[^\\])*?"{3,5}|\'\'\'.*?\'{3,5}|"(?:\\.|[^"\\\n])*"|\'[^\'\n]*\''''
_COMMENT = r"#[^\n]*"
# A value is a string, a whole number or a list of these. Other strings are those of nested lists.
_TOML_TOKEN = re.compile(
    rf"""(?P<key>[\w-]+|"[\w.-]+")(?P<equals>[ \t]*=[ \t]*)"""
    rf"""(?P<value>{_STRING}|\d+(?![\w.:-])|\[(?:{_STRING}|{_COMMENT}\n|[\s\w.,+-])*+\])"""
    rf"""|(?P<comment>{_COMMENT})|{_STRING}""",
    re.DOTALL,
)


class Argument(str):
    """The name under which a rule gets the value of an argument. It is empty if the argument has no name."""


@cache
def _shared_pattern(name: str) -> re.Pattern[str]:
    lines = Path(__file__).with_name("shared_arguments.txt").read_text(encoding="utf-8").splitlines()
    (line,) = (line for line in lines if line.startswith(f"{name} "))
    return re.compile(line.removeprefix(f"{name} "), re.ASCII)


@cache
def is_secret(name: str) -> bool:
    words = re.sub("(?<=[a-z])(?=[A-Z])", "_", name.lstrip("+-")).lower()
    return any(_shared_pattern(kind).search(words) for kind in ("credential", "private"))


def _is_switch(value: str) -> bool:
    return bool(_shared_pattern("switch").fullmatch(value) or re.match(rf"host\d+$|{OMITTED}", value))


def _is_plain(value: str) -> bool:
    filled = re.sub(r"\{(\d+ ?\* ?)?[a-z_]{1,24}\}", "1", value)  # a study's placeholders
    return not _shared_pattern("numbers").sub("", filled) or bool(_shared_pattern("word").fullmatch(filled))


def _rewritten_argument(word: str, rule: Rule, name: str = "") -> str:
    """Rewrites the value of a word like KEY=VALUE or --option=KEY=VALUE, or else the whole word."""
    if not is_secret(name) and (assignment := _ASSIGNMENT.fullmatch(word)) and assignment[2].strip("="):
        return assignment[1] + _rewritten_argument(assignment[2], rule, assignment[1].rstrip(" ="))
    return rule(word, Argument(name))


def _rewritten_words(words: Sequence[Any], rule: Rule, name: str) -> list[Any]:
    result = []
    before = ""
    is_leading = name == "command"
    is_foreign = name in ("command", "script") and not _OWN_COMMAND.search(" ".join(map(str, words)))
    for word in words:
        if not isinstance(word, str):
            result.append(rewritten(word, rule, name))
            continue
        variable = re.fullmatch(r"(\w+=)(.*)", word, re.DOTALL)
        is_leading = os.path.basename(word) == "env" or (is_leading and bool(variable))
        option = before if _OPTION.fullmatch(before) and not word.startswith("--") else ""
        if is_leading and variable:
            result.append(
                variable[1] + rule(variable[2], variable[1][:-1] if is_secret(variable[1][:-1]) else _VARIABLE)
            )
        elif word.startswith("--") and _OPTION.fullmatch(word):
            result.append(word)
        elif is_foreign or any(map(_ARGUMENT_KEY.fullmatch, (option, name, word.partition("=")[0]))):
            result.append(_rewritten_argument(word, rule, option))
        else:
            result.append(rule(word, option or ("" if name == "command" else name)))
        before = word
    return result


def rewritten(value: Any, rule: Rule, name: str = "") -> Any:
    """A copy of a JSON document, in which the rule has rewritten each text, and each word of a command."""
    if isinstance(value, dict):
        return {key: rewritten(member, rule, str(key)) for key, member in value.items()}
    if isinstance(value, list | tuple):
        return _rewritten_words(value, rule, name)
    if not isinstance(value, str):
        return value
    if name == "source" and "\n" in value:  # a study's file in a plan
        return rewritten_study(value, rule)
    if _ARGUMENT_KEY.fullmatch(name):
        return "\n".join(_rewritten_argument(line, rule) for line in value.split("\n"))
    if name != "command":
        return rule(value, name)
    try:
        words = shlex.split(value.replace("\\\n", "")) if re.search(r"""['"\\]""", value) else value.split()
    except ValueError:
        return rule(value, Argument())
    changed = _rewritten_words(words, rule, name)
    return value if changed == words else shlex.join(changed)


def _texts_in(value: Any, keys: tuple[str, ...] = ()) -> Iterator[tuple[tuple[str, ...], str]]:
    """Each text of a document, with the keys that lead to it."""
    if isinstance(value, dict):
        for key, member in value.items():
            yield from _texts_in(member, (*keys, str(key)))
    elif isinstance(value, list | tuple):
        for member in value:
            yield from _texts_in(member, keys)
    elif isinstance(value, str):
        yield keys, value


def _texts_of_study(source: str) -> list[tuple[tuple[str, ...], str]]:
    try:
        return list(_texts_in(parse_toml(source, "a study")))
    except ValueError, LimitError:  # Loading the study says where.
        return []


def sparing_prose(rule: Rule, sources: Iterable[str]) -> Rule:
    """The rule, but not for the sentences that these studies have for their pages."""
    prose: set[str] = set()
    others: set[str] = set()
    for source in sources:
        for keys, text in _texts_of_study(source):
            is_title_of_group = keys[0] == "groups" and keys[2:] == ("title",)
            is_for_page = keys[0] in _PAGE_KEYS or is_title_of_group
            is_code = keys[-1] in ("function", "quantity", "command")
            (prose if is_for_page and not is_code else others).add(text)
    prose -= others
    return lambda text, name: text if text in prose and not isinstance(name, Argument) else rule(text, name)


def rewritten_study(source: str, rule: Rule, with_comments: bool = True) -> str:
    """The TOML text, in which only the values that the rule changes are written anew."""
    # The name of each text in a table of arguments, like env-arg = { name = "text" }.
    names = {text: keys[-1] for keys, text in _texts_of_study(source) if any(map(_ARGUMENT_KEY.fullmatch, keys[:-1]))}

    def in_tables(text: str, name: str) -> str:
        return rule(text, Argument(names[text]) if text in names else name)

    def token(found: re.Match[str]) -> str:
        if found["comment"] and with_comments:
            return rule(found[0], "")
        if found["comment"]:
            return found[0]
        written = found["value"] or found[0]
        try:
            value = parse_toml(f"value = {written}", "a study")["value"]
        except ValueError, LimitError:  # Loading the study says where.
            return found[0]
        value = str(value) if isinstance(value, int) else value
        key = (found["key"] or "").strip('"')
        changed = in_tables(value, key) if str(value) in names else rewritten(value, in_tables, key)
        if changed == value:
            return found[0]
        return found[0].removesuffix(written) + json.dumps(changed, ensure_ascii=False)

    return _TOML_TOKEN.sub(token, source)


def _placeholder(value: str) -> str:
    """A study's own placeholders stay, since they tell its rows apart."""
    return OMITTED + "".join(re.findall(_PLACEHOLDER, value))


def digest(value: str) -> str:
    """12 bits tell values apart, and are too few to confirm a guess. runner/io/redaction.cpp has the same ones."""
    # They would be enough to single out a PIN.
    mask = 0xF if value.isascii() and value.isdecimal() else 0xFFF
    return f"{OMITTED}#{zlib.crc32(os.fsencode(value)) & mask:03x}"


def _placeholder_with_digest(value: str) -> str:
    return _placeholder(value).replace(OMITTED, digest(value))


@dataclass(frozen=True)
class Redaction:
    """The rules. `omit` gives the text that takes a private value's place."""

    omit: Callable[[str], str] = _placeholder
    working_folder: str = "."  # takes the place of the working folder in the paths below it

    def _path(self, path: str) -> str:
        here = os.getcwd()
        if path.startswith(_SYSTEM_FOLDERS):
            return path
        # Below / or /home, the rest of a path is as private as the whole.
        is_below = f"{path}/".startswith(f"{here}/") and not Path.home().parent.is_relative_to(here)
        if is_below:
            return self.working_folder + path.removeprefix(here)
        folder, name = os.path.split(path)
        return f"{self.omit(folder)}/{name}" if _FILE_NAME.fullmatch(name) else self.omit(path)

    def without_paths(self, text: str, _name: str = "") -> str:
        return _PATH.sub(lambda found: self._path(found[0]), text)

    def _secret(self, value: str) -> str:
        return value if _is_switch(value) else self.omit(value)

    def _argument(self, value: str, name: str) -> str:
        if OMITTED in value:
            return value
        if is_secret(name):
            return self._secret(value)
        if _is_plain(value) and socket.gethostname() not in value.strip("'\"").split(":"):
            return value
        # A script or an interpreter keeps its name, which also names the trainer.
        if (code := _CODE_FILE.fullmatch(value)) and _is_plain(code["name"]):
            shown = self._path(value)
            if shown.startswith(OMITTED) or all(map(_is_plain, shown.split("/"))):
                return shown
        return self.omit(value)

    def _url(self, found: re.Match[str]) -> str:
        login = ":".join(map(self._secret, found[1].split(":", 1))) + "@" if found[1] else ""
        return f"://{login}{self._secret(found[2])}"

    def without_secrets(self, text: str) -> str:
        text = _URL.sub(self._url, text)
        for pattern in (_REMOTE, _CREDENTIALS):
            text = pattern.sub(lambda found: self._secret(found[0]), text)
        parts = []
        done = 0
        for name in _NAME.finditer(text):
            is_new_secret = name.end() >= done and is_secret(name[1] or name[2])
            if not is_new_secret or not (value := _VALUE.match(text, name.end())):
                continue
            begin, end = value.span(value.lastindex or 0)
            parts += [text[done:begin], self._secret(text[begin:end])]
            done = end
        return "".join([*parts, text[done:]])

    def __call__(self, text: str, name: str = "") -> str:
        if name == _VARIABLE:
            return text if _HARMLESS_SETTING.fullmatch(text) else self._secret(text)
        if name == "--record":
            return os.path.basename(text)
        if isinstance(name, Argument):
            return self._argument(text, name)
        if is_secret(name):
            return self._secret(text)
        if not _PUNCTUATION.search(text):  # Most of a plan's many words end here.
            return text
        if (assignment := _ASSIGNMENT.fullmatch(text)) and is_secret(assignment[1].rstrip(" =")):
            return assignment[1] + self._secret(assignment[2])
        text = self.without_secrets(text)
        text = _LEADING_PATH.sub(lambda found: found[1] + self._path(found[2]), text)
        return self.without_paths(text)


def omitted_in(document: Any, with_variables: bool = True) -> set[str]:
    """The values that a document loses, and those of their parts that a program may print by themselves."""
    values = set()

    def note(value: str) -> str:
        values.add(value)
        return OMITTED

    redaction = Redaction(note)
    rewritten(document, lambda text, name: redaction(text, name) if with_variables or name != _VARIABLE else text)
    for value in list(values):
        values.add(value.strip("'\""))
        redaction(value)
        values.update(part for part in re.findall(r"[\w.-]+", value) if not _is_plain(part) and value[0] != "/")
    return values


def secrets_in(document: Any, with_variables: bool = True) -> set[str]:
    """The secrets of a document and of the environment, which a program may print in any form."""
    values = omitted_in(document, with_variables) | {value for name, value in os.environ.items() if is_secret(name)}
    private = {value for value in values if not _is_switch(value) and not value.startswith("/")}
    return {value for value in private if len(value) >= _SHORTEST_ECHO}


def without_words(text: str, words: Iterable[str]) -> str:
    for word in sorted(words, key=len, reverse=True):
        # A short one may be part of an innocent word. A colour's escape sequence ends in m.
        alone = rf"(?:(?<![^\W_])|(?<=\dm)){re.escape(word)}(?![^\W_])"
        text = text.replace(word, OMITTED) if len(word) >= 2 * _SHORTEST_ECHO else re.sub(alone, OMITTED, text)
    return text


def redacted_message(text: str, secrets: Iterable[str] = (), hosts: Iterable[str] = ()) -> str:
    """A program's output, without these secrets and hosts, this host's name, and what the rules find."""
    names = {socket.gethostname(), *hosts} - {"localhost"}
    names |= {name.partition(".")[0] for name in names if not name[:1].isdigit()}
    rules = Redaction()
    text = rules.without_paths(rules.without_secrets(without_words(text, secrets)))
    return re.sub(rf"(?<![^\W_])({'|'.join(map(re.escape, sorted(names, reverse=True)))})(?![^\W_])", OMITTED, text)


def _with_plain_machines(document: Any, aliases: dict[str, str]) -> Any:
    """Renames hosts, and cuts kernel releases down to their version, since one may end with its builder's name."""

    def alias(host: Any) -> Any:
        if isinstance(host, dict):  # a plan's
            return host | {"name": alias(host["name"])}
        return aliases.setdefault(host, f"host{len(aliases)}")

    if isinstance(document, list):
        return [_with_plain_machines(member, aliases) for member in document]
    if not isinstance(document, dict):
        return document
    copy = {key: _with_plain_machines(member, aliases) for key, member in document.items()}
    if "machine" in copy and isinstance(copy.get("hosts"), list):
        copy["hosts"] = list(map(alias, copy["hosts"]))
        for rank in copy.get("ranks", []):
            rank["host"] = alias(rank["host"])
    if "host_name" in copy:  # Google Benchmark's
        copy["host_name"] = alias(copy["host_name"])
    if isinstance(copy.get("kernel"), str):
        copy["kernel"] = re.sub(r"(\d+\.\d+).*", r"\1", copy["kernel"])
    return copy


def redacted(document: dict[str, Any], hosts: Iterable[str] = ()) -> dict[str, Any]:
    """A copy of a record, plan or other result that can be shared. Its hosts are named host0, host1 and so on."""
    aliases: dict[str, str] = {}
    sources = [text for keys, text in _texts_in(document) if keys[-1] == "source" and "\n" in text]
    rule = sparing_prose(Redaction(_placeholder_with_digest), sources)

    def also_in_code(text: str, name: str) -> str:
        """The code that prl advise suggests quotes the environment's arguments."""
        return rule(without_words(text, secrets_in(document)) if name == "code" else text, name)

    copy: dict[str, Any] = rewritten(_with_plain_machines(document, aliases), also_in_code)
    if keys := [key for key in _MESSAGE_KEYS if document.get(key)]:
        secrets = secrets_in(document)
        names = [*hosts, *(name for name, alias in aliases.items() if name != alias)]
        for key in keys:
            copy[key] = rewritten(document[key], lambda text, _: redacted_message(text, secrets, names))
    return copy
