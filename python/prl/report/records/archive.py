"""Records that are kept in archives: one for each study in the folder, or one that stands for the whole folder."""

from __future__ import annotations

import lzma
import tarfile
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from prl.study.running.freshness import RecordError


def _extract(archive: Path, scratch: Path) -> None:
    if archive.suffix == ".json":
        raise RecordError(f"{archive} is no result folder or archive: to draw a single run, use `prl plot {archive}`")
    try:
        with lzma.open(archive) as stream, tarfile.open(fileobj=stream) as members:
            for member in members:
                # Only the base name is used, so no member can be written outside the folder.
                if member.isfile() and (content := members.extractfile(member)):
                    (scratch / Path(member.name).name).write_bytes(content.read())
            # The checksum comes after the last member.
            stream.read()
    except (tarfile.TarError, lzma.LZMAError, EOFError) as error:
        raise RecordError(f"{archive} is damaged or no tar archive") from error


def records_in(folder: Path) -> Path:
    """The path of a result folder's records, which is the folder itself if it holds them directly."""
    if (folder / "plan.json").is_file():
        return folder
    return folder / "records" if any((folder / name).exists() for name in ("records", "records.tar.xz")) else folder


@contextmanager
def unpacked(folder: Path) -> Iterator[Path]:
    """The folder itself, or a temporary one with its files and those of its archives. Raises RecordError."""
    candidates = sorted(folder.glob("*.tar.xz")) if folder.is_dir() else [folder, Path(f"{folder}.tar.xz")]
    if not (archives := [path for path in candidates if path.is_file()]):
        yield folder
        return
    with tempfile.TemporaryDirectory() as name:
        scratch = Path(name)
        for archive in archives:
            _extract(archive, scratch)
        for path in folder.glob("*.json"):
            (scratch / path.name).unlink(missing_ok=True)
            (scratch / path.name).symlink_to(path.resolve())
        try:
            yield scratch
        except RecordError as error:
            raise RecordError(str(error).replace(name, str(folder))) from error
