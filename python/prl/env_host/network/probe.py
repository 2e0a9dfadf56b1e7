"""Tells whether two instances of a module compute the same function, by their outputs for fixed inputs.

The inputs are observations and also made-up parameters, so the outputs depend only on the code and the buffers. They
are taken once before training, and a run can still save them after its interpreters have failed or been stopped.

Another CPU or version of PyTorch rounds differently. The tolerance is therefore measured for each output, as the change
that a small relative change of the inputs causes. Large constants, such as masked logits, have no effect on it.
"""

from __future__ import annotations

import contextlib
import sys
import zlib
from collections.abc import Iterator, Sequence
from typing import Any

import numpy as np
import torch
from numpy.typing import NDArray

from prl.env_host.errors import ContractError
from prl.env_host.network.inputs import Inputs, Rows
from prl.env_host.network.outputs import Match, Outputs
from prl.env_host.network.spaces import Header

Results = NDArray[np.float32]  # each row's outputs side by side

# This size is prime, so an output with swapped axes rarely has the right shape.
ROWS = 7
WIDE_REACH = 30
# Stored outputs depend on the cases, the columns and the made-up parameters, so a change of those needs a new version.
_VERSION = 1
# A case has a gain of the weights and a reach of the observations. Large ones show limits, such as that of a clamp.
_CASES = ((1.0, 1), (3.0, 1), (1.0, 8), (0.3, WIDE_REACH))
_MOST_COLUMNS = 33
_PATTERN_LENGTH = 8191  # a prime, so that the rows of a matrix differ
# The relative changes of the inputs are about 1000 rounding errors of float32, and 2 of bfloat16.
_NUDGE = 1e-4
_NUDGE_OF_16_BITS = 1e-2
_MARGIN = 4
_STORED_PRECISION = 1e-6
# Any logit below this one masks its action, so -1e8 and -inf mean the same policy.
_MASKED_LOGIT = -1e4


def _pattern(like: torch.Tensor, seed: int) -> torch.Tensor:
    """Numbers from -1 to 1 in the tensor's shape. RandomState gives the same ones in every version of NumPy."""
    values = np.random.RandomState(seed).uniform(-1, 1, min(like.numel(), _PATTERN_LENGTH)).astype(np.float32)
    return torch.from_numpy(np.resize(values, like.numel())).reshape(like.shape).to(like.device)


def _made_up(name: str, parameter: torch.Tensor, seed: int, gain: float) -> torch.Tensor:
    values = _pattern(parameter, seed)
    if parameter.dim() > 1:
        return values * gain * float(np.sqrt(3 / parameter[0].numel()))
    # A vector that is no bias is mostly a scale or a variance, which must be positive.
    return values / 2 if "bias" in name else 1 + values / 2


def _cases_of(taken: dict[str, Any] | None) -> Iterator[tuple[float, int, int, Results]]:
    """The gain, the reach, the observations' checksum and the outputs of each stored case."""
    try:
        if not taken or taken["version"] != _VERSION:
            return
        for (gain, reach), case in zip(_CASES, taken["cases"]):
            if case is not None:
                yield gain, reach, case["observations"], np.array(case["outputs"].split(), np.float32).reshape(ROWS, -1)
    except (KeyError, TypeError, ValueError, AttributeError):
        raise ContractError("the file is damaged: the probe in its header cannot be read") from None


@contextlib.contextmanager
def _eagerly() -> Iterator[None]:
    """Keeps torch.compile from compiling the probe's passes, which would use up its limit of recompilations."""
    may_compile = "torch._dynamo" in sys.modules and hasattr(getattr(torch, "compiler", None), "set_stance")
    with torch.compiler.set_stance("force_eager") if may_compile else contextlib.nullcontext():
        yield


def _sizes(results: Results) -> Results:
    return np.nan_to_num(np.abs(results), posinf=0)


def agree(first: Results, second: Results, tolerance: Results) -> bool:
    with np.errstate(invalid="ignore", over="ignore"):
        near = np.abs(first - second) <= tolerance
    return bool((near | (first == second) | ~(np.isfinite(first) | np.isfinite(second))).all())


