"""Expresses a remedy as the lines to change in the user's own source."""

from __future__ import annotations

import ast
import linecache
from collections.abc import Callable, Sequence
from contextlib import suppress

from prl.records import Record
from prl.watching.remedies import VECTORS

_FOR_SUBPROCESSES = ("start_method", "context", "shared_memory", "daemon", "worker", "max_concurrency")
Change = Callable[
    [ast.Call, str], str | None
]  # edits a matching call and returns the import it needs; None for any other call


def _name(call: ast.Call) -> str:
    return ast.unparse(call.func).rpartition(".")[2]


def _set(call: ast.Call, gone: tuple[str, ...], **sources: str) -> None:
    call.keywords = [one for one in call.keywords if one.arg not in (*gone, *sources)]
    call.keywords += [ast.keyword(name, ast.parse(source, mode="eval").body) for name, source in sources.items()]


def _options(call: ast.Call, keyword: str, added: dict[str, str]) -> dict[str, str]:
    """The source of the user's own dictionary of options, changed only in those that concern subprocesses."""
    given = next((argument.value for argument in call.keywords if argument.arg == keyword), ast.Dict([], []))
    items = []
    if isinstance(given, ast.Dict) and all(isinstance(key, ast.Constant) for key in given.keys):
        for key, value in zip(given.keys, given.values, strict=True):
            if isinstance(key, ast.Constant) and key.value not in _FOR_SUBPROCESSES:
                items.append(f"{key.value!r}: {ast.unparse(value)}")
    elif added:
        items.append(f"**(({ast.unparse(given)}) or {{}})")
    else:
        pairs = f"(({ast.unparse(given)}) or {{}}).items()"
        return {keyword: f"{{k: v for k, v in {pairs} if k not in {_FOR_SUBPROCESSES}}}"}
    items += [f"{name!r}: {source}" for name, source in added.items()]
    return {keyword: "{" + ", ".join(items) + "}"} if items else {}


def _edit(place: str, change: Change, in_words: str) -> Record:
    """The edit of the call at `place`. `old` and `new` are None if the line has no call that can be rewritten."""
    file, _, number = place.rpartition(":")
    edit: Record = {"place": place, "in_words": in_words, "old": None, "new": None, "import": ""}
    source = "".join(linecache.getlines(file))
    with suppress(SyntaxError, ValueError):
        for call in ast.walk(ast.parse(source)):
            if isinstance(call, ast.Call) and call.lineno <= int(number or 0) <= (call.end_lineno or 0):
                old = ast.get_source_segment(source, call)
                if (needed := change(call, _name(call))) is not None:
                    return {**edit, "old": old, "new": ast.unparse(call), "import": needed}
    return edit


def vector_edit(vector: Record, subprocesses: bool) -> Record:
    module = next(module for module, names in VECTORS.items() if vector["class"] in names)
    wanted, keyword = VECTORS[module][subprocesses], VECTORS[module][2]
    fork, imported = {keyword: "'fork'"} if subprocesses else {}, f"from {module} import {wanted}"

    def change(call: ast.Call, name: str) -> str | None:
        if name == vector["class"]:
            # The further positional arguments of Gymnasium's two classes have different meanings.
            if len(call.args) > 1 and name != "SubprocVecEnv":
                return None
            del call.args[1:]
            _set(call, _FOR_SUBPROCESSES, **fork)
            if isinstance(call.func, ast.Attribute):
                call.func.attr = wanted
                return ""
            call.func = ast.Name(wanted)
            return imported
        if name in ("make_vec_env", "make_atari_env"):
            chosen = {"vec_env_cls": wanted} if subprocesses else {}
            _set(call, ("vec_env_cls", "vec_env_kwargs"), **chosen, **_options(call, "vec_env_kwargs", fork))
            return imported if subprocesses else ""
        if name == "make_vec" and len(call.args) < 4:
            del call.args[2:]
            mode = "'async'" if subprocesses else "'sync'"
            _set(call, ("vector_kwargs",), vectorization_mode=mode, **_options(call, "vector_kwargs", fork))
            return ""
        return None

    forked = f", with {keyword}='fork'," * subprocesses
    return _edit(vector["made_at"], change, f"use {wanted}{forked} in place of {vector['class']}")


def _apply(source: str, edit: Record) -> str:
    number = int(edit["place"].rpartition(":")[2])
    breaks = edit["old"].count("\n")
    lines = source.split("\n")
    first = max(0, number - 1 - breaks)
    padded = edit["new"][:-1] + "\n" * breaks + ")"
    lines[first:] = "\n".join(lines[first:]).replace(edit["old"], padded, 1).split("\n")
    if edit["import"]:
        # The import goes before the statement, or among the module's imports if the statement has a body.
        tree = ast.parse("\n".join(lines))
        simple = [node for node in ast.walk(tree) if isinstance(node, ast.stmt) and not hasattr(node, "body")]
        hosts: list[ast.stmt] = [
            node for node in tree.body if isinstance(node, ast.Import | ast.ImportFrom) and node.lineno < number
        ]
        host = next((node for node in simple if node.lineno <= number <= (node.end_lineno or 0)), None)
        for node in [host] if host else hosts[-1:]:
            line = lines[node.lineno - 1]
            lines[node.lineno - 1] = f"{line[: node.col_offset]}{edit['import']}; {line[node.col_offset :]}"
    return "\n".join(lines)


def edited_texts(edits: Sequence[Record]) -> dict[str, str]:
    """The edited source of each file. Lines keep their numbers, by which the hooks recognise the training steps."""
    texts: dict[str, str] = {}
    for edit in edits:
        if edit["new"]:
            file = edit["place"].rpartition(":")[0]
            texts[file] = _apply(texts.get(file) or "".join(linecache.getlines(file)), edit)
    return texts


def threads_edit(place: str, threads: int) -> Record:
    def change(call: ast.Call, name: str) -> str | None:
        call.args = [ast.Constant(threads)] if name == "set_num_threads" else call.args
        return "" if name == "set_num_threads" else None

    return _edit(place, change, f"call torch.set_num_threads({threads})")
