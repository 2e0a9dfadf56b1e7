"""Write a saved policy as safetensors, with the policy file's header in the metadata."""

from __future__ import annotations

import argparse
import json
from collections.abc import Mapping
from pathlib import Path

from safetensors.numpy import save

from prl.errors import Error
from prl.output_file import check_output, write_output
from prl.policy_file import PolicyFile, read_policy_file
from prl.stored_module import StoredTensor, state_dict_of

_OTHER_FORMATS = (".pt", ".pth", ".pt2", ".onnx", ".npz", ".zip")


def _safetensors(tensors: Mapping[str, StoredTensor], metadata: Mapping[str, str]) -> bytes:
    """Writes the format directly, since NumPy lacks types such as bfloat16 and an export should not need PyTorch."""
    header: dict[str, object] = {"__metadata__": metadata}
    contents = []
    end = 0
    # The widest elements come first, so that every tensor is aligned.
    for name, tensor in sorted(tensors.items(), key=lambda pair: -pair[1].element_bytes):
        begin = end
        end += len(tensor.content)
        header[name] = {"dtype": tensor.dtype, "shape": tensor.shape, "data_offsets": [begin, end]}
        contents.append(tensor.content)
    text = json.dumps(header).encode()
    text += b" " * (-len(text) % 8)
    return b"".join([len(text).to_bytes(8, "little"), text, *contents])


def _export_module(file: PolicyFile, output: Path, metadata: dict[str, str]) -> list[str]:
    """Writes the module's state dict and no other tensor, so that it loads strictly. Returns notes on the rest."""
    if output.suffix in _OTHER_FORMATS:
        raise Error(
            f"prl export writes safetensors, and not {output.suffix}: name a .safetensors file, or convert "
            "prl.load_policy(...).to_torch() with PyTorch"
        )
    try:
        tensors = state_dict_of(file)
        left_out = [entry["name"] for entry in file.header["network"]["state"] if entry["name"] not in tensors]
    except (KeyError, TypeError, AttributeError):
        raise Error("the policy describes no state dict: give a file that --save-policy wrote") from None
    beside_module = {name: json.dumps(values.tolist()) for name, values in file.tensors.items()}
    write_output(output, _safetensors(tensors, metadata | beside_module))
    notes = []
    if "observation_mean" in beside_module:
        notes.append(
            "the module takes normalised observations; the metadata have observation_mean and observation_variance"
        )
    if "log_std" in beside_module:
        notes.append("the module gives the means of the actions; the metadata have their log_std")
    if left_out:
        notes.append(
            f"a state dict has no buffers with persistent=False, so the module must make {json.dumps(left_out)}"
        )
    return notes


def main(words: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="prl export", description=__doc__)
    parser.add_argument("policy", type=Path, help="a file written by prl train --save-policy")
    parser.add_argument("--output", type=Path, metavar="FILE", help="default: the policy's name with .safetensors")
    options = parser.parse_args(words)
    file = read_policy_file(options.policy)
    output = options.output or options.policy.with_suffix(".safetensors")
    check_output(output, [options.policy])
    metadata = {"format": "pt", "prl": json.dumps(file.header)}
    notes = []
    if "network" in file.header:
        notes = _export_module(file, output, metadata)
    else:
        write_output(output, save(file.tensors, metadata))
    print(f"wrote {output}", *notes, sep="\n  ")
    return 0
