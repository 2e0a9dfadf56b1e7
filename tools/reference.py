"""Copies what a profile's report is made of to a folder that can be kept: records of the plan, without those of other plans.

    python -m tools.reference --records results/default/records --output results/reference/default/records

The copies have the same content in fewer bytes, rounds as tables (python/prl/row_tables.py). Hosts are renamed host0, host1
and so on. Exit status: 0, 2 on bad input.
"""

from __future__ import annotations

import argparse
import json
import sys
from pathlib import Path
from typing import Any

from prl.study.machine import gpu
from prl.study.costs.calibration import FILE_NAME
from prl.study.running import settling
from prl.study.running.archive_file import write_archive
from prl.study.running.earlier_plan import calibration_records
from prl.study.running.freshness import RecordError, read_json
from prl.redaction import redacted
from prl.row_tables import as_table, read_with_tables

_MOST_ROUNDS = 400
_DIGITS = 5


def compact(value: Any, indent: str = "") -> str:
    """JSON whose objects have a line a member, and whose lists of objects are tables with a line an element."""
    deeper = indent + " "
    if isinstance(value, dict) and value:
        lines = (f"{deeper}{json.dumps(name)}: {compact(member, deeper)}" for name, member in value.items())
        return "{\n" + ",\n".join(lines) + f"\n{indent}}}"
    if isinstance(value, list) and len(value) > 1 and isinstance(value[0], dict) and (table := as_table(value)):
        rows = ",\n".join(deeper + _short(row) for row in table["rows"])
        return f'{{"columns": {json.dumps(table["columns"])}, "rows": [\n{rows}\n{indent}]}}'
    return _short(value)


def _short(value: Any) -> str:
    return json.dumps(value, separators=(",", ":"))


def names_in(plan: dict[str, Any], folder: Path) -> list[str]:
    """Of all files that the report reads, or that say where its step costs are from."""
    names = [run["record"] for run in plan["runs"]] + [plan["optimum"], *sorted(calibration_records(plan)), FILE_NAME]
    names += [gpu.FILE_NAME, settling.FILE_NAME]
    names += [path.name for path in folder.glob("calibration.*.*.json")]
    return [name for name in dict.fromkeys(names) if name and (folder / name).is_file()]


def thinned(record: dict[str, Any]) -> dict[str, Any]:
    """Without what no report reads of a run of many rounds: diagnostics, and the rounds that have no evaluation."""
    rounds = record.get("seconds", {}).get("rounds", []) if record.get("kind") == "train" else []
    if len(rounds) <= _MOST_ROUNDS:
        return record
    curve = [point for point in record["curve"][:-1] if point.get("evaluation_return") is not None] + record["curve"][-1:]
    return {**record, "thinned": True, "diagnostics": [], "curve": curve, "seconds": {**record["seconds"], "rounds": []}}


def _with_fewer_digits(value: Any) -> Any:
    if isinstance(value, list):
        return [_with_fewer_digits(member) for member in value]
    if isinstance(value, dict):
        return {key: _with_fewer_digits(member) for key, member in value.items()}
    if isinstance(value, float):
        return float(f"{value:.{_DIGITS}g}")
    return value


def with_short_curves(record: dict[str, Any]) -> dict[str, Any]:
    """Shortens what a record holds for each round or final episode, since last digits do not compress. Its totals stay exact."""
    if "curve" not in record:
        return record
    copy = {**record, "curve": _with_fewer_digits(record["curve"])}
    if "diagnostics" in record:
        copy["diagnostics"] = []
    if returns := (record.get("final_evaluation") or {}).get("returns"):
        copy["final_evaluation"] = {**record["final_evaluation"], "returns": _with_fewer_digits(returns)}
    if rounds := record.get("seconds", {}).get("rounds"):
        copy["seconds"] = {**record["seconds"], "rounds": _with_fewer_digits(rounds)}
    return copy


def without_episodes(record: dict[str, Any]) -> dict[str, Any]:
    """No report reads the return of each final episode. Their mean and its standard error stay."""
    evaluation = record.get("final_evaluation") or {}
    if "returns" not in evaluation:
        return record
    return {**record, "final_evaluation": {**evaluation, "returns": []}}


