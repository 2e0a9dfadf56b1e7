"""Judges the documents' claims, which are limits on estimates."""

from __future__ import annotations

from typing import Any

from prl.report.results import Results


def verdicts_document(results: Results) -> dict[str, Any]:
    """The content of verdicts.json, which is empty if the results bear on no claim."""
    return {}
