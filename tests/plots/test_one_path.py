"""One configuration of a stored run is slowed down, and exactly the figures that name it move, in every output."""

import json
import tarfile
from unittest import mock

import pytest
from plots.pages.stale import stale_blocks
from plots.render.formats import number
from plots.verdicts.material import gather
from program import ROOT

from prl.report import difference
from prl.report.command import write_report
from prl.report.records import load_records

RELEASED = ROOT / "tests/stored/4d877aed/records"
FACTOR = 3


def estimates_in(folder):
    return {row["id"]: row for row in json.loads((folder / "estimates.json").read_text())["estimates"]}


@pytest.fixture(scope="module")
def reports(tmp_path_factory):
    """The report before and after, and the slowed configurations: the headline's winner, and one that decides D1.c1."""
    before = tmp_path_factory.mktemp("before")
    after = tmp_path_factory.mktemp("after")
    for folder in (before, after):
        with tarfile.open(f"{RELEASED}.tar.xz") as archive:
            (folder / "records").mkdir()
            for member in filter(tarfile.TarInfo.isfile, archive):
                (folder / "records" / member.name.rpartition("/")[2]).write_bytes(archive.extractfile(member).read())
    material = gather(before)
    winner = next(row.subject for row in material.estimates if row.id.endswith(":fastest"))
    deciding = f"tabular.{material.experiments['D1.c1'].parameters['decides']}"
    for cell, speed in ((winner, "steps_per_second"), (deciding, "updates_per_second")):
        for path in after.glob(f"records/{cell}.*.json"):
            record = json.loads(path.read_text())
            record[speed] /= FACTOR
            path.write_text(json.dumps(record))
    with (
        mock.patch("matplotlib.figure.Figure.savefig"),
        mock.patch("prl.report.command.amendments_of", return_value={}),
    ):
        for folder in (before, after):
            write_report(folder, folder)
    return before, after, winner, deciding


def test_exactly_the_estimates_that_name_it_move(reports):
    before, after, *slowed = reports
    old, new = estimates_in(before), estimates_in(after)
    naming = {name for name, row in old.items() if set(slowed) & set(row["cells"]) and "per_second" in row["quantity"]}
    assert {name for name in old | new if old[name] != new[name]} == naming
    assert {old[name]["subject"] for name in naming} == set(slowed)
    for name in naming:
        if name.endswith(":fastest"):
            assert new[name]["subject"] not in slowed
        else:
            assert new[name]["value"] == pytest.approx(old[name]["value"] / FACTOR)


def test_pages_tables_and_verdicts_show_the_moved_estimates_and_other_pages_stay(reports):
    before, after, winner, deciding = reports
    rows = estimates_in(after)
    speedup = rows[f"workers.speedup:{winner.removeprefix('workers.')}/native-serial"]
    for name in ("studies/workers.md", "studies/workers.html", "tables/workers/workers.sweep.csv"):
        assert number(speedup["value"]) in (after / name).read_text()
    best = next(row for name, row in rows.items() if name.endswith(":fastest"))
    successor = rows[f"{best['comparison']}:{best['subject'].removeprefix('workers.')}/native-serial"]
    assert f"{number(successor['value'])} [{successor['low']:.2f}," in (after / "findings.md").read_text()

    claims = [json.loads((folder / "verdicts.json").read_text())["claims"] for folder in (before, after)]
    (claim,) = [new for old, new in zip(*claims, strict=True) if old != new]
    (evidence,) = [row for row in claim["evidence"] if rows[row["estimate"]]["subject"] == deciding]
    assert (claim["verdict"], evidence["value"]) == ("refuted", rows[evidence["estimate"]]["value"])
    pages = after.glob("studies/*.md")
    changed = {page.stem for page in pages if page.read_text() != (before / "studies" / page.name).read_text()}
    assert changed == {"workers", "tabular"}


def test_the_difference_lists_the_moved_estimates_and_no_others(reports):
    before, after, *slowed = reports
    _, figures = difference.differences(*(difference.compared_data(gather(folder)) for folder in (before, after)))
    rows = estimates_in(before)
    listed = {rows[f"{row.cells[0]}:{row.cells[1].replace(' ', '')}"]["subject"] for row in figures.rows}
    assert listed == set(slowed)


def test_a_planned_run_without_a_record_is_named():
    records = load_records(RELEASED)
    # The archive is a sample of its run.
    planned = records.plan["runs"]
    records.plan["runs"] = [run for run in planned if run["replicate"] in records.runs.get(run["cell"], ())]
    assert not stale_blocks(records)
    run = next(run for run in records.plan["runs"] if run["cell"] == "workers.native-serial")
    del records.runs[run["cell"]][run["replicate"]]
    assert run["record"] in stale_blocks(records)[0].text and not stale_blocks(records, "tabular")


def test_a_plan_without_comparisons_gets_the_declared_baselines(reports):
    material = gather(reports[0])
    assert "comparisons" not in material.records.plan
    compared = [row for row in material.estimates if row.baseline]
    problems = set()
    for row in compared:
        sides = [material.records.runs[cell][1]["configuration"] for cell in (row.subject, row.baseline)]
        (problem,) = {(side["algorithm"], side["environment"]) for side in sides}
        problems.add(problem[0])
    assert problems >= {"ppo", "trpo", "q-learning"}
