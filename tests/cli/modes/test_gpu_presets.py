"""Normalisation and checkpoints of --collect gpu, against the serial run."""

import pytest
from program import missing_gpu, train

RUN = "--hidden 64,64 --normalise-observations true --normalise-rewards true --envs 3 --steps-per-round 390 --rounds 4"
KEEP = "--checkpoint kept --checkpoint-every 2 --stop-after 2"


@pytest.mark.parametrize("kernels", ["host", "device"])
@pytest.mark.parametrize("options", ["--env Pendulum-v1 --epochs 2", "--env CartPole-v1 --algorithm vtrace"])
def test_a_normalised_run_goes_on_in_either_mode_with_the_serial_runs_bits(tmp_path, kernels, options):
    if kernels == "device" and missing_gpu():
        pytest.skip(missing_gpu())
    gpu = f"--collect gpu --gpu-kernels {kernels}"
    whole = train(tmp_path, RUN, options)["parameters_digest"]
    for first, then in ((gpu, "--collect serial"), ("--collect serial", gpu)):
        (tmp_path / "kept").unlink(missing_ok=True)
        train(tmp_path, RUN, options, first, KEEP)
        assert train(tmp_path, RUN, options, then, "--resume kept")["parameters_digest"] == whole
