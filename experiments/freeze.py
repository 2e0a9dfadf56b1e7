"""Freezes the criteria of all claims, so that a run on unseen seeds tests them.

    python -m experiments.freeze
    python -m experiments.freeze --carry-over REASON

First give profiles default and full a `seed_offset` beyond all seeds used so far, then commit frozen.json before the
run. A claim counts as tested while its parameters, its amendments, its study's options, the comparisons that its
study's judge reads, and the meaning of the code that judges it stay as frozen, in records with those seeds that are not
stale. A claim whose criterion, evidence and verdict in the reference run's verdicts.json stay the same can be carried
over without new seeds, and frozen.json keeps the reason.

Other comparisons, comments, docstrings and code that only makes pages may change. A method counts as judging code if
that code reads any attribute of its name.
"""

from __future__ import annotations

import argparse
import hashlib
import json
import subprocess
import sys
import tempfile
import tomllib
from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import asdict
from functools import cache
from pathlib import Path
from typing import Any

import prl
from prl.study.definitions import FOLDER, Experiment, load_experiments
from prl.study.documents import load_documents
from experiments.criteria.judging_code import JudgingCode, named_functions
from prl.study.planning.profile import load_profile
from prl.study.planning.study import Study, load_studies
from experiments.reference_folder import REFERENCE as REFERENCE
from prl.study.running.freshness import write_json

FILE = FOLDER / "frozen.json"
# This function reads the records and the studies, calls each study's `judge`, and may overrule its verdicts.
_JUDGES_ALL = "plots.verdicts.material.gather"


def amendment_entries() -> list[dict[str, Any]]:
    return list(tomllib.loads((FOLDER / "amendments.toml").read_text(encoding="utf-8"))["amendment"])


def _digest(value: Any) -> str:
    return hashlib.sha256(json.dumps(value, sort_keys=True).encode()).hexdigest()[:12]


def _judging(study: Study, code: JudgingCode) -> str:
    """The digest of the code that makes verdicts of the study's records."""
    parameters = json.dumps([experiment.parameters for experiment in study.experiments])
    return code.digest([_JUDGES_ALL, f"plots.studies.{study.name}.judge", *named_functions(parameters)])


def _runs(study: Study) -> list[Any]:
    """What decides which runs are made, and with which options."""
    amounts = [{**study.amounts_of(load_profile(name)), "seed_offset": 0} for name in ("default", "full")]
    return [
        amounts,
        [(cell.name, cell.program, cell.options, cell.replicates, cell.first_seed) for cell in study.cells],
    ]


def _code(root: Path) -> JudgingCode:
    return JudgingCode([root, FOLDER.parent, Path(prl.__file__).parents[1]])


def digests(
    experiments: dict[str, Experiment], studies: Sequence[Study] = (), root: Path = FOLDER.parent
) -> dict[str, str]:
    """The digest of each claim's parameters, amendments, study options and judging code."""
    entries, found = amendment_entries(), {}
    claims = load_documents().claims
    code = _code(root)
    for study in studies or load_studies():
        names = claims.keys() & experiments.keys() & study.by_id.keys()
        common = [_judging(study, code), _runs(study)] if names else []
        for name in names:
            amendments = sum(name in entry.get("of", [name]) for entry in entries)
            found[name] = _digest([experiments[name].parameters, amendments, common])
    return found


def _declarations(studies: Sequence[Study]) -> dict[str, list[dict[str, Any]]]:
    by_id = defaultdict(list)
    for study in studies:
        for declaration in study.comparisons:
            by_id[declaration.id].append(asdict(declaration))
    return by_id


def _comparison_digests(studies: Sequence[Study], ids: Iterable[str]) -> dict[str, str]:
    """The digest of each comparison's declarations and of the functions that they name, by its id."""
    declarations = _declarations(studies)
    code = _code(FOLDER.parent)
    reached = cache(code.digest)
    found = {}
    for name in ids:
        functions = frozenset(named_functions(json.dumps(declarations[name])))
        found[name] = _digest([declarations[name], reached(functions)])
    return found


