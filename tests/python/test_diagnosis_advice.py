"""A diagnosis gives no advice that its own race refutes."""

import json

import pytest
from program import ROOT

from prl.diagnosis.answer import sections


@pytest.mark.parametrize(("gain", "is_advised"), [(0.8, False), (1.3, True)])
def test_a_vector_class_that_was_timed_as_slower_is_not_the_next_step(gain, is_advised):
    found = json.loads((ROOT / "tests/stored/96d99820/diagnosis.json").read_text())
    found["race"] |= {"advised": None, "more_environments": None}
    for row in found["race"]["measured"]:
        if row["speedup"]:
            row["speedup"] |= {"value": gain, "low": gain / 2}
    assert any(found["causes"][0]["next_step"] in title for title, _ in sections(found)) == is_advised
