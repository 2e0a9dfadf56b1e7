"""Writes texts into a .tar.xz archive. It imports only the standard library, since experiments/gpu.sh uses it too."""

from __future__ import annotations

import io
import lzma
import shutil
import tarfile
from pathlib import Path


def write_archive(path: Path, files: dict[str, str], preset: int = 9 | lzma.PRESET_EXTREME) -> None:
    """Replaces `path` in one step, so that it is never half an archive."""
    unfinished = path.with_name(f".{path.name}.tmp")
    with lzma.open(unfinished, "wb", preset=preset) as stream, tarfile.open(fileobj=stream, mode="w") as archive:
        if path.exists():
            shutil.copymode(path, unfinished)
        for name, text in sorted(files.items()):
            content = text.encode()
            member = tarfile.TarInfo(name)
            member.size = len(content)
            archive.addfile(member, io.BytesIO(content))
    unfinished.replace(path)
