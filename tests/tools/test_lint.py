"""Which files `make lint` checks, and with what."""

import subprocess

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
