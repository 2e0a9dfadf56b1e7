"""Validates what prl writes against docs/run-record.schema.json."""

from __future__ import annotations

import json
from typing import Any

from jsonschema import Draft202012Validator
from program import ROOT

SCHEMA = json.loads((ROOT / "docs" / "run-record.schema.json").read_text())


def faults_of(document: dict[str, Any], kind: str) -> list[str]:
    """What contradicts the schema's definition of that kind, is missing, or is not documented."""
    validator = Draft202012Validator({"$defs": SCHEMA["$defs"], "$ref": f"#/$defs/{kind}"})
    return [f"{error.json_path}: {error.message[:200]}" for error in validator.iter_errors(document)]
