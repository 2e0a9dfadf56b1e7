"""One run of the check, from the two commits to what it found."""

from __future__ import annotations

import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path
from statistics import median
from typing import Any

from benchmarks.regress.batches import Batches, MeasureSetting, run_batches, shared_drift
from benchmarks.regress.building import FOLDER, STEADY_LOOPS, BuildSetting, Side, build_side
from benchmarks.regress.counting import count_side, count_tree
from benchmarks.regress.counts import EXPECTED, CountRow, compare_counts, is_cost, read_expected, write_expected
from benchmarks.regress.history import append_line, file_of
from benchmarks.regress.intended import Intention, in_force, read_intended
from benchmarks.regress.interleaving import Sides
from benchmarks.regress.outcome import Circumstances, Outcome
from benchmarks.regress.quick_set import GATED_PROGRAMS
from benchmarks.regress.record import Check, SavedBase, read_base, write_record
from benchmarks.regress.report import as_markdown, as_text, verdict_annotation
from benchmarks.regress.revisions import (
    ROOT,
    Revision,
    check_out,
    commit_of,
    default_base,
    git,
    is_modified,
    named_base,
    named_head,
    short_commit,
    tree_commit,
)
from benchmarks.regress.same_code import same_programs
from benchmarks.regress.selection import Selection, edited_programs, rows_of, select_rows, wanted_rows, worth_timing
from benchmarks.regress.untimed import compare_untimed
from benchmarks.regress.verdicts import FAILED, Finding
from prl.launcher import BenchmarkError
from prl.machine_load import Load, LoadWatch
from prl.own_files import check_own
from prl.redaction import Redaction, rewritten
from prl.study.machine.build import BuildError, describe_build
from prl.study.running.freshness import write_whole


class FailedRowsError(BenchmarkError):
    """The check ran and wrote its report, but some rows failed."""


@dataclass(frozen=True)
class Request:
    """What the command line asked for; None: the default."""

    base: str | None
    head: str | None
    pattern: str | None
    measure: MeasureSetting
    build: BuildSetting
    head_build: Path
    counts: bool
    history: bool
    output: Path
    accepted: Sequence[Intention] = ()
    skip_same_code: bool = False
    strict: bool = False  # whether an undecided row fails the check
    annotate: bool = False  # whether the verdict is also printed for GitHub Actions


def say(text: str) -> None:
    print(f"regress: {text}", flush=True)


def base_of(request: Request) -> Revision | SavedBase:
    if request.base is None:
        return default_base(head=request.head)
    if Path(request.base).is_file():
        saved = read_base(Path(request.base))
        if saved.untimed and commit_of(saved.commit):
            return Revision(saved.commit, "in place of the record, which did not time every row")
        if saved.same_as and saved.pattern == request.pattern and commit_of(saved.same_as):
            return Revision(saved.same_as, "in place of the record, whose rows all had this commit's code")
        return saved
    return named_base(request.base)


def make_head(request: Request) -> Side:
    """Builds it. Raises BenchmarkError."""
    if request.head is None:
        commit = tree_commit()
        side = Side("head", commit, ROOT, request.head_build)
    else:
        commit = named_head(request.head).commit
        side = Side("head", commit, FOLDER / "head", FOLDER / "head" / "build")
        check_out(commit, side.source)
    say(f"building head, {short_commit(commit)} (output: {side.log})")
    build_side(side, request.build, ["prl", STEADY_LOOPS, *GATED_PROGRAMS] if request.pattern is None else None)
    return side


def make_base(base: Revision, programs: list[str], request: Request) -> Side:
    """Builds what is compared of it. Raises BenchmarkError."""
    side = Side("base", base.commit, FOLDER / "base", FOLDER / "base" / "build")
    check_out(base.commit, side.source)
    say(f"building base, {base.short}, {base.title} (output: {side.log})")
    build_side(side, request.build, programs)
    return side


def describe(side: Side) -> dict[str, Any]:
    """Whose figures they are. Raises BenchmarkError."""
    try:
        build = describe_build(side.prl)
    except BuildError as error:
        raise BenchmarkError(str(error)) from error
    return {"commit": side.commit, "machine": build.hardware()} | {
        key: build.build[key] for key in ("compiler", "flags", "libraries")
    }


