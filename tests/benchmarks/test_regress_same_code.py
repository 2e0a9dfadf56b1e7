"""Which changes make a program's code differ, in small real builds, and what is said of a missing history."""

import shutil
import subprocess

import pytest

from benchmarks.regress.building import Side
from benchmarks.regress.revisions import default_base, git, named_base, tree_commit
from benchmarks.regress.same_code import same_programs
from prl.launcher import BenchmarkError

FILES = {
    "main.cpp": '#include "info.hpp"\nconst char* said[] = {PRL_BUILD_COMMIT, DATA, "prl.env_host"};\nint main() {}\n',
    "info.hpp": '#define PRL_BUILD_COMMIT "abc"\n',
    "loaded.cpp": '#include "loaded.hpp"\nint value() { return kValue; }\n',
    "loaded.hpp": "const int kValue = 1;  // why\n",
    "data": "1",
    "python/prl/__init__.py": "",
    "python/prl/env_host/main.py": "from prl import parts\n",
    "python/prl/parts.py": "x = 1\n",
    "python/prl/advice.py": "x = 1\n",
    "build/build.ninja": r"""
rule compile
  command = c++ -O1 $defines -MD -MT $out -MF $out.d -o $out -c $in
  depfile = $out.d
  deps = gcc
rule link
  command = cp $in $out
build main.o: compile SOURCE/main.cpp
  defines = -DDATA=\"SOURCE/data\"
build loaded.o: compile SOURCE/loaded.cpp
build loaded.so: link loaded.o
build prl: link main.o || loaded.so
""",
}


def built(source, files):
    for name, text in files.items():
        (source / name).parent.mkdir(parents=True, exist_ok=True)
        (source / name).write_text(text.replace("SOURCE", str(source)))
    subprocess.run(["ninja", "-C", source / "build"], check=True, capture_output=True)
    return Side(source.name, "", source, source / "build")


@pytest.mark.skipif(shutil.which("c++") is None, reason="the compiler has another name")
@pytest.mark.parametrize(
    ("file", "old", "new", "same"),
    [
        ("info.hpp", "abc", "def-modified", True),
        ("loaded.hpp", "why", "because", True),
        ("python/prl/advice.py", "1", "2", True),
        ("loaded.hpp", "1", "2", False),
        ("main.cpp", "{}", "{ return 1; }", False),
        ("python/prl/parts.py", "1", "2", False),
        ("data", "1", "2", False),
        ("build/build.ninja", "-O1", "-O2", False),
    ],
)
def test_what_counts_as_a_programs_code(tmp_path, file, old, new, same):
    head = built(tmp_path, {**FILES, file: FILES[file].replace(old, new)})
    base = built(tmp_path / "build/regress/base", FILES)
    assert bool(same_programs(base, head, [head.prl])) == same


def test_a_missing_history_is_named(tmp_path):
    assert tree_commit(tmp_path) == "unknown"
    git("init", "--initial-branch=main", root=tmp_path)
    identity = ("-c", "user.name=a", "-c", "user.email=a@b", "-c", "commit.gpgsign=false")
    for message in "12":
        git(*identity, "commit", "--allow-empty", "-m", message, root=tmp_path)
    git("clone", "--depth=1", tmp_path.as_uri(), "clone", root=tmp_path)
    with pytest.raises(BenchmarkError, match="shallow"):
        default_base(tmp_path / "clone")
    with pytest.raises(BenchmarkError, match="shallow"):
        named_base("HEAD^", tmp_path / "clone")
