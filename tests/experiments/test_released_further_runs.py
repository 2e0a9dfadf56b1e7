"""A resumed call keeps the further runs that release 96d99820 noted in its reference run."""

import lzma
from types import SimpleNamespace

from program import ROOT

from prl.study.planning.runs import Run, Stage
from prl.study.running.freshness import read_json
from prl.study.running.settling import Settling

RELEASE = ROOT / "tests/stored/96d99820"


def test_the_noted_runs_are_part_of_the_plan_again(tmp_path):
    path = tmp_path / "further_runs.json"
    path.write_bytes(lzma.decompress((RELEASE / "further_runs.json.xz").read_bytes()))
    batches = read_json(path, "further_runs")["batches"]
    noted = {(cell, number): record for batch in batches for cell, number, record in batch["runs"]}
    for record in noted.values():
        (tmp_path / record).touch()

    def further(cell, number):
        return Run(cell, number, (), noted.get((cell.name, number), f"{cell.name}.json"), 1.0)

    planned = tuple(further(SimpleNamespace(name=name), 0) for name in {cell for cell, _ in noted})
    stage = Stage("all", 1, planned, further=further)
    execution = SimpleNamespace(records=tmp_path, failures={}, with_further_runs=lambda stage: stage)
    runs = Settling(execution, [stage]).with_further_runs(stage).runs
    assert noted
    assert {(run.cell.name, run.replicate): run.record for run in runs if run not in planned} == noted
