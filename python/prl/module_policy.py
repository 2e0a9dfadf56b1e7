"""The PyTorch side of a policy whose network is the user's module. Only the factory that the caller gives is run."""

from __future__ import annotations

import contextlib
import itertools
import json
import sys
import warnings
from collections.abc import Mapping, Sequence
from typing import Any

import torch

from prl.env_host.errors import ContractError
from prl.env_host.loading import keywords_of
from prl.env_host.network.building import seeded
from prl.env_host.network.inputs import Inputs
from prl.env_host.network.probe import Probe
from prl.env_host.network.spaces import action_space_of, in_order_of_space, nested, observation_space_of, parts_of
from prl.env_host.network.state import State
from prl.env_host.network.trials import Trials
from prl.env_host.own_imports import OwnImports
from prl.errors import Error
from prl.keyword_arguments import spelled
from prl.network import Network
from prl.network_factory import Factory
from prl.policy_file import Floats, PolicyFile, images_of, vector_size
from prl.torch_policy import TorchPolicy


def _require_same_tensors(stored: Sequence[Any], built: Sequence[Any]) -> None:
    def in_words(entry: Mapping[str, Any] | None) -> str:
        if entry is None:
            return "no further tensor"
        return json.dumps({key: value for key, value in entry.items() if key != "offset"}, sort_keys=True)

    for of_file, of_module in itertools.zip_longest(stored, built):
        if of_file != of_module:
            raise Error(
                f"the policy has {in_words(of_file)}, where the network has {in_words(of_module)}: "
                "give the network and network_args that it was trained with"
            )


def _load_tensors(file: PolicyFile, module: torch.nn.Module) -> None:
    state = State(module)
    _require_same_tensors(file.header["network"]["state"], state.entries)
    state.load_constants(file.constants)
    begin = 0
    for parameter in state.trainable:
        end = begin + parameter.numel()
        parameter.data = torch.tensor(file.parameters[begin:end]).reshape(parameter.shape)
        parameter.grad = None
        begin = end


def _has_text(value: Any) -> bool:
    if isinstance(value, list | tuple):
        return any(map(_has_text, value))
    return not (value is None or isinstance(value, int | float))


def _with_saved_keywords(arguments: Sequence[str], given: Mapping[str, Any]) -> dict[str, Any]:
    """A file supplies numbers and booleans, as in prl evaluate. Text could name a file to overwrite."""
    saved = keywords_of(arguments)
    missing = {key: value for key, value in saved.items() if key not in given and _has_text(value)}
    if missing:
        raise Error(
            f"a saved file supplies only numbers and booleans, so check and give again: network_args={missing!r}"
        )
    return {**saved, **given}


def load_module(file: PolicyFile, network: Any, network_args: Any) -> torch.nn.Module:
    """Makes the module as the workers did, under the same seed, and gives it the file's tensors. Raises Error."""
    header = file.header
    stored = header["network"]
    texts, objects = spelled("network_args", network_args)
    factory = Factory(network, objects)
    keywords = keywords_of(texts)
    if factory.name_for_workers().rpartition(":")[2] == stored["callable"].rpartition(":")[2]:
        keywords = _with_saved_keywords(stored["arguments"], keywords)
    inputs = Inputs(header, torch.device("cpu"))
    imports = OwnImports(sys.path) if isinstance(network, str) else None
    try:
        with imports or contextlib.nullcontext():
            with seeded(stored["seed"]):
                factory.import_source()
            with seeded(stored["seed"]):
                module = factory(observation_space_of(header), action_space_of(header), **keywords)
                if not isinstance(module, torch.nn.Module):
                    raise Error(f"network returned a {type(module).__name__}: return a torch.nn.Module")
                # Lazy layers get their parameters in the first pass.
                Trials(module.cpu(), header, inputs).warm_up()
                _load_tensors(file, module)
                differs = Probe(module, header, inputs).differs_from(stored.get("probe"))
    except ContractError as error:
        raise Error(f"network: {error}") from None
    if differs:
        warnings.warn(
            "the network computes something else than it did when the policy was saved: check whether its code, its "
            "arguments or what it imports have changed",
            stacklevel=4,
        )
    if imports and imports.clashing and not isinstance(module, torch.jit.ScriptModule):
        # forward() may have import statements too.
        module.register_forward_pre_hook(lambda *_: imports.__enter__())
        module.register_forward_hook(lambda *_: imports.__exit__(), always_call=True)
    return module


def _part_from_columns(part: Mapping[str, Any], columns: torch.Tensor) -> torch.Tensor:
    """One entry of the observations as the module gets it, from its columns of the flattened vectors."""
    if part["kind"] == "other":
        return columns
    if part["kind"] == "one_hot":
        indices = [group.argmax(1) for group in torch.split(columns, part["counts"], 1)]
        columns = torch.stack(indices, 1) + torch.tensor(part["start"], device=columns.device)
    return columns.reshape(len(columns), *part["shape"])


class TorchModulePolicy(TorchPolicy):
    """The user's `module` with what prl does around it: normalisation, masks, and the choice of an action."""

    def __init__(self, policy: Network, module: torch.nn.Module) -> None:
        super().__init__(policy)
        self.module = module
        self._first_trainable = next(name for name, weight in module.named_parameters() if weight.requires_grad)

    def _add_layers(self, policy: Network) -> None:
        """The user's module replaces prl's layers."""

    def _weight(self) -> torch.Tensor:
        return self.module.get_parameter(self._first_trainable)

    def _batch_shape(self, inputs: Sequence[torch.Tensor]) -> tuple[int, ...]:
        shapes = [tuple(image["image_shape"]) for image in images_of(self.header)]
        if size := vector_size(self.header):
            shapes.append((size,))
        found = [tuple(x.shape) for x in inputs]
        batch = found[0][: -len(shapes[0])]
        if found != [batch + shape for shape in shapes]:
            raise Error(f"the observation has the shapes {found}, and the policy takes {shapes}: see load_policy's env")
        return batch

    def outputs(self, observations: Any, state: Any = None) -> Any:
        inputs = [x.to(self._weight().device) for x in self._inputs(observations)]
        batch = self._batch_shape(inputs)
        parts = parts_of(self.header)
        images = len(images_of(self.header))
        values = [x.reshape(-1, *part["shape"]).clone() for part, x in zip(parts[:images], inputs, strict=False)]
        if size := vector_size(self.header):
            rows = self._vector(inputs[-1]).reshape(-1, size)
            columns = torch.split(rows, [part["size"] for part in parts[images:]], 1)
            for part, of_part in zip(parts[images:], columns, strict=True):
                # A module may change its inputs, which must not be the caller's.
                values.append(_part_from_columns(part, of_part.clone(memory_format=torch.contiguous_format)))
        result = self.module(nested(in_order_of_space(parts, values), dict, tuple))
        heads = result if self.header["action_values"] else result[0]
        return heads.reshape(*batch, self.header["head_size"])

    def outputs_in_numpy(self, inputs: Sequence[Floats]) -> Floats:
        """The outputs for what Policy.inputs() gives."""
        with torch.no_grad():
            heads: Floats = self.outputs([torch.tensor(x) for x in inputs]).float().cpu().numpy()
        return heads
