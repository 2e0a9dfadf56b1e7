"""The set-up on other systems, whose tools are scripts that only tell their versions."""

import shutil
import subprocess

import pytest
from fake_tools import script
from program import ROOT

CONDA = "conda env create -f environment.yml"
FITTING = {
    "cmake": "echo cmake version 4.0.1",
    "c++": "echo 12.2.0",
    "python3": "echo Python 3.14.1",
    "id": "echo 0",
    "apt-get": 'echo "$@" >>apt.log',
}


def set_up(folder, tools, **given):
    for name, text in (FITTING | tools).items():
        if text:
            script(folder / "bin" / name, text)
    for name in ("bash", "env", "mkdir", "dirname", "stat"):
        (folder / "bin" / name).symlink_to(shutil.which(name))
    variables = {"PATH": str(folder / "bin"), "PYTHON": "python3"} | given
    command = [ROOT / "tools/system_packages.sh", "log"]
    return subprocess.run(command, cwd=folder, env=variables, capture_output=True, text=True)


def test_fitting_versions_get_the_missing_packages(tmp_path):
    assert set_up(tmp_path, {}).returncode == 0
    assert "ninja-build" in (tmp_path / "apt.log").read_text()


@pytest.mark.parametrize(
    ("tools", "named"),
    [
        ({"cmake": "echo cmake version 3.22.1", "python3": "echo Python 3.13.2"}, ["3.22", "3.13"]),
        ({"cmake": "", "apt-cache": "echo '  Candidate: 3.22.1-1ubuntu1'"}, ["3.22"]),
        ({"c++": "", "apt-cache": "echo '  Candidate: 4:9.3.0-1'"}, ["9.3"]),
        ({"c++": "echo 8.5.0", "python3": "echo Python 3.9.2"}, ["8.5", "3.9"]),
        ({"python3": "echo Python 3.16.0"}, ["3.16"]),
        ({"id": "echo 1000"}, ["ninja-build"]),
        ({"apt-get": ""}, ["ninja"]),
    ],
)
def test_a_refusal_installs_nothing_and_gives_the_conda_command(tmp_path, tools, named):
    done = set_up(tmp_path, tools)
    assert done.returncode == 1
    assert all(word in done.stderr for word in (CONDA, *named))
    assert not (tmp_path / "apt.log").exists()


@pytest.mark.parametrize("given", [{"PYTHON": "python3.l2"}, {"CXX": "g++-99"}, {"CXX": "env old-c++"}])
def test_a_named_tool_that_is_missing_or_old_is_refused(tmp_path, given):
    done = set_up(tmp_path, {"old-c++": "echo 9.4.0"}, **given)
    assert done.returncode == 1 and all(name in done.stderr for name in given)
    assert not (tmp_path / "apt.log").exists()


@pytest.mark.parametrize("default", ["3.13", "3.15", "3.16"])
def test_the_python_with_wheels_of_all_packages_is_preferred(tmp_path, default):
    wanted = (ROOT / ".python-version").read_text().strip()
    script(tmp_path / "python3", f'[ "$1" = -c ] || echo Python {default}.0')
    script(tmp_path / f"python{wanted}", f'[ "$1" = -c ] || echo Python {wanted}.0')
    command = [shutil.which("bash"), "-c", "source tools/versions.sh && find_python"]
    found = subprocess.check_output(command, cwd=ROOT, env={"PATH": str(tmp_path)}, text=True)
    assert found.strip() == f"python{wanted}"


@pytest.mark.parametrize("has_header", [False, True])
def test_a_python_without_headers_gets_them_for_box2d(tmp_path, has_header):
    if has_header:
        (tmp_path / "Python.h").touch()
    python = 'case "$*" in --version) echo Python 3.14.0 ;; *sysconfig*) echo . ;; esac'
    assert set_up(tmp_path, {"python3": python}).returncode == 0
    assert ("python3-dev" in (tmp_path / "apt.log").read_text()) != has_header


@pytest.mark.parametrize("user", [0, 1000])
def test_pythons_headers_alone_are_installed_where_possible_and_never_stop_the_set_up(tmp_path, user):
    tools = {"python3": '[ "$1" = -c ] || echo Python 3.14.0', "id": f"echo {user}"}
    done = set_up(tmp_path, tools | {"dpkg-query": '[ "$4" = python3-dev ] || echo installed'})
    assert done.returncode == 0 and "python3-dev" in done.stdout + done.stderr
    assert (tmp_path / "apt.log").exists() == (user == 0)
