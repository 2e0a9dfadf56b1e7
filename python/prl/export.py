"""Write a saved policy as safetensors, and print the code that acts with it."""

from __future__ import annotations

import argparse
import json
import sys
import warnings
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from safetensors.numpy import save

from prl.errors import Error
from prl.export_notes import notes_of
from prl.network import Network
from prl.output_file import check_output, write_output
from prl.own_files import check_own
from prl.policy_file import PolicyFile, read_policy_file
from prl.redaction import redacted
from prl.stored_module import StoredTensor, state_dict_of
from prl.table_rows import TableRows

# What writes the format that a suffix stands for.
_OTHER_FORMATS = {
    **dict.fromkeys(
        (".onnx", ".ort"),
        "torch.onnx.export(policy.to_torch(), (observations,), FILE), which needs pip install onnxscript",
    ),
    **dict.fromkeys(
        (".pt", ".pth", ".ckpt", ".pkl"),
        "torch.onnx.export, or torch.save(policy.to_torch(), FILE), which loads with weights_only=False",
    ),
    **dict.fromkeys(
        (".pt2", ".jit", ".torchscript"),
        "torch.export.save(torch.export.export(policy.to_torch(), (observations,)), FILE)",
    ),
    **dict.fromkeys((".npz", ".npy"), "numpy.savez(FILE, **policy.to_torch().state_dict())"),
    **dict.fromkeys((".zip", ".h5", ".keras", ".pb", ".tflite"), "policy.to_torch() for a module to convert"),
}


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


def _export_module(file: PolicyFile, output: Path, metadata: dict[str, str]) -> None:
    """Writes the module's state dict and no other tensor, so that it loads strictly."""
    try:
        tensors = state_dict_of(file)
    except KeyError, TypeError, AttributeError:
        raise Error("the policy describes no state dict: give a file that --save-policy wrote") from None
    beside_module = {name: json.dumps(values.tolist()) for name, values in file.tensors.items()}
    write_output(output, _safetensors(tensors, metadata | beside_module))


def _typed_parts(header: Mapping[str, Any]) -> dict[str, Any]:
    """What the user's options have put into a header. The names of observations may only look like paths."""
    return {key: value for key, value in header.items() if key.startswith(("environment", "network"))}


def _check_module(file: PolicyFile, network: str | None, arguments: list[str]) -> None:
    """Builds the module that the user has named, and warns if it no longer computes what was saved."""
    if network is None or "network" not in file.header:
        raise Error("--network and --network-arg are for a policy with a PyTorch module, which --network must name")
    from prl.module_policy import load_module  # imports PyTorch

    with warnings.catch_warnings(record=True) as caught:
        try:
            load_module(file, network, arguments)
        except Error:
            raise
        except Exception as error:
            raise Error(f"--network {network}: {type(error).__name__}: {error}") from None
    for warning in caught:
        print(f"prl: warning: {warning.message}", file=sys.stderr)


def main(words: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="prl export", description=__doc__)
    parser.add_argument("policy", type=Path, help="a file written by prl train --save-policy")
    parser.add_argument("--output", type=Path, metavar="FILE", help="default: the policy's name with .safetensors")
    parser.add_argument("--network", metavar="NAME", help="build your module, and check that it still fits the policy")
    parser.add_argument("--network-arg", action="append", default=[], metavar="KEY=VALUE", help="as in prl train")
    options = parser.parse_args(words)
    file = read_policy_file(options.policy)
    output = options.output or options.policy.with_suffix(".safetensors")
    if writer := _OTHER_FORMATS.get(output.suffix.lower()):
        raise Error(
            f"prl export writes safetensors, and not {output.suffix}: name a .safetensors file, or in Python take "
            f"policy = prl.load_policy(...) and call {writer}"
        )
    check_output(output, [options.policy])
    if not options.output:
        check_own(output)
    metadata = {"format": "pt", "prl": json.dumps(file.header | redacted(_typed_parts(file.header)))}
    try:
        if "table_states" in file.header:
            notes = TableRows(file.header).export_notes(str(output))
        else:
            notes = notes_of(Network(file.header, file.tensors), str(output))
    except ValueError, LookupError, TypeError, AttributeError:
        raise Error(f"{options.policy} is damaged: give a file that --save-policy wrote") from None
    if options.network or options.network_arg:
        _check_module(file, options.network, options.network_arg)
    if "network" in file.header:
        _export_module(file, output, metadata)
    else:
        write_output(output, save(file.tensors, metadata))
    print(f"wrote {output}\n\n{notes}")
    return 0
