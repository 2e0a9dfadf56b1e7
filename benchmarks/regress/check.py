"""One run of the check, from the two commits to what it found."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path
from statistics import median
from typing import Any

from benchmarks.programs import BenchmarkError, find_benchmarks
from benchmarks.regress.batches import Batches, MeasureSetting, run_batches
from benchmarks.regress.building import FOLDER, BuildSetting, Side, build_side
from benchmarks.regress.counting import count_side, count_tree
from benchmarks.regress.counts import EXPECTED, CountRow, compare_counts, read_expected, write_expected
from benchmarks.regress.decision import LEAST_ROUNDS
from benchmarks.regress.history import append_line, file_of
from prl.machine_load import Load, LoadWatch, speed_note
from benchmarks.regress.record import Check, SavedBase, read_base, write_record
from benchmarks.regress.report import Outcome, as_markdown, as_text
from benchmarks.regress.revisions import ROOT, Revision, check_out, default_base, git, is_modified, named_base, named_head
from benchmarks.regress.selection import Selection, against_record, chosen, paired
from experiments.machine.build import BuildError, describe_build
from experiments.running.freshness import write_whole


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


def say(text: str) -> None:
    print(f"regress: {text}", flush=True)


def base_of(request: Request) -> Revision | SavedBase:
    if request.base is None:
        return default_base(head=request.head)
    if Path(request.base).is_file():
        return read_base(Path(request.base))
    return named_base(request.base)


def make_head(request: Request) -> Side:
    """Builds it. Raises BenchmarkError."""
    if request.head is None:
        commit = git("rev-parse", "HEAD") + ("-modified" if is_modified() else "")
        side = Side("head", commit, ROOT, request.head_build)
    else:
        commit = named_head(request.head).commit
        side = Side("head", commit, FOLDER / "head", FOLDER / "head" / "build")
        check_out(commit, side.source)
    say(f"building head, {commit[:12]} (output: {side.log})")
    build_side(side, request.build)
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
    wanted = chosen(find_benchmarks(head.programs), request.pattern)
    if isinstance(base, SavedBase):
        return against_record(wanted, list(base.seconds)), None
    programs = sorted({f"benchmarks/{b.program.name}" for b in wanted})
    side = make_base(base, ["prl", "benchmarks/steady/steady_loops", *programs], request)
    return paired(wanted, find_benchmarks(side.programs)), side


def check_history(request: Request) -> None:
    """Before anything is measured. Raises BenchmarkError."""
    if not request.history:
        return
    if request.pattern is not None:
        raise BenchmarkError("--history keeps the whole quick set: leave --filter out")
    if request.head is None and is_modified():
        raise BenchmarkError(
            "--history keeps what commits took, and this tree is modified: commit first, or give --head"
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


def notes_of(
    request: Request, base: dict[str, Any], head: dict[str, Any], title: str, new: tuple[str, ...]
) -> list[str]:
    setting = request.measure
    notes = [f"base {base['commit'][:12]} ({title}), head {head['commit'][:21]}; {setting.rounds} rounds a batch"]
    if setting.rounds < LEAST_ROUNDS:
        notes.append(f"fewer than {LEAST_ROUNDS} rounds: to try, not to judge by")
    for key in ("compiler", "flags", "libraries"):
        if key in base and base[key] != head[key]:
            notes.append(f"{key} differ: base {base[key]}, head {head[key]}")
    if new:
        notes.append(f"new in head, not compared: {', '.join(new)}")
    return notes


def run_check(request: Request) -> bool:
    """Whether there is a regression. Raises BenchmarkError."""
    (request.output / "report.md").unlink(missing_ok=True)  # else the last check's would speak for one that fails
    check_history(request)
    if request.head is not None:
        named_head(request.head)
    base = base_of(request)
    head_side = make_head(request)
    head = describe(head_side)
    if isinstance(base, SavedBase):
        check_machine(base, head)
    selection, base_side = select(request, head_side, base)
    if base_side is None:
        assert isinstance(base, SavedBase)
        described, title, recorded = (
            {"commit": base.commit, "machine": dict(base.machine)},
            "a record, not measured again",
            base.seconds,
        )
    else:
        assert isinstance(base, Revision)
        described, title, recorded = describe(base_side), base.title, {}
    check = Check(described, head, {**vars(request.measure), "filter": request.pattern})
    notes = notes_of(request, described, head, title, selection.new)
    rows: list[CountRow] = []
    counted = 0
    if request.counts:
        rows, counted, said = compare_sides(base_side, base, head_side, check)
        notes += said
    watch = LoadWatch()
    batches = run_batches(selection.sides, request.measure, recorded)
    load = watch.load()
    notes.append(load.text())
    if speed := speed_note(batches.first):
        notes.append(speed)
    check.first, check.second, check.regressions = batches.first, batches.second, batches.regressions
    check.load = load.document()
    if request.history:
        notes.append(f"a line was added to {keep_history(head, check.base['commit'], batches, request.measure, load)}")
    return finish(request, Outcome(batches, request.measure.threshold, rows, counted, notes), check)


def compare_sides(
    base_side: Side | None, base: Revision | SavedBase, head_side: Side, check: Check
) -> tuple[list[CountRow], int, list[str]]:
    say("counting bytes, messages, updates, allocations")
    head = count_side(head_side, strict=True)
    if base_side is not None:
        before = count_side(base_side, strict=False)
        counts, said = before.counts, before.notes
    else:
        assert isinstance(base, SavedBase)
        counts, said = dict(base.counts), []
    check.counts = {"base": dict(counts), "head": dict(head.counts)}
    rows, new = without_new(compare_counts(counts, head.counts, declared_by(head_side)))
    notes = [*head.notes, *(f"of the base: {note}" for note in said if note not in head.notes)]
    if new:
        notes.append(f"{new} counts that the base does not have, not compared")
    return rows, len(head.counts) - new, notes


def declared_by(side: Side) -> dict[str, int] | None:
    """By its own file; None where its commit is too old to have one."""
    file = side.source / EXPECTED.relative_to(ROOT)
    return read_expected(file) if file.exists() else None


def without_new(rows: list[CountRow]) -> tuple[list[CountRow], int]:
    """What there is to show one by one, and how many counts are only new."""
    shown = [row for row in rows if row.base is not None or row.red]
    return shown, len(rows) - len(shown)


def check_counts(request: Request) -> bool:
    """Counts alone, of a build that is there, against what the tree declares. Raises BenchmarkError."""
    expected = read_expected()
    counted = count_tree(request.head_build)
    rows, new = without_new(compare_counts(dict(expected), counted.counts))
    notes = [f"{new} counts are not in counts.json yet: declare them with --write-counts"] if new else []
    outcome = Outcome(None, request.measure.threshold, rows, len(counted.counts), notes)
    print(as_text(outcome), flush=True)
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
    write_whole(request.output / "report.md", as_markdown(outcome))
    print(f"\n{as_text(outcome)}\nregress: samples and table in {request.output}", flush=True)
    return outcome.red
