"""Who takes part: the suite itself and its peers, each with the variants that it may choose the better one from."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field

from benchmarks.compare.setting import Setting
from prl.bench.results import fastest, short_name
from prl.interleave import Row, Sample
from prl.launcher import OUTPUT, BenchmarkError

OURS = "ours"
# By the name that tables have: the program in benchmarks/peers, by which the Makefile installs it, too.
PEERS = {
    "EnvPool": "env_pool",
    "Gymnasium": "gymnasium_vector",
    "Stable-Baselines3": "stable_baselines",
    "CleanRL": "cleanrl_scripts",
    "RLlib": "rllib",
    "TorchRL": "torch_rl",
    "ale-py": "ale_vector",
    "Rejax": "rejax_ppo",
    "RLtools": "rl_tools",
    "SBX": "sbx_sac",
    "Sample Factory": "sample_factory_ppo",
    "PyTorch": "torch_cnn",
    "PyTorch with CUDA graphs": "torch_sac",
    "bettermdptools": "better_mdp_tools",
}
_OWN_ENVIRONMENT = {"CleanRL": "cleanrl", "Rejax": "rejax", "Sample Factory": "sample_factory", "bettermdptools": "bettermdptools"}  # inside that of the others


@dataclass(frozen=True)
class Entrant:
    """`work`: the environment; `variant`: what a side may choose, like its number of environments and threads."""

    work: str
    side: str  # OURS or a peer's name
    variant: str
    row: Row


@dataclass
class Taken:
    """What an entrant's launches gave, one sample a pass; `failure` says why there are no more."""

    work: str
    side: str
    variant: str
    command: list[str]  # of the first launch, its program without folders
    samples: list[Sample] = field(default_factory=list)
    failure: str = ""


def peer_entrant(setting: Setting, work: str, peer: str, variant: str, arguments: str) -> Entrant:
    """`arguments` as benchmarks/peers/command_line.py reads them."""
    environment = setting.peer_python.parent.parent / _OWN_ENVIRONMENT.get(peer, "")
    python = environment / "bin" / setting.peer_python.name
    if not python.exists():
        python = setting.peer_python  # A user's own interpreter may have all the peers.
    command = [str(python), "-m", f"benchmarks.peers.{PEERS[peer]}", *arguments.split(), "--output", OUTPUT]
    # Sample Factory's workers run ahead of its rounds, so a single round is no sample of it.
    warm = "--rounds" in command and peer != "Sample Factory"
    row = Row(f"{peer}, {work}, {variant}", command, lambda document: document, warm, awaits_children=False)
    return Entrant(work, peer, variant, row)


def _without_command(record: Sample) -> Sample:
    """Taken has it, without the names of temporary files."""
    return {key: value for key, value in record.items() if key != "command"}


def training_entrant(setting: Setting, work: str, variant: str, arguments: str) -> Entrant:
    """A run of `prl train`; its sample is the record."""
    command = [str(setting.prl), "train", *arguments.split(), "--env", work, "--progress", "none", "--record", OUTPUT]
    return Entrant(work, OURS, variant, Row(f"{OURS}, {work}, {variant}", command, _without_command))


def results_of(document: Sample) -> list[Sample]:
    """The fastest repetition of each row in Google Benchmark's document. Raises BenchmarkError if a row did not run."""
    results = fastest(document["benchmarks"])
    for result in results:
        if result.get("error_occurred"):
            raise BenchmarkError(f"{short_name(result['name'])}: {result.get('error_message')}")
    return results


def of(taken: Sequence[Taken], work: str, side: str) -> list[Taken]:
    return [one for one in taken if (one.work, one.side) == (work, side)]


def why_it_failed(setting: Setting, peer: str, said_by_program: str) -> str:
    """The reason that its installation left, if it did not succeed; else its program's."""
    note = setting.peer_python.parent.parent / f"{PEERS[peer]}.failed"
    if note.is_file() and (said := note.read_text(encoding="utf-8").strip()):
        return f"not installed: {said.splitlines()[-1]}"
    return said_by_program
