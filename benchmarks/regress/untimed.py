"""The comparisons that need no quiet machine, beside the declared counts: instructions, peak memory and learning."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from fnmatch import fnmatchcase
from pathlib import Path
from threading import Lock

from benchmarks.regress.building import BuildSetting, Side
from benchmarks.regress.callgrind import built_for_avx2, count_instructions, why_uncountable
from benchmarks.regress.counts import cost_findings
from benchmarks.regress.footprint import MEMORY, peak_bytes
from benchmarks.regress.learning import TASKS, compare_learning
from benchmarks.regress.record import Check
from benchmarks.regress.verdicts import FAILED, NEW, NOT_RUN, SAME_CODE, Finding
from prl.launcher import BenchmarkError

# How Valgrind took part in the counting of instructions.
COUNTED, COUNTED_FOR_AVX2, NOT_COUNTED, NOT_NEEDED = "counted", "counted for AVX2", "not counted", "not needed"


def add_instructions(check: Check, sides: dict[str, Side], setting: BuildSetting) -> str:
    """Adds Valgrind's counts, and returns how it took them."""
    counted: dict[str, dict[str, float]] = {}
    verdict = NOT_RUN
    try:
        for side in sides.values():
            if why := why_uncountable(side):
                raise BenchmarkError(why)
        if needs_avx2 := "512" in check.head["machine"]["instruction_set"]:
            print("regress: building the loops for AVX2, since Valgrind cannot run AVX-512", flush=True)
        building = Lock()  # One build already uses every core.

        def count(side: Side) -> dict[str, float]:
            with building:
                built = built_for_avx2(side, setting) if needs_avx2 else side
            return count_instructions(built.steady_loops)

        with ThreadPoolExecutor() as pool:
            jobs = {title: pool.submit(count, side) for title, side in sides.items()}
        if "base" in jobs:
            counted["base"] = jobs["base"].result()
        # If Valgrind could count the base, a failure from here on is head's own.
        if counted or any(name.endswith("(Valgrind)") for name in check.counts.get("base", {})):
            verdict = FAILED
        counted["head"] = jobs["head"].result()
    except BenchmarkError as error:
        check.findings.append(Finding("instructions: *", verdict, str(error)))
        return NOT_COUNTED
    for title, counts in counted.items():
        # The CPU's counter may have worked for one side, and those counts have no counterpart.
        others = {name: value for name, value in check.counts[title].items() if not name.startswith("instructions: ")}
        check.counts[title] = others | counts
    return COUNTED_FOR_AVX2 if needs_avx2 else COUNTED


def add_peak_memory(check: Check, sides: dict[str, Side]) -> None:
    for row in MEMORY:
        for title in sorted(sides, reverse=True):  # Head is first, since its failure is the one that counts.
            try:
                check.counts[title][row] = peak_bytes(sides[title].prl, row)
            except BenchmarkError as error:
                check.findings.append(Finding(row, FAILED if title == "head" else NEW, f"{title}: {error}"))
                break


def add_learning(check: Check, sides: dict[str, Side]) -> None:
    if "base" not in sides:
        check.findings.append(Finding("learning/*", NOT_RUN, "a record cannot train: give a commit as the base"))
        return
    learned = compare_learning(sides["base"].prl, sides["head"].prl, list(TASKS))
    check.findings += learned.findings
    check.steps_to_target = learned.steps


def _has_instructions(counts: dict[str, float]) -> bool:
    return any(name.startswith("instructions: ") for name in counts)


def compare_untimed(
    check: Check, base: Side | None, head: Side, same_programs: set[Path], setting: BuildSetting
) -> str:
    """Adds instructions, peak memory and learning to a check that has its counts. Returns how Valgrind took part."""
    sides = {"base": base, "head": head} if base else {"head": head}
    valgrind = ""
    if head.steady_loops in same_programs:
        valgrind = NOT_NEEDED
    elif not all(_has_instructions(check.counts[title]) for title in sides):
        print("regress: counting instructions with Valgrind", flush=True)
        valgrind = add_instructions(check, sides, setting)
    if head.prl in same_programs:
        check.findings += [Finding(name, SAME_CODE) for name in (*MEMORY, *TASKS)]
    else:
        print("regress: comparing peak memory and learning", flush=True)
        add_peak_memory(check, sides)
        add_learning(check, sides)
    explained = [row.name for row in check.findings]
    for row in cost_findings(check.counts["base"], check.counts["head"]):
        if not any(fnmatchcase(row.name, pattern) for pattern in explained):
            check.findings.append(row)
    return valgrind
