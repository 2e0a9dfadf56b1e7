"""The PPO report's own program learns on the stand-in for a GPU what it learns on the CPU."""

import json
import subprocess

import pytest
from program import PRL, ROOT
from stand_in import python_with_stand_in

PROGRAM = f"""
import sys
sys.path[:0] = [{str(ROOT)!r}, {str(ROOT / "python")!r}]
import stand_in_networks, torch
torch.cuda.get_device_name = lambda: "a stand-in"
from experiments.subjects.d4.__main__ import main
main()
"""
RUN = "--envs 2 --steps 128 --steps-per-round 64 --epochs 2 --normalise-observations true --final-episodes 2"


def test_it_takes_the_gpu_unasked_and_its_record_says_so(tmp_path):
    common = [*RUN.split(), "--prl", str(PRL), "--record"]
    words = [*common, "gpu.json", "--then", *common, "cpu.json", "--device", "cpu"]
    subprocess.run([python_with_stand_in(tmp_path), "-c", PROGRAM, *words], cwd=tmp_path, check=True)
    on_gpu, on_cpu = (json.loads((tmp_path / name).read_text()) for name in ("gpu.json", "cpu.json"))
    assert (on_gpu["configuration"]["device"], on_gpu["gpu"]["device"]) == ("cuda", "a stand-in")
    assert on_cpu["configuration"]["device"] == "cpu" and "gpu" not in on_cpu
    assert on_gpu["final_evaluation"]["mean"] == pytest.approx(on_cpu["final_evaluation"]["mean"], rel=1e-4)
