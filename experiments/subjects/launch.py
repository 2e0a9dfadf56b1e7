"""What every subject's program does around its work: a peer of `make compare`, or a document's own program."""

from __future__ import annotations

import argparse
import contextlib
import json
import os
import signal
import sys
from collections.abc import Callable, Iterable, Mapping, Sequence
from importlib.metadata import version
from pathlib import Path
from typing import Any

from prl.launcher import stop_by_signals
from prl.study.running.freshness import write_json

Document = dict[str, Any]
Work = Callable[[], Document]
# What the program needs until it ends, such as Ray.
RESOURCES = contextlib.ExitStack()


def _write(output: Path, document: Document) -> None:
    """Writes the document as JSON. A link, a pipe or a device such as /dev/stdout is written through, not replaced."""
    if output.is_symlink() or (output.exists() and not output.is_file()):
        output.write_text(json.dumps(document, indent=1) + "\n", encoding="utf-8")
    else:
        write_json(output, document)


def run_subject(
    parser: argparse.ArgumentParser, works: Mapping[Path, Work] | Iterable[tuple[Path, Work]], packages: Sequence[str]
) -> None:
    """Writes what each work returns to its file, with the versions of `packages`.

    Exits with 2 on bad input, and with 130 on a signal.
    """
    for output in works if isinstance(works, Mapping) else ():
        if not output.resolve().parent.is_dir() or output.is_dir():
            parser.error(f"{output} cannot be written: name a file in a folder that exists")
    stop_by_signals()
    # Forked workers are ended by SIGTERM, and have nothing to clear up.
    os.register_at_fork(after_in_child=lambda: signal.signal(signal.SIGTERM, signal.SIG_DFL))
    try:
        with RESOURCES:
            for output, work in works.items() if isinstance(works, Mapping) else works:
                _write(output, {**work(), "versions": {package: version(package) for package in packages}})
    except ModuleNotFoundError as error:
        parser.exit(2, f"{parser.prog}: the package {error.name} is not installed\n")
    except KeyboardInterrupt:
        sys.exit(130)
