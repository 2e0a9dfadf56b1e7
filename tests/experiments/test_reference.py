"""Copies of a profile's records, which are kept as a reference."""

from __future__ import annotations

import json
from pathlib import Path

from tools import reference
from prl.study.running.freshness import read_json
from prl.row_tables import read_with_tables


def test_a_copy_has_the_same_content_a_round_a_line() -> None:
    rounds = [{"total": 0.25, "name": 'x"'}, {"name": "y", "return": 1, "total": 1e-9}, {"total": 3, "name": "z"}]
    # What one has alone can't be left out at a row's end.
    unlike = [{"a": 1}, {"b": 2}]
    record = {"a": {"b": [1.5, None], "c": {}}, "rounds": rounds, "unlike": unlike, "one": [{"a": 1}], "none": []}
    text = reference.compact(record)
    assert read_with_tables(text) == record
    assert '"rounds": {"columns": ["total", "name", "return"], "rows": [\n  [0.25,"x\\""],\n  [1e-09,"y",1],\n' in text


def test_records_are_read_with_their_tables(tmp_path: Path) -> None:
    document = {"kind": "x", "schema_version": 1, "rounds": [{"total": 0.25}, {"total": 1.0}]}
    (tmp_path / "x.json").write_text(reference.compact(document))
    assert read_json(tmp_path / "x.json", "x") == document


def test_only_what_the_plan_names_is_copied(tmp_path: Path) -> None:
    records, kept = tmp_path / "records", tmp_path / "kept"
    records.mkdir()
    plan = {"kind": "plan", "schema_version": 1, "runs": [{"record": "a.1.json"}], "optimum": "o.json", "reinforce": {}}
    for name in ("a.1.json", "a.1-of-another-plan.json", "o.json", "calibration.json"):
        (records / name).write_text("{}")
    (records / "plan.json").write_text(json.dumps(plan))
    assert reference.main(["--records", str(records), "--output", str(kept)]) == 0
    assert sorted(path.name for path in kept.iterdir()) == ["a.1.json", "calibration.json", "o.json", "plan.json"]
    assert reference.main(["--records", str(records), "--output", str(kept)]) == 2


def test_no_real_host_name_is_copied(tmp_path: Path) -> None:
    hosts = ["secret-a.example", "secret-b"]
    record = {"machine": {}, "hosts": hosts, "ranks": [{"rank": 0, "host": hosts[0]}, {"rank": 1, "host": hosts[1]}]}
    plan = {"kind": "plan", "schema_version": 1, "machine": {}, "runs": [{"record": "a.json"}], "optimum": "o.json"}
    plan |= {"hosts": [{"name": "secret-b", "cores": 2}], "failures": {"b.json": "[secret-a:7] lost secret-b.example."}}
    for name, document in {"a.json": record, "o.json": {"runs": [record]}, "plan.json": plan}.items():
        (tmp_path / name).write_text(json.dumps(document))
    assert reference.main(["--records", str(tmp_path), "--output", str(tmp_path / "kept")]) == 0
    assert not any("secret" in path.read_text() for path in (tmp_path / "kept").iterdir())
    copy = read_with_tables((tmp_path / "kept/a.json").read_text())
    assert copy["hosts"] == [rank["host"] for rank in copy["ranks"]] == ["host0", "host1"]


def test_one_study_is_copied_alone(tmp_path: Path) -> None:
    plan = {"kind": "plan", "schema_version": 1, "optimum": "", "cells": {name: {"study": name} for name in "ab"}}
    plan["runs"] = [{"cell": name, "record": f"{name}.json"} for name in "ab"]
    for name, document in {"a.json": {}, "b.json": {}, "plan.json": plan}.items():
        (tmp_path / name).write_text(json.dumps(document))
    words = ["--records", str(tmp_path), "--output", str(tmp_path / "kept"), "--only"]
    assert reference.main([*words, "c"]) == 2
    assert reference.main([*words, "a"]) == 0
    assert sorted(path.name for path in (tmp_path / "kept").iterdir()) == ["a.json", "plan.json"]
    assert read_json(tmp_path / "kept/plan.json", "plan")["only_studies"] == ["a"]


def test_short_curves_keep_five_digits_and_leave_counts_and_totals_exact(tmp_path):
    record = {
        "curve": [{"seconds": 0.000571680000575725, "error": 1 / 3}, {"steps": 1_234_567}],
        "seconds": {"total": 2 / 3, "rounds": [{"total": 2 / 3}]},
        "diagnostics": [{"entropy": 0.5}],
    }
    plan = {"kind": "plan", "schema_version": 1, "optimum": "", "cells": {"a": {"study": "a"}}}
    plan["runs"] = [{"cell": "a", "record": "a.json"}]
    (tmp_path / "a.json").write_text(json.dumps(record))
    (tmp_path / "plan.json").write_text(json.dumps(plan))
    assert reference.main(["--records", str(tmp_path), "--output", str(tmp_path / "kept"), "--short-curves"]) == 0
    stored = read_with_tables((tmp_path / "kept/a.json").read_text())
    assert stored == {
        "curve": [{"seconds": 0.00057168, "error": 0.33333}, {"steps": 1_234_567}],
        "seconds": {"total": 2 / 3, "rounds": [{"total": 0.66667}]},
        "diagnostics": [],
    }


def test_no_episodes_keeps_the_final_evaluations_mean_and_count(tmp_path):
    evaluation = {"episodes": 2, "mean": 1.5, "standard_error": 0.5, "returns": [1.0, 2.0]}
    plan = {"kind": "plan", "schema_version": 1, "optimum": "", "cells": {"a": {"study": "a"}}}
    plan["runs"] = [{"cell": "a", "record": "a.json"}, {"cell": "a", "record": "b.json"}]
    (tmp_path / "a.json").write_text(json.dumps({"final_evaluation": evaluation}))
    (tmp_path / "b.json").write_text(json.dumps({"final_evaluation": None}))
    (tmp_path / "plan.json").write_text(json.dumps(plan))
    assert reference.main(["--records", str(tmp_path), "--output", str(tmp_path / "kept"), "--no-episodes"]) == 0
    assert read_with_tables((tmp_path / "kept/a.json").read_text())["final_evaluation"] == evaluation | {"returns": []}
    assert read_with_tables((tmp_path / "kept/b.json").read_text()) == {"final_evaluation": None}
