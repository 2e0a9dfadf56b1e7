"""What the records say of the profile, the machine and its versions."""

from __future__ import annotations

from collections.abc import Iterable
from statistics import fmean, median

from prl.report.records import RecordSet
from plots.render.blocks import Block, Bullets
from plots.render.formats import size, whole
from plots.render.text import literal

_NOTABLE_STEAL = 0.05


def setting_text(value: object) -> str:
    if isinstance(value, bool):
        return "yes" if value else "no"
    if isinstance(value, list):
        return ", ".join(setting_text(item) for item in value)
    return f"{value:g}" if isinstance(value, float) else str(value)


def core_distance_text(records: RecordSet) -> str:
    """The core-to-core latency and how often virtual cores were badly placed, or '' if no run recorded them."""
    seen = [record["cores"] for runs in records.runs.values() for record in runs.values() if "cores" in record]
    if not seen:
        return ""
    trips = [max(cores["round_trip_seconds"]["before"]) for cores in seen]
    counts = (sum(bool(cores.get(key)) for cores in seen) for key in ("repeats", "apart", "sharing"))
    happened = (
        "had to be repeated",
        "began or ended while the host had placed the virtual cores far apart",
        "had two virtual cores on one core of the host",
    )
    return (
        f"cores: a cache line takes {median(trips) * 1e9:.0f} ns from one to the next and back "
        f"(median over {whole(len(seen))} timed runs, {max(trips) * 1e9:.0f} ns at most)"
    ) + "".join(f"; {whole(count)} of the runs {what}" for count, what in zip(counts, happened, strict=True) if count)


def _steals(records: RecordSet, cells: Iterable[str]) -> list[float]:
    return [run["steal"] for cell in cells for run in records.runs.get(cell, {}).values() if "steal" in run]


def steal_sentences(records: RecordSet, cells: Iterable[str]) -> list[str]:
    """What a virtual machine's host took during these configurations' runs, or [] if they did not record it."""
    steals = _steals(records, cells)
    return [f"CPU time lost to a hypervisor (steal): {100 * fmean(steals):.1f} %."] if steals else []


def _steal_text(records: RecordSet) -> str:
    steals = _steals(records, records.runs)
    if not steals:
        return ""
    disturbed = sum(steal > _NOTABLE_STEAL for steal in steals)
    return (
        f"steal: a hypervisor took {100 * fmean(steals):.1f} % of the CPU time on average over {whole(len(steals))} "
        f"timed runs, and more than {100 * _NOTABLE_STEAL:.0f} % in {whole(disturbed)} of them; every run counts"
    )


def machine_blocks(records: RecordSet) -> list[Block]:
    machine, build = records.plan["machine"], records.plan["build"]
    memory = machine.get("memory_bytes")
    items = [
        f"processor: {machine['cpu']}, {machine['usable_cores']} usable cores"
        + (f", {size(float(memory))} of memory" if memory else ""),
        *(text for text in [core_distance_text(records), _steal_text(records)] if text),
        *(
            f"{key.replace('_', ' ')}: {setting_text(value)}"
            for key, value in sorted(build.items())
            if key != "libraries"
        ),
        *(f"{name}: {version}" for name, version in sorted(build.get("libraries", {}).items())),
    ]
    return [Bullets(tuple(map(literal, items)))]


def profile_text(records: RecordSet) -> str:
    profile = records.profile
    runs = sum(len(launches) for launches in records.runs.values())
    return (
        f"Profile {literal(profile['name'])}: {whole(runs)} of {whole(len(records.plan['runs']))} runs; "
        f"at least {profile['launches']} process launches a timing row ({profile['cost_launches']} with a step cost), "
        f"{profile['learning_seeds']} seeds a learning row, budget {whole(profile['learning_steps'])} steps, "
        f"rounds of {profile['timing_steps_per_round']} steps at native cost and "
        f"{profile['cost_steps_per_round']} with a step cost."
    ) + (f" Short rounds have {profile['short_cost_steps']} steps." if profile.get("short_cost_steps") else "")


def cores_and_cpu(records: RecordSet) -> str:
    cores = "1 core" if records.usable_cores == 1 else f"{records.usable_cores} cores"
    return literal(f"{cores} of {records.plan['machine']['cpu']}")
