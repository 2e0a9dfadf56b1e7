"""A wheel, installed in a new virtual environment and used far from the checkout.

It is compiled for this processor, so that ccache has its objects. PRL_WHEEL names another wheel to test.
"""

import json
import os
import re
import subprocess
import sys
import zipfile
from importlib.util import find_spec
from pathlib import Path

import pytest
from patience import HANG_SECONDS
from program import NOT_INHERITED, PRL, ROOT, read_json

VARIABLES = {
    name: value for name, value in os.environ.items() if not name.startswith((*NOT_INHERITED, "PYTHON", "PRL_"))
} | {"PRL_IGNORE_LOAD": "1", "PRL_ASSUME_QUIET": "1"}


@pytest.fixture(scope="module")
def wheel(tmp_path_factory):
    if given := os.environ.get("PRL_WHEEL"):
        return Path(given)
    folder = tmp_path_factory.mktemp("wheel")
    options = ["--no-deps", "--no-build-isolation", "--wheel-dir", folder]
    # ccache tells the names of one compiler apart.
    compiler = re.search(r"^CMAKE_CXX_COMPILER:\w+=(.*)", (PRL.parent / "CMakeCache.txt").read_text(), re.MULTILINE)
    # Debian 12's pip does not know the short form -C.
    for setting in ("PRL_NATIVE=ON", f"CMAKE_CXX_COMPILER={compiler[1]}"):
        options += ["--config-settings", f"cmake.define.{setting}"]
    subprocess.run([sys.executable, "-m", "pip", "wheel", *options, ROOT], check=True)
    return next(folder.glob("*.whl"))


@pytest.fixture(scope="module")
def installed(wheel, tmp_path_factory):
    """Its folder bin. It has no extras."""
    folder = tmp_path_factory.mktemp("an environment")
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", folder], check=True)
    pip = [sys.executable, "-m", "pip", "--python", folder / "bin/python", "install", "--quiet", "--no-compile"]
    subprocess.run([*pip, "--constraint", ROOT / "requirements.txt", wheel], check=True)
    return folder / "bin"


@pytest.fixture
def call(installed, tmp_path):
    def call(program, *words, status=0, **variables):
        how = {"cwd": tmp_path, "env": VARIABLES | variables, "capture_output": True, "text": True}
        result = subprocess.run([installed / program, *words], timeout=HANG_SECONDS, **how)
        assert result.returncode == status, result.stderr
        return result

    return call


def test_it_has_one_top_level_package(wheel):
    assert {name.split("/")[0] for name in zipfile.ZipFile(wheel).namelist() if ".dist-info" not in name} <= {
        "prl",
        "prl.libs",
    }


def test_its_scripts_can_be_run_and_its_programs_load_no_library_from_the_current_folder(installed):
    (native,) = installed.parent.glob("lib/*/site-packages/prl/_native")
    scripts, programs = list(native.rglob("*.sh")), [one for one in native.rglob("prl") if one.is_file()]
    assert scripts and programs and all(os.access(script, os.X_OK) for script in scripts)
    for program in programs:
        dynamic = subprocess.run(["readelf", "-d", program], capture_output=True, text=True, check=True).stdout
        assert all(all(paths.split(":")) for paths in re.findall(r"PATH\).*\[(.*)\]", dynamic)), program


def test_it_trains_in_its_own_python_and_opens_the_result(call, installed, tmp_path):
    source = "import gymnasium, sys\ndef make():\n    print(sys.prefix, file=open('seen', 'w'))\n"
    (tmp_path / "own.py").write_text(source + "    return gymnasium.make('CartPole-v1')\n")
    call(
        "prl",
        *[
            "train",
            "--env",
            "py:own.py:make",
            "--collect",
            "mpi",
            "--workers",
            "2",
            "--rounds",
            "1",
            "--save-policy",
            "p.policy",
        ],
    )
    assert (tmp_path / "seen").read_text().strip() == str(installed.parent)
    script = (
        "import prl; print(prl.train(rounds=1)['kind'], prl.load_policy('p.policy').predict([0, 0, 0, 0]) in (0, 1))"
    )
    assert call("python", "-c", script).stdout.split() == ["train", "True"]
    call("prl", "export", "p.policy")


@pytest.mark.parametrize(
    "options",
    [
        "--preset fast --collect processes --workers 2 --agreement all-reduce --codec int8",
        "--algorithm vtrace --env Acrobot-v1",
        "--algorithm trpo --normalise-observations true",
        "--algorithm dqn --env CartPole-v1 --learning-starts 0",
        "--algorithm sac --hidden 16 --learning-starts 0",
        "--algorithm mappo --env simple_spread_v4",
        "--preset fast --collect gpu --gpu-kernels host",
    ],
)
def test_it_learns_bitwise_what_the_checkout_does(call, tmp_path, options):
    digests = set()
    for program in ("prl", PRL):
        call(program, "train", *options.split(), "--rounds", "3", "--record", "run.json")
        digests.add(json.loads((tmp_path / "run.json").read_text())["parameters_digest"])
    assert len(digests) == 1