def select(request: Request, head: Side, base: Revision | SavedBase) -> tuple[Selection, Side | None]:
    rows = rows_of(head)
    if isinstance(base, SavedBase):
        return select_rows(rows, base, request.pattern), None
    wanted = wanted_rows(rows, request.pattern)
    if not wanted:
        say("no benchmark of head matches, so those of the base are built and searched")
    programs = {"prl", *(str(row.program.relative_to(head.build)) for row in wanted or rows)}
    if request.counts:
        programs.add(STEADY_LOOPS)
    check_out(base.commit, FOLDER / "base")
    built = sorted(programs.union(edited_programs(FOLDER / "base", head.source)))
    side = make_base(base, built, request)
    return select_rows(rows, side, request.pattern, built), side


def check_history(request: Request) -> None:
    """Before anything is measured. Raises BenchmarkError."""
    if not request.history:
        return
    if request.pattern is not None:
        raise BenchmarkError("--history keeps the whole quick set: leave --filter out")
    if request.head is None and is_modified():
        raise BenchmarkError(
            "--history stores the timings of commits, and this tree is modified: commit first, or give --head"
        )


def check_machine(base: SavedBase, head: dict[str, Any]) -> None:
    if dict(base.machine) != head["machine"]:
        raise BenchmarkError(f"the record is of another machine: {dict(base.machine)}, this one is {head['machine']}")


def keep_history(described: dict[str, Any], base_commit: str, batches: Batches, setting: MeasureSetting, load: Load) -> Path:
    # A record as base was not measured in these rounds.
    of_base = {name: [pair[0] for pair in rounds] for name, rounds in batches.first.items() if len(rounds[0]) == 2}
    path = file_of(described["machine"])
    append_line(
        path,
        {
            "commit": described["commit"],
            "commit_date": git("show", "--no-patch", "--format=%cI", described["commit"]),
            "date": datetime.now(UTC).isoformat(timespec="seconds"),
            "machine": described["machine"],
            "compiler": described["compiler"],
            "flags": described["flags"],
            "rounds": setting.rounds,
            "busy": load.busy,
            "base": {"commit": base_commit, "medians_seconds": {name: median(own) for name, own in of_base.items()}},
            "medians_seconds": {name: median(pair[-1] for pair in rounds) for name, rounds in batches.first.items()},
        },
    )
    return path


def _differing(base: Mapping[str, Any], head: Mapping[str, Any]) -> dict[str, tuple[Any, Any]]:
    without_paths = Redaction().without_paths  # a saved record has no paths
    return {
        key: (base[key], head[key])
        for key in ("compiler", "flags", "libraries")
        if key in base and rewritten(base[key], without_paths) != rewritten(head[key], without_paths)
    }


def run_check(request: Request) -> bool:
    """Whether there is a regression. Raises BenchmarkError, for a row that failed only after the report is written."""
    check_own(request.output / "record.json")
    check_own(request.output / "report.md", request.output / "record.json")
    (request.output / "report.md").unlink(missing_ok=True)  # else the last check's would speak for one that fails
    check_history(request)
    if request.head is not None:
        named_head(request.head)
    base = base_of(request)
    head_side = make_head(request)
    if isinstance(base, SavedBase):
        check_machine(base, describe(head_side))
    selection, base_side = select(request, head_side, base)
    outcome, check = compare_built(request, base, base_side, head_side, selection)
    red = finish(request, outcome, check)
    if failed := outcome.named(FAILED):
        raise FailedRowsError(f"{', '.join(failed)} failed; the report says why, and judges the other rows")
    return red


def compare_built(
    request: Request, base: Revision | SavedBase, base_side: Side | None, head_side: Side, selection: Selection
) -> tuple[Outcome, Check]:
    """The check itself, once both sides are built. Raises BenchmarkError."""
    started = time.monotonic()
    check = Check({}, describe(head_side), {**vars(request.measure), "filter": request.pattern})
    check.intended = read_intended(head_side.source)
    check.findings = list(selection.left_out)
    same: set[Path] = set()
    if isinstance(base, SavedBase):
        check.base = {"commit": base.commit, "machine": dict(base.machine)}
        title = "a record, not measured again"
        intended = in_force(list(base.intended), check.intended)
    else:
        assert base_side is not None
        check.base = describe(base_side)
        title = base.title
        intended = in_force(read_intended(base_side.source), check.intended)
        # Whoever checks a commit against itself wants its timings.
        if request.skip_same_code and base_side.commit != head_side.commit:
            programs = {head_side.prl, head_side.steady_loops, *(row.program for row in selection.sides.head)}
            same = same_programs(base_side, head_side, programs)
    commits = short_commit(base.commit), short_commit(head_side.commit)
    circumstances = Circumstances(*commits, title, request.measure, _differing(check.base, check.head))
    rows: list[CountRow] = []
    counted = 0
    if request.counts:
        both_same = {head_side.prl, head_side.steady_loops} <= same
        rows, counted = compare_sides(head_side if both_same else base_side, base, head_side, check, circumstances)
        circumstances.instructions = compare_untimed(check, base_side, head_side, same, request.build)
    sides, skipped = worth_timing(selection.sides, same, intended)
    check.findings += skipped
    batches = _time_rows(request, sides, base, check, circumstances) if sides.head else None
    intended = [*intended, *request.accepted]
    threshold = request.measure.threshold
    outcome = Outcome(batches, threshold, rows, counted, check.findings, intended, request.strict, circumstances)
    check.findings = outcome.rows
    check.regressions = outcome.slower
    check.seconds = time.monotonic() - started
    return outcome, check


