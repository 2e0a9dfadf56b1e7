"""What the tables call a configuration: its parallel mode where that tells it apart, and else its name in the study."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from typing import Any

from prl.modes import ALL_ON_GPU_LABEL, GPU_LEARNER_LABEL, MODES, network_name

Settings = Mapping[str, Any]
# How a mode's description gives each setting. Defaults are left out.
_WORDS = {
    "collect": {"mpi": "MPI", "gpu": "GPU rollouts"},
    "agreement": {"none": "", "server": "parameter server"},
    "schedule": {"lock-step": "", "sync": "", "free-running": "asynchronous", "async": "asynchronous"},
    "inference": {"workers": "", "learner": "central inference"},
}


def _described(settings: Settings) -> list[str]:
    parts = [words.get(settings[key], settings[key]) for key, words in _WORDS.items() if key in settings]
    if settings.get("learner_threads", 1) > 1 and settings.get("agreement", "none") == "none":
        parts.append(f"{settings['learner_threads']} learner threads")
    if settings.get("device", "cpu").startswith("cuda"):
        parts.append(GPU_LEARNER_LABEL)
    return list(filter(None, parts))


def mode_label(settings: Settings) -> str:
    """The name of the mode in prl.modes, or a description of a rarer one."""
    parts = _described(settings)
    if settings.get("collect") == "gpu" and settings.get("gpu-learner") != "processor":
        return ALL_ON_GPU_LABEL
    if parts[1:] == [GPU_LEARNER_LABEL]:
        return GPU_LEARNER_LABEL
    for row in MODES:
        options = row.options
        is_like = parts == _described(options | {"learner_threads": int(options.get("learner-threads", 1))})
        # Two of the MPI modes differ only in their all-reduce algorithm.
        way_fits = row.place != "mpi" or settings.get("all-reduce") == options.get("all-reduce")
        shards_fit = "shards" not in options or str(settings.get("shards")) == options["shards"]
        if is_like and way_fits and shards_fit and not row.spares_a_core:
            return row.label
    return " + ".join(parts) or "serial"


def _words(text: str) -> set[str]:
    return set(re.findall(r"\w+", text.lower()))


def only_names_mode(name: str, label: str) -> bool:
    """Whether a configuration's name in its study says nothing that its mode's label does not."""
    return _words(name) <= _words(label)


def workload_name(configurations: Iterable[Settings]) -> str:
    """The algorithms, environments and modules of these configurations, without the folders of a user's files."""
    names = []
    for configuration in configurations:
        environment = configuration.get("environment", "")
        if environment.startswith("py:"):
            environment = environment.removeprefix("py:").rpartition("/")[2]
        name = " on ".join(filter(None, (configuration.get("algorithm"), environment)))
        if network := network_name(configuration):
            name += f" with {network}"
        names.append(name)
    return ", ".join(dict.fromkeys(filter(None, names)))
