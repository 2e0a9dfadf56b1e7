"""Prepares an interpreter whose module computes on the GPU. prl has hidden all GPUs but the one to use."""

from __future__ import annotations

import torch

from prl.env_host.errors import ContractError


def allow_recurrent_gradients(module: torch.nn.Module) -> None:
    """cuDNN's recurrent layers have no gradient in evaluation mode. Training mode without dropout computes the same."""
    for layer in module.modules():
        if isinstance(layer, torch.nn.RNNBase) and not layer.training:
            layer.dropout = 0.0
            layer.training = True  # train() would also reach the layers that a subclass holds


def prepare_gpu() -> None:
    """Raises ContractError without a GPU. It sets the arithmetic that the run's record states."""
    if not torch.cuda.is_available():
        built_for = f"CUDA {torch.version.cuda}" if torch.version.cuda else "CPUs only"
        raise ContractError(
            f"--device cuda: its PyTorch {torch.__version__} is built for {built_for} and finds no GPU: "
            "install one that fits the driver (docs/setting-up.md), or omit --device"
        )
    torch.backends.cuda.matmul.allow_tf32 = False
    torch.backends.cudnn.allow_tf32 = False
    torch.backends.cudnn.benchmark = False
    torch.backends.cudnn.deterministic = True
    # For cuDNN, this method would move a recurrent layer's weights out of prl's flat buffer.
    torch.nn.RNNBase.flatten_parameters = lambda self: None  # type: ignore[method-assign]
