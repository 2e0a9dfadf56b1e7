"""Records that are kept as an archive."""

import pytest
from program import ROOT

from experiments.running.freshness import RecordError
from plots.records import load_records


def test_the_reference_opens_whole_under_its_released_path():
    records = load_records(ROOT / "results/reference/amd-epyc-avx2-2-cores/records")
    # The reference has not measured the servers with a Q network.
    planned = [run for run in records.plan["runs"] if not run["cell"].startswith("parameter_servers.dqn-")]
    assert sum(map(len, records.runs.values())) == len(planned) > 0


def test_a_damaged_archive_is_named(tmp_path):
    (tmp_path / "records.tar.xz").write_text("not an archive")
    with pytest.raises(RecordError, match=r"records\.tar\.xz"):
        load_records(tmp_path / "records")
