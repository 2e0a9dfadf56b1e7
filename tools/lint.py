"""Lints the files that were added after the first release: `make lint`.

ruff, clang-format and clang-tidy check all of them, and mypy those that are not tests. Files of that release are
exempt, also after a move. clang-tidy takes minutes, so it skips a file that has passed with the same inputs. Most of
its time goes to headers, so it reads the files of a unity build as one. A file with a finding is then read alone.
"""

from __future__ import annotations

import argparse
import hashlib
import json
import os
import re
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path

RELEASE = "f21396c9"
ROOT = Path(__file__).resolve().parent.parent
# Clang cannot read GCC's precompiled headers or its tuning parameters.
GCC_ONLY = re.compile(r' (-include ("[^"]*|\S*)cmake_pch\.hxx"?|-Winvalid-pch|--param=\S+)')
# With its default of 225,000 states a function, the static analyzer takes most of the time of `make lint`.
ANALYZER_BUDGET = ("-Xclang", "-analyzer-config", "-Xclang", "max-nodes=10000")
# The analyzer would skip a function that it has followed from a caller, who may now be in another file.
EVERY_FUNCTION = ("--extra-arg=-Xclang", "--extra-arg=-analyzer-inlining-mode=all")
# In joined files, a use in the next file would hide that such a declaration is unused.
USING_DECLARATION = re.compile(r"^ *using [\w:]+;", re.MULTILINE)
PASSED = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "prl" / "clang-tidy"
LINT_SETTINGS = ("tools/requirements-lint.txt", "tools/lint.py")


def git(root: Path, command: str, *words: str) -> list[str]:
    output = subprocess.run(["git", command, "-z", *words], cwd=root, capture_output=True, text=True, check=True).stdout
    return [word.strip("\n") for word in output.split("\0") if word.strip("\n")]


def new_files(root: Path, release: str) -> list[str]:
    """The files added since `release`. Moves are followed commit by commit, so a moved file stays exempt."""
    exempt = set(git(root, "ls-tree", "-r", "--name-only", release))
    moves = ("--find-renames", "-l0", "--name-status", "--diff-filter=R")
    words = git(root, "log", "--reverse", "--topo-order", "--format=", *moves, f"{release}..HEAD")
    words += git(root, "diff", *moves, "HEAD")
    for old, new in zip(words[1::3], words[2::3], strict=True):
        if old in exempt:
            exempt.remove(old)
            exempt.add(new)
    present = git(root, "ls-files", "--cached", "--others", "--exclude-standard")
    return sorted(name for name in present if name not in exempt and (root / name).is_file())


def tidy_commands(files: Sequence[str], database: Path) -> list[list[str]]:
    """A header is checked with the new sources that include it, or else by itself."""
    headers = [name for name in files if name.endswith(".hpp")]
    sources = [name for name in files if name.endswith(".cpp")]
    text = "".join((ROOT / name).read_text(encoding="utf-8") for name in sources + headers)
    units = sources + [name for name in headers if f'#include "{name}"' not in text]
    only_new = f"--header-filter=/({'|'.join(map(re.escape, headers)) or '/'})$"
    options = ["--quiet", "--warnings-as-errors=*", only_new, "-p", str(database)]
    options += [f"--extra-arg={word}" for word in ANALYZER_BUDGET]
    return [["clang-tidy", *options, unit] for unit in units]


def for_clang(units: Sequence[dict[str, str]]) -> list[dict[str, str]]:
    """The compile commands for clang-tidy. Each file of a unity build gets that build's command."""
    made = []
    for unit in units:
        file, command = unit["file"], GCC_ONLY.sub("", unit["command"])
        parts = re.findall(r'#include "(.*)"', Path(file).read_text(encoding="utf-8")) if "/Unity/" in file else [file]
        made += [{**unit, "file": part, "command": command.replace(file, part)} for part in parts]
    return made


def commands_by_file(units: Sequence[dict[str, str]]) -> dict[str, str]:
    """One line for each target that compiles the file, since clang-tidy reads it once for each."""
    by_file: dict[str, str] = {}
    for unit in units:
        by_file[unit["file"]] = by_file.get(unit["file"], "") + unit["command"] + "\n"
    return by_file


def commands_for(files: Sequence[str], database: Path) -> list[list[str]]:
    python = [name for name in files if name.endswith(".py")]
    checks = [
        ("ruff check", python),
        ("ruff format --check", python),
        ("mypy --strict", [name for name in python if "tests" not in Path(name).parts]),
        ("clang-format --dry-run --Werror", [name for name in files if name.endswith((".cpp", ".hpp", ".cu", ".cuh"))]),
    ]
    return [[*tool.split(), *names] for tool, names in checks if names] + tidy_commands(files, database)


def inputs_digest(root: Path, unit: str, compiler_command: str) -> str:
    """A digest, equal in every clone, of a file, the headers that it reaches, its flags and the linter's settings."""
    texts: dict[str, str] = {}
    waiting = [root / name for name in (unit, *LINT_SETTINGS)]
    waiting += [root / folder / ".clang-tidy" for folder in Path(unit).parents]
    while waiting:
        path = waiting.pop()
        if path.is_file() and (name := os.path.relpath(path, root)) not in texts:
            texts[name] = path.read_text(encoding="utf-8")
            included = re.findall(r'#\s*include "(.*?)"', texts[name])
            waiting += [folder / header for header in included for folder in (root, path.parent)]
    inputs = json.dumps([unit, compiler_command.replace(str(root), ""), texts], sort_keys=True)
    return hashlib.sha256(inputs.encode()).hexdigest()


