"""The groups of the comparison by name: running one, and reading again what was kept of it.

Outside the group `selection`, some rows set prl's built-in environments against a library's Python ones, so they
compare the simulators as well as the trainers.
"""

from __future__ import annotations

from collections.abc import Generator, Sequence
from contextlib import closing
from dataclasses import asdict
from functools import partial
from pathlib import Path
from typing import Any, Protocol

from benchmarks.compare import (
    atari,
    fastest,
    gpu,
    gpu_cartpole,
    half_cheetah,
    ppo,
    sac_trpo,
    selection,
    simulators,
    stepping,
    tabular,
    tanh,
    user_module,
)
from benchmarks.compare.disturbed import undisturbed, undisturbed_lines
from benchmarks.compare.entrants import PEERS, Entrant, Taken
from benchmarks.compare.lines import Line, missing
from benchmarks.compare.passes import CONTROL, launch_all
from benchmarks.compare.reaching import CARTPOLE, PENDULUM
from benchmarks.compare.report import Measured, PeerRun
from benchmarks.compare.setting import Setting
from prl import core_distance
from prl.core_distance import CoreDistance
from prl.interleave import control_rows
from prl.own_files import check_own
from prl.redaction import redacted
from prl.study.machine.build import Build
from prl.records import SCHEMA_VERSION
from prl.study.running.freshness import read_json, write_json

KIND = "comparison"


class Group(Protocol):
    @property
    def TITLE(self) -> str: ...  # noqa: N802

    @property
    def PEERS(self) -> tuple[str, ...]: ...  # noqa: N802

    def entrants(self, setting: Setting, peer: str, index: int) -> list[Entrant]:
        """Of the pass `index`, from 0: the suite's own and the peer's."""

    def judge(self, taken: Sequence[Taken], peer: str) -> list[Line]: ...


GROUPS: dict[str, Group] = {
    "selection": selection,
    "fastest": fastest,
    "stepping": stepping,
    "ppo": ppo,
    "cartpole": CARTPOLE,
    "pendulum": PENDULUM,
    "simulators": simulators,
    "halfcheetah": half_cheetah,
    "sac-trpo": sac_trpo,
    "atari": atari,
    "tanh": tanh,
    "module": user_module,
    "tabular": tabular,
    "gpu": gpu,
    "gpu-cartpole": gpu_cartpole,
}


def why_not_run(name: str, peer: str, build: Build) -> str:
    """Why this machine or build cannot do prl's side of a comparison, or '' if it can."""
    if GROUPS[name] not in (gpu, gpu_cartpole):
        return ""
    needs_kernels = peer == "Rejax"
    return build.gpu_reason if needs_kernels and build.gpu_reason else build.cuda_reason


def _file(output: Path, name: str, peer: str) -> Path:
    return output / f"{name}.{PEERS[peer]}.json"


def measure(name: str, peer: str, setting: Setting, passes: int, build: Build, output: Path, budget_seconds: float = 0.0) -> None:
    """Runs a group's work with one peer beside the suite and writes the samples after every pass. Raises BenchmarkError."""
    list(measure_by_pass(name, peer, setting, passes, build, output, budget_seconds))


def measure_by_pass(
    name: str, peer: str, setting: Setting, passes: int, build: Build, output: Path, budget_seconds: float
) -> Generator[None, None, None]:
    """As `measure`, but yields after every pass. Closing it ends the peer's programs."""
    group = GROUPS[name]
    program = setting.prl.with_name(core_distance.PROGRAM)
    cores = CoreDistance(lambda: core_distance.measure(program))
    document: dict[str, Any] = {
        "schema_version": SCHEMA_VERSION,
        "kind": KIND,
        "group": name,
        "peer": peer,
        "quick": setting.quick,
        "build": build.build,
        "machine": build.machine,
    }

    check_own(_file(output, name, peer))

    def write(taken: Sequence[Taken]) -> None:
        control = [[sample["rate"] for sample in one.samples] for one in undisturbed(taken) if one.side == CONTROL]
        measured = {"entrants": [asdict(one) for one in taken if one.side != CONTROL], CONTROL: control}
        write_json(_file(output, name, peer), redacted(document | measured))

    entrants_of = partial(group.entrants, setting, peer)
    launches = launch_all(f"{name}, {peer}", entrants_of, passes, setting, cores, budget_seconds, control_rows(setting.prl))

    def written_passes() -> Generator[None, None, None]:
        with closing(launches):
            for taken in launches:
                write(taken)
                yield

    return written_passes()


def read_measured(name: str, output: Path) -> Measured:
    """What was measured of a group, now or earlier. Raises RecordError for a torn or foreign file."""
    group = GROUPS[name]
    peers = []
    lines = []
    for peer in group.PEERS:
        path = _file(output, name, peer)
        if not path.exists():
            lines.append(missing("", peer, "not run"))
            continue
        document = read_json(path, KIND)
        taken = [Taken(**entrant) for entrant in document["entrants"]]
        peers.append(PeerRun(peer, undisturbed(taken), document))
        lines += undisturbed_lines(taken, partial(group.judge, peer=peer))
    if group is stepping:
        lines += [missing("", peer, reason) for peer, reason in stepping.ELSEWHERE.items()]
    return Measured(name, group.TITLE, peers, lines)
