"""What paused MPI ranks would leave behind lies in their study's folders, which its next call removes."""

from pathlib import Path

from patience import HANG_SECONDS
from program import PRL, skip_without_open_mpi

from prl.launcher import processes_of_session
from prl.measuring.warm import WarmProgram
from prl.study.running.scratch import Scratch

TRAINING = "train --env Pendulum-v1 --hidden 8 --envs 2 --steps-per-round 64 --rounds 3 --collect mpi --workers 2"


def shared_files(session):
    maps = [Path(f"/proc/{process}/maps").read_text() for process in processes_of_session(session)]
    rows = [line.split(maxsplit=5) for text in maps for line in text.splitlines()]
    return {Path(row[-1]) for row in rows if row[1] == "rw-s" and Path(row[-1]).is_file()}


def test_the_next_call_removes_the_files_of_killed_ranks_but_not_those_of_another_study(tmp_path):
    with Scratch(tmp_path / "other") as other, Scratch(tmp_path) as killed:
        with WarmProgram(interrupt=False, folder=killed.folder) as program:
            program.start(["PRL_TURN_ROUNDS=1", *killed.mpi_settings, str(PRL), *TRAINING.split()])
            program.await_answer(HANG_SECONDS, lambda: None)
            files = shared_files(program._child.session)
            program._child.end()
        Scratch(tmp_path).close()
        assert not [path for path in (killed.folder, *files) if path.exists()]
        assert other.folder.exists()


def test_launchers_that_start_together_have_a_session_folder_each(tmp_path):
    skip_without_open_mpi()
    with WarmProgram(folder=tmp_path) as first, WarmProgram(folder=tmp_path) as second:
        for program in (first, second):
            program.start(["PRL_TURN_ROUNDS=1", str(PRL), *TRAINING.split()])
        for program in (first, second):
            program.await_answer(HANG_SECONDS, lambda: None)
        # The name of a session folder depends on the version of Open MPI.
        assert len({path.parent for path in tmp_path.glob("*/*") if path.is_dir()}) == 2
        for program in (first, second):
            program._child.end()
