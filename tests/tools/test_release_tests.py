"""tools/release_tests.py, in a small repository whose function has changed since its release."""

import shutil
import subprocess
import sys
import tomllib

import pytest
from program import ROOT

pytestmark = pytest.mark.skipif(not shutil.which("git"), reason="needs git")


def test_only_an_unexplained_failure_of_the_releases_own_tests_fails(tmp_path):
    def status(*words):
        return subprocess.run([sys.executable, "tools/release_tests.py", "first", *words], cwd=tmp_path).returncode

    (tmp_path / "tests/released/first").mkdir(parents=True)
    (tmp_path / "tools").mkdir()
    shutil.copy(ROOT / "tools/release_tests.py", tmp_path / "tools")
    (tmp_path / "product.py").write_text("def parts(): return 1, 2, 3")
    (tmp_path / "tests/test_old.py").write_text("import product\ndef test_parts(): a, b, c = product.parts()")
    git = ["git", "-c", "user.name=test", "-c", "user.email=test@localhost"]
    for command in ("init", "add .", "commit --no-gpg-sign -m release", "tag --no-sign first"):
        subprocess.run([*git, *command.split()], cwd=tmp_path, check=True)
    (tmp_path / "tests/test_old.py").unlink()
    assert status() == 0

    (tmp_path / "product.py").write_text("def parts(): return 1, 2")
    assert status() == 1
    listing = tmp_path / "tests/released/first/expected_failures.toml"
    listing.write_text('["tests/test_old.py"]\ntest_parts = { reason = "Why.", error = "not enough values" }')
    assert status() == 0
    (tmp_path / "product.py").write_text("def parts(): raise KeyError")
    assert status() == 1
    listing.write_text('["tests/test_old.py"]\ntest_parts = "Why."')
    assert status() == 0
    assert status("tests/absent") == 2
    (tmp_path / "product.py").unlink()
    assert status() == 1


def test_the_newer_lists_name_the_error_of_every_entry():
    oldest = ("fe86b803", "da23f242", "5e01ed61")
    listings = [path for path in ROOT.glob("tests/released/*/expected_failures.toml") if path.parent.name not in oldest]
    assert listings
    for listing in listings:
        for of_file in tomllib.loads(listing.read_text()).values():
            assert [name for name, entry in of_file.items() if isinstance(entry, str) or not entry.get("error")] == []
