"""Every configuration of a built-in study that uses a GPU, on the stand-ins, with and without LibTorch."""

import pytest
from program import read_json, run
from stand_in import SHORT_REPLAY, STAND_IN, without_libtorch

from prl.study.costs.calibration import StepCosts
from prl.study.machine import gpu
from prl.study.machine.build import describe_build
from prl.study.planning.profile import load_profile
from prl.study.planning.study import load_studies

CELLS = [
    (study, cell)
    for study in load_studies()
    for cell in study.cells
    if cell.option("collect") == "gpu" or cell.option("device") == "cuda"
    # A module needs the stand-in in its interpreter, which test_device_modules.py sets up.
    if not cell.option("network")
]
SIZES = {"--envs": "16", "--steps-per-round": "64", "--rounds": "1", "--final-episodes": "0"}
# The algorithms without minibatches.
BATCH_OPTIONS = {"sac": "--batch", "dqn": "--batch", "a2c": "", "vtrace": "", "reinforce": ""}


@pytest.fixture(scope="module", params=["make build", "make prl"])
def build(request, tmp_path_factory):
    has_library = request.param == "make build"
    return describe_build(STAND_IN if has_library else without_libtorch(tmp_path_factory.mktemp("build")))


@pytest.mark.parametrize(("study", "cell"), CELLS, ids=[cell.name for _, cell in CELLS])
def test_it_trains_with_the_learner_that_it_names_or_is_left_out(tmp_path, build, study, cell):
    learner = cell.option("gpu-learner")
    collects = cell.option("collect") == "gpu"
    # A synchronous row names its learner, or else the build would decide whether the CPU or the GPU learns.
    assert learner or not collects or cell.option("schedule") == "pipelined"
    _, *words = cell.arguments(study.amounts_of(load_profile("smoke")) | {"workers": 2, "all_cores": 2}, 1, StepCosts())
    options = dict(zip(words[::2], words[1::2], strict=True))
    options.pop("--steps", None)
    options.pop("--stop-after", None)
    options |= SIZES | {"--record": "run.json"}
    if batch_option := BATCH_OPTIONS.get(cell.option("algorithm"), "--minibatch"):
        options[batch_option] = "64"
    if cell.option("algorithm") in ("sac", "dqn"):
        options.update([SHORT_REPLAY.split()])
    if cell.option("algorithm") == "reinforce":
        del options["--envs"], options["--steps-per-round"]
    outcome = run(["train", *(word for pair in options.items() for word in pair)], tmp_path, program=build.program)
    planned = {name.removeprefix("--"): value for name, value in options.items()}
    if reason := gpu.why_not(build, planned):
        assert build.program != STAND_IN and "make build" in reason
        # `auto` would let the CPU learn in a row that is labelled as the GPU's.
        assert learner == "auto" or "make build" in outcome.errors
        return
    assert outcome.status == 0, outcome.errors
    record = read_json(tmp_path / "run.json")
    assert "Stand-in" in record["gpu"]["device"]
    expected = ("kernels", "libtorch") if learner == "auto" else (learner or "processor",)
    assert not collects or record["gpu"]["learner"] in expected
