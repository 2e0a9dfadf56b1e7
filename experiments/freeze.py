"""Freezes the criteria of all claims, so that a run on unseen seeds tests them.

    python -m experiments.freeze

First give profiles default and full a `seed_offset` beyond all seeds used so far, then commit frozen.json before the
run. A claim counts as tested while its parameters, its amendments, its study's comparisons and options, and the
meaning of the code that judges it stay as frozen, in records with those seeds that are not stale.
"""

from __future__ import annotations

import argparse
import hashlib
import json
import sys
import tomllib
from collections.abc import Sequence
from dataclasses import asdict
from pathlib import Path
from typing import Any

import prl
from experiments.criteria.definitions import FOLDER, Experiment, load_experiments
from experiments.criteria.documents import load_documents
from experiments.criteria.judging_code import JudgingCode, named_functions
from experiments.planning.profile import load_profile
from experiments.planning.study import Study, load_studies
from experiments.running.freshness import write_json

FILE = FOLDER / "frozen.json"
# It reads the records and the studies, calls each study's `judge`, and may overrule its verdicts.
_JUDGES_ALL = "plots.material.gather"


def amendment_entries() -> list[dict[str, Any]]:
    return list(tomllib.loads((FOLDER / "amendments.toml").read_text(encoding="utf-8"))["amendment"])


def _judging(study: Study, code: JudgingCode) -> list[Any]:
    """The study's comparisons, and the code that makes verdicts of its records."""
    comparisons = [asdict(comparison) for comparison in study.comparisons]
    declared = json.dumps([comparisons, [experiment.parameters for experiment in study.experiments]])
    return [comparisons, code.digest([_JUDGES_ALL, f"plots.studies.{study.name}.judge", *named_functions(declared)])]


def _runs(study: Study) -> list[Any]:
    """What decides which runs are made, and with which options."""
    amounts = [{**study.amounts_of(load_profile(name)), "seed_offset": 0} for name in ("default", "full")]
    return [
        amounts,
        [(cell.name, cell.program, cell.options, cell.replicates, cell.first_seed) for cell in study.cells],
    ]


def digests(
    experiments: dict[str, Experiment], studies: Sequence[Study] = (), root: Path = FOLDER.parent
) -> dict[str, str]:
    """By claim. Other parameters, amendments, options of its study's runs or judging code give another digest."""
    entries, found = amendment_entries(), {}
    claims = load_documents().claims
    code = JudgingCode([root, FOLDER.parent, Path(prl.__file__).parents[1]])
    for study in studies or load_studies():
        names = claims.keys() & experiments.keys() & study.by_id.keys()
        common = [_judging(study, code), _runs(study)] if names else []
        for name in names:
            amendments = sum(name in entry.get("of", [name]) for entry in entries)
            criterion = json.dumps([experiments[name].parameters, amendments, common], sort_keys=True)
            found[name] = hashlib.sha256(criterion.encode()).hexdigest()[:12]
    return found


def tested_claims(experiments: dict[str, Experiment], profile: dict[str, Any], file: Path = FILE) -> set[str]:
    """Those whose criteria were frozen before the seeds of `profile`, a plan's, were first run."""
    frozen = json.loads(file.read_text(encoding="utf-8"))
    if not frozen["seed_offset"] or profile.get("seed_offset") != frozen["seed_offset"]:
        return set()
    return {name for name, digest in digests(experiments).items() if frozen["criteria"].get(name) == digest}


def freeze(experiments: dict[str, Experiment], seed_offset: int, file: Path = FILE) -> None:
    """Raises ValueError if criteria have changed and the seeds are not new."""
    frozen, criteria = json.loads(file.read_text(encoding="utf-8")), digests(experiments)
    changed = sorted(name for name in criteria if frozen["criteria"].get(name) != criteria[name])
    if changed and seed_offset <= frozen["seed_offset"]:
        raise ValueError(f"{', '.join(changed)} changed: raise seed_offset in profiles.toml above the seeds run so far")
    write_json(file, {"seed_offset": seed_offset, "criteria": criteria})


def main() -> int:
    argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter).parse_args()
    try:
        freeze(load_experiments(), load_profile("default").seed_offset)
    except (ValueError, OSError) as error:
        print(f"freeze: {error}", file=sys.stderr)
        return 2
    return 0


if __name__ == "__main__":
    sys.exit(main())
