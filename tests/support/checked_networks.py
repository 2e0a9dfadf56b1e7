"""Right and wrong modules for the checks of --network, for four real-valued observations."""

import numpy as np
import torch
from gymnasium.wrappers.utils import RunningMeanStd
from torch import nn
from user_networks import Applying, Heads, Tokens


class Centring(nn.Module):
    """From its `start`-th pass on, it moves a running mean, which is a buffer or a plain attribute."""

    def __init__(self, registered, start=0):
        super().__init__()
        self.waiting = start
        (self.register_buffer if registered else self.__setattr__)("level", torch.zeros(8))

    def forward(self, features):
        self.waiting -= 1
        if self.waiting < 0:
            self.level = 0.999 * self.level + 0.001 * features.detach().mean(0)
        return features - self.level


class Reader(nn.Module):
    def __init__(self, kind, remembers=False, batch_first=True):
        super().__init__()
        self.core = kind(2, 8, batch_first=batch_first)
        self.remembers = remembers
        self.memory = None

    def forward(self, features):
        outputs, memory = self.core(features.reshape(-1, 4, 2), self.memory)
        if self.remembers:
            self.memory = memory.detach()
        return outputs[:, -1]


class Shift(nn.Module):
    def __init__(self, name, values):
        super().__init__()
        self.register_buffer(name, values)

    def forward(self, features):
        return features + next(self.buffers())


class TrackedShift(Shift):
    def observe(self, features):
        self.level[:] = features.mean(0)


class Jitter(Shift):
    def resample(self):
        self.level.data.normal_()

    def forward(self, features):
        return super().forward(features) if self.training else features


class FirstBatch(nn.Module):
    """It centres by the mean of its first batch, which it keeps as a parameter or as a plain attribute."""

    def __init__(self, trainable):
        super().__init__()
        self.is_set = False
        self.level = nn.Parameter(torch.zeros(8)) if trainable else torch.zeros(8)

    def forward(self, features):
        if not self.is_set:
            self.is_set = True
            self.level.data.copy_(features.mean(0))
        return features - self.level


class Caching(nn.Module):
    def __init__(self):
        super().__init__()
        self.register_buffer("table", torch.zeros(8), persistent=False)

    def forward(self, features):
        if not self.table.any():
            self.table.copy_(torch.arange(8))
        return features + self.table


class Standardising(nn.Module):
    def __init__(self, samples=None):
        super().__init__()
        self.moments = RunningMeanStd(shape=(8,))
        if samples is not None:
            self.moments.update(samples)

    def forward(self, features):
        return features - torch.tensor(self.moments.mean).float()


class StandardisingEntry(nn.Module):
    def __init__(self, moments, key):
        super().__init__()
        self.moments = moments
        self.key = key

    def forward(self, features):
        return features - torch.tensor(self.moments[self.key].mean).float()


class InBfloat16(nn.Linear):
    def __init__(self, fused):
        super().__init__(8, 8)
        self.fused = fused

    def forward(self, features):
        features, weight, bias = features.bfloat16(), self.weight.bfloat16(), self.bias.bfloat16()
        return nn.functional.linear(features, weight, bias) if self.fused else features @ weight.T + bias


class UnitNorm(nn.Linear):
    def forward(self, features):
        return features @ (self.weight / torch.linalg.matrix_norm(self.weight, 2)).T + self.bias


def only_small(features):
    assert features.abs().max() < 4
    return features


# Each interpreter draws other numbers.
UNSEEDED = torch.tensor(np.random.default_rng().normal(size=8), dtype=torch.float32)

LAYERS = {
    "tanh": nn.Tanh,
    "relu": nn.ReLU,
    "relu6": nn.ReLU6,
    "leaky": nn.LeakyReLU,
    "scaled": lambda: Applying(lambda features: (1.01 * features).tanh()),
    "rewritten": lambda: Applying(lambda features: 2 * (2 * features).sigmoid() - 1),
    "waves": lambda: Applying(lambda features: (1000 * features).sin()),
    "exact-waves": lambda: Applying(lambda features: (1000 * features.double()).sin().float()),
    "bfloat16": lambda: nn.Sequential(InBfloat16(True), Applying(torch.Tensor.float)),
    "unfused": lambda: nn.Sequential(InBfloat16(False), Applying(torch.Tensor.float)),
    "picky": lambda: Applying(only_small),
    "attention": lambda: Tokens(8, 8),
    "mixing": lambda: Tokens(8, 8, batch_first=False),
    "gru": lambda: Reader(nn.GRU),
    "lstm": lambda: Reader(nn.LSTM),
    "remembering": lambda: Reader(nn.GRU, remembers=True),
    "across-rows": lambda: Reader(nn.GRU, batch_first=False),
    "new-buffer": lambda: Centring(True),
    "attribute": lambda: Centring(False),
    "late": lambda: Centring(True, start=200),
    "numpy-noise": lambda: Applying(lambda features: features + np.random.normal()),
    "unseeded": lambda: Applying(lambda features: features + UNSEEDED),
    "kept": lambda: Shift("level", UNSEEDED),
    "action-bias": lambda: Shift("action_bias", torch.zeros(8)),
    "pretrained": lambda: TrackedShift("level", torch.rand(8)),
    "tracked": lambda: TrackedShift("level", torch.zeros(8)),
    "numpy-statistics": Standardising,
    "statistics-by-key": lambda: StandardisingEntry({"position": RunningMeanStd(shape=(8,))}, "position"),
    "statistics-in-list": lambda: StandardisingEntry([RunningMeanStd(shape=(8,))], 0),
    "numpy-pretrained": lambda: Standardising(np.random.rand(5, 8)),
    "first-batch-parameter": lambda: FirstBatch(True),
    "first-batch-attribute": lambda: FirstBatch(False),
    "cache": Caching,
    "jitter": lambda: Jitter("level", torch.rand(8)),
    "batch-norm": lambda: nn.BatchNorm1d(8).eval(),
    "spectral-hook": lambda: nn.utils.spectral_norm(nn.Linear(8, 8)).eval(),
    "spectral": lambda: nn.utils.parametrizations.spectral_norm(nn.Linear(8, 8)).eval(),
    "unit-norm": lambda: UnitNorm(8, 8),
}


def make(observation_space, action_space, layer="tanh", fill=None, frozen=None):
    """With a `fill`, most logits are masked."""
    body = nn.Sequential(nn.Linear(len(observation_space.sample()), 8), LAYERS[layer]())
    module = Heads(body, 8, action_space)
    if frozen:
        module.get_submodule(frozen).requires_grad_(False)
    if fill is not None:

        def mask(_module, inputs, outputs):
            return outputs[0].masked_fill(inputs[0][:, :2] < 0.3, fill), 0 * outputs[1]

        module.register_forward_hook(mask)
    return module
