"""Figures that the README's sentences quote, although no study estimates them. Each has an id like an estimate."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Mapping
from pathlib import Path
from statistics import median

from prl.study.quantities import whole_run_seconds
from prl.study.planning.quick import ALGORITHMS_STUDY
from prl.report.estimates.measured import Measured
from plots.pages.answers import amended_counts, decidable_claims, stated_claims
from plots.verdicts import Kind
from plots.verdicts.amendments import Amendments
from plots.verdicts.material import Material
from prl.measuring.estimates import half_width

# The package `benchmarks` computes these, and builds on this one. They are therefore read from its page.
_ON_THE_PAGE_OF_PARTS = {
    "message between threads": r"message takes ([\d.]+) µs with threads",
    "message between ranks": r"message takes .*? ([\d.]+) µs with MPI",
    "least lead over the plain PPO": r"prl is (?:about )?([\d.]+).* times as fast as `examples/plain_ppo`",
}


def _as_estimates(figures: Mapping[str, float]) -> list[Measured]:
    return [Measured(value, value, value, 1, id=name) for name, value in figures.items()]


def _seconds_outside_training(run: Material, mode: str) -> float:
    """The median seconds that the whole trainings of a mode spent on their start-up and their exit."""
    seconds = []
    for cell, records in run.records.runs.items():
        if re.fullmatch(rf"{ALGORITHMS_STUDY}\.\w+-{mode}-\d+", cell):
            for record in records.values():
                training = sum(record["seconds"][phase] for phase in ("collect", "learn", "evaluate"))
                seconds.append(whole_run_seconds(record) - training)
    return median(seconds)


def figures_of_run(run: Material, amendments: Amendments) -> list[Measured]:
    """The counts of verdicts, the milliseconds that emulated steps sleep, and how precise the algorithms' table is."""
    speedups = [estimate for estimate in run.estimates if estimate.comparison == f"{ALGORITHMS_STUDY}.run_speedup"]
    decidable = decidable_claims(run)
    verdicts = Counter(claim.verdict.kind for claim in decidable)
    amended, changed = amended_counts(run.claims, amendments)
    figures = {
        "claims": len(stated_claims(run.claims)),
        "decidable claims": len(decidable),
        "confirmed claims": verdicts[Kind.CONFIRMED],
        "refuted claims": verdicts[Kind.REFUTED],
        "amended claims": amended,
        "verdicts changed by amendments": changed,
        "sleep in prl": 1e3 * run.records.calibration["step_cost_seconds"],
        "sleep in Ray": 1e3 * run.records.calibration["design_step_cost_seconds"],
    }
    if widths := [half_width(speedup) for speedup in speedups if speedup.n > 1]:
        figures["launches of a speedup"] = median(speedup.n for speedup in speedups)
        figures["half-width of a speedup"] = median(widths)
        figures["start-up and exit of MPI"] = _seconds_outside_training(run, "mpi")
    return _as_estimates(figures)


def figures_of_parts(page: Path) -> list[Measured]:
    """Raises ValueError if the page lacks one of them."""
    text = page.read_text(encoding="utf-8")
    figures = {}
    for name, pattern in _ON_THE_PAGE_OF_PARTS.items():
        found = re.search(pattern, text)
        if not found:
            raise ValueError(f"{page.name} does not give the {name}: draw it from a whole run of the parts")
        figures[name] = float(found[1])
    return _as_estimates(figures)
