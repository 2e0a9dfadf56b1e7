"""start_ranks.py RANKS PROGRAM: ctest starts an MPI test through this, with the launcher of the test's own library."""

import os
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "python"))

from prl.launcher import one_host_environment
from prl.mpi_launcher import launcher_of

if __name__ == "__main__":
    ranks, program = sys.argv[1:]
    words = launcher_of(Path(program)).on_this_host(int(ranks))
    # Launchers of Open MPI 4 that start together race for a common session folder. Each removes its own at its end.
    session = {"OMPI_MCA_orte_top_session_dir": f"{tempfile.gettempdir()}/ompi.prl.{os.getuid()}.{os.getpid()}"}
    os.execvpe(words[0], [*words, program], one_host_environment() | session)
