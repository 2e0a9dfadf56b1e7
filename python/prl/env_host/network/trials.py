"""Tries a module on random observations before training: is it a function of each row alone, and in which blocks?

PyTorch chooses its kernels by the batch size, so a row's last bits depend on that size. In blocks of one size they
mostly depend on nothing else, and workers then compute the same bits however the environments are divided.
"""

from __future__ import annotations

import contextlib
from typing import Any

import numpy as np
import torch
from numpy.typing import NDArray

from prl.env_host.errors import ContractError, explain
from prl.env_host.network.gradient_flow import require_registered
from prl.env_host.network.idle_state import SPECTRAL_NORM_REMEDY
from prl.env_host.network.inputs import Inputs, Rows
from prl.env_host.network.probe import ROWS, WIDE_REACH, Probe, agree
from prl.env_host.network.spaces import Header
from prl.env_host.network.state import State

_STATE_REMEDY = "read stacked frames within one call, or use prl's own --recurrent lstm"
# The costs of calling a layer and of writing one of its outputs, both in multiply-adds.
_COST_OF_CALL = 2**19
_COST_OF_OUTPUT = 100
_SMALLEST_BLOCK = 4
_LARGEST_BLOCK = 1024
# Blocks of this size fill whole SIMD registers, so no row falls into the scalar end of a loop.
_ALIGNED_BLOCK = 16
_MOST_SHIFTS = 8


def _same_bits(first: NDArray[np.float32], second: NDArray[np.float32]) -> bool:
    return first.tobytes() == second.tobytes()


def _parameter_marks(module: torch.nn.Module) -> dict[str, tuple[int, int, bytes]]:
    """A mark holds the addresses of a trainable parameter and of its gradient, and the parameter's bytes."""
    marks = {}
    for name, parameter in module.named_parameters():
        if parameter.requires_grad:
            gradient_address = 0 if parameter.grad is None else parameter.grad.data_ptr()
            marks[name] = (parameter.data_ptr(), gradient_address, parameter.detach().cpu().numpy().tobytes())
    return marks


