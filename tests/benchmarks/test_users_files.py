"""No command replaces a file that prl did not write, unless an option names that file."""

import io
import os
import shutil
import subprocess
import sys

import pytest
from matplotlib.figure import Figure
from plots.render.blocks import Row, Table
from plots.render.files import write_files
from program import PRL, ROOT

from prl.output_file import write_output
from prl.own_files import ForeignFileError, is_own
from prl.report.figures.drawing import figure_options, style, svg_bytes
from prl.report.render.latex import render_latex
from prl.study.running.archive_file import write_archive

RELEASE = ROOT / "tests/stored/90f9ecc5"
BENCH = (
    f"benchmarks.run_all --build {PRL.parent} --filter encode/fp16/10000 --repetitions 1 --min-time 0.001 --output ."
)
TUNE = f"prl tune --study {RELEASE.with_name('f21396c9')}/study.toml --output ."
GPU = "prl.study.running.gpu_parts --kernels absent --seconds 1 --commit c --results . --output gpu"
MINE = '{"kind": "ablation", "schema_version": 1}'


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
        (f"benchmarks.modes --build {PRL.parent} --output .", "study/report.html"),
        ("benchmarks.regress --output .", "report.md"),
        ("benchmarks.regress.history_figure --history history.jsonl", "history.svg"),
        ("prl reproduce --profile smoke --output .", "report.md"),
        (f"prl report {RELEASE.with_name('da23f242')}/commands.tar.xz --output .", "report.md"),
        *((TUNE, name) for name in ("trials/mine.checkpoint", "trials/0000-0.record.json", "plan.json")),
        *((GPU, name) for name in ("gpu_kernels.json", "gpu/packed.tar.xz")),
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
    assert outcome.returncode == (1 if command == GPU else 2) and name in outcome.stderr
    assert (tmp_path / name).read_text() == MINE


def test_the_regression_check_does_not_take_a_trainings_record_for_its_own(tmp_path):
    shutil.copy(RELEASE / "ppo.json", tmp_path / "record.json")
    (tmp_path / "report.md").write_text(MINE)
    assert "record.json" in call("benchmarks.regress --base no-such-commit --output .", tmp_path).stderr
    assert (tmp_path / "report.md").read_text() == MINE


def drawing():
    figure = Figure()
    figure.subplots().plot([1, 2])
    return figure


def test_a_report_replaces_only_its_own_figures_and_latex_tables(tmp_path):
    with figure_options({"pdf.fonttype": 3, "axes.grid": False}, pdf=True), style("a"):
        svg = svg_bytes(drawing())
    own = {"a.svg": svg, "a.pdf": svg.pdf, "a.tex": render_latex(Table("a", "A", ("x",), (Row(("1",)),)), "a")}
    write_files(tmp_path, own | {"estimates.json": '{"kind": "estimates", "schema_version": 1}'})
    write_files(tmp_path, dict.fromkeys(own, "new"))
    users = {"a.tex": rb"\begin{table}"}
    for form, date in (("svg", "Date"), ("pdf", "CreationDate")):
        drawing().savefig(saved := io.BytesIO(), format=form, metadata={date: None})
        users[f"a.{form}"] = saved.getvalue()
    for name, content in users.items():
        (tmp_path / name).write_bytes(content)
        with pytest.raises(ForeignFileError, match="records"):
            write_files(tmp_path, {name: "new"})
        assert (tmp_path / name).read_bytes() == content


def test_an_undated_pdf_is_known_by_its_svg(tmp_path):
    with style("a"):
        (tmp_path / "a.svg").write_bytes(svg_bytes(drawing()))
    for metadata, own in (({"CreationDate": None}, True), ({}, False)):
        drawing().savefig(tmp_path / "a.pdf", metadata=metadata)
        assert is_own(tmp_path / "a.pdf") == own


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
    "write", [lambda path: write_output(path, b"new"), lambda path: write_archive(path, {"a": "new"}, preset=0)]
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
