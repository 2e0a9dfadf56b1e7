"""Lists the figures and verdicts that differ between two result folders.

    python -m prl.report.difference results/reference/default results/default

Both are judged from their records by today's criteria. Figures differ when their 95 % intervals do not overlap, or,
without intervals, by more than 10 %. A timing that has halved or doubled is always listed.
A speedup from a single pair is never listed. The last table says how well the timings repeat.

--strict checks the learning figures of the synchronous runs that both folders have, and the verdicts. Between different
machines, it checks only runs that repeat bitwise on any CPU, and only verdicts that rest on those runs alone.
If such a run has the same command in both folders, it must end with the same parameters and return.
Exit status: 0; 1 if that check fails; 2 for missing, torn or foreign records.
"""

from __future__ import annotations

import argparse
import math
import re
import sys
import textwrap
from collections import Counter
from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path
from statistics import median
from typing import Any

from plots.pages.quick import quick_material
from plots.pages.stale import stale_text
from plots.render.blocks import Row, Table
from plots.render.formats import NOTHING, number, percent
from plots.render.terminal import WIDTH, render_table
from plots.render.text import literal, plain
from plots.verdicts.export import verdict_data
from plots.verdicts.material import Material, gather

from prl.measuring.estimates import half_width
from prl.report.estimates.estimates import FinalRecords
from prl.report.estimates.export import declared_estimates, numbers_of
from prl.report.estimates.measured import Measured
from prl.report.estimates.native import native_speedups
from prl.report.records.archive import plan_in, records_in, unpacked
from prl.report.records.repeatable import bitwise_repeats, is_same_machine, repeated_runs
from prl.statistics import Estimate
from prl.study.planning.quick import is_quick
from prl.study.running.digest_check import DigestCheck, check_digests

Entry = dict[str, Any]
_Pairs = list[tuple[Entry, Entry]]
_TOLERANCE = 0.1
_LARGE_FACTOR = 2.0


def figures_differ(a: Entry, b: Entry) -> bool:
    if a.get("faults") != b.get("faults"):
        return True
    if a["low"] is not None and b["low"] is not None:
        # An upper end beyond the step budget is not known.
        ends = [math.inf if one["high"] is None else one["high"] for one in (a, b)]
        return bool(max(a["low"], b["low"]) > min(ends))
    if a["value"] is None or b["value"] is None:
        return bool(a["shown"] != b["shown"])
    return not math.isclose(a["value"], b["value"], rel_tol=_TOLERANCE)


def _moved_far(a: Entry, b: Entry) -> bool:
    """Whether a timing has halved or doubled, which the wide intervals of a few pairs could hide."""
    values = [a["value"] or 0, b["value"] or 0]
    return bool(a.get("timed") and min(values) > 0 and max(values) >= _LARGE_FACTOR * min(values))


def _differing(pairs: _Pairs) -> _Pairs:
    found = []
    for a, b in pairs:
        if a.get("single_pair") or b.get("single_pair"):
            continue
        if figures_differ(a, b):
            found.append((a, b))
        elif _moved_far(a, b):
            found.append((a, {**b, "shown": f"{b['shown']} (intervals overlap)"}))
    return found


def _figures(data: Entry) -> dict[tuple[str, int], Entry]:
    """Labels of evidence may hold measured numbers, so its key is the label without them and its position."""
    found = {(figure["what"], 0): figure for figure in data["figures"]}
    seen: Counter[str] = Counter()
    for claim in data["claims"]:
        for one in claim["evidence"]:
            key = claim["id"] + one["where"] + re.sub(r"[-\d.,]+", "", one["what"])
            seen[key] += 1
            found[key, seen[key]] = {**claim, **one, "what": f"{one['where']}: {one['what']}"}
    estimates = {(entry["estimate"], 0): entry for entry in data.get("estimates", ())}
    others = {key: entry for key, entry in found.items() if entry["n"] and (entry.get("estimate"), 0) not in estimates}
    return estimates | others


def _entry(estimate: Measured) -> Entry:
    """The estimate in the form of a figure of verdicts.json."""
    comparison, _, row = estimate.id.partition(":")
    return {
        "estimate": estimate.id,
        "id": literal(comparison),
        "what": literal(row.replace("/", " / ")),
        "shown": number(estimate.value) + (estimate.caveat if estimate.faults else ""),
        "depends_on_machine": estimate.depends_on != "seed",
        "timed": estimate.depends_on == "timing",
        "single_pair": estimate.depends_on == "timing" and bool(estimate.baseline) and estimate.n == 1,
        "faults": bool(estimate.faults),
        **numbers_of(estimate),
    }


def compared_data(material: Material) -> Entry:
    """What differences() takes: the verdicts, and every estimate."""
    return {**verdict_data(material, {}), "estimates": list(map(_entry, material.estimates))}


