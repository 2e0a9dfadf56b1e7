"""What else must change in a run's command, so that `prl train` accepts the option that addresses a loss."""

from __future__ import annotations

from prl.records import Record

# A record's configuration has these values where the option was not given.
_DEFAULTS = {
    "all_reduce": "direct",
    "balance": "none",
    "broadcast": "ranks",
    "cut_stragglers": None,
    "grain": 0,
    "lag": 0,
    "publish_weights": True,
    "server_shards": 1,
}
_REFUSED_WITH = {
    "--agreement all-reduce": ("balance", "broadcast", "lag", "publish_weights"),
    "--codec fp16": ("all_reduce",),
    "--cut-stragglers 0.5": ("grain",),
    "--grain 1": ("balance", "cut_stragglers"),
    "--schedule async": ("balance", "broadcast", "cut_stragglers", "grain", "lag", "server_shards"),
    "--schedule pipelined": ("balance", "cut_stragglers", "lag"),
}
_DIRECTED_GRAPHS = ("exponential", "one-peer", "random-peer")


def _refused_keys(option: str, configuration: Record) -> list[str]:
    keys = [key for key in _REFUSED_WITH.get(option, ()) if configuration.get(key, _DEFAULTS[key]) != _DEFAULTS[key]]
    if option == "--codec fp16" and configuration.get("all_reduce") == "auto":
        keys.remove("all_reduce")
    if option == "--schedule async" and configuration.get("graph") in _DIRECTED_GRAPHS:
        keys.append("graph")
    if option == "--agreement all-reduce" and configuration.get("shards", 1) not in (1, configuration["workers"]):
        keys.append("shards")
    return keys


def with_conditions(option: str, configuration: Record) -> str:
    """The option, followed by those that it needs and by those that have to go."""
    workers = configuration["workers"]
    environments = configuration.get("environments", 0)
    words = option
    if option == "--agreement all-reduce" and configuration.get("collect") == "mpi":
        words += " --all-reduce auto"
    if option == "more --workers" and 0 < environments <= workers:
        words += " and --envs"
    if option == "--schedule async" and environments % workers:
        words += " with --envs a multiple of --workers"
    if refused := _refused_keys(option, configuration):
        words += " without " + " and ".join("--" + key.replace("_", "-") for key in refused)
    return words
