"""Studies: what is planned of a file, how other programs are run, and what a report needs of it."""

from __future__ import annotations

import sys
from collections import Counter
from dataclasses import replace
from pathlib import Path

import pytest
import synthetic
from prl.study.planning.configuration import Configuration
from program import ROOT

from prl.study.machine.build import Build
from prl.study.costs.calibration import StepCosts
from prl.study.running.execution import Execution
from prl.study.planning.profile import load_profile, profile_names
from prl.study.planning.quick import studies_of_profile
from prl.study.planning.study import Study, load_studies, load_study

EXAMPLE = """
title = "An example"
order = 10
profile_seeds = true

[profiles.smoke]
seeds = 1
launches = 2
percent = 10

[profiles.default]
seeds = 5
launches = 3

[groups.learning]
title = "example, learning"
replicates = "seeds"
seconds = 2.0
timed = false
options = { algorithm = "ppo", steps = "1000", envs = "16" }
[groups.learning.cells]
plain = {}
free = { collect = "threads", schedule = "async", seconds = 4.0, replicates = "launches" }

[groups.others]
title = "example, others"
replicates = "launches"
seconds = 1.0
program = ["python", "-m", "experiments.example"]
record_kind = "example"
sources = ["experiments/s*"]
[groups.others.cells]
link = { bandwidth = "100" }
"""
MATRIX = [
    {"algorithm": "ppo", "collect": collect, "inference": "workers", "agreement": "none", "schedule": schedule}
    for collect in ("serial", "threads")
    for schedule in ("lock-step", "free-running")
]


@pytest.fixture
def example(tmp_path: Path) -> Study:
    path = tmp_path / "example.toml"
    path.write_text(EXAMPLE, encoding="utf-8")
    return load_study(path)


def build(refused: str = "") -> Build:
    cells = tuple({**cell, "available": not (refused == cell["schedule"]), "reason": "of its own"} for cell in MATRIX)
    return Build(Path("build/prl"), synthetic.BUILD, synthetic.MACHINE, cells)


def cell_named(example: Study, name: str) -> Configuration:
    return next(cell for cell in example.cells if cell.name == name)


def test_profiles_say_how_much_is_run(example: Study) -> None:
    learning, others = example.stages(load_profile("default"), build(), StepCosts())
    assert [(run.cell.name, run.replicate) for run in others.runs] == [("example.others-link", n) for n in (1, 2, 3)]
    assert Counter(run.cell.name for run in learning.runs) == {"example.learning-plain": 5, "example.learning-free": 3}
    assert (learning.slots, others.slots) == (2, 1)
    assert learning.runs[0].arguments == ("train", "--algorithm", "ppo", "--steps", "1000", "--envs", "16", "--seed", str(load_profile("default").seed_offset + 1))
    assert {run.estimate_seconds for run in learning.runs} == {2.0, 4.0}
    short = example.stages(load_profile("smoke"), build(), StepCosts())[0]
    assert short.runs[0].arguments[4] == "100"
    assert {run.estimate_seconds for run in short.runs} == {0.2, 0.4}
    assert example.stages(load_profile("full"), build(), StepCosts()) == []


def test_a_step_cost_is_filled_in_by_what_was_measured(example: Study) -> None:
    costs = StepCosts(document=0.0038, learning=0.0002)
    cell = cell_named(example, "example.learning-free")
    for workers, named, cost in (("4", "wait:{learning}", "wait:800us"), ("4", "busy:{document}", "busy:3800us"), ("1", "none", "none")):
        options = (("step-cost", named), ("workers", workers))
        assert replace(cell, options=options).arguments({}, 1, costs)[2] == cost
    with pytest.raises(ValueError, match="expected one of document"):
        replace(cell, options=(("step-cost", "wait:{other}"),)).arguments({}, 1, costs)


def test_refused_cells_are_left_out_with_the_reason_of_the_runner(example: Study) -> None:
    refusing = build("free-running")
    assert example.plan(refusing)["unavailable"] == {"example.learning-free": "of its own"}
    assert all(run.cell.name != "example.learning-free" for s in example.stages(load_profile("smoke"), refusing, StepCosts()) for run in s.runs)
    assert example.plan(build())["unavailable"] == {}


