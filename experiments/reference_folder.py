"""The folder of the stored reference run."""

from __future__ import annotations

from pathlib import Path

REFERENCE = Path(__file__).resolve().parents[1] / "results/reference/default"
