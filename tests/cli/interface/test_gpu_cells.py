"""Every configuration of a built-in study that collects on a GPU, with the CPU in the device's place."""

import pytest
from program import PRL, read_json, run

from experiments.costs.calibration import StepCosts
from experiments.planning.profile import load_profile
from experiments.planning.study import load_studies

CELLS = [(study, cell) for study in load_studies() for cell in study.cells if cell.option("collect") == "gpu"]
SIZES = {"--envs": "16", "--steps-per-round": "64", "--minibatch": "64", "--rounds": "1", "--final-episodes": "0"}


@pytest.mark.parametrize(("study", "cell"), CELLS, ids=[cell.name for _, cell in CELLS])
def test_it_trains_with_the_learner_that_it_names(tmp_path, study, cell):
    learner = cell.option("gpu-learner")
    if learner == "in-place" and not (PRL.parent / "lib/libprl_torch.so").exists():
        pytest.skip("this build has no LibTorch library")
    # With `auto`, a synchronous row would have another learner wherever LibTorch sees the GPU.
    assert learner or cell.option("schedule") == "pipelined"
    _, *words = cell.arguments(study.amounts_of(load_profile("smoke")), 1, StepCosts())
    options = dict(zip(words[::2], words[1::2], strict=True))
    options.pop("--steps", None)
    options |= SIZES | {"--gpu-kernels": "host", "--record": "run.json"}
    outcome = run(["train", *(word for pair in options.items() for word in pair)], tmp_path)
    assert outcome.status == 0, outcome.errors
    assert read_json(tmp_path / "run.json")["gpu"]["learner"] == (learner or "processor")
