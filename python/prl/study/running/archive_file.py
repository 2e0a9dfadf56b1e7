"""Writes and reads .tar.xz archives."""

from __future__ import annotations

import io
import lzma
import tarfile
from collections.abc import Callable
from pathlib import Path
from typing import IO, Any

from prl.input_file import MIB, RESULT, Limit, LimitError, within
from prl.output_file import replace_file

_CONTENT = Limit("an archive", 1024)
_HEADER = Limit("a member's header", 1)
_MOST_MEMBERS = 200_000
_HEADER_TYPES = (b"L", b"K", b"x", b"g", b"X")  # GNU's long names and links, and the extended headers of pax


class _LimitedStream(lzma.LZMAFile):
    """Checks each request first, since tarfile reads a header or skips a member whatever size these state."""

    def __init__(self, path: Path) -> None:
        _CONTENT.check_size(path, path.stat().st_size)
        # In the older format of LZMA, a file of zeros is an almost endless row of empty streams.
        super().__init__(path, format=lzma.FORMAT_XZ)
        self._path = path

    def read(self, size: int = -1) -> bytes:  # type: ignore[override]
        _HEADER.check_size(f"a header in {self._path}", size)
        _CONTENT.check_size(f"the content of {self._path}", self.tell())
        return super().read(size)

    def seek(self, offset: int, whence: int = 0) -> int:
        _CONTENT.check_size(f"the content of {self._path}", offset)
        return super().seek(offset, whence)


def read_archive(path: Path, take: Callable[[str, IO[bytes]], None]) -> None:
    """Calls `take` with each file's base name and content. Raises ValueError for a damaged archive, and LimitError."""

    class Member(tarfile.TarInfo):
        def _proc_member(self, archive: tarfile.TarFile) -> Any:
            """tarfile's hook for subclasses. It reads a long header in pieces, which the stream would let pass."""
            if self.type in _HEADER_TYPES:
                _HEADER.check_size(f"a header in {path}", self.size)
            return super()._proc_member(archive)  # type: ignore[misc]

    total_bytes = 0
    try:
        with (
            within(path, _CONTENT),
            _LimitedStream(path) as stream,
            tarfile.open(fileobj=stream, mode="r:", tarinfo=Member) as archive,
        ):
            for count, member in enumerate(archive, start=1):
                if count > _MOST_MEMBERS:
                    raise LimitError(f"{path} has more than {_MOST_MEMBERS:,} files: unpack it, and give the folder")
                RESULT.check_size(f"{member.name!r} in {path}", member.size)
                # A sparse member is larger than its part of the stream.
                total_bytes += member.size
                _CONTENT.check_size(f"the content of {path}", total_bytes)
                if member.isfile() and (content := archive.extractfile(member)):
                    take(Path(member.name).name, content)
            # The checksum comes after the last member.
            while stream.read(MIB):
                pass
    except (tarfile.TarError, lzma.LZMAError, EOFError) as error:
        raise ValueError(f"{path} is damaged or no tar archive") from error


def write_archive(path: Path, files: dict[str, str]) -> None:
    packed = io.BytesIO()
    with (
        lzma.open(packed, "wb", preset=9 | lzma.PRESET_EXTREME) as stream,
        tarfile.open(fileobj=stream, mode="w") as archive,
    ):
        for name, text in sorted(files.items()):
            content = text.encode()
            member = tarfile.TarInfo(name)
            member.size = len(content)
            archive.addfile(member, io.BytesIO(content))
    replace_file(path, packed.getvalue())
