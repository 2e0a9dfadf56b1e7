"""A module gets real values normalised, and integers and masks as they are."""

import shutil

import pytest
from program import ROOT, read_json, run
from record_schema import faults_of

pytestmark = pytest.mark.preloaded("torch", shared=True)

RELEASED = ROOT / "tests/stored/fe86b803"
SMALL = "--preset stable --envs 4 --steps-per-round 64 --minibatch 32 --epochs 1 --evaluate-every 0 --final-episodes 2"


@pytest.fixture
def prl(tmp_path):
    for name in ("entry_envs.py", "entry_networks.py"):
        shutil.copy(ROOT / "tests/support" / name, tmp_path)

    def call(command, sees, network="Strict", status=0):
        named = f"--env py:entry_envs.py:Entries --env-arg sees={sees} --network py:entry_networks.py:{network}"
        outcome = run(f"{command} {named} --record record.json".split(), tmp_path)
        assert outcome.status == status, outcome.errors
        return read_json(tmp_path / "record.json"), outcome.errors

    return call


def test_only_real_values_are_normalised_wherever_the_module_runs(prl, tmp_path):
    record, _ = prl(f"train {SMALL} --rounds 3 --checkpoint kept --save-policy p.policy", "mixed")
    assert record["module"]["normalised_entries"] == ["observation.arm.1", "observation.level"]
    assert not faults_of(record, "train")
    assert 0 < record["accounting"]["hand_over_share"] <= record["accounting"]["shares"]["transfer"]
    central, _ = prl(f"train {SMALL} --rounds 3 --collect processes --workers 2 --inference learner", "mixed")
    assert central["parameters_digest"] == record["parameters_digest"]
    resumed, _ = prl("train --resume kept --rounds 4", "mixed")
    assert resumed["module"]["normalised_entries"] == record["module"]["normalised_entries"]
    prl("evaluate p.policy --episodes 1", "mixed")

    content = (tmp_path / "p.policy").read_bytes()
    (tmp_path / "p.policy").write_bytes(content.replace(b'"raw_columns":[', b'"raw_columns":[[0,99],'))
    prl("evaluate p.policy", "mixed", status=2)
    assert run(["export", "p.policy"], tmp_path).status == 2


def test_integers_alone_are_not_normalised_and_the_option_is_refused(prl):
    record, _ = prl(f"train {SMALL} --rounds 2", "codes")
    assert record["module"]["normalised_entries"] == []
    prl(f"train {SMALL} --rounds 2 --normalise-observations true", "codes", status=2)


@pytest.mark.parametrize(("sees", "entries"), [("counted", ["observation.codes", "observation.level"]), ("geared", [])])
def test_released_files_keep_the_inputs_that_they_were_trained_with(prl, sees, entries):
    stem = RELEASED / "entries" / sees
    evaluation, _ = prl(f"evaluate {stem}.policy --episodes 4", sees, "Waves")
    assert evaluation["returns"] == pytest.approx(read_json(stem.with_suffix(".json"))["returns"])
    for start in (f"--resume {stem}.checkpoint", f"{SMALL} --initial-policy {stem}.policy"):
        record, _ = prl(f"train {start} --rounds 4", sees, "Waves")
        assert record["module"]["normalised_entries"] == entries
