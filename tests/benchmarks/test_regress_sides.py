"""The order of launches, what is measured of them, which commits are compared, and what a failure to run looks like."""

from __future__ import annotations

import json
import re
import shutil
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace

import pytest

from benchmarks.regress import building
from benchmarks.regress.__main__ import main, parse_arguments, request_of
from benchmarks.regress.batches import MeasureSetting, run_batches
from benchmarks.regress.building import BuildSetting, Side, build_side
from benchmarks.regress.check import check_machine, finish
from benchmarks.regress.interleaving import Sides, launch, seconds_of, sides_in_turn
from benchmarks.regress.outcome import Outcome
from benchmarks.regress.record import Check, read_base, write_record
from benchmarks.regress.revisions import ROOT, check_out, default_base, named_base, named_head
from benchmarks.regress.selection import against_record, in_both
from prl import machine_load
from prl.bench.programs import Benchmark, find_benchmarks
from prl.launcher import BenchmarkError
from prl.machine_load import Load, parse_stat, speed_note
from tests.quality.planted import PLANTS, planted_text
from tests.quality.power import detection_rate

NAMES = ("returns/gae/1024", "returns/vtrace/1024")


def fake_program(folder: Path, log: Path, nanoseconds: float, names: tuple[str, ...] = NAMES) -> list[Benchmark]:
    """A program whose benchmarks all take so long, and which notes in `log` that it ran."""
    folder.mkdir(parents=True)
    results = [{"name": name, "real_time": 1.0, "cpu_time": nanoseconds, "time_unit": "ns"} for name in names]
    (folder / "out.json").write_text(json.dumps({"context": {}, "benchmarks": results}))
    program = folder / "returns"
    listing = "\n".join(f"echo {name}" for name in names)
    program.write_text(
        f"""#!/bin/sh
case "$*" in *list_tests*) {listing}; exit 0;; esac
echo {folder.name} >>{log}
for word; do case $word in --benchmark_out=*) cp {folder}/out.json "${{word#*=}}";; esac; done
"""
    )
    program.chmod(0o755)
    return find_benchmarks(folder)


def change_first_launches(program: list[Benchmark], log: Path, launches: int, nanoseconds: float) -> None:
    """In so many launches of a fake program its first benchmark takes so long instead."""
    folder = program[0].program.parent
    document = json.loads((folder / "out.json").read_text())
    document["benchmarks"][0]["cpu_time"] = nanoseconds
    (folder / "first.json").write_text(json.dumps(document))
    choose = f"[ $(grep -c {folder.name} {log}) -le {launches} ] && from=first || from=out\n"
    script = program[0].program.read_text()
    program[0].program.write_text(script.replace("for word", f"{choose}for word").replace("/out.json", "/$from.json"))


def test_sides_take_turns() -> None:
    assert [side[0] for index in range(4) for side in sides_in_turn(index)] == list("bhhbbhhb")


def test_a_slower_program_is_found_and_named_in_two_batches(tmp_path: Path) -> None:
    log = tmp_path / "log"
    sides = Sides(fake_program(tmp_path / "base", log, 100.0), fake_program(tmp_path / "head", log, 125.0))
    found = run_batches(sides, MeasureSetting(6, 0.01, 0.1), {}, quiet=True)
    assert found.regressions == list(NAMES)
    pairs = [pair for batch in (found.first, found.second) for rounds in batch.values() for pair in rounds]
    assert len(pairs) == 2 * 2 * 6 and all(pair == pytest.approx([1e-7, 1.25e-7]) for pair in pairs)
    assert log.read_text().split() == ["base", "head", "head", "base"] * 6
    same = run_batches(Sides(sides.base, sides.base), MeasureSetting(6, 0.01, 0.1), {}, quiet=True)
    assert same.regressions == [] and same.second == {}


def test_the_second_batch_is_measured_anew(tmp_path: Path) -> None:
    log = tmp_path / "log"
    sides = Sides(fake_program(tmp_path / "base", log, 100.0), fake_program(tmp_path / "head", log, 100.0))
    change_first_launches(sides.head, log, 6, 140.0)
    found = run_batches(sides, MeasureSetting(6, 0.01, 0.1), {}, quiet=True)
    assert list(found.second) == [NAMES[0]] and found.regressions == []