def tested_claims(
    experiments: dict[str, Experiment],
    profile: dict[str, Any],
    file: Path = FILE,
    read: Mapping[str, Collection[str]] | None = None,
) -> set[str]:
    """The claims whose criteria were frozen before the seeds of `profile`, a plan's, were first run.

    `read` has the ids of the comparisons that each study's judge has read. Without it, all of a study's count.
    """
    frozen = json.loads(file.read_text(encoding="utf-8"))
    if not frozen["seed_offset"] or profile.get("seed_offset") != frozen["seed_offset"]:
        return set()
    studies = load_studies()
    if read is None:
        read = {study.name: list(_declarations([study])) for study in studies}
    current = _comparison_digests(studies, {name for ids in read.values() for name in ids})
    changed = {name for name, digest in current.items() if frozen.get("comparisons", {}).get(name) != digest}
    tested = {name for name, digest in digests(experiments, studies).items() if frozen["criteria"].get(name) == digest}
    for study in studies:
        if changed.intersection(read.get(study.name, ())):
            tested -= study.by_id.keys()
    return tested


def _frozen_now(experiments: dict[str, Experiment]) -> dict[str, Any]:
    studies = load_studies()
    comparisons = _comparison_digests(studies, _declarations(studies))
    return {"criteria": digests(experiments, studies), "comparisons": comparisons}


def freeze(experiments: dict[str, Experiment], seed_offset: int, file: Path = FILE) -> None:
    """Writes the current criteria to the file. Raises ValueError if they have changed and the seeds are not new."""
    frozen = json.loads(file.read_text(encoding="utf-8"))
    now = _frozen_now(experiments)
    if seed_offset > frozen["seed_offset"]:
        write_json(file, {"seed_offset": seed_offset, **now})
        return
    changed = sorted(name for name, digest in now["criteria"].items() if frozen["criteria"].get(name) != digest)
    if changed:
        raise ValueError(f"{', '.join(changed)} changed: raise seed_offset in profiles.toml above the seeds run so far")
    # The seeds have been seen, so the comparisons stay as they were frozen.
    write_json(file, frozen | {"seed_offset": seed_offset})


def _verdicts_today(reference: Path) -> Any:
    """Judges the reference's records again, in a program of its own because plots/ builds on this package."""
    with tempfile.TemporaryDirectory() as folder:
        command = [sys.executable, "-m", "prl.report.command", str(reference), "--output", folder]
        done = subprocess.run(command, cwd=FOLDER.parent, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise ValueError(f"{reference} cannot be judged: {done.stderr.strip()}")
        return json.loads(Path(folder, "verdicts.json").read_text(encoding="utf-8"))


def _rounded(value: Any) -> Any:
    """The last digits of a logarithm differ between CPUs, which is no change of the evidence."""
    return f"{value:.9g}" if isinstance(value, float) else value


def _outcome(claim: dict[str, Any]) -> list[Any]:
    """What a claim's entry in verdicts.json says was measured and decided, without the words around it."""
    evidence = [[_rounded(row[key]) for key in ("shown", "low", "high", "n", "verdict")] for row in claim["evidence"]]
    return [claim["id"], claim["criterion"], claim["verdict"], evidence]


def carry_over(
    experiments: dict[str, Experiment], reason: str, file: Path = FILE, reference: Path = REFERENCE
) -> list[str]:
    """Freezes today's code on the same seeds, for each claim whose verdict and evidence in the reference stay.

    Returns the other claims, which stay untested until they are frozen for new seeds.
    """
    if not reason.strip():
        raise ValueError("--carry-over needs a reason, which frozen.json keeps")
    stored = json.loads((reference / "verdicts.json").read_text(encoding="utf-8"))["claims"]
    outcomes = list(map(_outcome, stored))
    unchanged = {claim["id"] for claim in _verdicts_today(reference)["claims"] if _outcome(claim) in outcomes}
    frozen = json.loads(file.read_text(encoding="utf-8"))
    now = _frozen_now(experiments)
    lapsed = sorted(name for name in now["criteria"] if name not in unchanged or not frozen["criteria"].get(name))
    now["criteria"] |= dict.fromkeys(lapsed, "")
    write_json(file, frozen | now | {"carried_over": [*frozen.get("carried_over", ()), reason]})
    return lapsed


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--carry-over", metavar="REASON", help="keep the seeds for claims whose evidence stays")
    options = parser.parse_args()
    try:
        if options.carry_over is None:
            freeze(load_experiments(), load_profile("default").seed_offset)
        elif lapsed := carry_over(load_experiments(), options.carry_over):
            print(f"not carried over, and untested until a run on new seeds: {', '.join(lapsed)}")
    except (ValueError, OSError) as error:
        print(f"freeze: {error}", file=sys.stderr)
        return 2
    return 0


if __name__ == "__main__":
    sys.exit(main())
