"""The barrier limit and the speedup that a whole run keeps: their programs, their arithmetic and their table."""

from pathlib import Path

import pytest
from plots.pages import manual
from program import PRL, read_json, run

from benchmarks.targets import barrier_limit, evaluated_runs
from benchmarks.targets.setting import Setting
from prl.study.running.freshness import write_json

SETTING = Setting(PRL, PRL.parent / "benchmarks", Path("python"), True, 2)


def shares_in_the_manual(folder, targets):
    origin = {"build": {"commit": "0123456789ab"}, "machine": {"cpu": "a CPU", "usable_cores": 2}}
    header = {"schema_version": 1, "kind": "speed targets", "group": "any", **origin}
    write_json(folder / "targets_any.json", header | {"targets": [target.document() for target in targets]})
    return [int(row.cells[2].split()[0]) for row in manual.overheads(folder)[0].rows]


@pytest.mark.parametrize("row", barrier_limit.rows(SETTING), ids=lambda row: row.name)
def test_the_limit_has_the_steps_and_barriers_of_the_mode_and_learns_as_prl_does(tmp_path, row):
    launch = row.launch()
    assert run(["train", *row.command[1:-1], "serial.json"], tmp_path).status == 0
    record = read_json(tmp_path / "serial.json")
    assert launch["parameters_digest"] == record["parameters_digest"]
    for subject in "mode", "barrier":
        (turn,) = launch["turns"][subject]
        assert turn["steps"] == record["configuration"]["steps_per_round"]
        assert turn["barriers"] == record["counts"]["updates"] + 1


def test_the_mode_is_judged_by_the_runs_at_the_barrier(tmp_path):
    seconds = {"serial": 9.0, "halved": 9.0, "mode": 6.25, "barrier": 5.0}
    turns = {name: [{"steps": 100, "collect": 1.0, "learn": total - 1}] for name, total in seconds.items()}
    targets = barrier_limit.judge({row.name: [{"turns": turns}] * 6 for row in barrier_limit.rows(SETTING)}, SETTING)
    assert [target.estimate.value for target in targets[:3]] == pytest.approx([1.44, 1.8, 0.8])
    assert shares_in_the_manual(tmp_path, targets) == [80, 80]


def test_the_kept_share_is_the_whole_speedup_over_the_steady_one(tmp_path):
    def passes(rounds, evaluation):
        phases = {"start_up": 0.5, "collect": 1.0, "learn": rounds - 1, "evaluate": evaluation}
        return [{"runs": [{"seconds": 1 + rounds + evaluation, "phases": phases}]}] * 6

    taken = {"serial": passes(16, 2), "shared": passes(8, 1), "control": passes(8, 2)}
    samples = {row.name: taken[row.name.split(": ")[1]] for row in evaluated_runs.rows(SETTING)}
    targets = evaluated_runs.judge(samples, SETTING)
    assert [target.estimate.value for target in targets[:2]] == pytest.approx([19 / 10 / 2, 19 / 11 / 2])
    assert shares_in_the_manual(tmp_path, targets) == [95, 95]
