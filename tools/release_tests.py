"""Runs a release's own Python tests against today's code and build, to find what would break its users' programs.

The status is 0 if the only failures are those that tests/released/RELEASE/expected_failures.toml explains,
1 if there are others, and 2 if the tests could not be run.

An entry of that file has a `reason` and an `error`. It excuses a failure only if the error is part of the statement
that failed or of its message. An entry that is only a reason, as in the oldest lists, excuses any error.
"""

from __future__ import annotations

import argparse
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import tomllib
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parent.parent
_ERRORS_FILE = "release_errors.json"


def pytest_terminal_summary(terminalreporter: Any) -> None:
    """The release's pytest loads this module as a plugin, which saves each failure's statement and message."""
    errors: dict[str, str] = {}
    for report in terminalreporter.getreports("failed") + terminalreporter.getreports("error"):
        marked = [line[1:].strip() for line in report.longreprtext.splitlines() if line.startswith(("> ", "E "))]
        errors.setdefault(report.nodeid, "\n".join(marked) or report.longreprtext)
    (terminalreporter.config.rootpath / _ERRORS_FILE).write_text(json.dumps(errors), encoding="utf-8")


def _git(folder: Path, *words: str) -> str:
    return subprocess.check_output(["git", *words], cwd=folder, text=True)


def _assemble(tree: Path, release: str, build: Path) -> None:
    """Tests find the code relative to their own files, so they get a copy of the checkout with its edits."""
    _git(ROOT, "clone", "--quiet", "--shared", "--no-checkout", ".", str(tree))
    _git(tree, "reset", "--quiet")
    _git(tree, "restore", f"--source={release}", "--staged", "--worktree", "tests")
    files = _git(ROOT, "ls-files", "-z", "--cached", "--others", "--exclude-standard", ":!tests")
    for name in files.split("\0"):
        if (ROOT / name).is_file() or (ROOT / name).is_symlink():
            (tree / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy2(ROOT / name, tree / name, follow_symlinks=False)
    # The releases' tests take whatever git lists in results/ for a sample file, so git must not list the links there.
    links = [f"results/reference/{path.name}" for path in tree.glob("results/reference/*") if path.is_symlink()]
    _git(tree, "update-index", "--force-remove", "--", *links)
    (tree / ".git/info").mkdir(exist_ok=True)
    (tree / ".git/info/exclude").write_text("\n".join(links), encoding="utf-8")
    (tree / "build").symlink_to(build)
    (tree / ".venv").symlink_to(sys.prefix)


def _failed_tests(release: str, build: Path, pytest_arguments: list[str]) -> dict[str, str]:
    """The error of each test that fails and of each file that cannot be imported. Raises CalledProcessError."""
    with tempfile.TemporaryDirectory(prefix="release-") as folder:
        tree = Path(folder)
        _assemble(tree, release, build)
        command = [sys.executable, "-m", "pytest", "-q", "--continue-on-collection-errors", "-o", "testpaths=tests"]
        command += ["-p", "tools.release_tests", "--tb=long"]
        variables = {"PRL_BUILD_DIR": str(build)}
        ended = subprocess.run([*command, *pytest_arguments], cwd=tree, env=os.environ | variables)
        failures = tree / _ERRORS_FILE
        if ended.returncode == 1 and failures.is_file():
            return dict(json.loads(failures.read_text(encoding="utf-8")))
        ended.check_returncode()
        return {}


def _excuse(entries: dict[str, Any], test: str, error: str) -> tuple[bool, str]:
    """Whether the list excuses this failure, and its reason or what is wrong."""
    file, _, name = test.partition("::")
    of_file = entries.get(file, {})
    entry = of_file.get(name) or of_file.get(name.partition("[")[0])
    if not entry:
        return False, f"it is not listed, and fails with\n{error}"
    if isinstance(entry, str):
        return True, f"{entry} (Its error was not checked.)"
    if not isinstance(entry, dict) or not entry.get("error") or not entry.get("reason"):
        return False, f"its entry needs a reason and an error, and it fails with\n{error}"
    if str(entry["error"]) not in error:
        return False, f"it is listed with the error {entry['error']!r}, but fails with\n{error}"
    return True, entry["reason"]


def main() -> int:
    releases = sorted(folder.name for folder in (ROOT / "tests/released").iterdir() if folder.is_dir())
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("release", choices=releases)
    parser.add_argument("pytest_arguments", nargs=argparse.REMAINDER, help="such as tests/plots -n 2 (default: all)")
    options = parser.parse_args()
    # A shell's background job ignores SIGINT and SIGQUIT, and nohup ignores SIGHUP. The tests would inherit that.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    signal.signal(signal.SIGQUIT, signal.SIG_DFL)
    signal.signal(signal.SIGHUP, signal.SIG_DFL)
    build = Path(os.environ.get("PRL_BUILD_DIR", ROOT / "build")).resolve()
    listing = ROOT / "tests/released" / options.release / "expected_failures.toml"
    try:
        entries = tomllib.loads(listing.read_text(encoding="utf-8")) if listing.is_file() else {}
        failed = _failed_tests(options.release, build, options.pytest_arguments)
    except tomllib.TOMLDecodeError as error:
        parser.exit(2, f"release_tests: {listing}: {error}\n")
    except (subprocess.CalledProcessError, OSError) as error:
        parser.exit(2, f"release_tests: {error}\n")
    unexplained = 0
    for test, its_error in failed.items():
        is_excused, explanation = _excuse(entries, test, its_error)
        print(f"{'expected' if is_excused else 'UNEXPLAINED'}: {test}: {explanation}")
        if not is_excused:
            unexplained += 1
    print(f"{options.release}: {unexplained} unexplained and {len(failed) - unexplained} expected failures")
    return 1 if unexplained else 0


if __name__ == "__main__":
    sys.exit(main())
