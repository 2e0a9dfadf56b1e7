"""Carries the weights and modes of a PyTorch network from the program that called prl.train to a worker.

The worker's network is changed in place, because optimisers and other variables refer to it.
"""

from __future__ import annotations

import hashlib
import io
import sys
from typing import Any, NamedTuple

MOST_BYTES = 64 << 20  # of one network; a larger one is only compared


class NetworkState(NamedTuple):
    weights: bytes  # or their digest, if there are too many
    is_digest: bool
    training: dict[str, bool]
    learned: dict[str, bool]


def as_network(value: Any) -> Any:
    """A network that shares the memory of a tensor that is being learned, or None for any other value."""
    torch = sys.modules.get("torch")
    if torch is None or not issubclass(type(value), torch.Tensor) or not (value.requires_grad and value.is_leaf):
        return None
    return torch.nn.ParameterList([value])


def hooks_of(network: Any) -> int:
    """The number of hooks that can change the network's outputs. A lazy layer drops its own at the first call."""
    return sum(
        len(layer._forward_hooks) + len(layer._forward_pre_hooks) - hasattr(layer, "_initialize_hook")
        for layer in network.modules()
    )


def is_network(value: Any) -> bool:
    module_class = getattr(sys.modules.get("torch.nn"), "Module", None)
    return module_class is not None and issubclass(type(value), module_class)


def settings_of(network: Any) -> dict[str, Any]:
    """The network's fields that are not PyTorch's own."""
    fields = vars(network)
    return {name: fields[name] for name in sorted(fields) if not name.startswith("_") and name != "training"}


def _tensors(network: Any) -> list[Any]:
    return [*network.parameters(), *network.buffers()]


def _digest(network: Any) -> bytes:
    digest = hashlib.sha256()
    for tensor in _tensors(network):
        values = tensor.detach().cpu().to_dense().contiguous().flatten()
        digest.update(values.view(sys.modules["torch"].uint8).numpy())
    return digest.digest()


def state_of(network: Any) -> NetworkState:
    training = {name: layer.training for name, layer in network.named_modules()}
    learned = {name: parameter.requires_grad for name, parameter in network.named_parameters()}
    if sum(tensor.numel() * tensor.element_size() for tensor in _tensors(network)) > MOST_BYTES:
        return NetworkState(_digest(network), True, training, learned)
    file = io.BytesIO()
    sys.modules["torch"].save(network.state_dict(), file)
    return NetworkState(file.getvalue(), False, training, learned)


def restore(network: Any, state: NetworkState) -> None:
    """Raises RuntimeError if the network cannot get that state."""
    if not state.is_digest:
        weights = sys.modules["torch"].load(io.BytesIO(state.weights), map_location="cpu", weights_only=False)
        network.load_state_dict(weights)
    elif _digest(network) != state.weights:
        raise RuntimeError(f"its weights take over {MOST_BYTES >> 20} MiB")
    for name, layer in network.named_modules():
        layer.training = state.training.get(name, layer.training)
    for name, parameter in network.named_parameters():
        parameter.requires_grad_(state.learned.get(name, parameter.requires_grad))
