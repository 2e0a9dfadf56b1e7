"""Writes texts into a .tar.xz archive. It needs no other package, since experiments/gpu.sh uses it too."""

from __future__ import annotations

import io
import lzma
import tarfile
from pathlib import Path

from prl.output_file import replace_file


def write_archive(path: Path, files: dict[str, str], preset: int = 9 | lzma.PRESET_EXTREME) -> None:
    packed = io.BytesIO()
    with lzma.open(packed, "wb", preset=preset) as stream, tarfile.open(fileobj=stream, mode="w") as archive:
        for name, text in sorted(files.items()):
            content = text.encode()
            member = tarfile.TarInfo(name)
            member.size = len(content)
            archive.addfile(member, io.BytesIO(content))
    replace_file(path, packed.getvalue())