class Trials:
    def __init__(self, module: torch.nn.Module, header: Header, inputs: Inputs, seed_of_rows: int = 0) -> None:
        self._module = module
        self._header = header
        self._inputs = inputs
        self._generator = np.random.default_rng(seed_of_rows)
        self._probe = Probe(module, header, inputs)
        self._results = self._probe.results

    def _rows(self, count: int = ROWS) -> Rows:
        return self._inputs.random_rows(count, self._generator)

    def _first_outputs(self) -> list[torch.Tensor]:
        try:
            return [output for output, _ in self._probe.forward(self._rows())]
        except (TypeError, ContractError) as error:
            for path, layer in self._module.named_modules():
                if isinstance(layer, (torch.nn.RNNBase, torch.nn.RNNCellBase)):
                    cause, newline, traceback = explain(error).partition("\n")
                    raise ContractError(
                        f"{cause}; if its layer {path} ({type(layer).__name__}) needs a recurrent state, which prl "
                        f"does not keep for a module, {_STATE_REMEDY}{newline}{traceback}"
                    ) from None
            raise

    def warm_up(self) -> None:
        """Makes one pass forward and back, in which lazy layers get their parameters and PyTorch loads its kernels."""
        with torch.enable_grad():
            sums = [output.sum() for output in self._first_outputs() if output.requires_grad]
        if sums:
            require_registered(self._module, sums)
            torch.autograd.backward(sums)
        elif any(parameter.requires_grad for parameter in self._module.parameters()):
            raise ContractError("its outputs have no gradient: compute them from its parameters, outside no_grad()")

    def check(self, state: State) -> None:
        """Raises ContractError unless a row's outputs depend on nothing but that row and the parameters."""
        rows = self._rows()
        constants = state.constants()
        marks = _parameter_marks(self._module)
        generator_state = torch.get_rng_state()
        acting = self._results(rows)
        learning = self._results(rows, learning=True)
        same_rows = [learning, self._results(rows)]
        changed = [name for name, mark in _parameter_marks(self._module).items() if mark != marks.get(name)]
        tolerance = self._probe.measure(rows)[1]
        mixes_rows = self._mixes_rows(rows, self._rows(ROWS - 2))
        wide = self._inputs.fixed_rows(2 * ROWS, WIDE_REACH)
        with contextlib.suppress(Exception):  # a module need not take all that its space allows
            mixes_rows = self._mixes_rows(wide[:ROWS], wide[ROWS:]) or mixes_rows
        same_rows.append(self._results(rows))
        if not torch.get_rng_state().equal(generator_state):
            raise ContractError(
                "forward() draws random numbers, as dropout does, so acting and learning would see different "
                "policies: remove the dropout or the noise, and leave sampling to prl"
            )
        if changed:
            raise ContractError(
                f"forward() changes or replaces its parameter {changed[0]} or that one's gradient, which only prl's "
                "optimiser may do: compute with a changed copy, as torch.nn.utils.parametrize does, and give an "
                "Embedding no max_norm"
            )
        # The tensors are looked up again, since forward() may have put new ones in their places.
        for name, after in State(self._module).constants().items():
            if after != constants.get(name):
                remedy = f"replace running statistics by --normalise-observations true; for a memory, {_STATE_REMEDY}"
                raise ContractError(
                    f"forward() changes its buffer {name}, so workers would drift apart and the saved policy would "
                    f"differ: {SPECTRAL_NORM_REMEDY if name.endswith(('_u', '_v')) else remedy}"
                )
        if not all(agree(acting, again, tolerance) for again in same_rows):
            raise ContractError(
                "forward() gives other results for the same observations: it must keep no state, draw no random "
                f"numbers, and compute the same with and without gradients; for a memory, {_STATE_REMEDY}"
            )
        if mixes_rows:
            raise ContractError(
                "a row's result depends on the other rows of its batch, as with batch norm: reduce over no batch "
                "axis, and give attention and recurrent layers batch_first=True"
            )

    def _mixes_rows(self, rows: Rows, others: Rows) -> bool:
        kept = 4
        results, tolerance = self._probe.measure(rows)
        among_others = self._results(np.concatenate([rows[-kept:], others[: ROWS - kept]]))
        return not agree(results[-kept:], among_others[:kept], tolerance[-kept:])

    def warnings_of_probabilities(self) -> list[str]:
        """Probabilities are valid logits, but a policy that takes them as such can never become sure of an action."""
        if not self._header["discrete"] or self._header["action_values"]:
            return []
        logits = self._results(self._rows())[:, : self._header["head_size"]]
        actions = len(self._header.get("action_counts") or [1])
        if logits.shape[1] > actions and (logits >= 0).all() and np.allclose(logits.sum(1), actions):
            return ["forward() seems to return probabilities, and prl takes them as logits: remove the softmax"]
        return []

    def balanced_block(self, state: State) -> int:
        """The rows whose arithmetic costs about as much as the calls of the layers, as a power of two.

        Smaller blocks would waste time on calls, and larger ones on padding. The costs are counted and not timed, so
        that every run chooses the same size.
        """
        costs = []

        def count(layer: Any, _inputs: Any, output: Any) -> None:
            weight = getattr(layer, "weight", None)
            is_product = isinstance(weight, torch.Tensor) and not isinstance(layer, torch.nn.Embedding)
            depth = weight.shape[1:].numel() if is_product and weight is not None else 0
            outputs = output.numel() if isinstance(output, torch.Tensor) else 0
            costs.append(outputs / ROWS * (depth + _COST_OF_OUTPUT if depth > 1 else 1))

        leaves = [layer for layer in self._module.modules() if not list(layer.children())]
        hooks = [leaf.register_forward_hook(count) for leaf in leaves if not isinstance(leaf, torch.jit.ScriptModule)]
        self._results(self._rows())
        for hook in hooks:
            hook.remove()
        # Functions and scripted layers have no hooks, so the parameters give a lower bound.
        calls = max(len(costs), len(state.trainable))
        rows = calls * _COST_OF_CALL / max(sum(costs), state.parameter_count)
        block = _SMALLEST_BLOCK
        while 2 * block <= min(rows, _LARGEST_BLOCK):
            block *= 2
        return block

    def _keeps_bits(self, block: int) -> bool:
        """Whether rows keep their bits in other places of a block, and among other rows."""
        rows = self._rows(block)
        expected = self._results(rows)
        for shift in range(1, min(block, _MOST_SHIFTS + 1)):
            order = np.roll(np.arange(block), shift) if shift < 3 else self._generator.permutation(block)
            moved = rows[order]
            moved[0] = self._rows(1)[0]
            if not _same_bits(self._results(moved)[1:], expected[order][1:]):
                return False
        return _same_bits(self._results(rows), expected)

    def exact_block(self, balanced: int, environments: int) -> int:
        """The size of the blocks to act in, or 0 if no cheap size keeps a row's bits."""
        block = 1
        while block < min(balanced, environments):
            block *= 2
        while block <= max(balanced, _ALIGNED_BLOCK):
            if self._keeps_bits(block):
                return block
            block *= 2
        return 0
