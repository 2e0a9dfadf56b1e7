"""Loads a module as prl's request says; envs/external/module_interpreter.hpp has the protocol."""

from __future__ import annotations

import json
import os
import platform
from collections.abc import Callable
from typing import Any

import torch

from prl.env_host.errors import ContractError
from prl.env_host.network.building import make_module, seeded
from prl.env_host.network.gpu import prepare_gpu
from prl.env_host.network.gradient_flow import unreached_parameters, warnings_of_unreached
from prl.env_host.network.inputs import Inputs
from prl.env_host.network.passes import Passes
from prl.env_host.network.state import State
from prl.env_host.network.trials import Trials

_LARGEST_EVALUATION_BLOCK = 16
_TRIAL_NOISE = 0.02


def _prepare_torch(threads: int) -> None:
    torch.set_num_threads(threads)
    # Without gradients, attention layers in evaluation mode would take other kernels than in learning.
    attention = getattr(torch.backends, "mha", None)
    if attention is not None:
        attention.set_fastpath_enabled(False)


def _describe(request: dict[str, Any], trials: Trials, state: State, passes: Passes, unreached: list[str]) -> str:
    """Checks the module, and returns the lines that parse_module() in module_interpreter.cpp reads."""
    initial = passes.parameters.clone()
    # A last layer that starts at zero would hide all that the trials look for.
    passes.parameters.add_(torch.randn_like(initial), alpha=_TRIAL_NOISE)
    trials.check(state)
    warnings = trials.warnings_of_probabilities() + warnings_of_unreached(unreached)
    balanced = trials.balanced_block(state)
    acting_block = trials.exact_block(balanced, request["environments"]) if request["exact"] else 0
    passes.parameters.copy_(initial)
    sizes = [state.parameter_count, state.constant_bytes, acting_block, min(balanced, _LARGEST_EVALUATION_BLOCK)]
    for matrix in state.matrices():
        sizes.extend(matrix)
    software = f"Python {platform.python_version()}, PyTorch {torch.__version__}"
    return "\n".join([" ".join(map(str, sizes)), software, json.dumps(state.entries), *warnings])


def load(descriptor: int, report_progress: Callable[[], None]) -> tuple[Passes, str]:
    """The module's passes, and its description if prl has asked for one."""
    with open(os.dup(descriptor), "rb") as file:
        file.seek(0)
        request = json.loads(file.readline())
        known_entries = file.readline().strip()
        constants = file.read()
    _prepare_torch(request["threads"])
    device = torch.device(request["device"])
    inputs = Inputs(request, device)
    with seeded(request["seed"]):
        module = make_module(request["callable"], request["arguments"], request)
        torch.set_num_threads(request["threads"])  # the user's file may have set another number
        if device.type == "cuda":
            prepare_gpu()
        module.to(device)
        report_progress()
        trials = Trials(module, request, inputs)
        trials.warm_up()
        unreached = unreached_parameters(module)
        state = State(module)
        passes = Passes(module, state, request, inputs, descriptor)
        if known_entries:
            if json.loads(known_entries) != state.entries:
                raise ContractError("its tensors differ from one instance to the next")
            if constants:
                state.load_constants(constants)
            return passes, ""
        report_progress()
        description = _describe(request, trials, state, passes, unreached)
    with open(os.dup(descriptor), "r+b") as file:
        file.seek(passes.rows_offset)
        file.writelines(state.constants().values())
    return passes, description
