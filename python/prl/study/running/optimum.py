"""The best possible mean return of Pendulum-v1: pendulum_optimum, run once, its answer kept beside the records."""

from __future__ import annotations

import hashlib
import json
import sys
from pathlib import Path

from prl.study.machine.build import Build
from prl.study.documents import Documents
from prl.study.running.freshness import RecordError, digest_of_sources, read_json
from prl.study.planning.profile import Profile
from prl.suite import SUITE

PROGRAM = "pendulum_optimum"
SOURCES = ("experiments/programs/pendulum_*.?pp",)  # beside those that the build's digest covers
TITLE = "best possible return"
ESTIMATE_SECONDS = 20.0
TIMEOUT_SECONDS = 3600.0


def threshold(documents: Documents) -> float:
    """The document's best mean return."""
    return float(max(row["final_mean_reward"] for row in documents.rows("D4.convergence")))


def optimum_arguments(profile: Profile, documents: Documents) -> list[str]:
    settings = [item for key, value in profile.optimum.items() for item in (f"--{key}", str(value))]
    return [*settings, "--threshold", str(threshold(documents))]


def optimum_name(arguments: list[str], build: Build) -> str:
    """The answer is arithmetic: it depends on the settings and the sources, not on the machine."""
    key = json.dumps([arguments, build.build["source_digest"], digest_of_sources(SUITE, SOURCES)])
    return f"{PROGRAM}-{hashlib.sha256(key.encode()).hexdigest()[:10]}.json"


def remove_if_torn(path: Path) -> None:
    """A file in the answer's place that is none is named and removed, so that the program is run again."""
    if not path.exists():
        return
    try:
        read_json(path, PROGRAM)
    except RecordError as error:
        print(f"reproduce: {error}: not used, the run is repeated", file=sys.stderr)
        path.unlink()
