"""Folders for the pipes and Open MPI's files of paused runs, which cannot clear up if their study is killed."""

from __future__ import annotations

import hashlib
import os
import shutil
import tempfile
from contextlib import ExitStack
from pathlib import Path

_SHARED_MEMORY = "/dev/shm"


class Scratch(ExitStack):
    """The folders are named after the study's records, so its next call finds and removes those that were left."""

    def __init__(self, records: Path):
        super().__init__()
        self._prefix = f"prl-{hashlib.sha256(bytes(records.resolve())).hexdigest()[:12]}-"
        self.folder = self._renewed(tempfile.gettempdir())
        self.mpi_settings: list[str] = []
        if os.access(_SHARED_MEMORY, os.W_OK):
            segments = self.folder if self.folder.parent.samefile(_SHARED_MEMORY) else self._renewed(_SHARED_MEMORY)
            # The transport has an option of its own for this, but the runner omits its defaults if that is set.
            self.mpi_settings.append("OMPI_MCA_shmem_mmap_relocate_backing_file=1")
            self.mpi_settings.append(f"OMPI_MCA_shmem_mmap_backing_file_base_dir={segments}")

    def _renewed(self, parent: str) -> Path:
        for left_over in Path(parent).glob(f"{self._prefix}*"):
            shutil.rmtree(left_over, ignore_errors=True)
        folder = tempfile.TemporaryDirectory(prefix=self._prefix, dir=parent, ignore_cleanup_errors=True)
        return Path(self.enter_context(folder))
