"""A folder of records that is kept as FOLDER.tar.xz."""

from __future__ import annotations

import lzma
import tarfile
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from experiments.freshness import RecordError


@contextmanager
def unpacked(folder: Path) -> Iterator[Path]:
    """The folder itself, or a temporary one if only its archive exists. Raises RecordError."""
    archive = Path(f"{folder}.tar.xz")
    if folder.exists() or not archive.is_file():
        yield folder
        return
    with tempfile.TemporaryDirectory() as scratch:
        try:
            with tarfile.open(archive) as members:
                for member in members:
                    # Only the base name is used, so no member can be written outside the folder.
                    if member.isfile() and (content := members.extractfile(member)):
                        Path(scratch, Path(member.name).name).write_bytes(content.read())
        except (tarfile.TarError, lzma.LZMAError, EOFError) as error:
            raise RecordError(f"{archive} is damaged or no tar archive") from error
        yield Path(scratch)
