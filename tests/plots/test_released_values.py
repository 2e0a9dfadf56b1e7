"""A released run keeps the values that its release drew, apart from the changes that docs/upgrading.md explains."""

import json
import lzma

import pytest
from program import ROOT, read_json
from released_columns import changed_headers

from prl.report.command import write_report

RELEASE = ROOT / "tests/stored/fe86b803"
# The ideal speedup of the pipelined and asynchronous rows is now limited by the cores, which changes these losses.
CHANGED_LOSSES = {
    "pendulum": ("serial", "uneven", "transfer", "synchronisation", "slower_work"),
    "cheetah": ("uneven", "transfer", "synchronisation", "slower_work"),
    "python": ("uneven", "transfer", "synchronisation", "slower_work"),
    "sac": ("serial", "uneven", "synchronisation", "slower_work"),
}


def test_only_the_listed_values_have_changed(tmp_path):
    released = json.loads(lzma.decompress((RELEASE / "quick_values.json.xz").read_bytes()))
    write_report(RELEASE / "quick.tar.xz", tmp_path)
    today = {row["id"]: row["value"] for row in read_json(tmp_path / "estimates.json")["estimates"]}
    assert {name for name, value in released.items() if today[name] != pytest.approx(value)} == {
        f"workers.{loss}_loss:grid_{task}-{mode}-2/grid_{task}-serial"
        for task, losses in CHANGED_LOSSES.items()
        for loss in losses
        for mode in ("pipelined", "asynchronous")
    }


QUICK_RUNS = [(path.parent.name, "quick.tar.xz") for path in sorted(RELEASE.parent.glob("*/values.json.xz"))]


@pytest.mark.parametrize(("commit", "records"), [*QUICK_RUNS, ("5e01ed61", "long_training")])
def test_a_run_keeps_its_values_and_columns(tmp_path, no_drawing, commit, records):
    release = RELEASE.with_name(commit)
    released = json.loads(lzma.decompress((release / "values.json.xz").read_bytes()))[records]
    write_report(release / records, tmp_path)
    estimates = read_json(tmp_path / "estimates.json")["estimates"]
    today = {row["id"]: row["value"] for row in estimates}
    assert released and released.keys() <= today.keys()
    assert {name for name, value in released.items() if today[name] != pytest.approx(value)} == set()
    changed = changed_headers(tmp_path, records, commit)
    # Every release writes this file only if a check fails.
    if not any(row["faults"] for row in estimates):
        changed.pop("report/failed_checks.csv", None)
    assert changed == {}
