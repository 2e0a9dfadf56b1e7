"""The report: same bytes from the same records, torn records refused, every table there, rows marked as they must be."""

from __future__ import annotations

import json
import re
import shutil
import subprocess
import sys
import tomllib
from collections import Counter
from dataclasses import dataclass, replace
from pathlib import Path

import pytest
from program import ROOT
from markdown_it import MarkdownIt
from small_task import REPORT_CELLS, execute_at_once, small_task

from tools import reference
from tools.check_report import main as check_report
from tools.check_report import missing
from prl.study.definitions import load_experiments
from prl.study.documents import load_documents
from prl.study.planning.study import FOLDER, study_named
from prl.report.records import RecordSet, load_records
from prl.report.command import gather, write_report
from prl.report.command import main as report_main
from plots.ppo.bits import agreements
from plots.ppo.claims import judge_claims
from plots.ppo.communication_tables import judged_table
from plots.ppo.speed_tables import speed_rows
from plots.verdicts.summary import summary_table
from plots.verdicts import OVERSUBSCRIBED, Kind


@pytest.fixture(scope="module")
def results(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Records of the model machine, four launches each."""
    output = tmp_path_factory.mktemp("results")
    execute_at_once(small_task(output, REPORT_CELLS, [study_named("rules")], launches=4, learning_seeds=4))
    return output


@dataclass(frozen=True)
class Report:
    folder: Path
    terminal: str


@pytest.fixture(scope="module")
def report(results: Path, tmp_path_factory: pytest.TempPathFactory) -> Report:
    """Of the whole records."""
    folder = tmp_path_factory.mktemp("report")
    return Report(folder, write_report(results / "records", folder).partition("\nreport:")[0])


@pytest.fixture
def copied(results: Path, tmp_path: Path) -> Path:
    """The records, to be changed."""
    return Path(shutil.copytree(results / "records", tmp_path / "records"))


@pytest.fixture(scope="module")
def records(results: Path) -> RecordSet:
    return load_records(results / "records")


def files(folder: Path) -> dict[str, bytes]:
    return {str(path.relative_to(folder)): path.read_bytes() for path in sorted(folder.rglob("*")) if path.is_file()}


# Figures take most of a report's time, so only one study's are drawn again.
REDRAW = """
import sys
from matplotlib.figure import Figure
from prl.report.command import main

records, whole, one_study = sys.argv[1:]
savefig, Figure.savefig = Figure.savefig, lambda *_, **__: None
assert main(["--records", records, "--output", whole]) == 0
Figure.savefig = savefig
assert main(["--records", records, "--output", one_study, "--only", "reinforce"]) == 0
"""


def test_same_records_give_the_same_bytes(report: Report, copied: Path, tmp_path: Path) -> None:
    """In a process of its own, from elsewhere, beside a file that the plan does not name."""
    (copied / "wait.serial.9-0123456789.json").write_text("{", encoding="utf-8")
    command = [sys.executable, "-c", REDRAW, copied, tmp_path / "whole", tmp_path / "one"]
    again = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=True).stdout
    assert again.partition("\nreport:")[0] == report.terminal
    first, whole, one_study = map(files, (report.folder, tmp_path / "whole", tmp_path / "one"))
    assert {"report.md", "report.html", "figures/speedup.svg"} <= first.keys() == whole.keys()
    with_figure = [name for name in first if name.endswith((".svg", ".html")) and re.search(rb"<svg|<img", first[name])]
    assert [name for name in first if whole[name] != first[name] and name not in with_figure] == []
    assert "<svg" in one_study["figures/reinforce-curves.svg"].decode()
    assert [name for name in one_study if one_study[name] != first[name] and name.endswith(".svg")] == []


def test_page_needs_no_other_file_and_holds_no_date(report: Report) -> None:
    page = (report.folder / "report.html").read_text(encoding="utf-8")
    assert 'src="data:image/svg+xml;base64,' in page
    assert "http://" not in page and "https://" not in page and "<script" not in page
    for figure in (report.folder / "figures").iterdir():
        assert "<dc:date>" not in figure.read_text(encoding="utf-8")


def test_opening_names_the_claim_that_judges_an_oversubscribed_speed(report: Report) -> None:
    opening = (report.folder / "run.md").read_text(encoding="utf-8")
    (rule,) = [line for line in opening.splitlines() if "oversubscribed" in line and not line.startswith("|")]
    studies = [tomllib.loads(file.read_text(encoding="utf-8")) for file in FOLDER.glob("*.toml")]
    criteria = [criterion for study in studies for criterion in study.get("experiment", [])]
    exempt = {entry["id"] for entry in criteria if "oversubscribed rows count" in entry.get("line", "").lower()}
    assert set(re.findall(r"D\d\.c\d+", rule)) == exempt


def test_terminal_tables_fit_a_hundred_columns(report: Report) -> None:
    assert max(map(len, report.terminal.splitlines())) <= 100
    for table in ("Speedup", "Convergence", "Communication"):
        assert table in report.terminal


@pytest.mark.usefixtures("no_drawing")
def test_an_option_prints_the_claims(results: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert report_main([str(results), "--output", str(tmp_path), "--claims"]) == 0
    printed = capsys.readouterr().out
    for table in ("Training speed", "Convergence", "Scaling", "Communication", "REINFORCE", *load_documents().claims):
        assert table in printed


def test_model_machine_is_found_again(records: RecordSet) -> None:
    # Waiting steps: T_1 = 2048 (c + T + l), T_4 = 2048 ((c + T) / 4 + l) and a little transfer.
    experiments, documents = load_experiments(), load_documents()
    rows = speed_rows(experiments["D4.speed"], documents, records, "wait")
    mpi = next(row for row in rows if row.definition.cell == "mpi-4")
    assert mpi.speedup is not None and mpi.speed is not None
    assert mpi.speedup.value == pytest.approx((1 / 245) / ((1 / 245 - 50e-6) / 4 + 50e-6), rel=0.05)
    assert float(mpi.verdict.reason.split()[-1]) == pytest.approx(mpi.speedup.value, rel=0.02)  # its Amdahl bound


def test_rows_with_more_workers_than_cores_get_no_verdict(records: RecordSet) -> None:
    experiments, documents = load_experiments(), load_documents()
    for regime in ("as_is", "busy"):
        for row in speed_rows(experiments["D4.scaling"], documents, records, regime):
            if row.workers > 2:
                assert row.verdict == OVERSUBSCRIBED, row
    serial = speed_rows(experiments["D4.speed"], documents, records, "busy")[0]
    assert serial.verdict.kind is Kind.NOT_JUDGED


def test_every_claim_of_the_documents_has_a_verdict(results: Path) -> None:
    claims = gather(results / "records").claims
    assert sorted(claim.id for claim in claims) == sorted(load_documents().claims)


def test_claims_of_the_model_machine(records: RecordSet) -> None:
    ours = {
        name: replace(one, parameters=one.parameters | {"ours_decides": True})
        for name, one in load_experiments().items()
    }
    claims = {claim.id: claim for claim in judge_claims(ours, load_documents(), records)}
    kinds = {name: claim.verdict.kind for name, claim in claims.items()}
    assert kinds["D4.c2"] is Kind.CONFIRMED  # 7.4 at 8, and less efficient at 16
    assert kinds["D4.c4"] is Kind.CONFIRMED  # transfer grows with W - 1
    assert kinds["D4.c6"] is Kind.REFUTED  # the undivided learner explains the loss
    assert kinds["D4.c7"] is Kind.REFUTED  # MPI never overtakes
    assert claims["D4.c2"].decided_by == "blocking"


def test_torn_record_is_refused_by_name(copied: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    torn = next(copied.glob("wait.mpi-4.1-*.json"))
    torn.write_text(torn.read_text(encoding="utf-8")[:100], encoding="utf-8")
    assert report_main(["--records", str(copied), "--output", str(tmp_path / "report")]) == 2
    errors = capsys.readouterr().err
    assert torn.name in errors and errors.count("\n") == 1
    assert not (tmp_path / "report").exists()


def test_missing_records_are_one_line(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert report_main(["--records", str(tmp_path), "--output", str(tmp_path)]) == 2
    assert "make reproduce" in capsys.readouterr().err


def test_a_mistyped_folder_is_named_without_the_advice_to_measure(tmp_path, capsys):
    assert report_main([str(tmp_path / "nope")]) == 2
    error = capsys.readouterr().err
    assert "nope" in error and "make reproduce" not in error


@pytest.mark.usefixtures("no_drawing")
def test_rows_without_records_read_not_run(copied: Path, tmp_path: Path) -> None:
    for path in copied.glob("wait.mpi-8.*.json"):
        path.unlink()
    write_report(copied, tmp_path, only=["ppo"])
    assert "no record yet" in (tmp_path / "tables/ppo/not_run.csv").read_text(encoding="utf-8")


def test_a_cell_of_which_a_run_failed_is_not_judged_by_the_others(copied: Path) -> None:
    lost = next(copied.glob("wait.mpi-8.2-*.json"))
    lost.unlink()
    plan = json.loads((copied / "plan.json").read_text(encoding="utf-8"))
    plan["failures"] = {lost.name: "killed by signal 9"}
    (copied / "plan.json").write_text(json.dumps(plan), encoding="utf-8")
    records = load_records(copied)
    assert records.missing["wait.mpi-8"] == "killed by signal 9 (3 of 4 runs had finished)"
    rows = speed_rows(load_experiments()["D4.speed"], load_documents(), records, "wait")
    verdicts = {row.definition.cell: row.verdict.kind for row in rows}
    assert verdicts["mpi-8"] is Kind.NOT_RUN and verdicts["mpi-4"] is not Kind.NOT_RUN


def test_rows_that_were_left_out_say_why(records: RecordSet) -> None:
    assert records.missing["reinforce.busy-processes-4"] == "its group needs 4 cores, and this machine has 2 cores"


def test_a_figure_that_is_measured_in_several_ways_or_stands_in_two_tables_is_one(records: RecordSet) -> None:
    documents = load_documents()
    summary = summary_table(load_experiments(), documents, records)
    speedups = {
        float(row["speedup"])
        for table in ("D4.speed", "D4.scaling", "D0.reinforce")
        for row in documents.rows(table)
        if row.get("speedup", 1) != 1
    }
    # Steps and return of three rows, milliseconds and shares of two rows and their sum, two returns and the minutes.
    figures = {(str(row.cells[1]).partition(",")[0], row.cells[2]) for row in summary.rows}
    assert len(figures) == len(speedups) + 6 + 6 + 3
    assert len({row.cells[1] for row in summary.rows}) == len(summary.rows)


def test_the_summary_has_the_figures_of_the_regime_that_decides(records: RecordSet) -> None:
    experiments, documents = load_experiments(), load_documents()
    shares = judged_table(experiments["D4.communication"], documents, records).rows
    summary = {row.cells[1]: row.cells for row in summary_table(experiments, documents, records).rows}
    for row in (row for row in shares if row.cells[0] == "blocking"):
        shown = summary[f"share of the round, {row.cells[1]}, W = 4"]
        assert (shown[3:6], shown[-1]) == (row.cells[5:8], "blocking")


def test_only_runs_that_compute_the_same_have_to_end_with_the_same_bits() -> None:
    cells = {"serial": ("none", 4), "mpi-4": ("none", 4), "mpi-4-split": ("all-reduce", 4), "serial-n16": ("none", 16)}
    plan = {"cells": {f"bits.{name}": {"agreement": how, "environments": n} for name, (how, n) in cells.items()}}
    runs = {f"bits.{name}": {1: {"parameters_digest": f"{how} {n}"}} for name, (how, n) in cells.items()}
    found = agreements(RecordSet(plan, {}, runs, {}, None))[0]
    assert (found.compared, found.differing) == (1, ())
    runs["bits.mpi-4"][1]["parameters_digest"] = "0"
    assert agreements(RecordSet(plan, {}, runs, {}, None))[0].differing == ("bits.mpi-4",)
    # The document's own program has no digest, and is not expected to agree with prl.
    plan["cells"]["bits.mpi-4"] = {**plan["cells"]["bits.mpi-4"], "record_kind": "subject"}
    del runs["bits.mpi-4"][1]["parameters_digest"]
    assert agreements(RecordSet(plan, {}, runs, {}, None))[0].differing == ()


@pytest.mark.usefixtures("no_drawing")
def test_different_bits_are_shown(report: Report, copied: Path, tmp_path: Path) -> None:
    path = next(copied.glob("bits.mpi-4.1-*.json"))
    record = json.loads(path.read_text(encoding="utf-8"))
    record["parameters_digest"] = "0"
    path.write_text(json.dumps(record), encoding="utf-8")
    write_report(copied, tmp_path, only=["ppo"])
    assert "different parameters" in (tmp_path / "studies/ppo.md").read_text(encoding="utf-8")
    assert "different parameters" not in (report.folder / "studies/ppo.md").read_text(encoding="utf-8")


@pytest.fixture
def no_studies(monkeypatch: pytest.MonkeyPatch) -> None:
    """These records have no runs of the other studies, or of the documents' own programs."""
    studies = [study_named(name) for name in ("ppo", "reinforce", "rules")]
    studies = [replace(one, tables=tuple(name for name in one.tables if ".program" not in name)) for one in studies]
    monkeypatch.setattr("tools.check_report.load_studies", lambda: studies)


@pytest.mark.usefixtures("no_studies")
def test_check_finds_every_table_and_names_what_lacks(
    report: Report, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    shutil.copytree(report.folder, tmp_path, dirs_exist_ok=True)
    assert check_report(["--report", str(tmp_path)]) == 0
    assert sum("has no measured row" not in line for line in missing(tmp_path / "nowhere")) == 2
    page = (tmp_path / "studies/ppo.html").read_text(encoding="utf-8")
    (tmp_path / "studies/ppo.html").write_text(
        page.replace('data-table="D4.convergence"', 'data-table="x"'), encoding="utf-8"
    )
    for path in tmp_path.glob("tables/ppo/D4.scaling*.csv"):
        path.unlink()
    assert check_report(["--report", str(tmp_path)]) == 1
    errors = capsys.readouterr().err
    assert "D4.convergence" in errors and "D4.scaling" in errors and "D4.speed" not in errors


@pytest.mark.usefixtures("no_studies", "no_drawing")
def test_check_is_not_content_with_tables_that_were_not_run(copied: Path, tmp_path: Path) -> None:
    for path in copied.glob("learning.*.json"):
        path.unlink()
    write_report(copied, tmp_path)
    assert missing(tmp_path) == [
        f"{tmp_path / name} has no measured row of table D4.convergence" for name in ("report.md", "report.html")
    ]


def test_claims_about_ray_are_not_refuted_by_mpi(report: Report) -> None:
    data = json.loads((report.folder / "verdicts.json").read_text(encoding="utf-8"))
    claim = next(claim for claim in data["claims"] if claim["id"] == "D4.c6")
    assert claim["verdict"] in ("not run", "not comparable") and claim["depends_on_machine"]
    assert any(one["outcome"].startswith("refuted") for one in claim["amendments"] if not one["general"])
    assert not {"confirmed", "refuted"} & {figure["verdict"] for figure in data["figures"]}


def test_every_table_is_also_a_csv_file(report: Report) -> None:
    for page in report.folder.rglob("*.html"):
        shown = re.findall(r'<table data-table="([^"]+)"', page.read_text(encoding="utf-8"))
        written = [path.stem.partition("-")[0] for path in report.folder.glob(f"tables/{page.stem}/*.csv")]
        assert Counter(name.replace("-", "_") for name in shown) <= Counter(written), page


@pytest.mark.usefixtures("no_drawing")
def test_text_from_records_adds_no_markup(copied: Path, tmp_path: Path) -> None:
    text = "<blink>\n\n# `mine` **mine**"
    plan = json.loads((copied / "plan.json").read_text(encoding="utf-8"))
    plan["machine"]["cpu"] = plan["build"]["flags"] = plan["runs"][0]["command"] = text
    plan["failures"] = {next(copied.glob("wait.mpi-8.2-*.json")).name: text}
    (copied / "plan.json").write_text(json.dumps(plan), encoding="utf-8")
    write_report(copied, tmp_path)
    for page in ("report", "run", "studies/ppo"):
        markdown, html = ((tmp_path / f"{page}.{suffix}").read_text(encoding="utf-8") for suffix in ("md", "html"))
        for shown in (MarkdownIt().enable("table").render(markdown), html):
            assert shown.count("blink") == shown.count("&lt;blink&gt; # `mine` **mine**") > 0


def test_archives_hold_the_same_records(results: Path, records: RecordSet, tmp_path: Path) -> None:
    assert reference.main(["--records", str(results / "records"), "--output", str(tmp_path), "--archives"]) == 0
    assert {path.name for path in tmp_path.iterdir()} == {
        f"{name}.tar.xz" for name in ("plan", "ppo", "reinforce", "rules")
    }
    assert load_records(tmp_path) == records
