"""The order of .ci/run and its list of failures, with scripts in the place of its commands."""

import json
import re
import shlex
import shutil
import subprocess
import sys

from fake_tools import script, with_path
from program import PRL, ROOT


def run_ci(folder, behaviour="", words=()):
    """Returns the ended script and the commands that it ran. Each of them runs the shell code `behaviour`."""
    (folder / ".ci").mkdir(exist_ok=True)
    shutil.copy(ROOT / ".ci/run", folder / ".ci")
    (folder / "calls").write_text("")
    for name in ("bin/make", ".venv/bin/python", "tools/system_packages.sh"):
        script(folder / name, f'echo "${{0##*/}} $*" >>calls\n{behaviour}')
    command = [folder / ".ci/run", *words]
    done = subprocess.run(command, env=with_path(folder), capture_output=True, text=True, check=False)
    return done, (folder / "calls").read_text().splitlines()


def test_the_manual_and_the_pages_come_before_the_whole_build(tmp_path):
    done, calls = run_ci(tmp_path)
    assert done.returncode == 0, done.stderr
    order = ["make docs", "make test ALL=pages", "make test", "make build"]
    assert [call for call in calls if call in order] == order
    assert "make lint" in calls and "ALL=rest" in calls[-1]


def listed_by_ctest(folder, *selection):
    """The command of each test. ctest reads them from another folder, or it would overwrite the log of this run."""
    (folder / "CTestTestfile.cmake").write_text(f'subdirs("{PRL.parent}")')
    listed = json.loads(subprocess.check_output(["ctest", "--show-only=json-v1", *selection], cwd=folder))
    return {test["name"]: test.get("command", []) for test in listed["tests"]}


def work_of(folder, *part):
    """The tests that this part gives to ctest, and its other commands."""
    done, calls = run_ci(folder, words=part)
    assert done.returncode == 0, done.stderr
    tests = []
    others = {call for call in calls if not call.startswith("make test")}
    for call in set(calls) - others:
        words = [*call.split(maxsplit=3), "--dry-run"]
        # An outer make passes its own variables on.
        alone = ["env", "-u", "MAKEFLAGS", "-u", "ALL", "-u", "CTEST_ARGS"]
        planned = subprocess.check_output([*alone, *words], cwd=ROOT, text=True)
        tests += listed_by_ctest(folder, *shlex.split(re.search(r"--no-label-summary(.*)", planned)[1]))
    return tests, others


def test_the_two_parts_together_and_the_plain_run_each_hold_every_group_of_tests_once(tmp_path):
    program_tests, program_commands = work_of(tmp_path, "program")
    report_tests, report_commands = work_of(tmp_path, "reports")
    plain_tests, plain_commands = work_of(tmp_path)
    assert program_tests and report_tests
    assert sorted(program_tests + report_tests) == sorted(plain_tests) == sorted(listed_by_ctest(tmp_path))
    assert program_commands | report_commands == plain_commands


def test_each_file_that_the_group_cli_ignores_is_run_by_another_group(tmp_path):
    groups = listed_by_ctest(tmp_path)
    ignored = set(re.findall(r"--ignore[ =](\S+)", " ".join(groups.pop("pytest_cli"))))
    assert ignored and all((ROOT / file).is_file() for file in ignored)
    assert ignored <= set().union(*groups.values())


def test_an_unknown_part_runs_nothing(tmp_path):
    done, calls = run_ci(tmp_path, words=["report"])
    assert (done.returncode, calls) == (2, [])


def test_a_run_goes_on_after_failures_and_ends_with_all_of_them(tmp_path):
    failures = {
        "lint": "lint: mypy failed",
        "test ALL=pages": "FAILED tests/plots/test_a.py::test_b - assert 1 == 2",
        "reproduce PROFILE=smoke": "ERROR: no report",
        "test": "    12 - ppo_learner_test (SEGFAULT)",
    }
    cases = "".join(f'"{words}") echo "{line}"; exit 2;; ' for words, line in failures.items())
    failed, calls = run_ci(tmp_path, f'case "$*" in {cases} esac')
    assert failed.returncode == 1
    last_part = failed.stdout.rpartition("\n== ")[2]
    assert all(f"make {words} (" in last_part and line in last_part for words, line in failures.items())
    assert "make docs" not in last_part

    passed, all_calls = run_ci(tmp_path)
    assert passed.returncode == 0
    assert sorted(calls) == sorted(all_calls)


def test_the_progress_log_has_each_failure_and_the_cpu_seconds_of_each_file(tmp_path):
    shutil.copy(ROOT / "tests/conftest.py", tmp_path)
    burn = "import time\nwhile time.process_time() < 0.3: pass"
    busy = f"import subprocess\ndef test_a(): subprocess.run({[sys.executable, '-c', burn]})\ndef test_b(): pass"
    (tmp_path / "test_busy.py").write_text(busy)
    (tmp_path / "test_wrong.py").write_text("def test_c(): assert False")
    words = [sys.executable, "-m", "pytest", "-n", "1", "--dist", "loadfile", "--progress-log=log"]
    variables = with_path(tmp_path, PYTHONPATH=str(ROOT / "tests/support"))
    subprocess.run(words, cwd=tmp_path, env=variables, capture_output=True, check=False)
    lines = [line.split() for line in (tmp_path / "log").read_text().splitlines()]
    assert sorted(line[-1] for line in lines) == ["test_busy.py", "test_wrong.py", "test_wrong.py::test_c"]
    (seconds,) = [float(line[0]) for line in lines if line[-1] == "test_busy.py"]
    assert seconds >= 0.3
