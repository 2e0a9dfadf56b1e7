"""The project's settings for ThreadSanitizer report a race between two copies, which is how tables travel."""

import json
import os
import re
import subprocess

import pytest
from patience import HANG_SECONDS
from program import ROOT

# The flag is relaxed, so it puts the copies in a fixed order without synchronising them.
PLANTED = """
#include <pthread.h>
#include <string.h>
char table[4096], first[4096], second[4096];
volatile size_t size = sizeof table;
int copied;
void* write_table(void*) {
  memmove(table, first, size);
  __atomic_store_n(&copied, 1, __ATOMIC_RELAXED);
  return nullptr;
}
int main(int argc, char**) {
  const bool races = argc > 1;
  pthread_t writer;
  pthread_create(&writer, nullptr, write_table, nullptr);
  if (!races) pthread_join(writer, nullptr);
  while (!__atomic_load_n(&copied, __ATOMIC_RELAXED)) {}
  memmove(second, table, size);
  if (races) pthread_join(writer, nullptr);
}
"""


def options_of_preset():
    presets = json.loads((ROOT / "CMakePresets.json").read_text())["testPresets"]
    (preset,) = (preset for preset in presets if preset["name"] == "tsan")
    return preset["environment"]["TSAN_OPTIONS"].replace("${sourceDir}", str(ROOT))


def options_of_script():
    (options,) = re.findall(r'TSAN_OPTIONS="?([^"\s]+)', (ROOT / "tools/sanitize.sh").read_text())
    return options.replace("$PWD", str(ROOT))


def outcome_of(command, options):
    environment = os.environ | {"TSAN_OPTIONS": options}
    return subprocess.run(command, env=environment, capture_output=True, text=True, timeout=HANG_SECONDS)


@pytest.fixture(scope="module")
def planted(tmp_path_factory):
    program = tmp_path_factory.mktemp("race") / "planted"
    command = [os.environ.get("CXX", "c++"), "-x", "c++", "-O1", "-fsanitize=thread", "-pthread", "-", "-o", program]
    if subprocess.run(command, input=PLANTED, text=True).returncode != 0 or outcome_of([program], "").returncode != 0:
        pytest.skip("ThreadSanitizer is not installed, or cannot run on this kernel")
    return program


@pytest.mark.parametrize("options", [options_of_preset, options_of_script])
def test_a_race_between_copies_fails_and_ordered_copies_pass(planted, options):
    assert outcome_of([planted], options()).returncode == 0
    raced = outcome_of([planted, "race"], options())
    assert raced.returncode != 0 and "data race" in raced.stderr
