"""The cells of examples/gpu.ipynb, and the checks of gpu_kernels with the CPU in the device's place."""

import json
import subprocess
import sys

import pytest
from program import PRL, ROOT


def printed_by_cells(folder):
    cells = json.loads((ROOT / "examples/gpu.ipynb").read_text())["cells"]
    code = "\n".join("".join(cell["source"]) for cell in cells if cell["cell_type"] == "code")
    # Without a PATH it finds no nvidia-smi, also on a machine that has one.
    return subprocess.check_output([sys.executable, "-c", code], cwd=folder, env={"PATH": str(folder)}, text=True)


def test_without_a_device_it_says_so_and_a_document_gives_a_table(tmp_path):
    (tmp_path / "prl").symlink_to(ROOT)
    printed = printed_by_cells(tmp_path)
    assert "no CUDA device" in printed and "steps/s" not in printed

    document = subprocess.run([PRL.with_name("gpu_kernels"), "host"], capture_output=True, check=True).stdout
    (tmp_path / "gpu-results").mkdir()
    (tmp_path / "gpu-results/gpu_kernels.json").write_bytes(document)
    rates = {row["name"].rpartition("/")[0]: row.get("steps/s") for row in json.loads(document)["benchmarks"]}
    lines = [line.split() for line in printed_by_cells(tmp_path).splitlines() if line.startswith("rollout_")]
    assert {line[0].partition("/")[0] for line in lines} == {"rollout_64x64", "rollout_256x256"}
    for work, *_, ratio in lines:
        assert float(ratio) == pytest.approx(rates[work] / rates[f"cpu/{work}"], rel=0.01)
