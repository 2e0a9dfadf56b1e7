"""examples/own_environment, built outside the source tree against an installation."""

import shutil
import subprocess

from program import PRL, ROOT, read_json


def test_an_added_environment_trains_in_threads_and_mpi(tmp_path):
    def call(*words):
        subprocess.run(words, cwd=tmp_path, check=True, timeout=600)

    call("cmake", "--install", PRL.parent, "--prefix", tmp_path / "prefix")
    assert not [path for path in (tmp_path / "prefix/lib/cmake/prl").iterdir() if str(ROOT) in path.read_text()]
    shutil.copytree(ROOT / "examples/own_environment", tmp_path / "source")
    with (tmp_path / "source/CMakeLists.txt").open("a") as project:
        project.write("find_package(prl 0.1 REQUIRED)\n")  # as a project for the first releases may ask
    call("cmake", "-S", "source", "-B", "build", "-G", "Ninja", f"-DCMAKE_PREFIX_PATH={tmp_path / 'prefix'}")
    call("cmake", "--build", "build")
    records = []
    for mode in ("threads", "mpi"):
        options = f"--env Slider-v0 --preset fast --steps 60k --final-episodes 50 --collect {mode} --workers 2"
        call("build/slider", "train", *options.split(), "--record", "r.json")
        records.append(read_json(tmp_path / "r.json"))
    assert records[0]["parameters_digest"] == records[1]["parameters_digest"]
    # Standing still costs 50 / 3 on average, and the best policy 0.7.
    assert records[0]["final_evaluation"]["mean"] > -2
