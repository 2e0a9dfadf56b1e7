"""Finds the intervals on a report's pages that no estimate of estimates.json accounts for."""

import csv
import re
from collections import defaultdict
from contextlib import contextmanager
from functools import cache
from unittest import mock

from plots.pages.trust import STORED_VERDICTS
from plots.render import formats
from plots.verdicts.material import gather

from prl.report.estimates.export import estimates_document
from prl.report.records.stored import STORED

_END = r"(?:> )?-?(?:[\d,.]+|∞)"
_INTERVAL = re.compile(rf"\[{_END}(?:,| to) {_END}\]")


@contextmanager
def formatted_intervals():
    """Yields the estimates of all intervals that are formatted inside, by the text in their brackets."""
    estimates = defaultdict(list)
    real = formats.bounds_cell

    def noting(estimate, *arguments, **keywords):
        cell = real(estimate, *arguments, **keywords)
        estimates[cell.partition("]")[0] + "]"].append(estimate)
        return cell

    with mock.patch.object(formats, "bounds_cell", noting):
        yield estimates


def _is_exported(estimate, exported):
    """A changed copy of an estimate keeps its id, so the numbers are compared too."""
    row = exported.get(getattr(estimate, "id", ""))
    if row is None:
        return False
    original = estimate.scaled(1 / estimate.factor)
    ends = [(row["low"], original.low), (row["high"], original.high)]
    return all(stored is None or abs(stored - shown) <= 1e-9 * abs(stored) for stored, shown in ends)


@cache
def _estimates_of_stored_seeds():
    """Every report quotes the saving of steps from this stored study, and names it."""
    seeds = gather(STORED / "ppo_seeds/records")
    return estimates_document(seeds.records, seeds.estimates)["estimates"]


def _is_stored_for_another_cpu(text, line):
    """Such a row names its commit, and the stored verdicts of that commit have the interval."""
    rows = csv.DictReader(STORED_VERDICTS.read_text(encoding="utf-8").splitlines())
    return any(f"| {row['commit']} |" in line and text in row["measurement"] for row in rows)


def untraced(page, formatted, document):
    """The lines of a Markdown page that have such an interval. `document` is the parsed estimates.json."""
    exported = {row["id"]: row for row in (*_estimates_of_stored_seeds(), *document["estimates"])}
    lines = []
    for line in re.sub(r"```.*?```|`[^`\n]*`", "", page, flags=re.DOTALL).splitlines():
        for text in _INTERVAL.findall(line):
            if _is_stored_for_another_cpu(text, line):
                continue
            if not any(_is_exported(estimate, exported) for estimate in formatted.get(text.replace(" to ", ", "), ())):
                lines.append(f"{text} in: {line}")
    return lines
