"""Writes one file with a single row for each benchmark that ran, which is what other tools expect.

Google Benchmark's compare.py leaves repetitions out of its summary, and github-action-benchmark would compare every
repetition with the first.
"""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from prl.bench.results import Document, fastest
from prl.own_files import is_own
from prl.study.running.freshness import write_json

SUMMARY = "summary.json"


def write_summary(folder: Path, documents: Sequence[Document]) -> bool:
    """Takes each benchmark's fastest repetition, as the tables do. Returns False, and writes nothing, if none ran."""
    results = fastest(result for document in documents for result in document["benchmarks"])
    measured = [result for result in results if not result.get("error_occurred")]
    if not measured:
        return False
    if (folder / SUMMARY).exists() and not is_own(folder / SUMMARY):
        print(f"bench: no summary is written, because {folder / SUMMARY} is not prl's")
        return True
    rows = []
    for index, result in enumerate(measured):
        place = {"family_index": index, "per_family_instance_index": 0, "repetitions": 1, "repetition_index": 0}
        rows.append(result | place | {"run_name": result["name"]})
    write_json(folder / SUMMARY, {"context": documents[0].get("context", {}), "benchmarks": rows})
    return True