def _table(name: str, pairs: _Pairs, field: str) -> Table:
    rows = tuple(
        Row((a["id"], a.get("what", "the claim"), a[field], b[field], "yes" if a["depends_on_machine"] else "no"))
        for a, b in pairs
    )
    return Table(
        name, f"{name.capitalize()} that differ: {len(rows)}", ("id", "what", "A", "B", "machine-dependent"), rows
    )


def _verdicts(data: Entry) -> dict[tuple[str, str | None], Entry]:
    return {(entry["id"], entry.get("what")): entry for entry in (*data["figures"], *data["claims"])}


def _in_both(a: dict[Any, Entry], b: dict[Any, Entry]) -> _Pairs:
    return [(entry, b[key]) for key, entry in a.items() if key in b]


def _changed(verdicts: _Pairs) -> _Pairs:
    return [(a, b) for a, b in verdicts if a["verdict"] != b["verdict"]]


def differences(a: Entry, b: Entry) -> list[Table]:
    return [
        _table("verdicts", _changed(_in_both(_verdicts(a), _verdicts(b))), "verdict"),
        _table("figures", _differing(_in_both(_figures(a), _figures(b))), "shown"),
    ]


def _digest_check(folder: Path) -> DigestCheck | None:
    """A quick run's seeds are fixed, so its digests show a change that is too small for the intervals."""
    if not is_quick(plan_in(folder)):
        return None
    with unpacked(records_in(folder)) as records:
        return check_digests(records)


def _learning_figures(material: Material, repeated: dict[str, set[int]]) -> tuple[dict[str, Entry], set[str]]:
    """The learning figures of the repeated runs alone, and the ids of those that have all their runs and no fault."""
    runs = material.records.runs
    whole: list[Measured] = []
    partial: list[Measured] = []
    for estimate in material.estimates:
        if estimate.depends_on == "seed" and all(map(repeated.get, estimate.cells)):
            has_all_runs = all(repeated[cell] == runs[cell].keys() for cell in estimate.cells)
            (whole if has_all_runs else partial).append(estimate)
    # A time budget gives a faster machine more seeds, so those figures are estimated again without them.
    cells = {cell for estimate in partial for cell in estimate.cells}
    shared = {cell: {number: runs[cell][number] for number in sorted(repeated[cell])} for cell in cells}
    records = FinalRecords(material.records.plan, {}, shared, {}, None, method=material.records.method)
    wanted = {estimate.id for estimate in partial}
    again = [estimate for estimate in declared_estimates(records, material.only) if estimate.id in wanted]
    # A fault, such as a wrong timed window, says nothing about what was learned.
    figures = {estimate.id: _entry(replace(estimate, faults=())) for estimate in (*whole, *again)}
    return figures, {estimate.id for estimate in whole if not estimate.faults}


def _rests_on(entry: Entry, estimates: set[str]) -> bool:
    """Whether a verdict follows from these estimates alone. A count among a claim's evidence goes with its claim."""
    used = {row["estimate"] for row in entry.get("evidence", [entry]) if row["estimate"]}
    return not entry["depends_on_machine"] and bool(used) and used <= estimates


def _failed_trainings(a: Material, b: Material) -> list[str]:
    """The configurations that give A a learning figure and ended with an error in B, which leaves no figure."""
    plan = b.records.plan
    failed = {run["cell"] for run in plan["runs"] if run["record"] in plan["failures"]}
    learning = {cell for estimate in a.estimates if estimate.depends_on == "seed" for cell in estimate.cells}
    return sorted(failed & learning)


def _must_agree(materials: list[Material], a: Entry, b: Entry) -> tuple[_Pairs, _Pairs]:
    """The verdicts and the learning figures that --strict checks."""
    records = [material.records for material in materials]
    repeated = repeated_runs(*records)
    (first, whole_in_a), (second, whole_in_b) = (_learning_figures(material, repeated) for material in materials)
    verdicts = _in_both(_verdicts(a), _verdicts(b))
    counts = [pair for pair in _in_both(_figures(a), _figures(b)) if not pair[0]["estimate"]]
    counts = [pair for pair in counts if not pair[0]["depends_on_machine"]]
    if not is_same_machine(*records):
        whole = whole_in_a & whole_in_b
        verdicts = [pair for pair in verdicts if all(_rests_on(entry, whole) for entry in pair)]
        counts = [pair for pair in counts if all(_rests_on(entry, whole) for entry in pair)]
    return verdicts, _in_both(first, second) + counts


