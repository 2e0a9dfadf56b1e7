"""Large arrays reach the workers without copies, and the script's functions can be pickled there."""

import hashlib
import json
import os
import subprocess
import sys
import tracemalloc

import numpy as np
import pytest
from program import PRL, ROOT

from prl import keyword_arguments, training
from prl.env_host import pickled


def peak_bytes(function):
    tracemalloc.start()
    try:
        return function(), tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()


def test_instances_share_large_arrays_and_may_change_their_own(tmp_path, monkeypatch):
    given = {"odd": np.ones(2**20 + 1, np.int8), "nested": [np.asfortranarray(np.arange(1e6).reshape(-1, 5))]}
    monkeypatch.setenv(pickled.ARGUMENTS_VARIABLE, str(tmp_path / "arguments"))
    pickled.write(given, str(tmp_path / "arguments"))
    copies, peak = peak_bytes(lambda: [pickled.arguments() for _ in range(4)])
    assert peak < 1e6
    copies[0]["nested"][0][:] = 0
    for copy in (copies[1], pickled.arguments()):
        assert copy["nested"][0].flags.aligned and np.array_equal(copy["nested"][0], given["nested"][0])
        assert np.array_equal(copy["odd"], given["odd"])


@pytest.mark.parametrize(
    "arrays_of",
    [
        lambda numbers: np.split(numbers, 1000),
        lambda numbers: [numbers.astype("datetime64[s]").reshape(-1, 5).T],
        lambda numbers: [numbers.view([("day", "datetime64[D]"), ("price", "i8")]).view(np.recarray)],
        lambda numbers: [numbers.reshape(-1, 4)[:, 1:]],
    ],
    ids=["small", "dates", "records", "slice"],
)
def test_every_array_without_objects_is_shared(tmp_path, monkeypatch, arrays_of):
    given = arrays_of(np.arange(1_000_000))
    monkeypatch.setenv(pickled.ARGUMENTS_VARIABLE, str(tmp_path / "arguments"))
    pickled.write(given, str(tmp_path / "arguments"))
    copies, peak = peak_bytes(pickled.arguments)
    assert peak < 2e6
    for copy, array in zip(copies, given, strict=True):
        assert type(copy) is type(array) and copy.dtype == array.dtype and np.array_equal(copy, array)
        assert copy.flags.writeable and copy.flags.aligned


@pytest.mark.parametrize("shape", [(100_001,), (25_001, 4), (2, 100_001), (1, 3, 40_000)])
def test_the_label_of_a_large_array_is_the_hash_of_its_json_text(shape):
    array = np.random.default_rng(0).integers(0, 9, shape)
    text = json.dumps({"a": [array.tolist(), 1], "b": (array > 4).tolist()})
    (spelled,), _ = keyword_arguments.spelled("env_arg", {"data": {"a": [array, 1], "b": array > 4}})
    assert spelled == f"data=sha256:{hashlib.sha256(text.encode()).hexdigest()}"


def test_the_label_takes_less_memory_than_the_array():
    array = np.zeros(2_000_000, np.int64)
    assert peak_bytes(lambda: keyword_arguments.spelled("env_arg", {"data": array}))[1] < array.nbytes


@pytest.mark.parametrize(("data", "warned"), [(bytes(10**7), True), (np.zeros((2, 5 * 10**6), bool), False)], ids="ab")
def test_large_data_that_is_copied_gets_a_warning(tmp_path, monkeypatch, data, warned):
    monkeypatch.setattr(keyword_arguments, "spelled", lambda _, given: ([], given))
    environment = {}
    training._environment_arguments({"data": data}, str(tmp_path), environment)
    assert ("PRL_EARLIER_WARNINGS" in environment) == warned


SCRIPT = """
import dataclasses, functools, multiprocessing, sys
import gymnasium, prl
from instance_envs import Paid

@dataclasses.dataclass
class Job:
    number: int

def square(job):
    return Job(job.number**2)

def double(number):
    return 2 * number

class Pooled(Paid):
    def __init__(self, method, given):
        # The second instance gets a copy of `given` that is newer than the pool.
        pool = Pooled.pool = getattr(Pooled, "pool", None) or multiprocessing.get_context(method).Pool(1)
        self.pay = pool.apply(given, [pool.apply(square, [Job(3)]).number])

method, how = sys.argv[1:]
if how == "cached":
    double = functools.cache(double)
gymnasium.register("Pooled-v0", Pooled)
record = prl.train(env="gym:Pooled-v0" if how == "id" else Pooled, env_arg={"method": method, "given": double},
                   envs=2, steps_per_round=64, rounds=1, hidden=[8], env_timeout=20)
print(record["curve"][0]["training_return"])
"""


def run_script(tmp_path, method, how):
    (tmp_path / "script.py").write_text(SCRIPT)
    variables = {"PRL_PROGRAM": str(PRL), "PYTHONPATH": f"{ROOT}/python:{ROOT}/tests/support"}
    command = [sys.executable, "script.py", method, how]
    return subprocess.run(command, cwd=tmp_path, env=os.environ | variables, capture_output=True, text=True)


def test_a_name_that_only_the_script_has_gets_advice(tmp_path):
    done = run_script(tmp_path, "fork", "cached")
    assert done.returncode == 1 and "into a module" in done.stderr


@pytest.mark.parametrize(("method", "how"), [("fork", "class"), ("spawn", "class"), ("fork", "id")])
def test_a_pool_takes_the_functions_and_classes_of_the_script(tmp_path, method, how):
    done = run_script(tmp_path, method, how)
    assert done.returncode == 0, done.stderr
    assert float(done.stdout.split()[-1]) == 4 * 2 * 3**2


ANNOTATED = """
import dataclasses, functools, sys
from prl.env_host import pickled

def decorated(function):
    return functools.wraps(function)(lambda *arguments: function(*arguments))

@dataclasses.dataclass
class Env:
    state: NotImported | None = None

    @decorated
    def step(self, action: NotImported, *, scale: int = 3) -> tuple[NotImported]:
        return action * scale

def make(worker_index: NotImported = 0) -> NotImported:
    return Env()

pickled.write(make, sys.argv[1])
"""


def test_a_scripts_factory_arrives_with_its_file_name_and_with_annotations_that_cannot_be_evaluated(tmp_path):
    (tmp_path / "script.py").write_text(ANNOTATED)
    subprocess.run([sys.executable, tmp_path / "script.py", tmp_path / "factory"], check=True)
    make = pickled.read(str(tmp_path / "factory"), "", "")
    assert make().step(2) == 6
    assert make.__code__.co_filename == str(tmp_path / "script.py")
