"""The cores that workers get on imitated CPUs with several kinds of core, caches or sockets."""

import pytest
from imitated_machine import imitated, imitated_hybrid
from program import PRL, SMALL, expect_usage_error, run, train
from record_schema import faults_of

from prl.launcher import one_host_environment

# The efficiency cores come first, as on Arm, and two performance cores boost a little higher.
LAPTOP = [3500] * 6 + [4800, 4800, 5000, 5000]
PPO = " ".join([*SMALL, "--rounds 1"])
TABLE = "--algorithm q-learning --experience model"


def server(current_core=0):
    topology = {"HWLOC_SYNTHETIC": "package:2 l3:2 core:4 pu:2", "FAKE_CURRENT_CPU": str(2 * current_core)}
    return imitated(16) | topology


def shares(folder, options, machine, program=PRL):
    """The cores to which the run's threads were pinned. A mask of the whole machine is left out."""
    log = folder / "masks"
    log.touch()
    words = ["train", *options.split()] if program == PRL else options.split()
    outcome = run(words, folder, program=program, environment=machine | {"FAKE_CPUS_LOG": str(log)})
    assert outcome.status == 0, outcome.errors
    masks = [line.split()[1:] for line in log.read_text().splitlines() if line.startswith(program.name)]
    found = {frozenset(int(cpu) // 2 for cpu in mask) for mask in masks}
    whole = len(machine["FAKE_CPUS"].split(","))
    return sorted(sorted(cores) for cores in found if len(cores) < whole)


@pytest.mark.parametrize(
    ("options", "expected"),
    [
        (f"{PPO} --collect threads --workers 2 --learner-threads 2 --shards 2", [[6, 7], [8, 9]]),
        (f"{PPO} --collect mpi --workers 2", [[6, 7], [8, 9]]),
        (f"{TABLE} --collect threads --workers 2", [[6, 7], [8, 9]]),
        (f"{PPO} --collect processes --workers 2 --schedule async", [[6], [7], [8, 9]]),
        (f"{PPO} --collect mpi --workers 3 --schedule pipelined", [[6], [7], [8], [9]]),
        (f"{PPO} --collect processes --workers 5", [[0], [6], [7], [8], [9]]),
    ],
)
def test_the_fastest_cores_come_first(tmp_path, options, expected):
    assert shares(tmp_path, options, imitated_hybrid(tmp_path, LAPTOP)) == expected


@pytest.mark.parametrize(
    ("options", "expected"),
    [
        ("", []),
        ("--collect threads --workers 2", [[12, 13], [14, 15]]),
        ("--collect mpi --workers 2", [[12, 13], [14, 15]]),
        ("--collect threads --workers 6", [[8], [9], [12], [13], [14], [15]]),
        ("--collect processes --workers 2 --threads-per-worker 4", [[8, 9, 10, 11], [12, 13, 14, 15]]),
    ],
)
def test_workers_stay_in_the_cache_and_socket_where_the_run_started(tmp_path, options, expected):
    assert shares(tmp_path, f"{PPO} {options}", server(current_core=13)) == expected


@pytest.mark.parametrize(("start", "expected"), [(4, range(4, 12)), (12, [0, 1, 2, 3, 12, 13, 14, 15])])
@pytest.mark.parametrize("topology", ["package:1 l3:4 core:4 pu:2", "package:4 l3:1 core:4 pu:2"])
def test_further_caches_follow_in_a_circle_from_the_runs_own(tmp_path, topology, start, expected):
    machine = server(current_core=start) | {"HWLOC_SYNTHETIC": topology}
    assert shares(tmp_path, f"{PPO} --collect threads --workers 8", machine) == [[core] for core in expected]


@pytest.mark.parametrize("row", ["serial", "learner_threads", "processes_split"])
def test_a_busy_benchmark_and_its_neighbours_keep_to_two_cores(tmp_path, row):
    options = f"--benchmark_filter=ppo/busy_neighbour/{row} --benchmark_min_time=0.0001"
    found = shares(tmp_path, options, server(current_core=13), PRL.parent / "benchmarks/training_round")
    # After the row, the program returns to all cores, or to the cache that it had chosen.
    assert [cores for cores in found if len(cores) < 4] == [[12], [12, 13], [13]]


def test_the_workers_of_a_micro_benchmark_get_the_fastest_cores_too(tmp_path):
    options = "--benchmark_filter=version/threads --benchmark_min_time=0.0001"
    found = shares(tmp_path, options, imitated_hybrid(tmp_path, LAPTOP), PRL.parent / "benchmarks/schedule")
    assert found == [[6, 7], [8, 9]]


def test_a_cache_with_too_few_usable_cores_is_passed_over(tmp_path):
    masked = server(current_core=3) | {"FAKE_CPUS": "6,8,10"}
    assert shares(tmp_path, f"{PPO} --collect threads --workers 2", masked) == [[4], [5]]


def test_a_socket_with_too_few_usable_cores_is_passed_over(tmp_path):
    masked = server() | {"FAKE_CPUS": "0,2,16,18,20,22,24,26,28,30"}
    found = shares(tmp_path, f"{PPO} --collect threads --workers 6", masked)
    assert min(map(min, found)) >= 8


def test_a_pipeline_with_learner_threads_stays_on_fast_cores_that_hold_it(tmp_path):
    options = f"{PPO} --collect threads --workers 2 --schedule pipelined --learner-threads 2 --shards 2"
    found = shares(tmp_path, options, imitated_hybrid(tmp_path, [4800] * 6 + [3500] * 8))
    assert max(map(max, found)) < 6


def test_the_user_may_ask_for_all_cores(tmp_path):
    found = shares(tmp_path, f"{PPO} --collect threads --workers 2", server() | {"PRL_CORES": "all"})
    assert found == [list(range(8)), list(range(8, 16))]


@pytest.mark.parametrize(("schedule", "unequal"), [("sync", False), ("pipelined", True)])
def test_the_record_says_when_workers_had_unequal_cores(tmp_path, schedule, unequal):
    options = f"--rounds 2 --collect threads --workers 4 --schedule {schedule}"
    record = train(tmp_path, options, environment=imitated_hybrid(tmp_path, LAPTOP))
    assert record["machine"]["cores_by_kind"] == [4, 6]
    assert record.get("unequal_cores", False) == unequal
    assert faults_of(record, "train") == []


def test_the_record_has_sockets_caches_and_the_quota(tmp_path):
    (tmp_path / "quota").write_text("250000 100000")
    record = train(tmp_path, "--rounds 1", environment=server() | {"FAKE_CPU_MAX": str(tmp_path / "quota")})
    expected = {"sockets": 2, "cache_groups": 4, "cores_by_kind": [16], "cpu_quota": 2.5}
    assert {name: record["machine"][name] for name in expected} == expected
    assert faults_of(record, "train") == []


@pytest.mark.parametrize("options", [PPO, TABLE])
def test_only_a_timed_serial_run_keeps_to_the_fastest_cores(tmp_path, options, monkeypatch):
    laptop = imitated_hybrid(tmp_path, LAPTOP)
    assert shares(tmp_path, options, laptop) == []
    monkeypatch.delenv("PRL_CORES")
    assert shares(tmp_path, options, laptop | {"PRL_CORES": one_host_environment()["PRL_CORES"]}) == [[6, 7, 8, 9]]


@pytest.mark.parametrize("mode", ["threads", "processes", "mpi", "threads --schedule pipelined"])
def test_a_lone_learner_gets_all_cores_and_returns_to_its_own(tmp_path, mode):
    shares(tmp_path, f"{PPO} --workers 2 --collect {mode}", imitated(0, 3))
    masks = (tmp_path / "masks").read_text().splitlines()
    freed = masks.index("prl: 0 2 4", masks.index("prl: 0"))
    assert "prl: 0" in masks[freed:]


@pytest.mark.parametrize("mode", ["threads --learner-threads 2", "mpi", "processes --schedule async"])
def test_pinning_can_be_turned_off(tmp_path, mode):
    assert shares(tmp_path, f"{PPO} --workers 2 --collect {mode}", server() | {"PRL_CORES": "unpinned"}) == []


def test_an_unknown_choice_of_cores_is_refused(tmp_path):
    expect_usage_error(run(["train", *PPO.split()], tmp_path, environment={"PRL_CORES": "al"}), "PRL_CORES")


@pytest.mark.parametrize(("family", "kinds"), [(25, [16]), (26, [5, 11])])
def test_amd_cores_before_zen_5_are_of_one_kind(tmp_path, family, kinds):
    machine = imitated_hybrid(tmp_path, [5352] * 9 + [5517, 5677, 5837, 6001, 6161, 6321, 6482])
    file = tmp_path / "topology.xml"
    model = f'<info name="CPUVendor" value="AuthenticAMD"/><info name="CPUFamilyNumber" value="{family}"/>'
    file.write_text(file.read_text().replace('<object type="NUMANode"', model + '<object type="NUMANode"'))
    assert train(tmp_path, "--rounds 1", environment=machine)["machine"]["cores_by_kind"] == kinds
