"""Both sides built alike: same preset, same arguments, build folders of their own.

A side that does not build is a failure to run and says nothing of its speed. Where ccache is installed a base whose
sources were ever compiled here takes seconds: paths below the sources count relative to them (CMakeLists.txt).
"""

from __future__ import annotations

import subprocess
import sys
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from benchmarks.regress.revisions import ROOT, short_commit
from prl.launcher import BenchmarkError

PRESET = "release"
FOLDER = ROOT / "build" / "regress"  # worktrees and logs
STEADY_LOOPS = "benchmarks/steady/steady_loops"
_RUN_NINJA = ROOT / "tools" / "run_ninja.sh"
_SHOWN_LINES = 30  # of a failed build's log


@dataclass(frozen=True)
class Side:
    """One of the two that are compared. `log` is what building it printed."""

    title: str  # base, head
    commit: str
    source: Path
    build: Path

    @property
    def log(self) -> Path:
        return FOLDER / f"{self.title}-build.log"

    @property
    def programs(self) -> Path:
        return self.build / "benchmarks"

    @property
    def prl(self) -> Path:
        return self.build / "prl"

    @property
    def steady_loops(self) -> Path:
        return self.build / STEADY_LOOPS


def _jobs_that_fit() -> int:
    """The compilers that the cores, the CPU quota and the memory allow."""
    return int(subprocess.check_output(["bash", ROOT / "tools" / "jobs.sh"]))


@dataclass(frozen=True)
class BuildSetting:
    cmake_arguments: Sequence[str] = ()
    jobs: int = _jobs_that_fit()


def build_side(side: Side, setting: BuildSetting, programs: Sequence[str] | None = None) -> None:
    """Builds those of `programs` (paths below the build folder) that the side has, by default prl, steady_loops and all
    benchmarks. Raises BenchmarkError."""
    side.log.parent.mkdir(parents=True, exist_ok=True)
    side.log.write_text("", encoding="utf-8")
    if not _is_configured(side, setting):
        _configure(side, setting)
    known = _programs_of(side)
    wanted = [program for program in known if _is_measured(program)] if programs is None else list(programs)
    present = [program for program in wanted if program in known]
    if not present:
        raise BenchmarkError(f"the {side.title}, {short_commit(side.commit)}, has none of the programs {', '.join(wanted)}")
    _run(side, "build", [str(_RUN_NINJA), str(side.build), "-j", str(setting.jobs), *present])


def _is_measured(program: str) -> bool:
    return program in ("prl", STEADY_LOOPS) or Path(program).parent == Path("benchmarks")


def _noted_arguments(side: Side) -> Path:
    return side.build / "regress-arguments"


def _is_configured(side: Side, setting: BuildSetting) -> bool:
    """With these arguments. Of this tree's own build `make` sees to them."""
    if not (side.build / "build.ninja").exists():
        return False
    noted = _noted_arguments(side)
    if side.source == ROOT and side.title == "head":
        return True
    return noted.exists() and noted.read_text(encoding="utf-8") == repr(list(setting.cmake_arguments))


def _configure(side: Side, setting: BuildSetting) -> None:
    (side.build / "CMakeCache.txt").unlink(missing_ok=True)
    if side.source != ROOT and not (side.source / ".venv").exists():
        # The wheel of LibTorch is looked for below the sources (cmake/Torch.cmake).
        (side.source / ".venv").symlink_to((ROOT / ".venv").resolve())
    _run(
        side,
        "configure",
        [
            *("cmake", "--preset", PRESET, "-S", str(side.source), "-B", str(side.build)),
            *("-DBUILD_TESTING=OFF", f"-DPython3_EXECUTABLE={ROOT / '.venv/bin/python'}"),
            *setting.cmake_arguments,
        ],
    )
    _noted_arguments(side).write_text(repr(list(setting.cmake_arguments)), encoding="utf-8")


def _programs_of(side: Side) -> set[str]:
    """What the side's build links, as paths below its folder. Configures anew where its CMake files have changed, and
    removes what only another commit built there: it would be run as this one's."""
    _run(side, "configure", ["ninja", "-C", str(side.build), "build.ninja"])
    _run(side, "configure", ["ninja", "-C", str(side.build), "-t", "cleandead"])
    answer = subprocess.run(["ninja", "-C", str(side.build), "-t", "targets", "all"], capture_output=True, text=True)
    lines = (line.rpartition(": ") for line in answer.stdout.splitlines())
    return {target for target, _, rule in lines if rule.startswith("CXX_EXECUTABLE_LINKER")}


def _run(side: Side, what: str, command: Sequence[str]) -> None:
    with side.log.open("a", encoding="utf-8") as log:
        try:
            status = subprocess.run(
                command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd=side.source
            ).returncode
        except FileNotFoundError as error:
            raise BenchmarkError(f"{command[0]} is missing: run `make prerequisites`") from error
    if status != 0:
        lines = side.log.read_text(encoding="utf-8", errors="replace").splitlines()
        # On a CI runner, the log vanishes with the machine.
        print(*lines[-_SHOWN_LINES:], sep="\n", file=sys.stderr)
        said = next((line.strip() for line in lines if "error" in line.lower()), f"exit status {status}")
        raise BenchmarkError(
            f"the {side.title}, {short_commit(side.commit)}, does not {what}: {said[:160]}; the whole output is in {side.log}"
        )
