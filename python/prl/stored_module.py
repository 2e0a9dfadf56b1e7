"""The state dict of a user's module in a policy file (runner/io/stored_module.hpp), read without PyTorch."""

from __future__ import annotations

import math
from dataclasses import dataclass

from prl.errors import Error
from prl.policy_file import PolicyFile

# The bytes of an element and safetensors' name, by PyTorch's name.
_DTYPES = {
    "float64": (8, "F64"),
    "float32": (4, "F32"),
    "float16": (2, "F16"),
    "bfloat16": (2, "BF16"),
    "float8_e4m3fn": (1, "F8_E4M3"),
    "float8_e5m2": (1, "F8_E5M2"),
    "complex64": (8, "C64"),
    "int64": (8, "I64"),
    "int32": (4, "I32"),
    "int16": (2, "I16"),
    "int8": (1, "I8"),
    "uint64": (8, "U64"),
    "uint32": (4, "U32"),
    "uint16": (2, "U16"),
    "uint8": (1, "U8"),
    "bool": (1, "BOOL"),
}


@dataclass(frozen=True)
class StoredTensor:
    dtype: str  # as safetensors names it
    element_bytes: int
    shape: list[int]
    content: bytes


def state_dict_of(file: PolicyFile) -> dict[str, StoredTensor]:
    """Every entry of the module's state dict; a tied tensor appears under each of its names. Raises Error."""
    parameters = file.parameters.astype("<f4").tobytes()
    tensors = {}
    for entry in file.header["network"]["state"]:
        if not entry.get("persistent", True):
            continue
        name = entry["name"]
        if entry["dtype"] not in _DTYPES:
            raise Error(
                f"the module's {name!r} is {entry['dtype']!r}, which safetensors cannot hold: "
                "save the state dict of prl.load_policy(...).module with torch.save"
            )
        element_bytes, dtype = _DTYPES[entry["dtype"]]
        size = element_bytes * math.prod(entry["shape"])
        source, begin = (parameters, 4 * entry["offset"]) if entry["trainable"] else (file.constants, entry["offset"])
        if min([begin, *entry["shape"]]) < 0 or begin + size > len(source):
            raise Error(f"the policy is damaged: its tensor {name!r} lies outside the file")
        tensors[name] = StoredTensor(dtype, element_bytes, entry["shape"], source[begin : begin + size])
    return tensors
