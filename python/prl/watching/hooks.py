"""Which classes and functions of which libraries are hooked, and for what phase."""

from __future__ import annotations

import atexit
import builtins
import os
import signal
import sys
import threading
from contextlib import suppress
from functools import partial
from threading import get_ident
from types import FunctionType
from typing import Any

from prl.pickled_code import keep_file_names
from prl.watching import counters, edited, remedies, trackers
from prl.watching.clock import CLOCK, INFERENCE, LEARNING, LOGGING, REST, timed
from prl.watching.environments import hook_environment, hook_if_environment, hook_vector
from prl.watching.journal import JOURNAL
from prl.watching.patching import Function, each_subclass, on_import, replace, replace_on_import
from prl.watching.places import is_users
from prl.watching.setting import VARIABLE, setting

_PR_SET_PTRACER = 0x59616D61
_SUMMARIES = ("add_scalar", "add_scalars", "add_histogram", "add_image", "add_video", "add_figure", "flush")
_LOGGING = {
    "stable_baselines3.common.logger:Logger": ("dump",),
    "stable_baselines3.common.base_class:BaseAlgorithm": ("save",),
    "torch": ("save",),
    "torch.utils.tensorboard.writer:SummaryWriter": _SUMMARIES,
    "tensorboardX.writer:SummaryWriter": _SUMMARIES,
    "matplotlib.figure:Figure": ("savefig",),
}


def _network_call(original: Function) -> Function:
    # Every layer is called through this hook. If torch's own function only forwards the call, the hook replaces it.
    forwards = original.__name__ == "_wrapped_call_impl"

    def call(module: Any, /, *arguments: Any, **keywords: Any) -> Any:
        if CLOCK.phase == REST and get_ident() == CLOCK.thread:
            CLOCK.switch(INFERENCE)
        if forwards and module._compiled_call_impl is None:
            return module._call_impl(*arguments, **keywords)
        return original(module, *arguments, **keywords)

    return call


def _note_network(optimiser: Any) -> None:
    tensors = [tensor for group in optimiser.param_groups for tensor in group["params"]]
    facts = JOURNAL.facts
    facts["parameters"] = facts.get("parameters", 0) + sum(tensor.numel() for tensor in tensors)
    facts["convolutions"] = facts.get("convolutions") or any(tensor.dim() > 2 for tensor in tensors)
    facts["device"] = "cuda" if facts.get("device") == "cuda" else tensors[0].device.type
    facts["has_cuda"] = sys.modules["torch"].cuda.device_count() > 0


_known_optimisers: set[int] = set()


def _optimiser_step(original: Function) -> Function:
    def update(self: Any, *arguments: Any, **keywords: Any) -> Any:
        result = original(self, *arguments, **keywords)
        counters.thread_row()[counters.UPDATES] += 1
        if id(self) not in _known_optimisers:
            _known_optimisers.add(id(self))
            _note_network(self)
        if CLOCK.phase in (INFERENCE, REST) and get_ident() == CLOCK.thread:
            CLOCK.end_update()
        return result

    return update


def _preceded_by(action: Function) -> Function:
    def wrap(original: Function) -> Function:
        def call(*arguments: Any, **keywords: Any) -> Any:
            with suppress(OSError):
                action(*arguments)
            return original(*arguments, **keywords)

        return call

    return wrap


def _give_way(number: int = 0, *_: Any) -> None:
    if number == signal.SIGALRM:
        JOURNAL.lines.stop()


def _forward(_function: Function, _arguments: Any, _keywords: Any) -> Any:
    return _function(*_arguments, **_keywords)


def _build_class(original: Function) -> Function:
    def build(body: Any, /, *arguments: Any, **keywords: Any) -> Any:
        # TorchScript and others look names up in the frame around a class, so that frame has its module's globals.
        kind = FunctionType(_forward.__code__, body.__globals__)(original, (body, *arguments), keywords)
        if isinstance(kind, type) and is_users(body.__code__.co_filename):
            hook_if_environment(kind)
        return kind

    return build


def _start_process() -> None:
    CLOCK.start(setting().trace)
    JOURNAL.start()
    counters.forget_parent()
    if setting().watcher:
        with suppress(ImportError):
            import ctypes

            # Where Yama restricts ptrace, as on Ubuntu, a process has to name the one whose children may read it.
            ctypes.CDLL(None).prctl(_PR_SET_PTRACER, ctypes.c_ulong(setting().watcher), 0, 0, 0)
    counters.thread_row()


def _hook_python() -> None:
    os.register_at_fork(after_in_child=_start_process)
    atexit.register(JOURNAL.finish)
    for name in ("_exit", "execv", "execve"):
        replace(os, name, _preceded_by(lambda *_: JOURNAL.finish()))
    replace(signal, "signal", _preceded_by(_give_way))
    # A thread without a row was started by native code.
    replace(threading.Thread, "_bootstrap_inner", _preceded_by(lambda _: counters.thread_row()))
    replace(builtins, "__build_class__", _build_class)


def install() -> None:
    if VARIABLE not in os.environ:
        return
    _start_process()
    _hook_python()
    subclasses: dict[str, Function] = {
        "gymnasium.core:Env": hook_environment,
        "gym.core:Env": hook_environment,
        "gymnasium.vector.vector_env:VectorEnv": hook_vector,
        "gym.vector.vector_env:VectorEnv": hook_vector,
        "stable_baselines3.common.vec_env.base_vec_env:VecEnv": hook_vector,
        "stable_baselines3.common.base_class:BaseAlgorithm": lambda kind: replace(kind, "train", timed(LEARNING)),
        "torch.optim.optimizer:Optimizer": lambda kind: replace(kind, "step", _optimiser_step),
    }
    for path, visit in subclasses.items():
        on_import(path, partial(each_subclass, visit=visit))
    replace_on_import("torch.nn.modules.module:Module", "__call__", _network_call)
    note_optimiser = _preceded_by(lambda *_: JOURNAL.facts.update(has_optimiser=True))
    replace_on_import("torch.optim.optimizer:Optimizer", "__init__", note_optimiser)
    for path, names in _LOGGING.items():
        for name in names:
            replace_on_import(path, name, timed(LOGGING))
    on_import("cloudpickle:Pickler", keep_file_names)
    trackers.switch_off(setting().folder)
    edited.install()
    remedies.install()
