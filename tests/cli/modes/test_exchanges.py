"""Exchanges alone move the bytes of the formulas: those that the simulation is held to as well."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest
from exchange_traffic import traffic_of
from program import PRL, ROOT, read_json

sys.path.insert(0, str(ROOT))

from experiments.hosts.exchanges import AGREEMENTS, parse_arguments  # noqa: E402

PARAMETERS = 67_331


def test_exchanges_alone_move_the_bytes_of_the_formulas(tmp_path: Path) -> None:
    words = ["--prl", str(PRL), "--workers", "2,3", "--forms", ",".join([*AGREEMENTS, "fp16"]), "--exchanges", "4"]
    command = [sys.executable, "-m", "experiments.hosts.exchanges", *words, "--record", str(tmp_path / "record.json")]
    ended = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, timeout=900, check=False)
    assert ended.returncode == 0, ended.stderr
    record = read_json(tmp_path / "record.json")
    found = {(entry["form"], entry["workers"]): entry for entry in record["exchanges"]}
    for workers in (2, 3):
        for form in AGREEMENTS:
            expected = traffic_of(form, workers, PARAMETERS)
            assert (found[form, workers]["bytes"], found[form, workers]["messages"]) == (expected.bytes, expected.messages)
        assert found["fp16", workers]["bytes"] == pytest.approx(2 * (2 * PARAMETERS) * (workers - 1), rel=0.001)
        assert len(found["server", workers]["seconds"]) == 4


def test_a_form_that_is_none_is_named(capsys: pytest.CaptureFixture[str]) -> None:
    with pytest.raises(SystemExit):
        parse_arguments(["--workers", "2", "--forms", "ring,rings", "--record", "record.json"])
    assert "'rings' is no form" in capsys.readouterr().err