def test_it_advises(call):
    advice = call("prl", *["advise", "--algorithm", "a2c", "--env", "CartPole-v1", "--budget", "10s", "--json"])
    assert json.loads(advice.stdout)["advised"]["command"].startswith("prl train")


def test_it_finds_a_torch_that_is_installed_elsewhere(call, tmp_path):
    (tmp_path / "module").mkdir()
    (tmp_path / "module/torch").symlink_to(Path(find_spec("torch").origin).parent)
    call("prl", "train", "--backpropagation", "autograd", "--rounds", "1", "--hidden", "8", PYTHONPATH="module")


def test_it_reproduces_and_reports_what_it_could_not_run(call, tmp_path):
    (tmp_path / "experiments").mkdir()
    (tmp_path / "experiments" / "__init__.py").write_text("raise SystemExit('the folder of the user')")
    call("prl", "reproduce", "--profile", "smoke", "--only", "future_work.sac,stopwatch.cheetah", "--output", "out")
    assert "[mujoco]" in (tmp_path / "out/records/plan.json").read_text()
    first = (tmp_path / "out/studies/future_work.md").read_bytes()
    (tmp_path / "out/studies/future_work.md").unlink()
    call("prl", "report", "--output", "out")
    assert (tmp_path / "out/studies/future_work.md").read_bytes() == first
    assert list((tmp_path / "out/records").glob("future_work.sac-mpi*"))
    assert any(run["command"].startswith("prl train") for run in read_json(tmp_path / "out/records/plan.json")["runs"])
    assert [page.name for page in (tmp_path / "out").rglob("*.md") if "build/prl" in page.read_text()] == []


def test_it_times_whole_rounds_and_says_where_the_other_benchmarks_are(call, tmp_path):
    call("prl", "bench", "^a2c/round/mpi/workers:2$", "--repetitions", "1", "--min-time", "0.001")
    serial, mpi = read_json(tmp_path / "results/bench/training_round.json")["benchmarks"]
    assert mpi["serial_rate"] == serial["steps/s"] > 0
    assert "make bench" in call("prl", "bench", "^returns/", status=2).stderr


def test_it_plans_the_quick_profile_and_has_its_digests_and_its_reference(call, installed):
    assert "workers.grid_sac-serial" in call("prl", "reproduce", "--profile", "quick", "--dry-run").stdout
    (suite,) = installed.parent.glob("lib/*/site-packages/prl/_native/lib")
    call("python", "-c", "from prl.study.running.expected_digests import FILE; assert FILE.is_file()")
    call("prl", "report", str(suite / "results/machines/amd-epyc-avx2-2-cores.tar.xz"), "--output", "quick")


def test_it_runs_a_study_of_the_user(call, tmp_path):
    lines = [
        "[groups.speed]",
        "replicates = 1",
        'options = { algorithm = "a2c", env = "CartPole-v1", rounds = 5 }',
        'cells = { serial = {}, two = { collect = "threads", workers = 2 } }',
    ]
    (tmp_path / "mine.toml").write_text("\n".join(lines))
    assert "threads" in call("prl", "reproduce", "--study", "mine.toml").stdout
    assert (tmp_path / "results/studies/mine/report.html").is_file()


def test_a_missing_extra_or_mpirun_gets_one_line(call, tmp_path):
    for options, status, remedy, variables in [
        ("--env Hopper-v5", 2, "pip install mujoco", {}),
        ("--env ALE/Pong-v5", 2, "pip install ale-py", {}),
        ("--backpropagation autograd", 1, "pip install torch", {}),
        ("--collect mpi --workers 2", 2, "openmpi-bin", {"PATH": str(tmp_path)}),
    ]:
        (line,) = call("prl", "train", *options.split(), status=status, **variables).stderr.splitlines()
        assert remedy in line


def test_a_missing_system_library_gets_one_line(call, installed, tmp_path):
    (program,) = installed.parent.glob("lib/*/site-packages/prl/_native/bin/prl")
    (tmp_path / "prl").write_bytes(program.read_bytes().replace(b"libmpi.so.", b"libmpi.no."))
    (tmp_path / "prl").chmod(0o755)
    (line,) = call("prl", "list", status=1, PRL_PROGRAM=str(tmp_path / "prl")).stderr.splitlines()
    assert "openmpi-bin" in line
