"""What the short study has found, as the document that `prl advise --json` prints.

Its kind is `advice`, or `trainer advice` with --for.

    measured         Each mode has its command, keywords, steps_per_second, speedup and memory_bytes. Its
                     differs_from_serial is null, "rounding" or "learning". same_weights says whether the timed rounds
                     ended as the serial run's did.
    advised          One of those modes, or null if the timings were disturbed.
    fewest_workers   The mode with the fewest workers that comes within 10 % of the best speed. It is null like
                     `advised`, and also if a mode with still fewer workers was cut from the budget or not ranked.
    amdahl           It has the `limit` of the advised mode, and is null for the serial run, auto and the GPU learner.
    workload         The steps and the seconds of a timed serial round, and the output of `prl profile`.
    notes, not_run   What was changed or left out, and which modes failed.
"""

from __future__ import annotations

import shlex
from collections.abc import Sequence
from dataclasses import replace
from statistics import median

from prl.advice import sharing
from prl.advice.ratios import estimate
from prl.advice.short_study import ShortStudy, short_study
from prl.errors import Error
from prl.measuring.clock import Budget
from prl.measuring.decisions import PRECISION, Side, compared
from prl.options import typed, without
from prl.records import ADVICE_VERSION, Record, void_timings
from prl.report.estimates.pairing import learn_the_same
from prl.report.standard.groups import Cell
from prl.report.standard.mode_advice import ModeAdvice, ranked_modes
from prl.statistics import Estimate
from prl.study.problem.modes import AUTO
from prl.study.problem.study_text import words_of
from prl.thread_traits import work_seconds

# The options by which the modes of the study differ.
_OF_A_MODE = ("collect", "workers", "agreement", "learner-threads", "shards", "device", "instances-per-process")
_IMPLAUSIBLE = "Amdahl's law allows no such gain"


