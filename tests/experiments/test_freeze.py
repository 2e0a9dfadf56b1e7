"""Which claims count as tested under a frozen criterion, and the seeds that test them."""

import json
import shutil
from dataclasses import replace
from pathlib import Path

import pytest
import synthetic

from experiments import freeze
from prl.study.costs.calibration import StepCosts
from prl.study.definitions import load_experiments
from prl.study.documents import load_documents
from experiments.criteria.judging_code import JudgingCode
from prl.study.machine.build import Build
from prl.study.planning.comparison import Declaration
from prl.study.planning.profile import load_profile
from prl.study.planning.study import load_studies, study_named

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


def test_the_digest_covers_the_options_of_the_runs():
    study = study_named("gossip")
    cells = (replace(study.cells[0], options=(("steps", "1"),)), *study.cells[1:])
    assert freeze.digests(EXPERIMENTS, [replace(study, cells=cells)]) != freeze.digests(EXPERIMENTS, [study])


def test_only_a_comparison_that_a_judge_reads_is_frozen(frozen, monkeypatch):
    studies = {study.name: study for study in load_studies()}
    gossip = studies["gossip"]
    first, *others = gossip.comparisons
    added = Declaration("gossip.more", "gossip", "final_return", ("gossip.*",))
    studies["gossip"] = replace(gossip, comparisons=(replace(first, among=99), *others, added))
    monkeypatch.setattr(freeze, "load_studies", lambda: list(studies.values()))
    # Freezing again on the seeds that were seen must not accept the changes.
    freeze.freeze(EXPERIMENTS, 500, frozen)

    def untested(read):
        return CLAIMS - freeze.tested_claims(EXPERIMENTS, {"seed_offset": 500}, frozen, read)

    of_gossip = CLAIMS & gossip.by_id.keys()
    assert untested({"gossip": {other.id for other in others} - {first.id}}) == set()
    assert of_gossip and untested({"gossip": {first.id}}) == untested({"gossip": {added.id}}) == of_gossip
    assert untested(None) == of_gossip
    assert untested({"ppo": {first.id}}) == CLAIMS & studies["ppo"].by_id.keys()


def test_a_claim_is_carried_over_only_if_its_verdict_in_the_reference_stays(frozen, tmp_path, monkeypatch):
    row = {"shown": "1.5", "low": 1.4, "high": 1.6, "n": 9, "verdict": "confirmed"}
    claim = {"criterion": "above 1", "verdict": "confirmed", "note": "", "evidence": [row]}
    changes = {"D0.c1": {"verdict": "refuted"}, "D0.c2": {"evidence": [row | {"low": 1.3}]}, "D0.c3": {"note": "New."}}
    stored = {"claims": [claim | {"id": name} for name in CLAIMS]}
    today = {"claims": [claim | {"id": name} | changes.get(name, {}) for name in CLAIMS]}
    monkeypatch.setattr(freeze, "_verdicts_today", lambda _: today)
    # A second call, after the reference has been redrawn, must not accept what the first one refused.
    for verdicts in (stored, today):
        (tmp_path / "verdicts.json").write_text(json.dumps(verdicts))
        assert freeze.carry_over(CHANGED, "a module has moved", frozen, tmp_path) == ["D0.c1", "D0.c2"]
        assert freeze.tested_claims(CHANGED, {"seed_offset": 500}, frozen) == CLAIMS - {"D0.c1", "D0.c2"}
    assert "a module has moved" in frozen.read_text()


def test_code_that_judges_changes_every_digest_and_its_docstrings_none(tmp_path):
    shutil.copytree(freeze.FOLDER.parent / "plots", tmp_path / "plots", ignore=shutil.ignore_patterns("__pycache__"))
    studies = load_studies()
    before = freeze.digests(EXPERIMENTS, studies, tmp_path)
    code = tmp_path / "plots/verdicts/evidence.py"
    code.write_text(code.read_text().replace('    """', '    """Reworded. '))
    (tmp_path / "plots/render/formats.py").write_text("")
    (tmp_path / "plots/pages/overview.py").write_text("")
    assert freeze.digests(EXPERIMENTS, studies, tmp_path) == before
    code.write_text(code.read_text().replace("experiment.id, text, verdict", "experiment.id, text, CONFIRMED"))
    assert not freeze.digests(EXPERIMENTS, studies, tmp_path).items() & before.items()


JUDGING = {
    "__init__": "from .claims import judge",
    "claims": """
from toy import limits
from toy.limits import above as holds
def judge(value: float) -> str:
    margin: float = 0.1
    return f"{holds(value + margin):>{limits.WIDTH}} é", "toy.limits:named"
def blocks():
    return "a table"
""",
    "limits": """
WIDTH = 7
LIMITS = {}
LIMITS["speed"] = 1.5
def above(value): return value > LIMITS["speed"]
def below(value): return value < LIMITS["speed"]
def named(): return 42
""",
}


@pytest.mark.parametrize(
    ("old", "new", "counts"),
    [
        ("float", "int", False),
        ("margin: float", "margin", False),
        ("-> str:", ':  # why\n    "What."', False),
        ("a table", "a figure", False),
        ("value <", "value <=", False),
        ("value >", "value >=", True),
        ("import above", "import below", True),
        ("1.5", "1.4", True),
        ("7", "8", True),
        ("42", "43", True),
    ],
)
def test_only_the_meaning_of_what_is_reached_counts(tmp_path, old, new, counts):
    (tmp_path / "toy").mkdir()
    for name, text in JUDGING.items():
        (tmp_path / f"toy/{name}.py").write_text(text.replace(old, new), encoding="utf-8")
    # The digest is written out because every version of Python must give the same one.
    assert (JudgingCode([tmp_path]).digest(["toy.judge"])[:12] != "ffdc36285c7c") == counts


CLASSES = """
class Base:
    def inherited(self): return 1
class Runs(Base):
    limit: int = 2
    def __len__(self): return 3
    def speed(self): return self._helper() + self.inherited()
    def _helper(self): return outside()
    @property
    def named(self): return 4
    def aliased(self): return 5
    alias = aliased
    def curve(self): return drawn() + 6
class Unused:
    def speed(self): return 7
def outside(): return 8
def drawn(): return 9
def judge(): return Runs().speed() + getattr(Runs(), "named") + Runs().alias()
"""


@pytest.mark.parametrize("number", "123456789")
def test_a_method_counts_only_if_the_judge_may_call_it(tmp_path, number):
    digests = set()
    for text in (CLASSES, CLASSES.replace(number, "0")):
        (tmp_path / "toy.py").write_text(text)
        digests.add(JudgingCode([tmp_path]).digest(["toy.judge"]))
    assert (len(digests) == 1) == (number in "679")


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
