"""The verdict as annotations of GitHub Actions, which reach the reviewer even if the job's token cannot comment."""

from __future__ import annotations

from benchmarks.regress.report import Outcome, summary
from benchmarks.regress.verdicts import FAILED, SLOWER, UNDECIDED


def verdict_annotation(outcome: Outcome) -> str:
    """Names each row to look at, or is '' if there is none. GitHub shows only ten of a step, so one holds all rows."""
    rows = [row for row in outcome.rows if row.verdict in (SLOWER, FAILED, UNDECIDED)]
    lines = [f"{row.name}: {row.verdict}, {row.detail}" for row in rows]
    lines += [f"{row.name}: {row.remark}" for row in outcome.counts if row.red]
    if not lines:
        return ""
    level = "error" if outcome.red or outcome.named(FAILED) else "warning"
    text = "\n".join([summary(outcome), *lines, *outcome.notes])
    # The command stays on one line, so that no part of a name can become a command of its own.
    escaped = text.replace("%", "%25").replace("\r", "%0D").replace("\n", "%0A")
    return f"::{level} title=Regression check::{escaped}"
