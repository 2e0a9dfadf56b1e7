"""What the set-up decides from the machine that it finds."""

import os
import re
import shutil
import subprocess
import sys
from importlib.util import find_spec
from pathlib import Path

import pytest
from fake_tools import script
from program import PRL, ROOT


@pytest.mark.parametrize("has_torch", [False, True])
def test_the_torch_wheel_is_left_out_only_for_a_prefix_that_has_libtorch(tmp_path, has_torch):
    if has_torch:
        (tmp_path / "share/cmake/Torch").mkdir(parents=True)
        (tmp_path / "share/cmake/Torch/TorchConfig.cmake").touch()
    words = ["make", "-nB", "prerequisites", f"CMAKE_ARGS=-DCMAKE_PREFIX_PATH='/missing;{tmp_path}'"]
    planned = subprocess.check_output(words, cwd=ROOT, env={"PATH": os.environ["PATH"]}, text=True)
    assert ("requirements-torch.txt" in planned) != has_torch


def planned_by_make(folder, *words):
    """What make would run in a clone that has no build yet."""
    for name in ("tools", "CMakePresets.json", *(path.name for path in ROOT.glob("requirements*.txt"))):
        if not (folder / name).exists():
            (folder / name).symlink_to(ROOT / name)
    command = ["make", "-n", "-f", ROOT / "Makefile", *words]
    return subprocess.check_output(command, cwd=folder, env={"PATH": os.environ["PATH"]}, text=True)


def test_only_the_quick_profile_goes_without_libtorch_and_ray(tmp_path):
    quick = planned_by_make(tmp_path, "reproduce", "PROFILE=quick")
    assert "requirements.txt" in quick and "-DPRL_WITH_TORCH=OFF" in quick
    assert "requirements-torch" not in quick and "requirements-ray" not in quick
    for words in (["reproduce"], ["prl"], ["test", "PROFILE=quick"]):
        planned = planned_by_make(tmp_path, *words)
        assert "requirements-torch" in planned and "PRL_WITH_TORCH" not in planned


def test_the_quick_profile_keeps_an_installed_libtorch_in_the_build(tmp_path):
    (tmp_path / ".venv").mkdir()
    (tmp_path / ".venv/requirements-torch.stamp").touch()
    assert "PRL_WITH_TORCH" not in planned_by_make(tmp_path, "reproduce", "PROFILE=quick")


def test_the_program_is_compiled_alike_with_and_without_libtorch(tmp_path):
    compiler = re.search(r"^CMAKE_CXX_COMPILER:\w+=(.*)", (PRL.parent / "CMakeCache.txt").read_text(), re.MULTILINE)
    torch = Path(find_spec("torch").origin).parent
    configure = ["cmake", "-G", "Ninja", "-S", ROOT, "-B", tmp_path, "-DBUILD_TESTING=OFF"]
    configure += [f"-DCMAKE_CXX_COMPILER={compiler[1]}", f"-DPython3_EXECUTABLE={sys.executable}"]
    commands = []
    for option in ("-DPRL_WITH_TORCH=OFF", "-DPRL_WITH_TORCH=ON"):
        subprocess.run([*configure, option, f"-DPRL_TORCH_PACKAGE={torch}"], check=True, capture_output=True)
        listed = subprocess.check_output(["ninja", "-t", "commands", "prl"], cwd=tmp_path, text=True)
        commands.append({line for line in listed.splitlines() if " -c " in line})
    assert commands[0] and commands[0] == commands[1]


def test_the_named_python_counts_ccache_is_optional_and_mpich_will_do(tmp_path):
    for name in ("c++", "cmake", "ninja", "pkg-config", "mpirun", "mpicc"):
        (tmp_path / name).write_text("#!/bin/sh\necho HYDRA build details\n")
        (tmp_path / name).chmod(0o755)
    words = [shutil.which("bash"), ROOT / "tools/system_packages.sh", tmp_path / "log"]
    done = subprocess.run(
        words, env={"PATH": str(tmp_path), "PYTHON": sys.executable}, capture_output=True, text=True, check=False
    )
    assert done.returncode == 0


