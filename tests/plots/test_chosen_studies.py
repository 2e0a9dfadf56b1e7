"""Reports of some studies alone, and the comparison of several result folders."""

import csv
import json
import re
import shutil

import pytest
from program import ROOT
from traced_intervals import formatted_intervals, untraced

from prl.report.command import main
from prl.report.records.archive import unpacked
from prl.row_tables import read_with_tables

RELEASED = ROOT / "tests/stored/4d877aed"


@pytest.fixture
def folder(tmp_path, no_drawing):
    # It has the name and the CPU of the folder that it copies.
    copy = tmp_path / RELEASED.name
    with unpacked(RELEASED / "records") as records:
        shutil.copytree(records, copy / "records")
    return copy


def edit(folder, pattern, change):
    for path in (folder / "records").glob(pattern):
        document = read_with_tables(path.read_text())
        change(document)
        path.write_text(json.dumps(document))


def dead_links(folder):
    pattern = re.compile(r'(?:href|src)="(?!data:)([^"#]+)')
    targets = [page.parent / link for page in folder.rglob("*.html") for link in pattern.findall(page.read_text())]
    return [target for target in targets if not target.is_file()]


def test_redrawing_a_study_reads_and_writes_nothing_of_the_others(folder):
    others = [folder / name for name in ("report.html", "estimates.json", "verdicts.json")]
    others.append(next(folder.glob("records/workers.*")))
    for path in others:
        path.write_text("as before")
    assert main([str(folder), "--only", "future_work", "--format", "latex"]) == 0
    assert {path.read_text() for path in others} == {"as before"}
    assert {path.parent.name for path in folder.rglob("*.tex")} == {"future_work"}
    assert "../report.html" in (folder / "studies/future_work.html").read_text()
    assert dead_links(folder) == []


def test_a_folder_of_one_study_opens_on_it(folder, capsys):
    edit(folder, "plan.json", lambda plan: plan.update(only_studies=["workers"]))
    assert main([str(folder)]) == 0
    first_page = (folder / "report.md").read_text()
    assert first_page.splitlines()[0] == (folder / "studies/workers.md").read_text().splitlines()[0]
    document = json.loads((folder / "estimates.json").read_text())
    assert {row["id"].partition(".")[0] for row in document["estimates"]} == {"workers"}
    assert document["machine"]["cpu"] in first_page
    assert "D0.c1" not in first_page + capsys.readouterr().out
    assert dead_links(folder) == []


@pytest.mark.parametrize("option", ["--only", "--print-only"])
def test_an_unknown_study_gets_the_nearest_name(tmp_path, capsys, option):
    assert main([str(RELEASED), option, "wrokers", "--output", str(tmp_path)]) == 2
    assert "'workers'" in capsys.readouterr().err
    assert not any(tmp_path.iterdir())


def test_machines_have_their_own_baselines_and_unlike_work_is_named(folder, tmp_path, capsys):
    edit(folder, "workers.native-serial.*", lambda run: run.update(steps_per_second=run["steps_per_second"] / 2))
    edit(folder, "workers.*", lambda run: run["configuration"]["hyperparameters"].update(epochs=77))
    arguments = [str(RELEASED), str(folder), "--only", "workers", "--output", str(tmp_path)]
    with formatted_intervals() as seen:
        assert main(arguments) == 0
    lines = (tmp_path / "machines.md").read_text().splitlines()
    files = list((tmp_path / "machines").rglob("estimates.json"))
    assert len(files) == 2 and not (tmp_path / "estimates.json").exists()
    for file in files:
        rows = [line for line in lines if f"| {file.parent.relative_to(tmp_path / 'machines')} |" in line]
        assert len(rows) > 1 and untraced("\n".join(rows), seen, json.loads(file.read_text())) == []
    table = (tmp_path / "tables/machines/workers.native.csv").read_text()
    released, slowed, *_ = csv.DictReader(table.splitlines())
    assert released["machine"] != slowed["machine"]
    assert float(slowed["speedup"]) == pytest.approx(2 * float(released["speedup"]), rel=0.01)
    assert re.search("epochs.* 77 ", (tmp_path / "machines.md").read_text())

    edit(folder, "workers.*", lambda run: run["configuration"].update(environment="Other-v0"))
    assert main([*arguments, "--installed"]) == 2
    assert re.match("prl report: .*Other-v0", capsys.readouterr().err)
