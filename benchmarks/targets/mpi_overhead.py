"""The seconds that MPI adds to a whole run on one host, over forked processes. Both use all-reduce."""

from __future__ import annotations

from benchmarks.targets.rows import Row, Samples
from benchmarks.targets.setting import Setting
from benchmarks.targets.target import Target
from benchmarks.targets.whole_run_row import runs_per_second, whole_run_row
from prl.measuring.estimates import speedup, typical

TITLE = "what MPI adds to a run"
_OPTIONS = "--env Pendulum-v1 --preset tuned --workers 2 --agreement all-reduce"


def rows(setting: Setting) -> list[Row]:
    length = "--rounds 1" if setting.quick else "--steps 60000"
    programs = {"now": setting.prl}
    if setting.prl_before is not None:
        programs["before"] = setting.prl_before
    made = []
    for version, prl in programs.items():
        # OMPI_MCA_pml would hide the time in which Open MPI chooses a transport.
        program = ["env", "-u", "OMPI_MCA_pml", str(prl)]
        for mode in ("processes", "mpi"):
            made.append(whole_run_row(f"{version}: {mode}", program, f"{_OPTIONS} {length} --collect {mode}"))
    return made


def judge(samples: Samples, setting: Setting) -> list[Target]:
    now = _added_seconds(samples, "now")
    targets = [Target("seconds that MPI adds to a run", typical(now), None)]
    if setting.prl_before is not None:
        before = _added_seconds(samples, "before")
        targets += [
            Target("seconds that MPI added before", typical(before), None),
            Target("what MPI adds, over what it added before", speedup(now, before), None),
        ]
    return targets


def _added_seconds(samples: Samples, version: str) -> list[float]:
    with_mpi = runs_per_second(samples[f"{version}: mpi"])
    with_processes = runs_per_second(samples[f"{version}: processes"])
    return [1 / mpi - 1 / processes for mpi, processes in zip(with_mpi, with_processes, strict=True)]
