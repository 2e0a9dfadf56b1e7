"""Which files `make lint` checks, and with what."""

import json
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tools import lint
from tools.lint import commands_for, inputs_digest, new_files


def test_released_files_are_exempt_after_moves_and_rewrites(tmp_path):
    def git(*words):
        identity = ["-c", "user.name=test", "-c", "user.email=test@example.invalid"]
        subprocess.run(["git", *identity, *words], cwd=tmp_path, check=True, capture_output=True)

    def commit(**files):
        for name, text in files.items():
            (tmp_path / name).write_text(text)
        git("add", "-A")
        git("commit", "-m", "step")

    git("init")
    commit(stays="a", moves="b")
    git("tag", "release")
    git("mv", "moves", "moved once")
    commit(added="c")
    commit(**{"moved once": "rewritten", "moves": "a new file under an old name"})
    git("mv", "moved once", "moved twice")
    (tmp_path / "untracked").write_text("d")
    assert new_files(tmp_path, "release") == ["added", "moves", "untracked"]


def test_tests_are_linted_and_not_type_checked(tmp_path):
    commands = commands_for(["tools/lint.py", "tests/tools/test_lint.py"], tmp_path)
    assert {command[0] for command in commands if "tools/lint.py" in command} == {"ruff", "mypy"}
    assert {command[0] for command in commands if "tests/tools/test_lint.py" in command} == {"ruff"}


def test_a_file_is_checked_again_when_anything_that_it_reaches_changes(tmp_path):
    def digest(root, flags="-O2", **changed):
        files = {"unit": '#include "near"', "near": '#include "far"', "far": "", "other": "", ".clang-tidy": ""}
        root.mkdir(exist_ok=True)
        for name, text in (files | changed).items():
            (root / name).write_text(text)
        return inputs_digest(root, "unit", f"c++ -I{root} {flags}")

    first = digest(tmp_path)
    assert first == digest(tmp_path / "clone") == digest(tmp_path, other="int x;")
    assert first != digest(tmp_path, far="int x;")
    assert first != digest(tmp_path, flags="-DX")
    assert first != digest(tmp_path, **{".clang-tidy": "Checks: '*'"})


@pytest.fixture
def lint_unity_build(tmp_path, monkeypatch):
    """A function that lints these texts as the files of one unity build, and counts the runs of clang-tidy."""
    if not Path(sys.executable).with_name("clang-tidy").exists():
        pytest.skip("make lint installs clang-tidy")
    shutil.copy(lint.ROOT / ".clang-tidy", tmp_path)
    monkeypatch.setattr(lint, "ROOT", tmp_path)
    monkeypatch.setattr(lint, "PASSED", tmp_path / "passed")
    execute = lint.execute

    def check(*texts):
        runs = []
        monkeypatch.setattr(lint, "execute", lambda command: runs.append(command) or execute(command))
        paths = [tmp_path / f"{number}.cpp" for number in range(len(texts))]
        for path, text in zip(paths, texts, strict=True):
            path.write_text(text)
        by_file = {str(path): f"c++ -std=c++20 -o unity.o -c {path}" for path in paths}
        units = [{"directory": str(tmp_path), "file": file, "command": command} for file, command in by_file.items()]
        (tmp_path / "compile_commands.json").write_text(json.dumps(units))
        batches = lint.batches_of(lint.tidy_commands([path.name for path in paths], tmp_path), by_file)
        return {"passed": sum(lint.count_passes(batch, by_file) for batch in batches), "runs": len(runs)}

    return check


def test_a_unity_build_is_read_once_and_then_only_its_changed_files(lint_unity_build):
    assert lint_unity_build("int one();", "int two();", "int three();") == {"passed": 3, "runs": 1}
    assert lint_unity_build("int one();", "int two();", "int three();") == {"passed": 3, "runs": 0}
    assert lint_unity_build("int one();", "int BadName();", "int three();") == {"passed": 2, "runs": 1}


@pytest.mark.parametrize(
    ("fault", "later", "check"),
    [
        ("int BadName();", "", "readability-identifier-naming"),
        ("#include <stddef.h>", "", "modernize-deprecated-headers"),
        (
            "int share(int n) { return n == 0 ? 1 / n : 1; }",
            "int share(int);\nint caller() { return share(2); }",
            "clang-analyzer-core.DivideZero",
        ),
        (
            "namespace far { int item(); }\nusing far::item;",
            "namespace far { int item(); }\nusing far::item;\nint caller() { return item(); }",
            "misc-unused-using-decls",
        ),
    ],
)
def test_a_fault_within_a_unity_build_is_reported_for_its_own_file(lint_unity_build, capsys, fault, later, check):
    for _ in range(2):
        assert lint_unity_build("int one();", fault, later)["passed"] == 2
        printed = capsys.readouterr().out
        assert "failed on 1.cpp" in printed and check in printed


def test_only_a_file_with_a_finding_is_read_again_and_a_finding_that_needs_two_files_does_not_count(lint_unity_build):
    assert lint_unity_build("int one();\n\n", "int BadName();", "int three();") == {"passed": 2, "runs": 2}
    texts = ("int zero() { return 0; }", "int zero();\nint share() { return 1 / zero(); }", "int other();")
    assert lint_unity_build(*texts) == {"passed": 3, "runs": 2}


def test_every_file_is_read_alone_if_the_joined_text_does_not_compile(lint_unity_build):
    texts = ("int twice() { return 1; }", "int twice() { return 2; }", "int share(int n) { return n ? 1 : 1 / n; }")
    assert lint_unity_build(*texts) == {"passed": 2, "runs": 4}


def test_a_file_that_another_target_compiles_too_is_not_joined(tmp_path, monkeypatch):
    monkeypatch.setattr(lint, "ROOT", tmp_path)
    units = []
    for name, target in (("a", "other"), ("a", "unity"), ("b", "unity"), ("c", "unity")):
        (tmp_path / name).touch()
        units.append({"file": str(tmp_path / name), "command": f"c++ -o {target}.o -c {tmp_path / name}"})
    a, b, c = (["clang-tidy", name] for name in "abc")
    assert lint.batches_of([a, b, c], lint.commands_by_file(units)) == [[a], [b, c]]