def test_a_function_beside_the_study_says_why_a_cell_cannot_be_run(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sys, "path", list(sys.path))
    (tmp_path / "own_link.py").write_text("def why(build, options): return 'no link of ' + options['bandwidth']")
    text = EXAMPLE.replace("record_kind", 'unavailable = "own_link:why"\nrecord_kind')
    assert load_study(tmp_path / "mine.toml", source=text).reasons(build()) == {"mine.others-link": "no link of 100"}


def test_programs_are_told_where_the_runner_and_the_record_are(example: Study, tmp_path: Path) -> None:
    execution = Execution(build(), tmp_path)
    run = example.stages(load_profile("smoke"), build(), StepCosts())[1].runs[0]
    words = execution.command(run)
    assert words[:5] == [sys.executable, "-m", "experiments.example", "--prl", "build/prl"]
    assert words[5:9] == ["--bandwidth", "100", "--seed", "1"]
    assert words[9] == "--record" and words[10].endswith(run.record)
    beside = replace(run, cell=replace(run.cell, program=("skeleton", "ring")))
    assert execution.command(beside)[:2] == ["build/skeleton", "ring"]
    command_of_runner = replace(run, cell=replace(run.cell, program=("prl", "tune")))
    assert execution.command(command_of_runner)[:2] == ["build/prl", "tune"]


def test_a_changed_source_makes_the_records_stale(example: Study, tmp_path: Path) -> None:
    (tmp_path / "experiments").mkdir()
    source = tmp_path / "experiments" / "script.py"
    source.write_text("1", encoding="utf-8")
    before = example.stages(load_profile("smoke"), build(), StepCosts())
    source.write_text("2", encoding="utf-8")
    after = example.stages(load_profile("smoke"), build(), StepCosts())
    assert before[1].runs[0].record != after[1].runs[0].record
    assert before[0].runs[0].record == after[0].runs[0].record


def test_another_program_makes_the_records_stale(example: Study) -> None:
    cell = cell_named(example, "example.others-link")
    programs = (cell.program, ("python", "-m", "experiments.another"))
    studies = [replace(example, cells=(replace(cell, program=program),)) for program in programs]
    assert len({study.stages(load_profile("smoke"), build(), StepCosts())[0].runs[0].record for study in studies}) == 2


@pytest.mark.parametrize(
    ("name", "source"),
    [
        ("communication", "benchmarks/loops/codecs.hpp"),
        ("communication", "benchmarks/micro/codecs.cpp"),
        ("gossip", "experiments/programs/gossip_mixing.cpp"),
        ("hosts", "experiments/hosts/delay_relay.cpp"),
        ("hosts", "experiments/hosts/exchange_seconds.cpp"),
    ],
)
def test_programs_that_the_digest_of_the_build_leaves_out_are_sources(name: str, source: str) -> None:
    own = next(study for study in STUDIES if study.name == name)
    assert (ROOT / source).is_file()
    assert any(ROOT / source in ROOT.glob(pattern) for cell in own.cells for pattern in cell.sources)


STUDIES = load_studies()


@pytest.mark.parametrize("own", STUDIES, ids=lambda own: own.name)
def test_every_study_runs_in_every_profile(own: Study) -> None:
    assert set(own.amounts) >= {"smoke", "default", "full"}
    for profile in profile_names():
        planned = [other for other in studies_of_profile(STUDIES, profile, 2) if other.name == own.name]
        for cell in (cell for other in planned for cell in other.cells):
            assert isinstance(cell.replicates, int) or cell.replicates in own.amounts[profile], cell.name
    names = [cell.name for cell in own.cells]
    assert len(set(names)) == len(names)
    runs = [run for stage in own.stages(load_profile("default"), build(), StepCosts()) for run in stage.runs]
    assert len({run.record for run in runs}) == len(runs)
