"""Packs what experiments/gpu.sh has finished into OUTPUT/packed.tar.xz, without host names, user names or paths."""

from __future__ import annotations

import argparse
import json
from contextlib import suppress
from pathlib import Path

from prl.input_file import LimitError, load_json
from prl.redaction import redacted
from prl.study.running import packing
from prl.study.running.archive_file import read_archive, write_archive
from prl.suite import SUITE

_CHECKS = "checks.txt"
_TIMINGS = "gpu_launches.json"


def _is_own(archive: Path) -> bool:
    names = []
    with suppress(ValueError, LimitError):
        read_archive(archive, lambda name, _content: names.append(name))
    return _CHECKS in names or "plan.json" in names


def _shared_checks(file: Path) -> str:
    """Catch2 names the source file of a failed check."""
    text = file.read_text(encoding="utf-8", errors="replace")
    return text.replace(f"{SUITE}/", "").replace(f"{Path.home()}/", "~/")


def pack(output: Path, checks: Path, timings: Path) -> Path:
    """Returns the archive, and keeps the previous one beside it. Raises ValueError if either is a user's file."""
    archive = output / packing.FILE_NAME
    earlier = output / f"earlier-{packing.FILE_NAME}"
    for path in (archive, earlier):
        if path.is_file() and not _is_own(path):
            raise ValueError(f"{path} is not prl's and would be replaced: move it, or give another folder")
    files = {_CHECKS: _shared_checks(checks)}
    if timings.is_file():
        files[_TIMINGS] = json.dumps(redacted(load_json(timings)))
    if (output / "records" / "plan.json").is_file():
        files |= packing.shared_files(output / "records", "gpu")
    output.mkdir(parents=True, exist_ok=True)
    if archive.exists():
        archive.replace(earlier)
    write_archive(archive, files)
    return archive


def main() -> None:
    parser = argparse.ArgumentParser(prog="gpu.sh", description=__doc__)
    parser.add_argument("--output", type=Path, required=True, help="the study's folder")
    parser.add_argument("--checks", type=Path, required=True, help="what gpu_tests has printed")
    parser.add_argument("--timings", type=Path, required=True, help="the document of gpu_launches, which may be absent")
    arguments = parser.parse_args()
    try:
        print(f"packed to send in: {pack(arguments.output, arguments.checks, arguments.timings)}")
    except (OSError, ValueError) as error:
        parser.exit(2, f"{parser.prog}: {error}\n")


if __name__ == "__main__":
    main()
