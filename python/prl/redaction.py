"""Keeps secrets, host names and absolute paths out of the results that people share.

A secret is the value of an option or key whose name matches secret_names.txt. A key like `host` and a URL's login and
host count as secrets too. The variables that a command begins with may have any name, so they keep only small numbers,
as in OMP_NUM_THREADS={workers}.
"""

from __future__ import annotations

import json
import os
import re
import shlex
import socket
from collections.abc import Callable, Iterable, Sequence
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
_NO_SECRET = re.compile(rf"true|false|none|null|-?\d{{1,3}}|localhost|127\.0\.0\.1|host\d+|{OMITTED}.*|", re.IGNORECASE)
_PUNCTUATION = re.compile("[/=: ]")
_ASSIGNMENT = re.compile(r"([+-]*[\w.-]+=)(.*)", re.DOTALL)
# What comes before the value in NAME=value, "name": "value", --name value and "--name", "value".
_NAME = re.compile(
    r"""(?<![\w.-])([\w.-]{1,80})(?:=|["']? ?[:=] ?(?=["'])|["']: ?)|(?<![\w.-])(--[\w.-]+)(?: +|["'], *)(?!["']?--)"""
)
_VALUE = re.compile(r""""((?:\\.|[^"\\\n])*)"|'([^'\n]*)'|([^\s'"&,;)}\]]+)""")
_HOST_KEY = re.compile(r"(.*[-_.])?(host_?(name)?|addr(ess)?)", re.IGNORECASE)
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
_ARGUMENT_KEYS = ("env-arg", "env_arg", "network-arg", "network_arg")
# Elsewhere a word that equals a host's name, such as gpu, means something else.
_MESSAGE_KEYS = (
    *("failures", "unavailable", "left_out", "warnings", "traceback", "steps_from"),
    *("error_message", "sampler_failure", "printed_traceback"),
)
_SHORTEST_ECHO = 4
_STRING = r'''"""(?:\\.|[^\\])*?"{3,5}|\'\'\'.*?\'{3,5}|"(?:\\.|[^"\\\n])*"|\'[^\'\n]*\''''
_COMMENT = r"#[^\n]*"
# A value is a string, a whole number or a list of these. Other strings are matched only to be skipped.
_TOML_TOKEN = re.compile(
    rf"""(?P<key>[\w-]+|"[\w.-]+")(?P<equals>[ \t]*=[ \t]*)"""
    rf"""(?P<value>{_STRING}|\d+(?![\w.:-])|\[(?:{_STRING}|{_COMMENT}\n|[\s\w.,+-])*+\])"""
    rf"""|(?P<comment>{_COMMENT})|{_STRING}""",
    re.DOTALL,
)


@cache
def _secret_names() -> re.Pattern[str]:
    return re.compile(Path(__file__).with_name("secret_names.txt").read_text(encoding="utf-8").strip(), re.IGNORECASE)


@cache
def is_secret(name: str) -> bool:
    return bool(_secret_names().search(name.lstrip("+-")) or _HOST_KEY.fullmatch(name))


def _rewritten_words(words: Sequence[Any], rule: Rule, name: str) -> list[Any]:
    result = []
    before = ""
    is_leading = name == "command"
    for word in words:
        if not isinstance(word, str):
            result.append(rewritten(word, rule, name))
            continue
        variable = re.fullmatch(r"(\w+=)(.*)", word, re.DOTALL)
        is_leading = os.path.basename(word) == "env" or (is_leading and bool(variable))
        if is_leading and variable:
            result.append(
                variable[1] + rule(variable[2], variable[1][:-1] if is_secret(variable[1][:-1]) else _VARIABLE)
            )
        elif re.fullmatch(r"-[\w.-]+", before) and not word.startswith("--"):
            result.append(rule(word, before))
        else:
            result.append(rule(word, "" if name == "command" else name))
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
    if name in _ARGUMENT_KEYS:
        return "\n".join(rule(line, name) for line in value.split("\n"))
    if name != "command":
        return rule(value, name)
    try:
        words = shlex.split(value.replace("\\\n", "")) if re.search(r"""['"\\]""", value) else value.split()
    except ValueError:
        return rule(value, name)
    changed = _rewritten_words(words, rule, name)
    return value if changed == words else shlex.join(changed)


def rewritten_study(source: str, rule: Rule, with_comments: bool = True) -> str:
    """The TOML text, in which only the values that the rule changes are written anew."""

    def token(found: re.Match[str]) -> str:
        if found["comment"] and with_comments:
            return rule(found[0], "")
        if not found["key"]:
            return found[0]
        try:
            value = parse_toml(f"value = {found['value']}", "a study")["value"]
        except ValueError, LimitError:  # Loading the study says where.
            return found[0]
        value = str(value) if isinstance(value, int) else value
        changed = rewritten(value, rule, found["key"].strip('"'))
        if changed == value:
            return found[0]
        return found["key"] + found["equals"] + json.dumps(changed, ensure_ascii=False)

    return _TOML_TOKEN.sub(token, source)


def _placeholder(value: str) -> str:
    """A study's own placeholders stay, since they tell its rows apart."""
    return OMITTED + "".join(re.findall(_PLACEHOLDER, value))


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
        return value if _NO_SECRET.fullmatch(value) else self.omit(value)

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
        if is_secret(name):
            return self._secret(text)
        if not _PUNCTUATION.search(text):  # Most of a plan's many words end here.
            return text
        if (assignment := _ASSIGNMENT.fullmatch(text)) and is_secret(assignment[1][:-1]):
            return assignment[1] + self._secret(assignment[2])
        text = self.without_secrets(text)
        text = _LEADING_PATH.sub(lambda found: found[1] + self._path(found[2]), text)
        return self.without_paths(text)


def secrets_in(document: Any, with_variables: bool = True) -> set[str]:
    """The secrets of a document and of the environment, which a program may print in any form."""
    values = {value for name, value in os.environ.items() if is_secret(name)}

    def note(value: str) -> str:
        values.add(value)
        return OMITTED

    redaction = Redaction(note)
    rewritten(document, lambda text, name: redaction(text, name) if with_variables or name != _VARIABLE else text)
    private = {value for value in values if not _NO_SECRET.fullmatch(value) and not value.startswith("/")}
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
    copy: dict[str, Any] = rewritten(_with_plain_machines(document, aliases), Redaction())
    if keys := [key for key in _MESSAGE_KEYS if document.get(key)]:
        secrets = secrets_in(document)
        names = [*hosts, *(name for name, alias in aliases.items() if name != alias)]
        for key in keys:
            copy[key] = rewritten(document[key], lambda text, _: redacted_message(text, secrets, names))
    return copy