@pytest.mark.parametrize(("rounds", "as_fast", "times"), [(8, 2, 2), (5, 2, 4)])
def test_what_seems_slower_is_measured_for_longer(tmp_path: Path, rounds: int, as_fast: int, times: int) -> None:
    log = tmp_path / "log"
    base, head = (fake_program(tmp_path / side, log, time, NAMES[:1]) for side, time in (("base", 100.0), ("head", 125.0)))
    change_first_launches(head, log, as_fast, 100.0)
    found = run_batches(Sides(base, head), MeasureSetting(rounds, 0.01, 0.1), {}, quiet=True)
    assert (len(found.first[NAMES[0]]), len(found.second[NAMES[0]])) == (times * rounds, rounds)
    assert found.regressions == [NAMES[0]]


def test_the_fastest_repetition_counts(tmp_path: Path) -> None:
    program = fake_program(tmp_path / "head", tmp_path / "log", 100.0, NAMES[:1])
    document = json.loads((tmp_path / "head/out.json").read_text())
    slow, fast, mean = ({**document["benchmarks"][0], "cpu_time": time} for time in (160.0, 90.0, 10.0))
    document["benchmarks"] = [slow, fast, slow, {**mean, "run_type": "aggregate"}]
    (tmp_path / "head/out.json").write_text(json.dumps(document))
    assert launch(program, 0.05, 3) == {NAMES[0]: pytest.approx(9e-8)}


def test_threads_are_timed_by_the_wall_clock() -> None:
    times = {"real_time": 3.0, "cpu_time": 2.0, "time_unit": "us"}
    assert seconds_of({"name": "returns/gae/16", **times}) == pytest.approx(2e-6)
    assert seconds_of({"name": "transport/threads/real_time", **times}) == pytest.approx(3e-6)
    assert seconds_of({"name": "step/shared/adam/real_time/threads:2", **times}) == pytest.approx(3e-6)
    for alone in ("ppo/update/d4/flat/threads:1/real_time", "tabular/agents/serial/workers:1/manual_time"):
        assert seconds_of({"name": alone, **times}) == pytest.approx(2e-6)
    for in_a_child in ("ppo/round/serial/workers:1/wait:100us", "ppo/end_to_end/d4/environments:16/cores:1"):
        assert seconds_of({"name": f"{in_a_child}/manual_time", **times}) == pytest.approx(3e-6)
    with pytest.raises(BenchmarkError, match="x: worker 1 died"):
        seconds_of({"name": "x", "error_occurred": True, "error_message": "worker 1 died", **times})


def test_what_only_head_has_is_new(tmp_path: Path) -> None:
    head = fake_program(tmp_path / "head", tmp_path / "log", 1.0)
    base = fake_program(tmp_path / "base", tmp_path / "log", 1.0, NAMES[1:])
    selection = in_both(head, base)
    assert (selection.sides.names, selection.new) == ([NAMES[1]], (NAMES[0],))
    assert selection.sides.base[0].program.parent.name == "base"
    assert against_record(head, [NAMES[0]]).new == (NAMES[1],)


# --- commits


def git(folder: Path, *words: str) -> str:
    identity = ["-c", "user.name=a", "-c", "user.email=a@b", "-c", "commit.gpgsign=false"]
    return subprocess.run(
        ["git", *identity, "-C", str(folder), *words], check=True, capture_output=True, text=True
    ).stdout.strip()


@pytest.fixture
def repository(tmp_path: Path) -> Path:
    folder = tmp_path / "repository"
    folder.mkdir()
    git(folder, "init", "--quiet", "--initial-branch=main")
    for content in "12":
        (folder / "file").write_text(content)
        git(folder, "add", "file")
        git(folder, "commit", "--quiet", "--message", content)
    return folder


def test_the_base_is_where_a_branch_left_main(repository: Path) -> None:
    first, second = git(repository, "rev-parse", "HEAD^"), git(repository, "rev-parse", "HEAD")
    # On main itself: the commit before, or the commit that a modified tree is on.
    assert default_base(repository).commit == first
    (repository / "file").write_text("3")
    assert default_base(repository).commit == second
    git(repository, "switch", "--quiet", "--create", "branch")
    git(repository, "commit", "--quiet", "--all", "--message", "3")
    assert default_base(repository).commit == second
    assert named_base("HEAD~2", repository).commit == first
    # Of another commit than the one that is checked out: its own merge base, whatever the tree has.
    (repository / "file").write_text("4")
    assert default_base(repository, "main").commit == first
    assert default_base(repository, "branch").commit == second
    with pytest.raises(BenchmarkError, match="--head 'nothing' is no commit"):
        named_head("nothing", repository)
    with pytest.raises(BenchmarkError, match="'nothing' is neither a commit nor"):
        named_base("nothing", repository)


