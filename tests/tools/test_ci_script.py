"""The order of .ci/run and its list of failures, with scripts in the place of its commands."""

import shutil
import subprocess
import sys

from fake_tools import script, with_path
from program import ROOT


def run_ci(folder, behaviour=""):
    """Returns the ended script and the commands that it ran. Each of them runs the shell code `behaviour`."""
    (folder / ".ci").mkdir(exist_ok=True)
    shutil.copy(ROOT / ".ci/run", folder / ".ci")
    (folder / "calls").write_text("")
    for name in ("bin/make", ".venv/bin/python", "tools/system_packages.sh"):
        script(folder / name, f'echo "${{0##*/}} $*" >>calls\n{behaviour}')
    done = subprocess.run([folder / ".ci/run"], env=with_path(folder), capture_output=True, text=True, check=False)
    return done, (folder / "calls").read_text().splitlines()


def test_the_manual_and_the_pages_come_before_the_whole_build(tmp_path):
    done, calls = run_ci(tmp_path)
    assert done.returncode == 0, done.stderr
    order = ["make docs", "make test ALL=pages", "make test", "make build"]
    assert [call for call in calls if call in order] == order
    assert "make lint" in calls and "ALL=rest" in calls[-1]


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