@pytest.mark.parametrize("mark", ["  # optional", ""])
def test_set_up_goes_on_without_an_optional_package_alone(tmp_path, mark):
    (tmp_path / "wanted.txt").write_text(f"pip\nabsent-package==1.0{mark}\n")
    (tmp_path / "venv/bin").mkdir(parents=True)
    (tmp_path / "venv/bin/python").write_text(f'#!/bin/sh\nexec "{sys.executable}" "$@"\n')
    (tmp_path / "venv/bin/python").chmod(0o755)
    words = [ROOT / "tools/python_environment.sh", "venv", "wanted.txt", "log", "packages"]
    offline = {"PIP_NO_INDEX": "1", "PATH": os.environ["PATH"]}
    done = subprocess.run(words, cwd=tmp_path, env=offline, capture_output=True, text=True, check=False)
    assert done.returncode == (0 if mark else 1) and "absent-package" in done.stderr


def test_a_package_without_a_wheel_gives_way_to_its_substitute_which_is_built_with_its_tools(tmp_path):
    (tmp_path / "wanted.txt").write_text("absent==1  # optional, or build other==2 with swig==4.* setuptools\n")
    pip = """case "$*" in
      *wanted.txt|*absent*) exit 1 ;;
      *swig==4.*setuptools) cp /bin/true venv/bin/its-swig ;;
      *--no-build-isolation*other==2) cd / && its-swig && touch "$OLDPWD/built" ;;
    esac"""
    script(tmp_path / "venv/bin/python", pip)
    words = [ROOT / "tools/python_environment.sh", "venv", "wanted.txt", "log", "packages"]
    done = subprocess.run(words, cwd=tmp_path, capture_output=True, text=True, check=True)
    assert (tmp_path / "built").exists() and done.stderr == ""


def test_nothing_that_is_built_looks_for_libraries_in_the_working_folder():
    built = [path for path in PRL.parent.rglob("*") if path.is_file() and os.access(path, os.X_OK)]
    built = [path for path in built if not path.is_relative_to(PRL.parent / "regress")]  # earlier commits
    dynamic = subprocess.run(["readelf", "-d", *built], capture_output=True, text=True, check=False).stdout
    folders = [folder for paths in re.findall(r"PATH\).*\[(.*)\]", dynamic) for folder in paths.split(":")]
    assert folders and all(folder.startswith(("/", "$ORIGIN")) for folder in folders)


def test_an_existing_environment_imports_its_checkouts_package_even_after_a_move(tmp_path):
    checkout = tmp_path / "before"
    (checkout / "python/prl").mkdir(parents=True)
    (checkout / "python/prl/__init__.py").touch()
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", checkout / ".venv"], check=True)
    (checkout / ".venv/requirements.stamp").touch()
    variables = {"PATH": os.environ["PATH"]}
    make = ["make", "-f", ROOT / "Makefile", "--old-file=.venv/requirements.stamp", "prerequisites"]
    subprocess.run([*make, "packages=", "libtorch=", "ray="], cwd=checkout, env=variables, check=True)
    moved = checkout.rename(tmp_path / "after")
    script = [moved / ".venv/bin/python", "-c", "import prl; print(prl.__path__[0])"]
    assert subprocess.check_output(script, cwd=tmp_path, env=variables, text=True).strip() == str(moved / "python/prl")
    own_copy = variables | {"PYTHONPATH": str(ROOT / "python")}
    assert subprocess.check_output(script, cwd=tmp_path, env=own_copy, text=True).strip() == str(ROOT / "python/prl")


def test_the_help_names_every_target():
    targets = re.search(r"^\.PHONY: help (.*) FORCE", (ROOT / "Makefile").read_text(), re.MULTILINE)[1].split()
    text = subprocess.check_output(["make", "help"], cwd=ROOT, env={"PATH": os.environ["PATH"]}, text=True)
    assert set(targets) <= set(re.findall(r"make ([\w-]+)", text))


def test_benchmarks_install_libtorch_only_if_they_ask_for_it(tmp_path):
    plain = planned_by_make(tmp_path, "bench-programs", "PROGRAMS=training_round")
    assert "-DPRL_WITH_TORCH=OFF" in plain and "requirements-torch" not in plain + planned_by_make(tmp_path, "bench")
    asking = planned_by_make(tmp_path, "bench-programs", "PROGRAMS=prl_torch_library training_round")
    assert "requirements-torch" in asking and "PRL_WITH_TORCH" not in asking
