"""A remedy as the lines to change in the user's own source."""

from __future__ import annotations

import ast
import linecache
from collections.abc import Callable
from contextlib import suppress

from prl.records import Record
from prl.watching.remedies import VECTORS

_FOR_SUBPROCESSES = ("start_method", "context", "shared_memory", "daemon", "worker", "max_concurrency")
Change = Callable[
    [ast.Call, str], str | None
]  # changes a call of that name, and gives an import; None for another call


def _name(call: ast.Call) -> str:
    return ast.unparse(call.func).rpartition(".")[2]


def _set(call: ast.Call, gone: tuple[str, ...], **sources: str) -> None:
    call.keywords = [one for one in call.keywords if one.arg not in (*gone, *sources)]
    call.keywords += [ast.keyword(name, ast.parse(source, mode="eval").body) for name, source in sources.items()]


def _edit(place: str, change: Change, in_words: str) -> Record:
    """`old` and `new` are None where the line has no call that we can rewrite."""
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
            del call.args[1:]
            _set(call, _FOR_SUBPROCESSES, **fork)
            if isinstance(call.func, ast.Attribute):
                call.func.attr = wanted
                return ""
            call.func = ast.Name(wanted)
            return imported
        if name in ("make_vec_env", "make_atari_env"):
            own = {"vec_env_cls": wanted, "vec_env_kwargs": "{'start_method': 'fork'}"}
            _set(call, tuple(own), **(own if subprocesses else {}))
            return imported * subprocesses
        if name == "make_vec" and len(call.args) < 3:
            own = {"vectorization_mode": "'async'", "vector_kwargs": "{'context': 'fork'}"}
            _set(call, tuple(own), **(own if subprocesses else {"vectorization_mode": "'sync'"}))
            return ""
        return None

    forked = f", with {keyword}='fork'," * subprocesses
    return _edit(vector["made_at"], change, f"use {wanted}{forked} in place of {vector['class']}")


def threads_edit(place: str, threads: int) -> Record:
    def change(call: ast.Call, name: str) -> str | None:
        call.args = [ast.Constant(threads)] if name == "set_num_threads" else call.args
        return "" if name == "set_num_threads" else None

    return _edit(place, change, f"call torch.set_num_threads({threads})")
