"""The host's end of the conversation with prl; envs/external/python_host.hpp has the protocol."""

from __future__ import annotations

import contextlib
import dataclasses
import faulthandler
import gc
import os
import signal
import sys
import threading
import time
from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Any

from prl.env_host import caller, ending, script_names, warn
from prl.env_host.acting import load_policy, load_step_all, open_steps
from prl.env_host.errors import ContractError, explain
from prl.env_host.mujoco_log import keep_mujoco_log_off_disk
from prl.env_host.mujoco_timers import stop_mujoco_timers
from prl.env_host.setting import split_words
from prl.suite_path import prefer_users_modules

if TYPE_CHECKING:
    from prl.env_host.atari import AtariBatch
    from prl.env_host.batch import Batch
    from prl.env_host.replay import Hosted
    from prl.env_host.vector_batch import VectorBatch

REQUESTS, ANSWERS, MEMORY, LIFELINE = range(3, 7)
MODULE_MEMORY = 7
# The same signals as in parallel/transport/stop_signals.hpp.
STOP_SIGNALS = ("SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT", "SIGUSR1", "SIGUSR2", "SIGXCPU")
_SLOW_EXIT_SECONDS = 1.0
_LONGEST_REQUEST = 4096


def answer(text: str) -> None:
    """Sends prl an answer, or does nothing if prl has stopped listening."""
    data = text.replace("\0", " ").encode(errors="backslashreplace") + b"\0"
    with contextlib.suppress(ConnectionError):
        while data:
            data = data[os.write(ANSWERS, data) :]


def _send_warnings() -> None:
    while warn.unsent:
        kind, text = warn.unsent.pop()
        answer(f"W{chr(ord('0') + kind)}{text}")


def _tell_limit(seconds: float) -> None:
    _send_warnings()
    answer(f"X{seconds}")


def _report_slow_exit() -> None:
    ending.warn_of_leftovers()
    _send_warnings()


def await_request(last_answer: bytes) -> bytes:
    """Sends the last answer and returns prl's next request, or b'' once prl has closed the connection."""
    _send_warnings()
    try:
        os.write(ANSWERS, last_answer)
        return os.read(REQUESTS, 1)
    except ConnectionError:
        return b""


def prepare_process() -> None:
    for descriptor in (REQUESTS, ANSWERS, MEMORY, LIFELINE):
        os.set_inheritable(descriptor, False)
    with contextlib.suppress(OSError):  # a prl of an earlier release does not pass it
        os.set_inheritable(MODULE_MEMORY, False)
    # Schedulers signal every process of a job, and prl decides when to stop. Children would inherit SIG_IGN.
    host = os.getpid()

    def pass_over(number: int, _frame: object) -> None:
        if os.getpid() != host:
            os._exit(128 + number)

    for name in STOP_SIGNALS:
        signal.signal(getattr(signal, name), pass_over)
    faulthandler.enable()
    faulthandler.register(signal.SIGRTMAX, chain=True)
    keep_mujoco_log_off_disk()
    # Modules that parse the command line when they are imported must not see the host's.
    del sys.argv[1:]


def make_batch(
    name: str, count: int, arguments: Sequence[str], closing: contextlib.ExitStack
) -> Batch | AtariBatch | VectorBatch:
    batch: Batch | AtariBatch | VectorBatch = _host(name, count, arguments, closing).batch
    return batch


def _host(name: str, count: int, arguments: Sequence[str], closing: contextlib.ExitStack) -> Hosted:
    # NumPy and Gymnasium stay until the exit, and searching their objects for garbage takes a fifth of a short run.
    gc.disable()
    # These modules are imported here, so that a missing package is reported like any other error.
    from prl.env_host.atari import AtariBatch
    from prl.env_host.batch import Batch
    from prl.env_host.constructor_seeds import ConstructorSeeds
    from prl.env_host.instance_check import instance_warnings
    from prl.env_host.loading import Factory, is_vector, keywords_of
    from prl.env_host.numbering import advice_if_failing, base_warnings, may_count_from_zero
    from prl.env_host.replay import Hosted
    from prl.env_host.unseeded_generators import start_noting, start_noting_spaces, watch_global_seeds
    from prl.env_host.vector_batch import VectorBatch

    gc.freeze()
    gc.enable()
    answer("P")
    setting, arguments = split_words(arguments)
    first = setting.first_index
    if name.startswith("ALE/"):
        if setting.info_keys or setting.ignored or setting.images == "none":
            raise ContractError("--log-info, --ignore-keys and --images none are for gym: and py: environments")
        return Hosted(AtariBatch(name, count, keywords_of(arguments), setting.rescale))
    start_noting()
    start_noting_spaces()
    watch_global_seeds()
    seeding = ConstructorSeeds(setting.seed)
    with seeding.importing():
        factory = Factory(name, arguments, setting.rescale, setting.order)
    render_mode = keywords_of(arguments).get("render_mode")

    def make_another(offset: int) -> Batch | VectorBatch:
        with seeding.constructing(first + offset):
            made = factory.first(first + offset, 1)
        closing.callback(ending.close_within, made, setting.close_seconds, _tell_limit)
        return VectorBatch(made, setting, None) if is_vector(made) else Batch([made], setting)

    environments: list[Any] = []
    closing.callback(_tell_limit, setting.close_seconds)  # for the interpreter's exit, which comes last
    constructing = "Z" if may_count_from_zero(factory, setting) else "P"
    for index in range(first, first + count):
        answer(constructing + advice_if_failing(factory, setting, index))
        try:
            with seeding.constructing(index):
                made = factory.single(factory.call(index)) if environments else factory.first(index, count)
        except LookupError:
            answer(constructing + advice_if_failing(factory, setting, index, may_be_scarce=False))
            raise
        answer("P")
        if is_vector(made):
            remake = (lambda seeds: factory.call(first, num_envs=count, seed=seeds)) if factory.takes("seed") else None
            vector = VectorBatch(made, setting, remake)
            closing.callback(ending.close_within, vector, count * setting.close_seconds, _tell_limit)
            warnings = vector.description.warnings + base_warnings(factory, setting)
            vector.description = dataclasses.replace(vector.description, warnings=warnings)
            return Hosted(vector, made, make_another, factory.takes_index(), render_mode)
        environments.append(made)
        closing.callback(ending.close_within, made, setting.close_seconds, _tell_limit)
    if setting.autoreset != "auto":
        raise ContractError("--autoreset is for a vector environment, and prl resets this one itself: omit it")
    batch = Batch(environments, setting)
    batch.warnings = instance_warnings(environments[0], factory, seeding, setting, lambda: answer("P"))
    batch.warnings += base_warnings(factory, setting)
    return Hosted(batch, environments[0], make_another, factory.takes_index(), render_mode)


