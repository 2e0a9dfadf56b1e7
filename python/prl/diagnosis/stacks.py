"""What one sampled stack says: the user's line, the library function below it, and the phase."""

from __future__ import annotations

import bisect
import functools
import glob
import linecache
import os
import re
from collections import defaultdict
from collections.abc import Collection, Sequence
from pathlib import Path
from typing import NamedTuple

from prl.diagnosis.sampler import Frame
from prl.records import Record
from prl.watching import clock, counters

Stack = tuple[Frame, ...]
_HOOKS = os.path.dirname(clock.__file__) + os.sep
_BOOKKEEPING = {f"{_HOOKS}{name}.py" for name in ("journal", "places", "counters")}
_LIBRARY = re.compile(r"(?:.*-packages|.*/lib(?:64)?/python3\.\d+t?)/(.*?)(?:/__init__)?\.py|<(?:frozen )?(.*)>.*")
# Time in these packages is the training itself. Time in any other function may be avoidable.
_FRAMEWORKS = ("torch", "gym", "stable_baselines3", "sb3_contrib", "ale_py", "tensorflow", "keras", "jax", "flax")
_COORDINATION = ("multiprocessing", "threading", "queue", "concurrent", "selectors", "subprocess")
# An idle thread of a pool waits in compiled code, so its stack ends in worker().
_WAITS = re.compile(r"_?(try_)?wait\w*|join|_shutdown|select|poll|_recv|get|put|acquire|__enter__|_?worker")
# A lock is compiled code and has no frame, so only the text of the line shows it.
_TAKES_LOCK = re.compile(r"\s*with [\w.\[\]]+:|[^#]*\.acquire\(")
# The phase that each hook function stands for, by the function's name.
_PHASE_OF_HOOK = {"step": "steps", "any_step": "steps", "vector_step": "vector", "update": "learning"}
_PHASE_OF_HOOK |= {f"timed_{phase}": phase for phase in clock.PHASES}


class Spot(NamedTuple):
    place: str  # the innermost line of the user's code
    caller: str  # the user's line that led to it
    function: str  # a library function; empty for the line's own work and for compiled code that it calls
    framework: bool
    waits: bool  # the line waits for another thread or process


@functools.cache
def _module(file: str) -> str:
    """The module name of a library's file, or '' for any other file."""
    if match := _LIBRARY.fullmatch(file):
        return (match[1] or match[2]).replace("/", ".")
    # `pip install --target` puts a package into a folder of any name.
    for folder in Path(file).parents:
        if folder.name.isidentifier() and glob.glob(f"{glob.escape(str(folder))}-*.dist-info"):
            return ".".join(Path(file).relative_to(folder.parent).with_suffix("").parts)
    return ""


def is_hook(frame: Frame) -> bool:
    return frame.file.startswith(_HOOKS)


def is_overhead(stack: Stack) -> bool:
    """Whether prl's own code was at work, and had not just passed a call on."""
    return is_hook(stack[-1]) or any(frame.file in _BOOKKEEPING for frame in stack)


def awaits_sampler(stack: Stack) -> bool:
    """Whether the stack shows the first step being held back until py-spy has attached."""
    return any(frame.function == counters.stepping_row.__name__ for frame in filter(is_hook, stack))


def without_parent(stack: Stack) -> Stack:
    """The stack without the frames that a forked worker inherited from its parent."""
    for index in reversed(range(len(stack))):
        if stack[index].function == "_bootstrap" and _module(stack[index].file):
            return stack[index:]
    return stack


def in_main_thread(stack: Stack) -> bool:
    return stack[0].function != "_bootstrap" or _module(stack[0].file) != "threading"


def users_frames(stack: Stack, package: str) -> list[int]:
    """The indices of the user's frames. `package` is the one run by -m, which is the user's even if it is installed."""
    return [
        index
        for index, frame in enumerate(stack)
        if not is_hook(frame) and _module(frame.file).partition(".")[0] in ("", package)
    ]


def spot_of(stack: Stack, package: str) -> Spot:
    users = users_frames(stack, package)
    places = [f"{os.path.abspath(stack[index].file)}:{stack[index].line}" for index in users]
    place = places[-1] if places else ""
    caller = next((outer for outer in reversed(places) if outer != place), "")
    below = stack[users[-1] + 1 :] if users else stack
    names = [f"{_module(frame.file)}.{frame.function}" for frame in below if not is_hook(frame)]
    if not names:
        locks = bool(_TAKES_LOCK.match(linecache.getline(stack[-1].file, stack[-1].line)))
        return Spot(place, caller, "", False, locks)
    waits = names[-1].startswith(_COORDINATION) and bool(_WAITS.fullmatch(stack[-1].function))
    if names[-1].startswith(_FRAMEWORKS) or not users:
        return Spot(place, caller, names[-1], True, waits)
    # The call that left the frameworks, such as copy.deepcopy, says more than that function's own helpers.
    entry = len(names) - 1
    while entry and not names[entry - 1].startswith(_FRAMEWORKS):
        entry -= 1
    return Spot(place, caller, names[entry], False, waits)


def hooked_phase(stack: Stack, evaluators: Collection[str]) -> str:
    """The phase that the hooks' own frames show, by the same rules as the clock's. It is empty outside them."""
    phase = ""
    for frame in filter(is_hook, stack):
        inner = _PHASE_OF_HOOK.get(frame.function)
        if inner and (inner == "rendering" or phase not in ("steps", "resets", "rendering")):
            phase = inner
    if phase not in ("learning", "logging") and any(frame.function in evaluators for frame in stack):
        return "evaluation"
    return phase


class PhaseLabels:
    """Labels stacks with phases from a process's timer samples, since a stack alone does not show its phase."""

    def __init__(self, journal: Sequence[Record]) -> None:
        self._phases: dict[Stack, dict[str, float]] = defaultdict(lambda: defaultdict(float))
        for entry in journal:
            for _, phase, seconds, frames in entry.get("samples", ()):
                stack = without_parent(tuple(Frame(*frame) for frame in frames))
                if not hooked_phase(stack, ()):
                    for depth in range(len(stack)):
                        self._phases[stack[: depth + 1]][clock.PHASES[phase]] += seconds
        self._in_source_order = sorted(self._phases)

    def shares(self, stack: Stack, package: str) -> dict[str, float]:
        if not self._phases:
            return {}
        users_line = max(users_frames(stack, package), default=0)
        prefixes = (stack[:depth] for depth in range(len(stack), users_line, -1))
        known = next((prefix for prefix in prefixes if prefix in self._phases), None)
        if known is None:
            # Python handles no signal on a line without a call, so the timer saw a line after it.
            known = self._in_source_order[min(bisect.bisect(self._in_source_order, stack), len(self._phases) - 1)]
        seconds = self._phases[known]
        return {phase: part / sum(seconds.values()) for phase, part in seconds.items()}
