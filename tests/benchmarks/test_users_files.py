"""No command replaces a file that prl did not write, unless an option names that file."""

import os
import shutil
import subprocess
import sys

import pytest
from program import PRL, ROOT

from prl.own_files import is_own

RELEASE = ROOT / "tests/released/90f9ecc5"
BENCH = (
    f"benchmarks.run_all --build {PRL.parent} --filter encode/fp16/10000 --repetitions 1 --min-time 0.001 --output ."
)
MINE = '{"mine": 1}'


def call(command, folder):
    program = [PRL] if command.startswith("prl ") else [sys.executable, "-m"]
    words = [*program, *command.removeprefix("prl ").split()]
    environment = os.environ | {"PYTHONPATH": str(ROOT)}
    return subprocess.run(words, cwd=folder, env=environment, capture_output=True, text=True, timeout=120)


@pytest.mark.parametrize(
    ("command", "name"),
    [
        (BENCH, "codecs.json"),
        (f"benchmarks.run_all --draw {RELEASE}/parts.tar.xz --output .", "benchmark-results.md"),
        ("benchmarks.compare --report-only --output .", "report.md"),
        ("benchmarks.diagnosis causes --output .", "diagnosis_causes.json"),
        (f"benchmarks.modes --build {PRL.parent} --output .", "study/report.md"),
        ("benchmarks.regress --output .", "report.md"),
        ("benchmarks.regress.history_figure --history history.jsonl", "history.svg"),
        ("prl reproduce --profile smoke --output .", "report.md"),
        (f"prl report {RELEASE.with_name('da23f242')}/commands.tar.xz --output .", "report.md"),
        (f"prl tune --study {RELEASE.with_name('f21396c9')}/study.toml --output .", "trials/mine.checkpoint"),
        (f"prl plot {RELEASE}/ppo.json", "plot.png"),
        ("prl export ppo.policy", "ppo.safetensors"),
    ],
)
def test_a_command_refuses_to_replace_a_users_file(tmp_path, command, name):
    shutil.copy(RELEASE / "ppo.policy", tmp_path)
    (tmp_path / name).parent.mkdir(exist_ok=True)
    (tmp_path / name).write_text(MINE)
    outcome = call(command, tmp_path)
    assert outcome.returncode == 2 and name in outcome.stderr
    assert (tmp_path / name).read_text() == MINE


def test_the_benchmarks_run_beside_a_users_summary_and_replace_that_of_a_release(tmp_path):
    summary = tmp_path / "summary.json"
    for content in (MINE, (RELEASE / "summary.json").read_text()):
        summary.write_text(content)
        assert call(BENCH, tmp_path).returncode == 0
        assert (summary.read_text() == content) == (content == MINE)
    assert is_own(summary)


def test_plot_and_export_replace_their_own_files(tmp_path):
    shutil.copy(RELEASE / "ppo.policy", tmp_path)
    for command in 2 * [f"prl plot {RELEASE}/ppo.json", "prl export ppo.policy"]:
        assert call(command, tmp_path).returncode == 0
