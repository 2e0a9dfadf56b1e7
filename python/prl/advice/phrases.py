"""How times and ratios are written in an answer."""

from __future__ import annotations

from prl.records import Record
from prl.shell_text import pasteable

Section = tuple[str, list[str]]  # a sentence, and the lines below it
_DIFFERENCES = {
    "rounding": "It does not give the serial run's weights: it divides each minibatch, which changes the rounding.",
    "learning": "It does not give the serial run's weights.",
}


def command_lines(mode: Record) -> list[str]:
    """A mode's command, and a sentence if its weights are not the serial run's. Every command is printed by this."""
    command = pasteable(mode["command"])
    difference = mode.get("differs_from_serial")
    return [command, _DIFFERENCES[difference]] if difference else [command]


def duration(seconds: float) -> str:
    units = (1.0, "s"), (1e3, "ms"), (1e6, "us")
    factor, unit = next((pair for pair in units if seconds * pair[0] >= 1), (1e9, "ns"))
    value = seconds * factor
    return f"{value:.0f} {unit}" if value >= 10 else f"{value:.1f} {unit}"


def ratio_text(estimate: Record) -> str:
    bounds = "" if estimate["low"] is None else f" [{estimate['low']:.2f}, {estimate['high']:.2f}]"
    caveat = f" ({estimate['caveat']})" if bounds and estimate.get("caveat") else ""
    return f"{estimate['value']:.2f}{bounds}{caveat}"
