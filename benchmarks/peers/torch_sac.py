"""PyTorch: SAC's learning on a GPU, with each update replayed as one CUDA graph (command_line.py has the usage).

A round does what prl's learner does in one: it takes new transitions from the host, makes an update for each, and
copies the policy back for the actors. The algorithm is that of Haarnoja et al., arXiv 1812.05905.
"""

from __future__ import annotations

import argparse
import copy
import math
import time
from collections.abc import Callable
from itertools import pairwise

import torch
from torch import Tensor, nn

from benchmarks.peers.command_line import Work, run_peer
from benchmarks.peers.gpu_work import SAC_BATCH, SAC_HIDDEN, SAC_ROUNDS, SAC_STEPS_PER_ROUND
from experiments.subjects.launch import Document

OBSERVATION = 3  # Pendulum-v1's
ACTION = 1
# A transition has the observation, the action, the reward, the discount and the next observation.
FIELDS = [OBSERVATION, ACTION, 1, 1, OBSERVATION]
LEARNING_RATE = 1e-3
TAU = 0.005
WARM_UP_ROUNDS = 2


class TwinCritics(nn.Module):
    """Both critics' layers are stacked, so that one launch computes a layer of both."""

    def __init__(self) -> None:
        super().__init__()
        shapes = list(pairwise((OBSERVATION + ACTION, SAC_HIDDEN, SAC_HIDDEN, 1)))
        self.weights = nn.ParameterList(torch.randn(2, *shape) / math.sqrt(3 * shape[0]) for shape in shapes)
        self.biases = nn.ParameterList(torch.zeros(2, 1, outputs) for _, outputs in shapes)

    def forward(self, observations: Tensor, actions: Tensor) -> Tensor:
        values = torch.cat((observations, actions), dim=1).expand(2, -1, -1)
        for layer, (weight, bias) in enumerate(zip(self.weights, self.biases, strict=True)):
            values = torch.baddbmm(bias, values.relu() if layer else values, weight)
        return values


class Sac:
    """All state lies on the device, and `update` never reads it on the host."""

    def __init__(self, device: torch.device, capacity: int) -> None:
        with device:
            hidden = nn.Linear(OBSERVATION, SAC_HIDDEN), nn.ReLU(), nn.Linear(SAC_HIDDEN, SAC_HIDDEN), nn.ReLU()
            self.policy = nn.Sequential(*hidden, nn.Linear(SAC_HIDDEN, 2 * ACTION))
            self.critics = TwinCritics()
            self.log_temperature = nn.Parameter(torch.zeros(()))
            self._replay = torch.zeros(capacity, sum(FIELDS))
            self._stored_on_device = torch.zeros(())
        self._stored = 0
        self._targets = copy.deepcopy(self.critics).requires_grad_(False)
        self._critic_optimiser = self._adam(list(self.critics.parameters()))
        self._policy_optimiser = self._adam([*self.policy.parameters(), self.log_temperature])

    def _adam(self, parameters: list[nn.Parameter]) -> torch.optim.Adam:
        return torch.optim.Adam(parameters, LEARNING_RATE, fused=True, capturable=self._replay.is_cuda)

    def store(self, transitions: Tensor) -> None:
        self._replay[self._stored : self._stored + len(transitions)] = transitions
        self._stored += len(transitions)
        self._stored_on_device.fill_(self._stored)

    def _act(self, observations: Tensor) -> tuple[Tensor, Tensor]:
        """Actions from the squashed Gaussian, and their log-probabilities."""
        means, log_deviations = self.policy(observations).split(ACTION, dim=1)
        log_deviations = log_deviations.clamp(-20, 2)
        noise = torch.randn_like(means)
        actions = torch.addcmul(means, log_deviations.exp(), noise).tanh()
        log_densities = -0.5 * (noise.square() + math.log(2 * math.pi)) - log_deviations
        log_slopes = (1 + 1e-6 - actions.square()).log()
        return actions, (log_densities - log_slopes).sum(dim=1, keepdim=True)

    @staticmethod
    def _step(optimiser: torch.optim.Adam, loss: Tensor) -> None:
        optimiser.zero_grad()
        torch.autograd.backward(loss, inputs=optimiser.param_groups[0]["params"])
        optimiser.step()

    def update(self) -> None:
        rows = (torch.rand(SAC_BATCH, device=self._replay.device) * self._stored_on_device).long()
        observations, actions, rewards, discounts, next_observations = torch.split(self._replay[rows], FIELDS, 1)
        with torch.no_grad():
            temperature = self.log_temperature.exp()
            next_actions, next_log_probs = self._act(next_observations)
            next_values = self._targets(next_observations, next_actions).amin(dim=0) - temperature * next_log_probs
            wanted = torch.addcmul(rewards, discounts, next_values)
        self._step(self._critic_optimiser, (self.critics(observations, actions) - wanted).square().mean())

        new_actions, log_probs = self._act(observations)
        policy_loss = (temperature * log_probs - self.critics(observations, new_actions).amin(dim=0)).mean()
        temperature_loss = self.log_temperature * (ACTION - log_probs.detach().mean())
        self._step(self._policy_optimiser, policy_loss + temperature_loss)
        with torch.no_grad():
            torch._foreach_lerp_(list(self._targets.parameters()), list(self.critics.parameters()), TAU)


def _captured(update: Callable[[], None]) -> Callable[[], None]:
    # The libraries allocate at their first calls, which cannot be captured.
    stream = torch.cuda.Stream()  # type: ignore[no-untyped-call]
    torch.cuda.synchronize()
    with torch.cuda.stream(stream):
        for _ in range(3):
            update()
    graph = torch.cuda.CUDAGraph()
    with torch.cuda.graph(graph, stream=stream):
        update()
    return graph.replay


def _made_up_transitions() -> Tensor:
    transitions = torch.rand(SAC_STEPS_PER_ROUND, sum(FIELDS)) * 2 - 1
    transitions[:, sum(FIELDS[:3])] = 0.99  # the discount
    return transitions


def learn(arguments: argparse.Namespace) -> Document:
    if not torch.cuda.is_available():
        raise SystemExit("PyTorch sees no GPU")
    torch.manual_seed(arguments.seed)
    rounds = WARM_UP_ROUNDS + SAC_ROUNDS
    sac = Sac(torch.device("cuda"), (rounds + 1) * SAC_STEPS_PER_ROUND)
    sac.store(_made_up_transitions())
    update = _captured(sac.update)
    seconds = []
    for _ in range(rounds):
        transitions = _made_up_transitions()
        begin = time.perf_counter()
        sac.store(transitions)
        for _ in range(SAC_STEPS_PER_ROUND):
            update()
        weights = nn.utils.parameters_to_vector(sac.policy.parameters()).detach().cpu()
        seconds.append(time.perf_counter() - begin)
        if not weights.isfinite().all():
            raise SystemExit("the policy's weights are no longer finite")
    return {
        "device": torch.cuda.get_device_name(),
        "precision": "TF32" if torch.backends.cuda.matmul.allow_tf32 else "float32",
        "rate": SAC_ROUNDS * SAC_STEPS_PER_ROUND / sum(seconds[WARM_UP_ROUNDS:]),
    }


if __name__ == "__main__":
    semantics = "the same networks and batch, on made-up transitions; fused Adam, and no torch.compile"
    run_peer("PyTorch with CUDA graphs", ["torch"], {"gpu-sac": Work(learn, semantics)})