def _time_rows(
    request: Request, sides: Sides, base: Revision | SavedBase, check: Check, circumstances: Circumstances
) -> Batches:
    watch = LoadWatch()
    batches = run_batches(sides, request.measure, base.seconds if isinstance(base, SavedBase) else {})
    load = watch.load()
    check.first, check.second, check.load = batches.first, batches.second, load.document()
    circumstances.load = load
    circumstances.drift = shared_drift(batches)
    if request.history and batches.first:
        circumstances.history = keep_history(dict(check.head), base.commit, batches, request.measure, load)
    return batches


def compare_sides(
    base_side: Side | None, base: Revision | SavedBase, head_side: Side, check: Check, circumstances: Circumstances
) -> tuple[list[CountRow], int]:
    """The counts that differ, and how many were compared."""
    say("counting bytes, messages, updates, allocations")
    head = count_side(head_side, strict=False)
    check.findings += [Finding(name, FAILED, f"in head: {why}") for name, why in head.failures.items()]
    if base_side is not None:
        before = head if base_side is head_side else count_side(base_side, strict=False)
        counts, said = before.counts, before.notes
    else:
        assert isinstance(base, SavedBase)
        counts, said = dict(base.counts), []
    check.counts = {"base": dict(counts), "head": dict(head.counts)}
    rows, new = without_new(compare_counts(counts, head.counts, declared_by(head_side)))
    # Costs get findings of their own, and the counts of a run that failed are not gone.
    rows = [row for row in rows if not is_cost(row.name) and (row.head is not None or not head.failures)]
    circumstances.uncounted = {"head": head.notes, "base": [note for note in said if note not in head.notes]}
    circumstances.new_counts = new
    return rows, len(head.counts) - new


def declared_by(side: Side) -> dict[str, int] | None:
    """By its own file; None where its commit is too old to have one."""
    file = side.source / EXPECTED.relative_to(ROOT)
    return read_expected(file) if file.exists() else None


def without_new(rows: list[CountRow]) -> tuple[list[CountRow], int]:
    """What there is to show one by one, and how many counts are only new."""
    shown = [row for row in rows if row.base is not None or row.red]
    return shown, len(rows) - len(shown)


def _annotate(request: Request, outcome: Outcome) -> None:
    if request.annotate and (line := verdict_annotation(outcome)):
        print(line, flush=True)


def check_counts(request: Request) -> bool:
    """Counts alone, of a build that is there, against what the tree declares. Raises BenchmarkError."""
    expected = read_expected()
    counted = count_tree(request.head_build)
    rows, new = without_new(compare_counts(dict(expected), counted.counts))
    circumstances = Circumstances(new_counts=new)
    outcome = Outcome(None, request.measure.threshold, rows, len(counted.counts), circumstances=circumstances)
    print(as_text(outcome), flush=True)
    _annotate(request, outcome)
    return outcome.red


def declare_counts(request: Request) -> None:
    """Raises BenchmarkError."""
    counts = {name: int(value) for name, value in count_tree(request.head_build).counts.items()}
    write_expected(counts)
    say(f"{len(counts)} counts declared in benchmarks/regress/counts.json")


def finish(request: Request, outcome: Outcome, check: Check) -> bool:
    request.output.mkdir(parents=True, exist_ok=True)
    record = request.output / "record.json"
    if request.base is not None and Path(request.base).resolve() == record.resolve():
        record = record.with_name("record-against-base.json")  # the same call again has to find the same base
    write_record(record, check)
    write_whole(request.output / "report.md", Redaction().without_paths(as_markdown(outcome)))
    print(f"\n{as_text(outcome)}\nregress: samples and table in {request.output}", flush=True)
    _annotate(request, outcome)
    return outcome.red