def _load_module(alone: bool) -> dict[bytes, Callable[[], Any]]:
    """Returns what serves each of the module's requests. Such a function returns its answer, or None for 'done'."""
    gc.disable()  # as in _host()
    from prl.env_host.network.hosting import load

    gc.freeze()
    gc.enable()
    answer("P")
    passes, description = load(MODULE_MEMORY, lambda: answer("P"), may_fork=alone)
    answer(f"D{description}")
    return {**passes.by_request, b"c": lambda: f"D{passes.compare()}\0".encode()}


def _load_module_beside_environments(first_path: Sequence[str]) -> dict[bytes, Callable[[], Any]]:
    from prl.env_host.own_imports import OwnImports
    from prl.env_host.unseeded_generators import not_noting

    imports = OwnImports(first_path)
    with imports, not_noting():
        return {request: imports(function) for request, function in _load_module(alone=False).items()}


def _serve_module_alone() -> None:
    if not await_request(b""):
        return
    by_request = _load_module(alone=True)
    last_answer = b""
    while request := await_request(last_answer):
        last_answer = by_request[request]() or b"\0"


def _serve_examination(request: bytes, hosted: Hosted, shared: Any, time_limit: int, began: float) -> None:
    """Serves the requests to the interpreter that has described the spaces."""
    from prl.env_host.replay import ReplayCheck
    from prl.env_host.step_timing import time_steps

    while request:
        if request == b"t":
            answer("D" + time_steps(hosted.batch, shared, time_limit, lambda: answer("P")))
        else:
            check = ReplayCheck(hosted, shared, time_limit, began)
            check.serve(os.read(REQUESTS, _LONGEST_REQUEST), lambda findings: answer("D" + findings))
        request = await_request(b"")


def serve(name: str, count: int, arguments: Sequence[str], closing: contextlib.ExitStack) -> None:
    first_path = list(sys.path)
    began = time.monotonic()
    hosted = _host(name, count, arguments, closing)
    batch = hosted.batch
    stop_mujoco_timers()
    description = batch.description
    answer(f"D{dataclasses.replace(description, warnings=description.warnings + caller.warnings(name))}")
    first_request = await_request(b"")
    if not first_request:
        return
    shared = batch.map(MEMORY)
    if first_request in (b"t", b"v"):
        _serve_examination(first_request, hosted, shared, split_words(arguments)[0].time_limit, began)
        return
    if hasattr(batch, "use_native_steps") and open_steps(MEMORY, shared):
        batch.use_native_steps(load_step_all())
    run = batch.run
    advance, last_answer = None, b"\0"
    of_module: dict[bytes, Callable[[], Any]] = {}
    run(shared)
    while request := await_request(last_answer):
        last_answer = b"\0"
        if request == b"l":
            advance = load_policy(MEMORY, (MODULE_MEMORY, of_module[b"i"]) if of_module else None)
            last_answer = b"\0" if advance else b"N\0"
        elif request == b"a" and advance:
            advance()
            run(shared, advance)
        elif request == b"m":
            of_module = _load_module_beside_environments(first_path)
            last_answer = b""
        elif request in of_module:
            last_answer = of_module[request]() or b"\0"
        else:
            run(shared)


def main(words: Sequence[str]) -> None:
    name, count, *arguments = words
    prepare_process()
    prefer_users_modules()
    script_names.take_over_main()
    with contextlib.ExitStack() as closing:
        try:
            with ending.interruptible():
                if int(count) == 0:
                    _serve_module_alone()
                else:
                    serve(name, int(count), arguments, closing)
        except BaseException as error:  # an environment may also call sys.exit()
            answer("E" + explain(error))
    _send_warnings()
    # The timer fires only if something keeps the interpreter from exiting.
    timer = threading.Timer(_SLOW_EXIT_SECONDS, _report_slow_exit)
    timer.daemon = True
    timer.start()
