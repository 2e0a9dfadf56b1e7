"""What prl tells the mpirun that it starts. A script that prints its environment stands in for mpirun."""

import subprocess
from pathlib import Path

import pytest
from program import PRL, open_mpi_version, skip_without_open_mpi

SYSTEM_FILE = "etc/openmpi-mca-params.conf"
USER_FILE = ".openmpi/mca-params.conf"
OPEN = {"PRL_OPEN_PORTS": "1"}
DEFAULTS = {"OMPI_MCA_pml", "OMPI_MCA_btl", "HWLOC_COMPONENTS", "HWLOC_PLUGINS_PATH"}


@pytest.mark.parametrize(
    ("variables", "files", "added"),
    [
        ({}, {}, DEFAULTS),
        ({}, {SYSTEM_FILE: "# pml = cm\npml = ^ucx\nbtl = ^uct,openib,ofi\n"}, DEFAULTS),
        ({"OMPI_MCA_orte_default_hostfile": "none"}, {}, DEFAULTS),
        ({"OMPI_MCA_pml": "^ucx"}, {}, DEFAULTS - {"OMPI_MCA_pml"}),
        ({"HWLOC_COMPONENTS": "-gl"}, {}, {"OMPI_MCA_pml", "OMPI_MCA_btl"}),
        ({"OMPI_MCA_pml": "ucx"}, {}, set()),
        ({"OMPI_MCA_btl": "tcp,self"}, {}, set()),
        ({"OMPI_MCA_mca_base_param_files": "mine.conf", **OPEN}, {}, set()),
        ({"PRTE_MCA_prte_default_hostfile": "hosts"}, {"hosts": "other"}, set()),
        ({"SLURM_JOB_ID": "7"}, {}, set()),
        ({"UCX_TLS": "sm"}, {}, set()),
        ({}, {USER_FILE: " pml = ucx"}, set()),
        ({}, {USER_FILE: "pml=^ob1"}, set()),
        (OPEN, {USER_FILE: "--mca pml ucx"}, set()),
        ({}, {SYSTEM_FILE: "mtl = psm2"}, set()),
        ({}, {USER_FILE: "btl_vader_eager_limit = 8192"}, set()),
        ({}, {SYSTEM_FILE: None}, set()),
        ({}, {"etc/openmpi-default-hostfile": "other slots=2"}, set()),
        ({}, {"etc/prte-default-hostfile": "other"}, set()),
    ],
)
def test_defaults_are_for_one_host_and_yield_to_the_user(tmp_path, variables, files, added):
    seen = variables_of_mpirun(tmp_path, variables, files)
    assert variables.items() <= seen.items()
    assert (seen.keys() - variables.keys()) & DEFAULTS == added


def test_each_launcher_of_open_mpi_4_has_a_session_folder_unless_the_user_places_it(tmp_path):
    if open_mpi_version() != 4:
        pytest.skip("only the launchers of Open MPI 4 share a session folder")
    name = "OMPI_MCA_orte_top_session_dir"
    first, second = (Path(variables_of_mpirun(tmp_path, {"TMPDIR": str(tmp_path)}, {})[name]) for _ in range(2))
    assert first != second and first.parent == second.parent == tmp_path
    assert name not in variables_of_mpirun(tmp_path, {"OMPI_MCA_orte_tmpdir_base": "/scratch"}, {})
    assert name not in variables_of_mpirun(tmp_path, {}, {USER_FILE: "orte_tmpdir_base = /scratch"})


def variables_of_mpirun(tmp_path, variables, files):
    skip_without_open_mpi()
    for name, text in {"bin/mpirun": "#!/bin/sh\nexec /usr/bin/env\n", SYSTEM_FILE: "", **files}.items():
        if text is not None:
            (tmp_path / name).parent.mkdir(exist_ok=True)
            (tmp_path / name).write_text(text)
    (tmp_path / "bin/mpirun").chmod(0o755)
    environment = {"PATH": str(tmp_path / "bin"), "HOME": str(tmp_path), **variables}
    command = [PRL, "train", "--collect", "mpi", "--workers", "2"]
    printed = subprocess.check_output(command, cwd=tmp_path, env=environment, stderr=subprocess.PIPE, text=True)
    return dict(line.split("=", 1) for line in printed.splitlines())


@pytest.mark.parametrize(
    ("variables", "files", "confined"),
    [
        ({"OMPI_MCA_pml": "ucx"}, {}, True),
        ({"SLURM_JOB_ID": "7"}, {}, False),
        ({"SLURM_JOB_ID": "7", "SLURM_JOB_NUM_NODES": "1", "SLURMD_NODENAME": "n1"}, {}, True),
        ({"SLURM_JOB_ID": "7", "SLURM_JOB_NUM_NODES": "2", "SLURMD_NODENAME": "n1"}, {}, False),
        ({"SLURM_JOB_ID": "7", "SLURM_JOB_NUM_NODES": "1"}, {}, False),
        ({"SLURM_JOB_ID": "7", "SLURM_JOB_NUM_NODES": "1", "SLURMD_NODENAME": "n1", "SLURM_HET_SIZE": "2"}, {}, False),
        ({"OMPI_MCA_orte_default_hostfile": "hosts"}, {"hosts": "localhost\nother"}, False),
        ({"OMPI_MCA_orte_default_hostfile": "hosts"}, {"hosts": "localhost slots=2"}, True),
        ({"OMPI_MCA_orte_default_hostfile": "none"}, {"etc/openmpi-default-hostfile": "other"}, True),
        ({"OPAL_PREFIX": "moved"}, {}, True),
        ({"OPAL_SYSCONFDIR": "moved"}, {"moved/openmpi-default-hostfile": "other"}, False),
        ({}, {SYSTEM_FILE: None}, True),
        ({"PBS_JOBID": "7", "PBS_NODEFILE": "nodes"}, {"nodes": "n1\nn1\n"}, True),
        ({"PBS_JOBID": "7", "PBS_NODEFILE": "nodes"}, {"nodes": "n1\nn2\n"}, False),
        (OPEN, {}, False),
        ({}, {USER_FILE: "orte_default_dash_host = other"}, False),
        ({}, {"etc/openmpi-default-hostfile": "other slots=2"}, False),
    ],
)
def test_an_mpirun_that_may_have_other_hosts_is_not_confined_to_loopback(tmp_path, variables, files, confined):
    assert ("LD_PRELOAD" in variables_of_mpirun(tmp_path, variables, files)) == confined


@pytest.mark.parametrize("variables", [{"FLUX_URI": "local"}, {"PBS_JOBID": "7"}, {"OMPI_MCA_orte_rankfile": "ranks"}])
def test_unknown_hosts_are_refused_until_open_ports_are_allowed(tmp_path, variables):
    with pytest.raises(subprocess.CalledProcessError) as refusal:
        variables_of_mpirun(tmp_path, variables, {})
    assert refusal.value.returncode == 2 and "PRL_OPEN_PORTS=1" in refusal.value.stderr
    assert "LD_PRELOAD" not in variables_of_mpirun(tmp_path, variables | OPEN, {})