def _strict_result(
    materials: list[Material], a: Entry, b: Entry, digests: DigestCheck | None
) -> tuple[int, str, list[str]]:
    """The exit status, the result, and a sentence for each cause of a failure."""
    has_learning = any(not figure["depends_on_machine"] for figure, _ in _in_both(_figures(a), _figures(b)))
    # The check of digests covers a quick run's errors and parameters.
    failed = [] if digests else _failed_trainings(*materials)
    repeats = [] if digests else bitwise_repeats(*(material.records for material in materials))
    if not (has_learning or digests or failed or _in_both(_verdicts(a), _verdicts(b))):
        return 2, "The folders have no verdict and no learning figure in common.", []
    verdicts, learning = _must_agree(materials, a, b)
    causes = []
    for pairs, field in ((_changed(verdicts), "verdict"), (_differing(learning), "shown")):
        for first, second in pairs:
            what = first.get("what", "the claim")
            causes.append(f"{first['id']}, {what}: {first[field]} in A, {second[field]} in B")
    sentences = []
    if checked := len(verdicts) + len(learning):
        sentences.append(f"{len(causes)} of {checked} verdicts and learning figures differ.")
    if moved := sum(map(_moved_slightly, learning)):
        sentences.append(f"{moved} more changed within their intervals or by under 10 %.")
    if repeats:
        changed = Counter(cell for cell, is_equal in repeats if not is_equal)
        causes += [f"{literal(cell)} has another result in {count} of its runs." for cell, count in changed.items()]
        sentences.insert(0, f"{changed.total()} of {len(repeats)} trainings that must repeat bitwise differ.")
    if digests:
        causes += [literal(mismatch.sentence) for mismatch in digests.first_mismatches]
        sentences.insert(0, f"B: {digests.verdict.removeprefix('FAILED: ')}")
    if failed:
        causes += [f"{literal(cell)} ended with an error in B." for cell in failed]
        sentences.insert(0, "Some trainings of B ended with an error.")
    if causes or (digests and not digests.passed):
        return 1, " ".join(["FAILED:", *sentences]), causes
    if not sentences:
        return 0, "Nothing was checked, since none of these runs must learn the same in both folders.", []
    return 0, " ".join(["Passed:", *sentences]), []


def _moved_slightly(pair: tuple[Entry, Entry]) -> bool:
    return pair[0]["shown"] != pair[1]["shown"] and not figures_differ(*pair)


def _median_half_width(ratios: Iterable[Estimate]) -> str:
    widths = [width for width in map(half_width, ratios) if not math.isnan(width)]
    return f"{percent(median(widths))} of {len(widths)}" if widths else NOTHING


def repeatability(a: Material, b: Material) -> Table:
    first, second = native_speedups(a.records), native_speedups(b.records)
    pairs = [(gain, second[cell]) for cell, gain in first.items() if cell in second]
    outside = [
        sum(not pair[1 - side].low <= pair[side].value <= pair[1 - side].high for pair in pairs) for side in (0, 1)
    ]
    shares = [f"{percent(count / len(pairs))} of {len(pairs)}" if pairs else NOTHING for count in outside]
    rows = (
        Row(("native speedups outside the other run's interval", *shares)),
        Row(
            (
                "median half-width of all native speedups",
                *(_median_half_width(side.values()) for side in (first, second)),
            )
        ),
    )
    title = "by chance alone, up to 17 % lie outside the interval of an equally precise run"
    return Table("repeatability", title, ("figure", "A", "B"), rows, frozenset({1, 2}))


def _material(folder: Path) -> Material:
    return quick_material(folder) if is_quick(plan_in(folder)) else gather(records_in(folder))


def main(arguments: list[str] | None = None) -> int:
    parser = argparse.ArgumentParser(
        prog="prl.report.difference", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("folders", nargs=2, type=Path, metavar="FOLDER")
    parser.add_argument("--strict", action="store_true", help="fail if a verdict or a figure that must repeat differs")
    options = parser.parse_args(arguments)
    folders = options.folders
    try:
        materials = list(map(_material, folders))
        a, b = map(compared_data, materials)
        digests = _digest_check(folders[1]) if options.strict else None
    except (ValueError, OSError) as error:
        print(f"prl.report.difference: {error}", file=sys.stderr)
        return 2
    tables = differences(a, b)
    status = 0
    result = " ".join(f"{table.title}." for table in tables)
    causes: list[str] = []
    if options.strict:
        status, result, causes = _strict_result(materials, a, b, digests)
    print(result)
    if options.strict:
        print("The tables also list differences that cannot fail the check, such as those of timings.")
    print()
    for name, folder, data in zip("AB", folders, (a, b), strict=True):
        machine = f"{data['machine']['cpu']}, {data['machine']['usable_cores']} cores"
        commit = data["build"].get("commit", "unknown")
        print(plain(literal(f"{name}: {folder} ({machine}, profile {data['profile']}, commit {commit})")))
    for name, material in zip("AB", materials, strict=True):
        if stale := stale_text(material.records):
            print(textwrap.fill(plain(literal(f"{name}: {stale}")), WIDTH))
    for table in tables:
        print("\n" + (render_table(table) if table.rows else f"No {table.id} differ."))
    if alone := len(_figures(a).keys() ^ _figures(b).keys()):
        print(f"\n{alone} figures are in only one of the folders.")
    print(f"\n{render_table(repeatability(*materials))}\n")
    for cause in causes:
        print(textwrap.fill(plain(cause), WIDTH, subsequent_indent="  "))
    print(result)
    if status == 2:
        print(f"prl.report.difference: {result}", file=sys.stderr)
    return status


if __name__ == "__main__":
    sys.exit(main())
