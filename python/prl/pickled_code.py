"""Keeps the file's name in pickled code. cloudpickle drops it, and tracebacks and profiles would then show no line."""

from __future__ import annotations

import functools
from collections.abc import Callable
from types import CodeType
from typing import Any

_PLACEHOLDER = "<dynamic-code>"


def with_file_name(reduce: Callable[[CodeType], Any], code: CodeType) -> Any:
    make, arguments = reduce(code)
    return make, tuple(code.co_filename if type(one) is str and one == _PLACEHOLDER else one for one in arguments)


def keep_file_names(pickler: Any) -> None:
    """Changes cloudpickle's class, for the pickles that other libraries write."""
    pickler.dispatch_table[CodeType] = functools.partial(with_file_name, pickler.dispatch_table[CodeType])