class Probe:
    def __init__(self, module: torch.nn.Module, header: Header, inputs: Inputs) -> None:
        self._module = module
        self._header = header
        self._inputs = inputs
        # The first measurement watches these layers for outputs of 16 bits.
        self._unwatched = [layer for layer in module.modules() if not isinstance(layer, torch.jit.ScriptModule)]
        self._nudge = _NUDGE
        with contextlib.suppress(RuntimeError):  # PyTorch raises it if its backends have different precisions
            if torch.get_float32_matmul_precision() == "medium":
                self._nudge = _NUDGE_OF_16_BITS

    def forward(self, rows: Rows) -> tuple[Match, ...]:
        heads = np.empty((len(rows), self._header["head_size"]), np.float32)
        outputs = Outputs(self._header, heads, np.empty(len(rows), np.float32))
        return outputs.match(self._module(self._inputs.reader(rows)()))

    def results(self, rows: Rows, learning: bool = False) -> Results:
        with torch.set_grad_enabled(learning):
            outputs = [output.detach().reshape(len(rows), -1) for output, _ in self.forward(rows)]
        results: Results = torch.cat(outputs, 1).cpu().numpy()
        return results

    def _parameters(self) -> dict[str, torch.Tensor]:
        named = self._module.named_parameters()
        return {name: each for name, each in named if each.is_floating_point() and each.numel() > 0}

    @contextlib.contextmanager
    def _holding(self, values: Sequence[torch.Tensor]) -> Iterator[None]:
        """Gives the parameters other memory for a while, since their own is shared with prl."""
        kept = [(parameter, parameter.data) for parameter in self._parameters().values()]
        try:
            for (parameter, own), value in zip(kept, values):
                parameter.data = value.to(own.dtype)
            yield
        finally:
            for parameter, own in kept:
                parameter.data = own

    def _note_precision(self, _layer: Any, _inputs: Any, output: Any) -> None:
        if getattr(output, "dtype", None) in (torch.float16, torch.bfloat16):
            self._nudge = _NUDGE_OF_16_BITS

    @_eagerly()
    def measure(self, rows: Rows) -> tuple[Results, Results]:
        """The results for these rows, and by how much each may differ through rounding."""
        with contextlib.ExitStack() as hooks:
            while self._unwatched:
                hooks.enter_context(self._unwatched.pop().register_forward_hook(self._note_precision))
            results = self.results(rows)
        sizes = _sizes(results)
        own_rounding = sizes * self._nudge / 10
        floor = np.minimum(sizes.max(0), 1) * self._nudge / 10

        def largest_change(other: Results) -> Any:
            with np.errstate(invalid="ignore", over="ignore"):
                return np.nan_to_num(np.abs(other - results) - own_rounding, posinf=0).max(0, initial=0)

        changes = [floor]
        parameters = [parameter.detach() for parameter in self._parameters().values()]
        for seed in (1, 2):
            with self._holding([each * (1 + self._nudge * _pattern(each, seed)) for each in parameters]):
                changes.append(largest_change(self.results(self._inputs.nudged(rows, _NUDGE))))
        change = np.max(changes, 0)
        # A module that draws numbers or keeps state changes without a nudge too, which must not widen its tolerance.
        is_steady = largest_change(self.results(rows)).sum() <= change.sum() / 10
        return results, _MARGIN * ((change if is_steady else floor) + own_rounding)

    @_eagerly()
    def _measure_case(self, rows: Rows, gain: float, tolerant: bool = False) -> tuple[Results, Results] | None:
        """Like measure(), in the columns that are stored. The result is None if the module rejects the inputs."""
        named = self._parameters().items()
        made_up = [_made_up(name, each, seed, gain) for seed, (name, each) in enumerate(named, 3)]
        try:
            with self._holding(made_up):
                results = self.results(rows)
                tolerance = self.measure(rows)[1] if tolerant else _STORED_PRECISION * _sizes(results)
        except Exception:  # a space may be wider than what its environment shows, and than an embedding's table
            return None
        if self._header["discrete"]:
            logits = results[:, : self._header["head_size"]]
            np.maximum(logits, _MASKED_LOGIT, out=logits)
            tolerance[results == _MASKED_LOGIT] = -_MASKED_LOGIT / 10  # a mask may have been added to the logit
        columns = np.unique(np.arange(_MOST_COLUMNS) * (results.shape[1] - 1) // (_MOST_COLUMNS - 1))
        return results[:, columns], tolerance[:, columns]

    def _case_differs(self, rows: Rows, gain: float, expected: Results) -> bool:
        # On one machine the outputs are mostly equal, which saves the passes that measure a tolerance.
        for tolerant in (False, True):
            measured = self._measure_case(rows, gain, tolerant)
            if measured is None or (expected.shape == measured[0].shape and agree(expected, *measured)):
                return False
        return True

    def _eval_differs(self) -> bool:
        rows = self._inputs.fixed_rows(ROWS, 1)
        before = self._measure_case(rows, 1.0)
        if before is None:
            return False
        # The flags are set directly, since a module's own eval() may do more than train() undoes.
        training = [layer for layer in self._module.modules() if layer.training]
        for layer in training:
            layer.training = False
        # A module may return actions in place of logits after eval(), which counts as rejecting the inputs.
        differs = self._measure_case(rows, 1.0) is None or self._case_differs(rows, 1.0, before[0])
        for layer in training:
            layer.training = True
        return differs

    def take(self) -> dict[str, Any]:
        """What files store as the network's "probe" (runner/io/stored_module.hpp)."""
        cases: list[Any] = []
        for gain, reach in _CASES:
            rows = self._inputs.fixed_rows(ROWS, reach)
            if measured := self._measure_case(rows, gain):
                outputs = " ".join(f"{value:.7g}" for value in measured[0].flat)
                cases.append({"observations": zlib.crc32(rows.tobytes()), "outputs": outputs})
            else:
                cases.append(None)
        return {"version": _VERSION, "cases": cases, "eval_differs": self._eval_differs()}

    def differs_from(self, taken: dict[str, Any] | None) -> bool:
        for gain, reach, checksum, expected in _cases_of(taken):
            rows = self._inputs.fixed_rows(ROWS, reach)
            # An environment with other bounds has other fixed observations.
            if checksum == zlib.crc32(rows.tobytes()) and self._case_differs(rows, gain, expected):
                return True
        return False
