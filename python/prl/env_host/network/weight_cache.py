"""Keeps the latest weights on a device, so that DQN's passes switch between its two networks without an upload."""

from __future__ import annotations

import torch

# Beside the online and the target weights, the previous update's online weights must fit. Otherwise new ones could
# displace the target.
_CAPACITY = 3


class WeightCache:
    """Pairs of equal weights on the host and on the device. New weights replace the least recently used pair."""

    def __init__(self, weights: torch.Tensor, device: torch.device) -> None:
        self._pairs = [(weights.clone(), weights.to(device, copy=True)) for _ in range(_CAPACITY)]

    def on_device(self, weights: torch.Tensor) -> torch.Tensor:
        """The device's copy of these weights, which is valid until the next call."""
        for index, (on_host, on_device) in enumerate(self._pairs):
            if torch.equal(on_host, weights):
                self._pairs.append(self._pairs.pop(index))
                return on_device
        on_host, on_device = self._pairs.pop(0)
        on_host.copy_(weights)
        on_device.copy_(weights)
        self._pairs.append((on_host, on_device))
        return on_device
