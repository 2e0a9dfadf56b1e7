"""Write a saved policy as safetensors, with the policy file's header in the metadata."""

from __future__ import annotations

import argparse
import json
from pathlib import Path

from safetensors.numpy import save

from prl.output_file import check_output, write_output
from prl.policy_file import read_policy


def main(words: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="prl export", description=__doc__)
    parser.add_argument("policy", type=Path, help="a file written by prl train --save-policy")
    parser.add_argument("--output", type=Path, metavar="FILE", help="default: the policy's name with .safetensors")
    options = parser.parse_args(words)
    header, tensors = read_policy(options.policy)
    output = options.output or options.policy.with_suffix(".safetensors")
    check_output(output, [options.policy])
    write_output(output, save(tensors, {"format": "pt", "prl": json.dumps(header)}))
    print(f"wrote {output}")
    return 0
