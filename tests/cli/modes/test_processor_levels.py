"""Kernels compiled for each level of x86-64 compute the same (core/numerics/lanes.hpp, core/numerics/half_lanes.hpp): with fused multiply-add
the same bits whatever the registers' width, without it the same but for rounding. A portable build starts the program of the
processor's level (runner/process/processor_level.hpp)."""

from __future__ import annotations

import json
import re
import subprocess
from pathlib import Path
from typing import Any

import numpy as np
import pytest
from program import PRL

NO_SUCH_LEVEL = 3


def kernels(level: str) -> dict[str, Any]:
    program = PRL.parent / "tests" / f"kernel_results_{level}"
    if not program.is_file():
        pytest.skip(f"this build has no kernels of {level}")
    result = subprocess.run([program], capture_output=True, text=True, check=False)
    if result.returncode == NO_SUCH_LEVEL:
        pytest.skip(f"this processor is not of {level}")
    assert result.returncode == 0, result.stderr
    return json.loads(result.stdout)["kernels"]


@pytest.mark.parametrize("level", ["native", "x86-64-v4"])
def test_register_width_changes_no_bits(level: str) -> None:
    other, reference = kernels(level), kernels("x86-64-v3")
    assert {name: kernel["digest"] for name, kernel in other.items()} == {
        name: kernel["digest"] for name, kernel in reference.items()
    }


def test_without_vector_instructions_results_differ_by_rounding() -> None:
    portable, reference = kernels("x86-64"), kernels("x86-64-v3")
    assert portable.keys() == reference.keys()
    for name, kernel in portable.items():
        # Forty steps of Pendulum-v1 multiply a rounding error by some hundred.
        np.testing.assert_allclose(kernel["values"], reference[name]["values"], rtol=0, atol=5e-4, err_msg=name)


def has_level(level: str) -> bool:
    program = PRL.parent / "tests" / f"kernel_results_{level}"
    return program.is_file() and subprocess.run([program], stdout=subprocess.DEVNULL, check=False).returncode != NO_SUCH_LEVEL


def test_a_portable_build_starts_the_program_of_the_processor() -> None:
    if not (PRL.parent / "lib" / "x86-64-v3" / "prl").is_file():
        pytest.skip("this build has one program, for the processor that built it")
    expected = "AVX-512" if has_level("x86-64-v4") else "AVX2" if has_level("x86-64-v3") else "SSE2"
    listed = subprocess.run([PRL, "list", "--json"], capture_output=True, text=True, check=True).stdout
    assert json.loads(listed)["build"]["instruction_set"] == expected


def test_a_portable_build_compiles_again_all_that_depends_on_the_level(tmp_path: Path) -> None:
    """Any other file is compiled once, for plain x86-64: it would round twice, or take a register for narrower than it is."""
    if not has_level("x86-64-v3") or (PRL.parent / "lib" / "x86-64-v3").exists():
        pytest.skip("only a native build shows which files fuse a multiply-add")
    hot = set((PRL.parent / "hot_sources.txt").read_text().split("\n"))
    dependent = set()
    (tmp_path / "script").write_text("SECTIONS { .text : { *(.text .text.*) } }")
    # One call for all objects, since each reads the whole log of the build.
    listed = subprocess.check_output(["ninja", "-t", "deps"], cwd=PRL.parent, text=True)
    with_lanes = {entry.partition(":")[0] for entry in listed.split("\n\n") if "lanes.hpp" in entry}
    for unit in json.loads((PRL.parent / "compile_commands.json").read_text()):
        made = re.search(r" -o ((core|envs|device|algorithms|parallel|runner)/\S+\.c(pp|xx)\.o) ", unit["command"])
        if made and "prl_torch_library" not in made[1] and (PRL.parent / made[1]).exists():
            if unit["file"] in hot:
                dependent.add(unit["file"])
                continue
            # Linking joins the object's thousands of sections, over which objdump would take quadratic time.
            link = ["ld", "-r", "--force-group-allocation", "-T", tmp_path / "script", "-o", tmp_path / "linked"]
            subprocess.run([*link, made[1]], cwd=PRL.parent, check=True)
            code = subprocess.check_output(["objdump", "-d", "--no-show-raw-insn", tmp_path / "linked"])
            if re.search(rb"\tvfn?m(add|sub)", code) or made[1] in with_lanes:
                dependent.add(unit["file"])
    assert {Path(name) for name in dependent} == {Path(name) for name in hot if name}