class Findings:
    def __init__(self, study: ShortStudy, words: Sequence[str]):
        """`words` are the user's options of `prl train`. Raises Error if the serial run has no result."""
        self._study = study
        self._words = words
        self._group = study.group
        self._serial = next(cell for cell in self._group.cells if cell.name.endswith("-serial"))
        if not self._serial.runs:
            failure = next(iter(self._group.records.plan["failures"].values()), "")
            raise Error(failure or "the budget ended before the modes were timed once: give a larger --budget", 1)

    def _mode_options(self, cell: Cell) -> dict[str, str]:
        planned = dict(self._group.study.definition(cell.name)["options"])
        own = {name: planned[name] for name in _OF_A_MODE if name in planned and name not in self._study.probe.options}
        return own or {"collect": "serial"}

    def _shares_a_process(self, cell: Cell) -> bool:
        return sharing.OPTION.removeprefix("--") in self._mode_options(cell)

    def _name(self, cell: Cell) -> str:
        if self._shares_a_process(cell):
            return "serial, with all instances in one process"
        if cell is self._serial:
            return "serial"
        return cell.label if cell.is_auto else cell.title

    def _differs_from_serial(self, cell: Cell) -> str | None:
        """Why the weights are not those of a serial run with the user's options, as far as the options tell."""
        if self._study.probe.added:
            return "learning"
        sums_in_order = all(cell.configuration[key] == self._serial.configuration[key] for key in ("shards", "device"))
        is_exact = all(run.get("module", {}).get("exact", True) for run in cell.runs.values())
        return None if cell is self._serial or (sums_in_order and is_exact) else "rounding"

    def _row(self, cell: Cell, advice: ModeAdvice | None) -> Record:
        options = words_of(self._study.probe.added | self._mode_options(cell))
        speedup = cell.estimates.get("speedup", Estimate(1.0, 1.0, 1.0, len(cell.runs)))
        return {
            "mode": self._name(cell),
            "workers": cell.workers,
            "options": shlex.join(options),
            "keywords": {name[2:].replace("-", "_"): value for name, value in typed(options).items()},
            "command": shlex.join(["prl", "train", *without(self._words, *typed(options)), *options]),
            "differs_from_serial": self._differs_from_serial(cell),
            "same_weights": learn_the_same(cell.runs, self._serial.runs),
            "steps_per_second": cell.estimates["throughput"].value,
            "speedup": estimate(speedup),
            "memory_bytes": cell.memory_bytes,
            "disturbed": cell.estimates.get("speedup", cell.estimates["throughput"]).is_disturbed,
            "tied": bool(advice and cell in advice.tied),
            "not_ranked": self._reason_unranked(cell, advice) if advice else None,
        }

    def _reason_unranked(self, cell: Cell, advice: ModeAdvice) -> str | None:
        return _IMPLAUSIBLE if self._gains_by_noise(cell) else advice.reason_unranked(cell)

    def _round_seconds(self, phase: str) -> float:
        return float(median(run["seconds"][phase] / run["counts"]["rounds"] for run in self._serial.runs.values()))

    def _workload(self) -> Record:
        planned = self._study.probe.workload
        counts = self._serial.record["counts"]
        return {
            "title": planned.title,
            "environments": planned.environments,
            "cores": planned.cores,
            "steps": counts["environment_steps"] / counts["rounds"],
            "collect_seconds": self._round_seconds("collect"),
            "learn_seconds": self._round_seconds("learn"),
            "profile": planned.profile,
            "commit": self._serial.record["provenance"]["commit"],
            "void_timings": void_timings(self._serial.record["machine"]),
        }

    def _bottleneck(self) -> str:
        """The largest part of the serial run's longer phase. Only the profile tells whether steps block."""
        if self._round_seconds("learn") > self._round_seconds("collect"):
            return "learning"
        seconds = work_seconds(self._serial.record)
        if seconds["inference"] > seconds["steps"]:
            return "inference"
        return "blocking steps" if self._study.probe.workload.blocks else "CPU-bound steps"

    def _limit(self, workers: int, learners: int) -> Record:
        """1 / (c / W + (1 - c) / L) for W rollout workers and L learners."""
        collecting = self._round_seconds("collect")
        share = collecting / (collecting + self._round_seconds("learn"))
        return {"collection_share": share, "limit": 1 / (share / workers + (1 - share) / learners)}

    def _amdahl(self, cell: Cell) -> Record | None:
        """None for a mode that has no fixed numbers of rollout workers and learners."""
        if cell is self._serial or cell.is_auto or cell.configuration["device"] != self._serial.configuration["device"]:
            return None
        learners = cell.configuration["learner_threads"] if cell.configuration["agreement"] == "none" else cell.workers
        return self._limit(cell.workers, learners)

    def _gains_by_noise(self, cell: Cell) -> bool:
        """Whether the mode shows a gain that no interval supports and that its threads cannot explain."""
        speedup = cell.estimates.get("speedup")
        if speedup is None or speedup.value <= 1 or speedup.low > 1 or self._shares_a_process(cell):
            return False
        workload = self._study.probe.workload
        amdahl = self._limit(workload.environments, workload.cores) if cell.is_auto else self._amdahl(cell)
        if amdahl is None:
            return False
        # A timing may exceed its limit, as long as the limit explains the larger part of the gain.
        excess = speedup.value / amdahl["limit"]
        return bool(amdahl["limit"] < max(1 + PRECISION, excess))

    def _fewest_workers(self, advice: ModeAdvice) -> Cell | None:
        """None if a mode with still fewer workers was cut or not ranked, since that one may be as fast."""
        cut = [mode for mode in self._study.cut if mode.form != AUTO]
        unknown = [max(mode.workers, mode.learner_threads) for mode in cut]
        for cell in self._group.cells:
            if not cell.is_auto and (not cell.runs or advice.reason_unranked(cell)):
                unknown.append(cell.threads)
        # The serial run stands for the modes with one thread.
        return None if any(1 < threads < advice.smallest.threads for threads in unknown) else advice.smallest

    def _advice(self) -> ModeAdvice | None:
        """None if only disturbed timings could decide. Instances share a process only if the user says so."""
        cells = tuple(cell for cell in self._group.cells if not self._shares_a_process(cell))
        rivals = replace(self._group, cells=cells)
        speedups = [cell.estimates["speedup"] for cell in rivals.having("speedup")]
        if speedups and max(speedups, key=lambda speedup: speedup.value).is_disturbed:
            return None
        plausible = tuple(cell for cell in cells if not self._gains_by_noise(cell))
        return ranked_modes(replace(rivals, cells=plausible), self._serial)

    def _gains_from_sharing(self, cell: Cell) -> bool:
        if not self._shares_a_process(cell) or not learn_the_same(cell.runs, self._serial.runs):
            return False
        speedup = cell.estimates["speedup"]
        return not speedup.is_disturbed and compared(speedup) is Side.ABOVE

    def document(self) -> Record:
        advice = self._advice()
        rows = {cell: self._row(cell, advice) for cell in self._group.measured}
        fewest = self._fewest_workers(advice) if advice else None
        disturbed = self._group.records.disturbed.values()
        missing = [cell for cell in self._group.cells if not cell.runs]
        return {
            "schema_version": ADVICE_VERSION,
            "kind": "advice",
            "workload": self._workload(),
            "bottleneck": self._bottleneck() if advice else None,
            "advised": rows[advice.fastest] if advice else None,
            "fewest_workers": rows[fewest] if fewest else None,
            "amdahl": self._amdahl(advice.fastest) if advice else None,
            "shared_processes": next((row for cell, row in rows.items() if self._gains_from_sharing(cell)), None),
            "measured": list(rows.values()),
            "not_run": {self._name(cell): self._group.study.why_missing(cell.name) for cell in missing},
            "notes": list(self._study.notes),
            "disturbed_by": sorted({name for runs in disturbed for names in runs.values() for name in names}),
        }


def advise(words: Sequence[str], counts: Sequence[int], budget: Budget) -> Record:
    """Times the main modes with these options of `prl train`, and with these `counts` of workers. Raises Error."""
    with short_study(words, counts, budget) as study:
        return Findings(study, words).document() | {"seconds": budget.used()}
