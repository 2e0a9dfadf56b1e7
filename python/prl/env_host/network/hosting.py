"""Loads a module as prl's request says; envs/external/module_interpreter.hpp has the protocol."""

from __future__ import annotations

import contextlib
import functools
import json
import os
import platform
from collections.abc import Callable
from typing import Any, NamedTuple

import torch

from prl.env_host.errors import ContractError
from prl.env_host.network.building import make_module, seeded
from prl.env_host.network.gpu import allow_recurrent_gradients, prepare_gpu
from prl.env_host.network.gradient_flow import listed, unreached_parameters, warnings_of_unreached
from prl.env_host.network.idle_state import warnings_of_idle_state
from prl.env_host.network.inputs import Inputs
from prl.env_host.network.passes import Passes
from prl.env_host.network.probe import Probe
from prl.env_host.network.state import State, checksums
from prl.env_host.network.trials import Trials
from prl.env_host.network.twin import twin_for
from prl.env_host.own_imports import users_modules
from prl.errors import MEASURE_OWN_TRAINER

_LARGEST_EVALUATION_BLOCK = 16
_TRIAL_NOISE = 0.02


def _prepare_torch(threads: int) -> None:
    torch.set_num_threads(threads)
    # Without gradients, attention layers in evaluation mode would take other kernels than in learning.
    attention = getattr(torch.backends, "mha", None)
    if attention is not None:
        attention.set_fastpath_enabled(False)


class _Known(NamedTuple):
    """What the first instance of a module hands to the others."""

    entries: list[dict[str, Any]]
    probe: dict[str, Any] | None
    constants: bytes


class _Instance:
    """A module that has made its first pass."""

    def __init__(self, request: dict[str, Any], report_progress: Callable[[], None], seed_of_rows: int = 0) -> None:
        _prepare_torch(request["threads"])
        device = torch.device(request["device"])
        self.inputs = Inputs(request, device)
        self.module = make_module(request["callable"], request["arguments"], request)
        torch.set_num_threads(request["threads"])  # the user's file may have set another number
        if device.type == "cuda":
            prepare_gpu()
            allow_recurrent_gradients(self.module)
        self.module.to(device)
        report_progress()
        self.trials = Trials(self.module, request, self.inputs, seed_of_rows)
        before = checksums(self.module)
        self.trials.warm_up()
        after = checksums(self.module)
        self.set_by_first_pass = [name for name in before if before[name] != after.get(name)]
        self.unreached = unreached_parameters(self.module)
        self.state = State(self.module)
        self.probe = Probe(self.module, request, self.inputs)
        report_progress()


def _build_again(
    request: dict[str, Any], report_progress: Callable[[], None], known: _Known, seed_of_rows: int = 0
) -> _Instance:
    """Raises ContractError unless the new instance computes what the first one does."""
    shared_files = list(users_modules().values())
    instance = _Instance(request, report_progress, seed_of_rows)
    causes = (
        "keep random tensors with register_buffer() or draw them from PyTorch's global generator, which prl seeds; "
        "keep no statistics of the first batch"
    )
    if shared_files:
        causes += f", and check whether it depends on what the environment has imported: {listed(shared_files)}"
    if known.entries != instance.state.entries:
        raise ContractError(f"its tensors differ from one instance to the next: {causes}")
    if known.constants:
        instance.state.load_constants(known.constants)
    if instance.probe.differs_from(known.probe):
        raise ContractError(f"two instances of it give different outputs with the same tensors: {causes}")
    return instance


def _describe(
    request: dict[str, Any], instance: _Instance, passes: Passes, twin: Callable[[_Known], str] | None
) -> str:
    """Checks the module, and returns the lines that parse_module() in module_interpreter.cpp reads."""
    trials = instance.trials
    state = instance.state
    warnings = list(warnings_of_idle_state(instance.module))
    if instance.set_by_first_pass:
        warnings.append(
            f"its first pass sets {listed(instance.set_by_first_pass)}, and prl makes that pass with random "
            "observations: replace statistics of the first batch by --normalise-observations true or LayerNorm"
        )
    initial = passes.parameters.clone()
    # A last layer that starts at zero would hide all that the trials look for.
    passes.parameters.add_(torch.randn_like(initial), alpha=_TRIAL_NOISE)
    try:
        trials.check(state)
        known = _Known(state.entries, instance.probe.take(), b"".join(state.constants().values()))
        if twin and (fault := twin(known)):
            raise ContractError(fault)
    except ContractError as error:
        cause, newline, traceback = str(error).partition("\n")
        if not request.get("lenient"):
            raise ContractError(f"{cause}; to keep it as it is, {MEASURE_OWN_TRAINER}{newline}{traceback}") from None
        warnings = [cause]
    warnings += trials.warnings_of_probabilities() + warnings_of_unreached(instance.unreached)
    balanced = trials.balanced_block(state)
    acting_block = trials.exact_block(balanced, request["environments"]) if request["exact"] else 0
    passes.parameters.copy_(initial)
    sizes = [state.parameter_count, state.constant_bytes, acting_block, min(balanced, _LARGEST_EVALUATION_BLOCK)]
    for matrix in state.matrices():
        sizes.extend(matrix)
    software = f"Python {platform.python_version()}, PyTorch {torch.__version__}"
    return "\n".join([" ".join(map(str, sizes)), software, json.dumps(state.entries), *warnings])


def load(descriptor: int, report_progress: Callable[[], None], may_fork: bool = False) -> tuple[Passes, str]:
    """The module's passes, and its description if prl has asked for one.

    `may_fork` says that this interpreter has run none of the user's code, so that a copy of it is like a new one.
    """
    with open(os.dup(descriptor), "rb") as file:
        file.seek(0)
        request = json.loads(file.readline())
        entries = json.loads(file.readline().strip() or "null")
        probe = json.loads(file.readline().strip() or "null")
        constants = file.read()
    build_again = functools.partial(_build_again, request, report_progress)
    with seeded(request["seed"]):
        if entries:
            instance = build_again(_Known(entries, probe, constants))
            return Passes(instance.module, instance.state, request, instance.inputs, descriptor), ""
        # The twin's first pass has other observations, which shows whether the module keeps something of them.
        build_twin = functools.partial(build_again, seed_of_rows=1)
        with twin_for(build_twin) if may_fork else contextlib.nullcontext() as twin:
            instance = _Instance(request, report_progress)
            passes = Passes(instance.module, instance.state, request, instance.inputs, descriptor)
            description = _describe(request, instance, passes, twin)
    with open(os.dup(descriptor), "r+b") as file:
        file.seek(passes.rows_offset)
        file.writelines(instance.state.constants().values())
    return passes, description
