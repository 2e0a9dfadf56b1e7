"""Which benchmarks are compared: names that head has, and of those the ones that the base has, too."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from benchmarks.regress.building import Side
from benchmarks.regress.footprint import START_UP
from benchmarks.regress.intended import REDEFINED, Intention, reason_for
from benchmarks.regress.interleaving import Sides
from benchmarks.regress.quick_set import TIMED_ROWS, is_timed
from benchmarks.regress.record import SavedBase
from benchmarks.regress.verdicts import GONE, NEW, NOT_RUN, SAME_CODE, Finding
from prl.bench.filters import matching, select
from prl.bench.programs import Benchmark, find_benchmarks
from prl.bench.results import short_name
from prl.launcher import BenchmarkError


@dataclass(frozen=True)
class Selection:
    sides: Sides
    new: tuple[str, ...]  # that the base lacks
    left_out: tuple[Finding, ...] = ()  # every row that is not compared, the new ones too


def in_both(head: Sequence[Benchmark], base: Sequence[Benchmark]) -> Selection:
    by_name = {(b.program.name, short_name(b.name)): b for b in base}
    known = [b for b in head if (b.program.name, short_name(b.name)) in by_name]
    new = tuple(short_name(b.name) for b in head if b not in known)
    return Selection(Sides([by_name[b.program.name, short_name(b.name)] for b in known], known), new)


def against_record(head: Sequence[Benchmark], recorded: Sequence[str]) -> Selection:
    """The same beside a record, whose programs are not run. Raises BenchmarkError."""
    known = [b for b in head if short_name(b.name) in recorded]
    new = tuple(short_name(b.name) for b in head if b not in known)
    if not known:
        raise BenchmarkError(
            f"the record has none of these benchmarks: {', '.join(new)}; make a record with --time-all"
        )
    return Selection(Sides([], known), new)


def rows_of(side: Side) -> list[Benchmark]:
    """All that can be timed. Raises BenchmarkError."""
    return [*find_benchmarks(side.programs), *(Benchmark(side.prl, name) for name in START_UP)]


def wanted_rows(rows: Sequence[Benchmark], pattern: str | None) -> list[Benchmark]:
    """Raises BenchmarkError for a filter that is no regular expression."""
    if pattern is None:
        return [row for row in rows if is_timed(short_name(row.name))]
    return matching(rows, pattern)


def edited_programs(base: Path, head: Path) -> list[str]:
    """The base's benchmark programs whose source head has changed or removed: rows may have gone from them."""
    programs = []
    for file in sorted(base.glob("benchmarks/micro/*.cpp")):
        in_head = head / file.relative_to(base)
        if not in_head.exists() or in_head.read_bytes() != file.read_bytes():
            programs.append(f"benchmarks/{file.stem}")
    return programs


def _gone(missing: Sequence[Benchmark], pattern: str | None, base: Side | SavedBase) -> list[str]:
    """Those of the rows that head lacks which would have been timed."""
    if pattern is not None:
        return [short_name(row.name) for row in wanted_rows(missing, pattern)]
    names = [short_name(row.name) for row in missing]
    if isinstance(base, SavedBase):
        return names
    # Whoever removes a row also takes it out of head's set, so the base's set is searched too.
    listing = base.source / "benchmarks/regress/quick_set.py"
    text = listing.read_text(encoding="utf-8") if listing.exists() else ""
    return [name for name in names if is_timed(name) or f'"{name}"' in text]


def select_rows(
    head: Sequence[Benchmark], base: Side | SavedBase, pattern: str | None, built: Sequence[str] = ()
) -> Selection:
    """`built`: the base's programs that are up to date. Raises BenchmarkError."""
    wanted = wanted_rows(head, pattern)
    untimed: Sequence[str] = ()
    if isinstance(base, SavedBase):
        before = [Benchmark(Path(), name) for name in base.seconds]
        common = against_record(wanted, list(base.seconds)) if wanted else in_both([], [])
        untimed = base.untimed
    else:
        before = [row for row in rows_of(base) if str(row.program.relative_to(base.build)) in built]
        common = in_both(wanted, before)
    present = {short_name(row.name) for row in head}
    gone = _gone([row for row in before if short_name(row.name) not in present], pattern, base)
    if pattern is not None and not wanted and not gone:
        select(head, pattern)  # Its error suggests the nearest names.
    left_out = [Finding(name, GONE, "only the base has it") for name in gone]
    for name in common.new:
        if name in untimed:
            left_out.append(Finding(name, NOT_RUN, "the record has no timing of it: make one with --time-all"))
        else:
            left_out.append(Finding(name, NEW, "only head has it"))
    if pattern is None:
        nowhere = [name for name in TIMED_ROWS if name not in present and name not in gone]
        left_out += [Finding(name, NOT_RUN, "no program of either side has it") for name in nowhere]
    return Selection(common.sides, common.new, tuple(left_out))


def worth_timing(sides: Sides, same_programs: set[Path], intended: Sequence[Intention]) -> tuple[Sides, list[Finding]]:
    """The rows to time, and why each of the others is not."""
    names = []
    skipped = []
    for name, row in zip(sides.names, sides.head, strict=True):
        if row.program in same_programs:
            skipped.append(Finding(name, SAME_CODE))
        elif reason := reason_for(name, REDEFINED, intended):
            skipped.append(Finding(name, NEW, f"redefined: {reason}"))
        else:
            names.append(name)
    return sides.only(names), skipped
