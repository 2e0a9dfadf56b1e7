"""The list of the runs that failed."""

from plots.pages.run import failure_blocks
from plots.render.markdown import render_markdown

from prl.report.records import RecordSet


def test_the_failed_run_has_its_command_and_skipped_ones_are_not_listed():
    runs = [{"cell": "a", "record": f"a.{seed}-0.json", "command": f"train --seed {seed}"} for seed in (1, 2, 3)]
    plan = {"runs": runs, "failures": {run["record"]: "overheated" for run in runs[1:]}}
    text = render_markdown(failure_blocks(RecordSet(plan, {}, {}, {}, None)))
    assert text.count("overheated") == text.count("--seed") == text.count("--seed 2") == 1
