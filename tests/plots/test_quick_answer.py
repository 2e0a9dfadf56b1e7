"""The answer with which a quick run ends and its page begins, and the table that ranks machines by it."""

import copy
import csv
import re
from dataclasses import replace

import pytest
from plots.pages import machines, quick
from plots.pages.machine_curves import Machine
from plots.pages.machine_ranking import headline_of, ranking_table, stored_headlines
from plots.pages.screen import headline_text
from plots.pages.standard import whole_runs
from plots.pages.stopwatch import timed_trainings
from plots.render.footnote import ROUGH_NOTE
from program import ROOT

from plots import report
from prl.report.estimates.measured import Measured
from prl.report.records import load_records

pytestmark = pytest.mark.usefixtures("no_drawing")
RUN = ROOT / "tests/stored/74091d9e/quick.tar.xz"
STOPWATCH = ROOT / "results/reference/stopwatch"


@pytest.fixture(scope="module")
def records():
    return load_records(RUN)


def scripted(records, **phases):
    """The headline with only these modes. Each has its seconds of collecting, learning, evaluating and the rest."""
    runs = {}
    for mode, seconds in phases.items():
        (cell,) = (name for name in records.runs if name.startswith(f"stopwatch.cheetah-{mode}"))
        run = copy.deepcopy(records.runs[cell][1])
        run["seconds"] |= dict(zip(("collect", "learn", "evaluate"), seconds, strict=False))
        run["turns"]["spans"] = [[0, sum(seconds)]]
        run["steps_per_second"] = 1
        runs[cell] = {1: run}
    return timed_trainings(replace(records, runs=runs))[0]


def test_all_bars_have_one_scale_and_the_phases_of_their_run(records):
    text = headline_text(scripted(records, serial=(48, 24, 8, 4), threads=(24, 24, 4, 4)))
    assert re.search(r"^serial +#{24}={12}\.{4}-{2} +84.0$", text, re.MULTILINE)
    assert re.search(r"^threads +#{12}={12}\.{2}-{2} +56.0 +1.50 +1.50$", text, re.MULTILINE)


@pytest.mark.parametrize(
    ("serial", "auto", "winner", "is_close"),
    [(30, 16, "--workers auto", False), (40, 20.5, "--collect threads", True), (10, 30, "serial", False)],
)
def test_the_fastest_mode_is_named_and_so_is_one_within_the_noise(records, serial, auto, winner, is_close):
    group = scripted(records, serial=(serial, 1, 1), threads=(20, 1, 1), auto=(auto, 1, 1))
    fastest, *doubts = whole_runs.fastest_sentences(group)
    assert winner in fastest and any("auto" in doubt for doubt in doubts) == is_close


def test_without_the_serial_run_there_are_bars_but_no_winner_and_no_rank(records):
    group = scripted(records, threads=(20, 1, 1), auto=(10, 1, 1))
    assert "###" in headline_text(group) and not list(whole_runs.fastest_sentences(group))
    assert headline_of(group.records) is None


def test_the_two_pages_have_the_failed_checks_the_note_on_rough_intervals_and_their_files(tmp_path, monkeypatch):
    material = quick.quick_material(RUN)
    for row, value in (("control", 1.23), ("threads-2", 3.45)):
        names = {"id": f"planted-{row}", "comparison": "workers.speedup", "subject": f"workers.grid_sac-{row}"}
        material.estimates.append(Measured(value, value, value, 6, faults=("too high",), **names))
    monkeypatch.setattr(quick, "quick_material", lambda _: material)
    report.write_report(RUN, tmp_path)
    first, second = ((tmp_path / page).read_text() for page in ("report.md", "grid.md"))
    assert all(part in first for part in ("headline.svg", "speedup.svg", "(grid.md)"))
    assert "Failed" not in first and "1.23" in first
    assert "planted-threads" in second and "planted-control" not in second
    assert ROUGH_NOTE in first and ROUGH_NOTE in second
    assert all((tmp_path / f"tables/report/{name}.csv").is_file() for name in re.findall(r"<!-- (\S+)", second))


def test_a_run_is_not_ranked_against_itself_or_a_damaged_one(records, tmp_path):
    (tmp_path / "torn.tar.xz").write_bytes(RUN.read_bytes()[:1000])
    assert stored_headlines([RUN, tmp_path / "torn.tar.xz", tmp_path / "missing"], headline_of(records)) == []


def test_the_comparison_of_machines_ranks_their_headlines(records, tmp_path, capsys):
    assert report.main([str(RUN), str(STOPWATCH), "--output", str(tmp_path)]) == 0
    rows = list(csv.DictReader((tmp_path / "tables/machines/headline.csv").read_text().splitlines()))
    assert float(rows[0]["best seconds"]) < float(rows[1]["best seconds"])
    (row,) = (row for row in rows if row["machine"] == "quick")
    runs = [records.runs[f"stopwatch.cheetah-{mode}"][1] for mode in ("serial", "auto")]
    serial, auto = (sum(seconds for _, seconds in run["turns"]["spans"]) for run in runs)
    figures = [float(row[column]) for column in ("serial seconds", "best seconds", "speedup")]
    assert figures == pytest.approx([serial, auto, serial / auto], rel=0.005)
    assert row["digest"] == runs[0]["parameters_digest"][:8]
    assert load_records(STOPWATCH).plan["build"]["commit"].startswith(rows[0]["commit"])
    *screen, _paths = capsys.readouterr().out.splitlines()[-24:]
    assert max(map(len, screen)) <= 80
    assert all(part in "\n".join(screen) for part in (rows[0]["digest"], "EPYC", "Xeon"))


def test_a_run_without_a_headline_does_not_borrow_one(records):
    lacking = replace(load_records(STOPWATCH), runs={})
    note, table = machines._headline_blocks([Machine("timed", records), Machine("a CPU", lacking, "lacking")])
    assert len(table.rows) == 1 and "lacking" in note.text


def test_runs_of_one_cpu_name_stay_distinguishable(records):
    runs = {}
    for folder, instructions in (("first", "AVX2"), ("second", "AVX-512"), ("third", "AVX-512")):
        machine = records.plan["machine"] | {"cpu": "AMD EPYC"}
        plan = records.plan | {"machine": machine, "build": {"instruction_set": instructions}}
        runs[folder] = replace(records, plan=plan)
    table = ranking_table([("AMD EPYC", headline_of(runs[folder])) for folder in ("first", "second")])
    assert len({row.cells[0] for row in table.rows}) == 2
    names = {machine.name for machine in machines._named_machines(runs)}
    assert len(names) == 3 and all("AMD EPYC" in name for name in names)
