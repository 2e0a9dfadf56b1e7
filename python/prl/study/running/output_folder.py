"""A folder has one plan and one report, so it holds either the suite's results or those of one study from outside."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from prl.own_files import check_own
from prl.redaction import OMITTED, redacted
from prl.study.planning.omitted_values import path_from
from prl.study.planning.quick import is_quick
from prl.study.planning.study import Study, name_of_file
from prl.study.running.freshness import RecordError, read_json

_WRITTEN = ("report.*", "estimates.json", "records/*.tar.xz")


def _plan_in(output: Path) -> dict[str, Any]:
    try:
        return read_json(output / "records" / "plan.json", "plan")
    except RecordError:
        return {}


def name_in(output: Path, path: Path) -> str:
    """The name under which the folder has results of the study in this file, or '' if it has none."""
    plan = _plan_in(output)
    for name in plan.get("only_studies", ()):
        file = plan["studies"][name].get("file", "")
        if name == name_of_file(path) or file == path_from(output, path) or (output / file).resolve() == path.resolve():
            return str(name)
    return ""


def check_output(output: Path, study: Study | None, quick: bool = False) -> None:
    """Raises ValueError if `study`, or without one the suite, would replace other results there."""
    if output.exists() and not output.is_dir():
        raise ValueError(f"--output {output} is a file: give a folder")
    if other := _other_results(output, study, quick):
        raise ValueError(f"{output} holds {other}, which this run would replace: give another --output")
    records = output / "records"
    if not _plan_in(output):  # A damaged plan lies beside its records.
        check_own(records / "plan.json", *records.glob("*.json"))
        check_own(records / "calibration.json", *records.glob("*.json"))
        check_own(output / "report.md", output / "report.html", records / "plan.tar.xz")
    if quick:
        check_own(output / "packed.tar.xz", records / "plan.json")


def _other_results(output: Path, study: Study | None, quick: bool) -> str:
    plan = _plan_in(output)
    for name in plan.get("only_studies", ()):
        if study is None or name != study.name:
            return f"the results of the study '{name}'"
        # A study whose file has only been moved is still the same study.
        entry = plan["studies"][name]
        file = entry.get("file", "")
        if file.startswith(OMITTED) and study.path and file != path_from(output, study.path):
            is_same = entry["source"] == redacted({"source": study.source})["source"]
            return "" if is_same else f"the results of another file of the study '{name}'"
        earlier = (output / file).resolve()
        if earlier.is_file() and study.path and earlier != study.path.resolve():
            return f"the results of {earlier}"
        return ""
    if study is None:
        # The quick profile has other studies and pages than the rest.
        if plan and is_quick(plan) != quick:
            return f"the results of the profile {plan['profile']['name']}"
        return ""
    if plan:
        return "the results of the built-in studies"
    if any(path.name.startswith(f"{study.name}.") for path in output.glob("records/*.json")):
        return ""  # its own plan is damaged
    found = [path for pattern in _WRITTEN for path in output.glob(pattern) if path.suffix != ".toml"]
    return str(found[0].relative_to(output)) if found else ""