def execute(command: Sequence[str]) -> subprocess.CompletedProcess[str]:
    program = Path(sys.executable).with_name(command[0])
    # clang-tidy can take minutes, so it gives way to the tests that CI runs beside it.
    nice = ["nice"] if command[0] == "clang-tidy" else []
    return subprocess.run([*nice, str(program), *command[1:]], cwd=ROOT, capture_output=True, text=True, check=False)


def passes(command: Sequence[str]) -> bool:
    result = execute(command)
    if result.returncode != 0:
        unit = f" on {command[-1]}" if command[0] == "clang-tidy" else ""
        print(f"lint: {command[0]} failed{unit}\n{result.stdout}{result.stderr}", flush=True)
    return result.returncode == 0


def suspects_among(commands: Sequence[list[str]]) -> list[list[str]]:
    """Lints the joined text of the commands' files, and returns the commands whose file may have a fault.

    A file of #include lines would not do, since the analyzer and some checks look only at the main file.
    """
    *words, first = commands[0]
    texts = [(ROOT / command[-1]).read_bytes() + b"\n" for command in commands]
    with tempfile.TemporaryDirectory() as folder:
        joined, overlay = Path(folder, "joined.cpp"), Path(folder, "overlay.json")
        joined.write_bytes(b"".join(texts))
        entry = {"type": "file", "name": str(ROOT / first), "external-contents": str(joined)}
        overlay.write_text(json.dumps({"version": 0, "use-external-names": False, "roots": [entry]}), encoding="utf-8")
        result = execute([*words, *EVERY_FUNCTION, f"--vfsoverlay={overlay}", first])
    if result.returncode == 0:
        return []
    findings = re.findall(r"^(.*):(\d+):\d+: error: ", result.stdout, re.MULTILINE)
    # Any file may be at fault after a crash, a finding in a header, or an error that stops the analyzer.
    is_complete = result.returncode == 1 and "clang-diagnostic-error" not in result.stdout
    if not is_complete or {path for path, _ in findings} != {str(ROOT / first)}:
        return list(commands)
    command_of_line = [command for command, text in zip(commands, texts, strict=True) for _ in text.splitlines()]
    return [command_of_line[int(line) - 1] for _, line in findings]


def batches_of(commands: Sequence[list[str]], compiler_commands: dict[str, str]) -> list[list[list[str]]]:
    """The clang-tidy commands of one unity build form a batch. Every other command is a batch of its own."""
    batches: dict[str | int, list[list[str]]] = {}
    for number, command in enumerate(commands):
        path = ROOT / command[-1]
        compiled = compiler_commands.get(str(path), "") if command[0] == "clang-tidy" else ""
        can_join = compiled and not USING_DECLARATION.search(path.read_text(encoding="utf-8"))
        # Only the files of a unity build have the same object file.
        batches.setdefault(compiled.replace(str(path), "") if can_join else number, []).append(command)
    return list(batches.values())


def count_passes(batch: Sequence[list[str]], compiler_commands: dict[str, str]) -> int:
    """How many of the batch's commands pass, or have passed with the same inputs."""
    if batch[0][0] != "clang-tidy":
        return sum(map(passes, batch))
    units = [command[-1] for command in batch]
    marks = [PASSED / inputs_digest(ROOT, unit, compiler_commands.get(str(ROOT / unit), "")) for unit in units]
    due = [command for command, mark in zip(batch, marks, strict=True) if not mark.exists()]
    suspects = suspects_among(due) if len(due) > 1 else due
    passed = [mark for command, mark in zip(batch, marks, strict=True) if command not in suspects or passes(command)]
    with suppress(OSError):  # a home folder that cannot be written costs only time
        PASSED.mkdir(parents=True, exist_ok=True)
        for mark in passed:
            mark.touch()
    return len(passed)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=Path, default=ROOT / "build", help="a configured build (default: build)")
    parser.add_argument("files", nargs="*", help="default: all new files")
    arguments = parser.parse_args()
    try:
        files = arguments.files or new_files(ROOT, RELEASE)
        units = for_clang(json.loads((arguments.build / "compile_commands.json").read_text(encoding="utf-8")))
    except subprocess.CalledProcessError as error:
        parser.exit(2, f"lint: the history back to {RELEASE} is needed (git fetch --unshallow): {error.stderr}")
    except OSError as error:
        parser.exit(2, f"lint: {error}: run make lint\n")
    with tempfile.TemporaryDirectory() as folder, ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        Path(folder, "compile_commands.json").write_text(json.dumps(units), encoding="utf-8")
        by_file = commands_by_file(units)
        commands = commands_for(files, Path(folder))
        passed = sum(pool.map(lambda batch: count_passes(batch, by_file), batches_of(commands, by_file)))
    print(f"lint: {passed} of {len(commands)} checks passed")
    return 0 if passed == len(commands) else 1


if __name__ == "__main__":
    sys.exit(main())