@pytest.mark.parametrize(
    ("behind", "on_main", "expected"),
    [
        ({"origin/main": 3, "main": 2}, False, 2),
        ({"origin/main": 2, "main": 3}, False, 2),
        ({"origin/main": 3, "main": 3, "upstream/main": 2}, False, 2),
        ({"origin/main": 3, "main": 3, "project/main": 2}, False, 2),
        ({"origin/main": 2, "main": 3, "contributor/main": 0}, False, 2),
        ({"origin/main": 3, "main": 0}, False, 1),
        ({"origin/main": 3, "upstream/main": 2}, True, 2),
        ({"origin/main": 3, "upstream/main": 0}, True, 1),
    ],
)
def test_an_old_copy_of_main_is_not_the_base(repository: Path, behind: dict, on_main: bool, expected: int) -> None:
    if not on_main:
        git(repository, "switch", "--quiet", "--create", "branch")
    for number in "34":
        git(repository, "commit", "--quiet", "--allow-empty", "--message", number)
    for name, commits in behind.items():
        git(repository, "update-ref", f"refs/{'remotes' if '/' in name else 'heads'}/{name}", f"HEAD~{commits}")
    assert default_base(repository).commit == git(repository, "rev-parse", f"HEAD~{expected}")


def test_uncommitted_work_begins_at_the_main_of_any_remote(repository: Path) -> None:
    git(repository, "switch", "--quiet", "--create", "branch")
    git(repository, "commit", "--quiet", "--allow-empty", "--message", "3")
    git(repository, "update-ref", "refs/remotes/project/main", "HEAD")
    (repository / "work").write_text("new")
    git(repository, "add", "work")
    assert default_base(repository).commit == git(repository, "rev-parse", "HEAD")


@pytest.mark.parametrize("command", [("commit", "--all", "--message", "3"), ("checkout", "-b", "other")])
def test_as_a_hook_the_check_leaves_the_users_commit_and_branch_alone(repository: Path, tmp_path: Path, command: tuple) -> None:
    linked, base = tmp_path / "linked", tmp_path / "base"
    git(repository, "worktree", "add", "-b", "topic", str(linked))
    code = (
        "import os, sys; from pathlib import Path; from benchmarks.regress.revisions import check_out\n"
        "for _ in range(2): check_out('main^', Path(sys.argv[1]), Path.cwd())\n"
        "os.system(f'git -C {sys.argv[1]} reset --hard main^')"
    )
    hook = repository / ".git/hooks" / ("pre-commit" if "commit" in command else "post-checkout")
    once = f"mkdir {tmp_path}/called || exit 1"
    hook.write_text(f'#!/bin/sh\n{once}\nPYTHONPATH={ROOT}:{ROOT}/python {sys.executable} -c "{code}" {base}\n')
    hook.chmod(0o755)
    (linked / "file").write_text("3")
    git(linked, *command)
    assert (base / "file").read_text() == "1" and (linked / "file").read_text() == "3"
    expected = ("topic", "3") if "commit" in command else ("other", "2")
    assert (git(linked, "branch", "--show-current"), git(linked, "show", "HEAD:file")) == expected


def test_a_worktree_is_used_again_and_loses_what_was_changed_in_it(repository: Path, tmp_path: Path) -> None:
    first, second = git(repository, "rev-parse", "HEAD^"), git(repository, "rev-parse", "HEAD")
    tree = tmp_path / "trees" / "base"
    check_out(second, tree, repository)
    (tree / "file").write_text("planted")
    (tree / "left").write_text("")
    check_out(first, tree, repository)
    assert (tree / "file").read_text() == "1" and not (tree / "left").exists()
    assert (repository / "file").read_text() == "2"