def evaluations_only(record: dict[str, Any]) -> dict[str, Any]:
    """A training's totals and evaluated returns. Only a timed run, which has a wall time or turns, keeps their seconds."""
    if record.get("kind") != "train":
        return record
    keys = ["steps", "evaluation_return"]
    seconds = {}
    if "wall_seconds" in record or "turns" in record:
        keys.append("seconds")
        seconds = {**record["seconds"], "rounds": [], "workers": []}
    curve = [{key: point[key] for key in keys} for point in record["curve"] if point.get("evaluation_return") is not None]
    return {**record, "thinned": True, "diagnostics": [], "curve": curve, "seconds": seconds}


def plan_of_study(plan: dict[str, Any], study: str) -> dict[str, Any]:
    """Its report has that study's page alone."""
    cells = {name: cell for name, cell in plan.get("cells", {}).items() if cell.get("study") == study}
    runs = [run for run in plan["runs"] if run.get("cell") in cells]
    records = {run["record"] for run in runs}
    return {
        **plan,
        "only_studies": [study],
        "cells": cells,
        "runs": runs,
        "comparisons": [entry for entry in plan.get("comparisons", ()) if entry["study"] == study],
        "unavailable": {cell: why for cell, why in plan.get("unavailable", {}).items() if cell in cells},
        "failures": {record: why for record, why in plan.get("failures", {}).items() if record in records},
    }


def main(arguments: list[str] | None = None) -> int:
    parser = argparse.ArgumentParser(prog="tools.reference", description=(__doc__ or "").splitlines()[0])
    parser.add_argument("--records", type=Path, required=True)
    parser.add_argument("--output", type=Path, required=True, help="a new or empty folder")
    parser.add_argument("--archives", action="store_true", help="write STUDY.tar.xz for each study, and plan.tar.xz")
    parser.add_argument("--thin", default="", metavar="STUDY,...",
                        help=f"in these studies, runs of over {_MOST_ROUNDS} rounds keep only totals and evaluated rounds")
    parser.add_argument("--short-curves", action="store_true",
                        help=f"keep {_DIGITS} significant digits of curves and rounds' times, and no diagnostics")
    parser.add_argument("--no-episodes", action="store_true",
                        help="keep the final evaluation's mean and standard error, but not each episode's return")
    parser.add_argument("--only", metavar="STUDY", help="copy this study alone")
    parser.add_argument("--evaluations-only", action="store_true",
                        help="keep only totals and evaluated returns, which is all that learning_at_scale reads")
    options = parser.parse_args(arguments)
    try:
        plan = read_json(options.records / "plan.json", "plan")
    except RecordError as error:
        print(f"reference: {error}", file=sys.stderr)
        return 2
    if options.output.is_dir() and any(options.output.iterdir()):
        print(f"reference: {options.output} is not empty: remove it, or name another folder", file=sys.stderr)
        return 2
    if options.only:
        plan = plan_of_study(plan, options.only)
        if not plan["runs"]:
            print(f"reference: --only names {options.only}, of which the plan has no run", file=sys.stderr)
            return 2
    cells = plan.get("cells", {})
    studies = {run["record"]: cells.get(run.get("cell"), {}).get("study", "runs") for run in plan["runs"]}
    thin = set(options.thin.replace(",", " ").split())
    if unknown := thin - set(studies.values()):
        print(f"reference: --thin names {', '.join(sorted(unknown))}, of which the plan has no run", file=sys.stderr)
        return 2
    by_study: dict[str, dict[str, str]] = {}
    hosts: set[str] = set()
    for name in [*names_in(plan, options.records), "plan.json"]:  # the plan last, when all hosts are known
        try:
            document = plan if name == "plan.json" else read_with_tables((options.records / name).read_text(encoding="utf-8"))
        except ValueError as error:
            print(f"reference: {options.records / name} is torn or no record ({error})", file=sys.stderr)
            return 2
        hosts.update(host for host in document.get("hosts", ()) if isinstance(host, str))
        document = redacted(document, hosts)
        study = studies.get(name, "plan")
        copy = thinned(document) if study in thin else document
        if options.evaluations_only:
            copy = evaluations_only(copy)
        if options.short_curves:
            copy = with_short_curves(copy)
        if options.no_episodes:
            copy = without_episodes(copy)
        # The report reads gpu.sh's document as plain JSON.
        by_study.setdefault(study, {})[name] = (json.dumps(copy) if name == gpu.FILE_NAME else compact(copy)) + "\n"
    options.output.mkdir(parents=True, exist_ok=True)
    for study, files in by_study.items():
        if options.archives:
            write_archive(options.output / f"{study}.tar.xz", files)
            continue
        for name, text in files.items():
            (options.output / name).write_text(text, encoding="utf-8")
    return 0


if __name__ == "__main__":
    sys.exit(main())
