"""No command replaces a file that prl did not write, unless an option names that file."""

import os
import shutil
import subprocess
import sys

import pytest
from matplotlib.figure import Figure
from program import PRL, ROOT

from prl.output_file import write_output
from prl.own_files import is_own
from prl.study.running.archive_file import write_archive

RELEASE = ROOT / "tests/stored/90f9ecc5"
BENCH = (
    f"benchmarks.run_all --build {PRL.parent} --filter encode/fp16/10000 --repetitions 1 --min-time 0.001 --output ."
)
TUNE = f"prl tune --study {RELEASE.with_name('f21396c9')}/study.toml --output ."
GPU = "experiments.programs.pack_gpu_run --checks absent --timings absent --output gpu"
MINE = '{"kind": "ablation", "schema_version": 1}'


def call(command, folder):
    program = [PRL] if command.startswith("prl ") else [sys.executable, "-m"]
    words = [*program, *command.removeprefix("prl ").split()]
    environment = os.environ | {"PYTHONPATH": f"{ROOT}:{ROOT}/python"}
    return subprocess.run(words, cwd=folder, env=environment, capture_output=True, text=True, timeout=120)


@pytest.mark.parametrize(
    ("command", "name"),
    [
        (BENCH, "codecs.json"),
        (f"benchmarks.run_all --draw {RELEASE}/parts.tar.xz --output .", "benchmark-results.md"),
        ("benchmarks.compare --report-only --output .", "report.md"),
        ("tests.quality.diagnosis causes --output .", "diagnosis_causes.json"),
        ("benchmarks.regress --output .", "report.md"),
        ("benchmarks.regress.history_figure --history history.jsonl", "history.svg"),
        ("prl reproduce --profile smoke --output .", "report.md"),
        (f"prl report {RELEASE.with_name('da23f242')}/commands.tar.xz --output .", "report.md"),
        *((TUNE, name) for name in ("trials/mine.checkpoint", "trials/0000-0.record.json", "plan.json")),
        *((GPU, name) for name in ("gpu/packed.tar.xz", "gpu/earlier-packed.tar.xz")),
        (f"prl plot {RELEASE}/ppo.json", "plot.png"),
        ("prl export ppo.policy", "ppo.safetensors"),
    ],
)
def test_a_command_refuses_to_replace_a_users_file(tmp_path, command, name):
    shutil.copy(RELEASE / "ppo.policy", tmp_path)
    # A sample of prl's is no evidence that the file beside it is prl's.
    (tmp_path / "ppo.prl.json").write_text('{"kind": "comparison", "schema_version": 1}')
    (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
    (tmp_path / name).write_text(MINE)
    outcome = call(command, tmp_path)
    assert outcome.returncode == 2 and name in outcome.stderr
    assert (tmp_path / name).read_text() == MINE


def test_the_regression_check_does_not_take_a_trainings_record_for_its_own(tmp_path):
    shutil.copy(RELEASE / "ppo.json", tmp_path / "record.json")
    (tmp_path / "report.md").write_text(MINE)
    assert "record.json" in call("benchmarks.regress --base no-such-commit --output .", tmp_path).stderr
    assert (tmp_path / "report.md").read_text() == MINE


def test_prl_plot_knows_its_picture_only_by_its_mark(tmp_path):
    Figure((8, 3.6)).savefig(tmp_path / "same_size.png", dpi=120)
    assert not is_own(tmp_path / "same_size.png")
    assert call(f"prl plot {RELEASE}/ppo.json", tmp_path).returncode == 0
    assert is_own(tmp_path / "plot.png")


def test_the_benchmarks_run_beside_a_users_summary_and_replace_that_of_a_release(tmp_path):
    summary = tmp_path / "summary.json"
    for content in (MINE, (RELEASE / "summary.json").read_text()):
        summary.write_text(content)
        assert call(BENCH, tmp_path).returncode == 0
        assert (summary.read_text() == content) == (content == MINE)
    assert is_own(summary)


@pytest.mark.parametrize(
    "write", [lambda path: write_output(path, b"new"), lambda path: write_archive(path, {"a": "new"})]
)
@pytest.mark.parametrize("mode", [0o600, 0o666])
def test_a_replaced_file_keeps_its_mode(tmp_path, write, mode):
    path = tmp_path / "file"
    path.write_bytes(b"old")
    path.chmod(mode)
    write(path)
    assert path.read_bytes() != b"old" and path.stat().st_mode & 0o777 == mode


def test_plot_and_export_replace_their_own_files(tmp_path):
    shutil.copy(RELEASE / "ppo.policy", tmp_path)
    for command in 2 * [f"prl plot {RELEASE}/ppo.json", "prl export ppo.policy"]:
        assert call(command, tmp_path).returncode == 0
