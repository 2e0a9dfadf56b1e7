"""Which claims count as tested under a frozen criterion, and the seeds that test them."""

import shutil
from dataclasses import replace
from pathlib import Path

import pytest
import synthetic

from experiments import freeze
from experiments.costs.calibration import StepCosts
from experiments.criteria.definitions import load_experiments
from experiments.criteria.documents import load_documents
from experiments.machine.build import Build
from experiments.planning.profile import load_profile
from experiments.planning.study import load_studies

EXPERIMENTS, CLAIMS = load_experiments(), set(load_documents().claims)
CHANGED = EXPERIMENTS | {"D4.c1": replace(EXPERIMENTS["D4.c1"], parameters={"line": 1.5})}


@pytest.fixture
def frozen(tmp_path):
    (tmp_path / "frozen.json").write_text('{"seed_offset": 0, "criteria": {}}')
    freeze.freeze(EXPERIMENTS, 500, tmp_path / "frozen.json")
    return tmp_path / "frozen.json"


def test_only_unchanged_criteria_on_the_frozen_seeds_are_tested(frozen, monkeypatch):
    assert freeze.tested_claims(EXPERIMENTS, {"seed_offset": 500}, frozen) == CLAIMS
    assert freeze.tested_claims(EXPERIMENTS, {}, frozen) == set()
    assert freeze.tested_claims(CHANGED, {"seed_offset": 500}, frozen) == CLAIMS - {"D4.c1"}
    entries = [*freeze.amendment_entries(), {"of": ["D0.c1"]}]
    monkeypatch.setattr(freeze, "amendment_entries", lambda: entries)
    assert freeze.tested_claims(EXPERIMENTS, {"seed_offset": 500}, frozen) == CLAIMS - {"D0.c1"}


def test_the_digest_covers_the_judging_code_and_the_options_of_the_runs(tmp_path):
    shutil.copytree(freeze.FOLDER.parent / "plots", tmp_path / "plots")
    study = next(study for study in load_studies() if study.name == "gossip")
    before, code = freeze.digests(EXPERIMENTS, [study], tmp_path), tmp_path / "plots/studies/gossip/__init__.py"
    code.write_text(code.read_text() + "# a comment\n")
    assert freeze.digests(EXPERIMENTS, [study], tmp_path) == before
    cells = (replace(study.cells[0], options=(("steps", "1"),)), *study.cells[1:])
    assert freeze.digests(EXPERIMENTS, [replace(study, cells=cells)], tmp_path) != before
    code.write_text(code.read_text().replace("judge_below(", "judge_above("))
    assert freeze.digests(EXPERIMENTS, [study], tmp_path) != before


def test_a_changed_criterion_is_not_frozen_on_seeds_that_were_seen(frozen):
    with pytest.raises(ValueError, match=r"D4\.c1"):
        freeze.freeze(CHANGED, 500, frozen)
    freeze.freeze(CHANGED, 600, frozen)
    assert freeze.tested_claims(CHANGED, {"seed_offset": 600}, frozen) == CLAIMS


def test_the_offset_moves_every_seed_but_those_that_a_group_names():
    build, profile = Build(Path("prl"), synthetic.BUILD, synthetic.MACHINE, ()), load_profile("full")
    for study in load_studies():
        amounts = study.amounts_of(replace(profile, seed_offset=500))
        for cell in study.cells_on(build):
            words = cell.arguments(amounts, 1, StepCosts())
            assert int(words[words.index("--seed") + 1]) == (cell.first_seed if cell.fixed_seeds else 501), cell.name
