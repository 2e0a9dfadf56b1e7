"""Instructions of the serial hot loops as Valgrind counts them, for CPUs without a usable counter."""

from __future__ import annotations

import re
import shutil
import tempfile
from dataclasses import replace
from pathlib import Path

from benchmarks.regress.building import STEADY_LOOPS, BuildSetting, Side, build_side
from prl.launcher import BenchmarkError, Child

_FUNCTION = "prl_counted_iteration"  # benchmarks/steady/steady_loops.cpp
_LOOP = re.compile(r"^counted (.+)$", re.MULTILINE)
_TOTAL = re.compile(r"^totals: (\d+)", re.MULTILINE)
_TIMEOUT_SECONDS = 900.0


def why_uncountable(side: Side) -> str:
    """Why Valgrind cannot count this side's loops, or '' if no reason is known."""
    if shutil.which("valgrind") is None:
        return "Valgrind is not installed (apt-get install valgrind)"
    if not side.steady_loops.exists() or _FUNCTION.encode() not in side.steady_loops.read_bytes():
        return f"the {side.title} has no steady_loops that Valgrind can count"
    return ""


def built_for_avx2(side: Side, setting: BuildSetting) -> Side:
    """A second build of the loops, since Valgrind cannot run AVX-512. Raises BenchmarkError."""
    narrow = replace(side, title=f"{side.title}-avx2", build=side.source / "build-avx2")
    arguments = [*setting.cmake_arguments, "-DPRL_NATIVE=OFF", "-DPRL_LEVEL=x86-64-v3", "-DPRL_CUDA=OFF"]
    build_side(narrow, replace(setting, cmake_arguments=arguments), [STEADY_LOOPS])
    return narrow


def count_instructions(program: Path) -> dict[str, float]:
    """The instructions of one iteration of each loop. Raises BenchmarkError."""
    with tempfile.TemporaryDirectory() as folder:
        options = [f"--toggle-collect={_FUNCTION}", f"--dump-after={_FUNCTION}", f"--callgrind-out-file={folder}/loop"]
        command = ["valgrind", "--quiet", "--tool=callgrind", "--vgdb=no", *options, str(program), "--callgrind"]
        with Child(command, _TIMEOUT_SECONDS) as child:
            if child.finish() != 0:
                raise BenchmarkError(f"Valgrind could not run {program}: {child.reason()}")
            loops = _LOOP.findall(child.errors())
        counts = {}
        for number, loop in enumerate(loops, 1):
            dump = Path(folder, f"loop.{number}")
            total = _TOTAL.search(dump.read_text(encoding="utf-8", errors="replace")) if dump.exists() else None
            if total is None:
                raise BenchmarkError(f"Valgrind wrote no count for {loop}")
            counts[f"instructions: {loop} (Valgrind)"] = float(total[1])
    return counts