def test_a_checkout_that_was_moved_or_copied_gets_new_worktrees(repository: Path, tmp_path: Path) -> None:
    first, second = git(repository, "rev-parse", "HEAD^"), git(repository, "rev-parse", "HEAD")
    check_out(second, repository / "trees/base", repository)
    copied = Path(shutil.copytree(repository, tmp_path / "copied"))
    moved = repository.rename(tmp_path / "moved")
    for root in (moved, copied):
        check_out(first, root / "trees/base", root)
        assert (root / "trees/base/file").read_text() == "1"
        assert git(root / "trees/base", "rev-parse", "--git-common-dir") == str(root / ".git")


def source_tree(folder: Path, text: str) -> Path:
    folder.mkdir()
    (folder / ".venv").mkdir()
    preset = {"name": "release", "generator": "Ninja", "binaryDir": "build"}
    (folder / "CMakePresets.json").write_text(json.dumps({"version": 3, "configurePresets": [preset]}))
    (folder / "CMakeLists.txt").write_text(
        "cmake_minimum_required(VERSION 3.25)\nproject(p LANGUAGES CXX)\nadd_executable(prl a.cpp)\n"
    )
    (folder / "a.cpp").write_text(text)
    return folder


def test_a_side_that_does_not_build_is_a_failure_to_run(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(building, "FOLDER", tmp_path / "logs")
    source = source_tree(tmp_path / "source", "int main() { return nothing; }\n")
    side = Side("base", "0123456789abcdef", source, source / "build")
    with pytest.raises(BenchmarkError, match=re.escape("the base, 0123456789ab, does not build: ")) as failure:
        build_side(side, BuildSetting())
    assert str(side.log) in str(failure.value) and "was not declared in this scope" in side.log.read_text()
    assert "return nothing;" in capsys.readouterr().err
    (source / "a.cpp").write_text("int main() { return 3; }\n")
    build_side(side, BuildSetting(), ["prl", "benchmarks/steady/steady_loops"])
    assert subprocess.run([side.prl]).returncode == 3
    (source / "a.cpp").write_text("int main() { return STATUS; }\n")
    for status in (4, 5):
        build_side(side, BuildSetting([f"-DCMAKE_CXX_FLAGS=-DSTATUS={status}"]), ["prl"])
        assert subprocess.run([side.prl]).returncode == status
    with pytest.raises(BenchmarkError, match="has none of the programs benchmarks/micro/returns"):
        build_side(side, BuildSetting(), ["benchmarks/micro/returns"])


def test_programs_of_another_commit_are_removed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(building, "FOLDER", tmp_path / "logs")
    source = source_tree(tmp_path / "source", "int main() {}\n")
    side = Side("head", "0123456789abcdef", source, source / "build")
    lists = source / "CMakeLists.txt"
    before = lists.read_text()
    lists.write_text(before + "add_executable(returns a.cpp)\n")
    build_side(side, BuildSetting(), ["prl", "returns"])
    assert (side.build / "returns").exists()
    lists.write_text(before)
    build_side(side, BuildSetting())
    assert side.prl.exists() and not (side.build / "returns").exists()


@pytest.mark.parametrize(
    ("words", "said"),
    [
        (["--rounds", "2"], "--rounds is 2"),
        (["--threshold", "0"], "--threshold is 0"),
        (["--history", "--filter", "."], "leave --filter out"),
        (["--base", str(ROOT / "README.md")], "is torn or no record"),
    ],
)
def test_bad_input_says_what_was_expected(words: list[str], said: str) -> None:
    with pytest.raises(BenchmarkError, match=said):
        main(words)


def test_the_threshold_is_given_in_per_cent() -> None:
    assert request_of(parse_arguments(["--threshold", "5"])).measure.threshold == 0.05


def test_bad_input_is_no_regression(tmp_path: Path) -> None:
    (tmp_path / "report.md").write_text("no regression")  # the last check's, which says nothing of this one
    write_record(tmp_path / "record.json", Check({}, {}, {}, first={}))
    words = [sys.executable, "-m", "benchmarks.regress", "--base", "no-such-commit", "--output", str(tmp_path)]
    answer = subprocess.run(words, cwd=ROOT, capture_output=True, text=True)
    assert answer.returncode == 2
    assert answer.stderr.startswith("regress: could not be run: --base 'no-such-commit' is neither a commit nor")
    assert answer.stderr.count("\n") == 1
    assert not (tmp_path / "report.md").exists()


def test_a_record_is_the_base_of_another_run(tmp_path: Path) -> None:
    head = {"commit": "c", "machine": {"cpu": "x"}}
    path = tmp_path / "record.json"
    write_record(path, Check({}, head, {}, first={"b": [[1.0, 2.0], [1.0, 3.0]]}, counts={"head": {"run: a": 1}}))
    base = read_base(path)
    assert (base.commit, base.seconds, base.counts) == ("c", {"b": [2.0, 3.0]}, {"run: a": 1})
    check_machine(base, head)
    with pytest.raises(BenchmarkError, match="the record is of another machine"):
        check_machine(base, {"machine": {"cpu": "y"}})
    path.write_text(json.dumps({"kind": "train"}))
    with pytest.raises(BenchmarkError, match="foreign file"):
        read_base(path)


def test_a_record_that_is_the_base_stays(tmp_path: Path) -> None:
    base = tmp_path / "record.json"
    head = {"commit": "c", "machine": {}}
    write_record(base, Check({}, head, {}, first={"b": [[1.0]]}))
    before = base.read_bytes()
    request = request_of(parse_arguments(["--base", str(base), "--output", str(tmp_path)]))
    finish(request, Outcome(None, 0.1), Check({}, head, {}, first={"b": [[2.0]]}))
    assert base.read_bytes() == before
    assert read_base(tmp_path / "record-against-base.json").seconds == {"b": [2.0]}


# --- the machine, and slowdowns to find


def test_busy_time_of_all_cores() -> None:
    busy, steal, cores = parse_stat("cpu  100 50 25 9999 7 5 20 40 0 0\ncpu0 1 1 1 1\ncpu1 1 1 1 1\nintr 5\n")
    ticks = 100  # USER_HZ, fixed on Linux
    assert (busy * ticks, steal * ticks, cores) == (200, 40, 2)


def test_what_the_measurement_itself_takes_is_not_of_others(monkeypatch: pytest.MonkeyPatch) -> None:
    stats, own, clock = iter([(50.0, 1.0, 2), (56.0, 1.5, 2)]), iter([3.0, 8.0]), iter([0.0, 10.0])
    monkeypatch.setattr(machine_load, "parse_stat", lambda *_: next(stats))
    monkeypatch.setattr(machine_load, "_own_seconds", lambda: next(own))
    monkeypatch.setattr(machine_load, "time", SimpleNamespace(monotonic=lambda: next(clock)))
    monkeypatch.setattr(machine_load, "cpu_quota", lambda: (2.0, None))
    load = machine_load.LoadWatch().load()
    assert (load.others, load.steal) == (1 / 20, 0.5 / 10)


def test_a_busy_machine_is_reported() -> None:
    assert "machine quiet" in Load(0.01, 0.0, 0.2, 2).text()
    assert "machine busy: other processes took 50 % of 2 cores" in Load(0.5, 0.0, 2.0, 2).text()
    assert "busy" in Load(0.0, 0.1, 0.2, 2).text() and "10.0 % (steal)" in Load(0.0, 0.1, 0.2, 2).text()


@pytest.mark.parametrize("kernel", PLANTS)
def test_a_slowdown_can_still_be_planted(kernel: str) -> None:
    plant = PLANTS[kernel]
    text = (ROOT / plant.file).read_text()
    planted = planted_text(text, plant, 25)
    assert "* 25 / 100" in planted and planted.replace(text.partition(plant.opening)[2], "") != planted
    with pytest.raises(BenchmarkError, match="mend planted.py"):
        planted_text(text.replace(plant.opening, ""), plant, 25)


def test_power_is_of_a_head_that_was_made_slower() -> None:
    pairs = [[1.0, 1.0 + 0.001 * (i % 5)] for i in range(40)]
    assert [detection_rate(pairs, percent, 20, 2, 30) for percent in (5, 25)] == [0.0, 1.0]


def test_a_machine_that_changes_its_speed_is_reported() -> None:
    rounds = [[1.0, 1.3], [1.5, 1.95]] * 10
    assert "slow round took 50 % longer" in (speed_note({"a": rounds, "b": rounds, "c": [[1.0, 1.0]] * 20}) or "")
    assert speed_note({"a": [[1.0, 1.3], [1.02, 1.3]] * 10}) is None
    assert "50 %" in (speed_note({"a": [[head] for _, head in rounds]}) or "")
