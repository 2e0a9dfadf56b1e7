"""Which of a host's GPUs ranks and tuning trials take. The GPUs are stand-ins."""

import pytest
from program import read_json, run
from stand_in import STAND_IN, logged_copies, train_on_stand_in

RANKS = "--rounds 1 --collect mpi --workers 2 --agreement all-reduce"


def gpus_of_processes(log):
    return sorted(gpu for _, gpu in {(copy.process, copy.gpu) for copy in logged_copies(log)})


@pytest.mark.parametrize(
    ("device", "variables", "gpus"),
    [
        ("cuda", {"PRL_STAND_IN_GPUS": "4", "CUDA_VISIBLE_DEVICES": "3,1"}, [1, 3]),
        ("cuda", {}, [0, 0]),
        ("cuda:2", {"PRL_STAND_IN_GPUS": "4"}, [2, 2]),
    ],
    ids=["own", "too-few", "named"],
)
def test_each_rank_takes_its_own_gpu_or_is_warned(tmp_path, device, variables, gpus):
    record = train_on_stand_in(tmp_path, RANKS, f"--device {device}", PRL_STAND_IN_LOG="log", **variables)
    assert gpus_of_processes(tmp_path / "log") == gpus
    assert any("share" in warning for warning in record["warnings"]) == (gpus[0] == gpus[1])


@pytest.mark.parametrize(
    "mode",
    [
        "--collect gpu --hidden 64,64 --gpu-learner libtorch",
        "--collect threads --workers 2 --shards 2 --learner-threads 2",
    ],
)
def test_a_number_chooses_the_gpu_of_kernels_and_of_all_threads(tmp_path, mode):
    record = train_on_stand_in(
        tmp_path, mode, "--rounds 1 --device cuda:2", PRL_STAND_IN_GPUS="3", PRL_STAND_IN_LOG="log"
    )
    assert gpus_of_processes(tmp_path / "log") == [2]
    assert (record["gpu"]["number"], record["gpu"]["device"]) == (2, "Stand-in for GPU 2")


@pytest.mark.parametrize("place", ["processes", "mpi", "threads"])
def test_each_tuning_trial_takes_its_own_gpu(tmp_path, place):
    (tmp_path / "study.toml").write_text(
        '[train]\ndevice = "cuda"\nhidden = [8]\nepochs = 1\nsteps_per_round = 64\nfinal_episodes = 1\n'
        '[study]\nrounds = 1\n[space.seed]\nkind = "choice"\nvalues = [1, 2]\n'
    )
    words = f"tune --study study.toml --search grid --workers 2 --place {place} --output out".split()
    outcome = run(words, tmp_path, program=STAND_IN, environment={"PRL_STAND_IN_GPUS": "2"})
    assert outcome.status == 0, outcome.errors
    devices = {read_json(path)["gpu"]["device"] for path in tmp_path.glob("out/trials/*.record.json")}
    assert devices == {"Stand-in for GPU 0", "Stand-in for GPU 1"}
