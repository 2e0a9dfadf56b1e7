"""What the pages and the terminal say of missing records and stale ones (python/prl/study/running/earlier_plan.py)."""

from __future__ import annotations

from collections import defaultdict

from prl.report.records import RecordSet
from plots.render.blocks import Block, Paragraph
from plots.render.text import literal


def _names_by_reason(records: RecordSet, only: str) -> dict[str, list[str]]:
    """What is stale, by reason: a study's name if all its records share the reason, or else each stale STUDY.GROUP."""
    groups: dict[str, dict[str, set[str]]] = defaultdict(lambda: defaultdict(set))
    for name in records.runs:
        study = records.study_of(name)
        group = (records.cell(name) or {}).get("group")
        if only in ("", study):
            groups[study][records.stale.get(name, "")].add(f"{study}.{group}" if group else study)
    names: dict[str, list[str]] = defaultdict(list)
    for study, by_reason in sorted(groups.items()):
        for reason in filter(None, by_reason):
            names[reason] += [study] if len(by_reason) == 1 else sorted(by_reason[reason])
    return names


def stale_text(records: RecordSet, study: str = "") -> str:
    """Sentences that name the stale records of one study or of all, or '' if there are none."""
    sentences = []
    for reason, names in _names_by_reason(records, study).items():
        listed = f"{', '.join(names[:-1])} and {names[-1]}" if len(names) > 1 else names[0]
        sentences.append(f"The records of {listed} are stale: they were {reason}.")
    if sentences:
        sentences.append("The code, the settings or the machine have changed since.")
    return " ".join(sentences)


def _missing_text(records: RecordSet, study: str) -> str:
    """Sentences on the configurations that are shown with fewer runs than were planned."""
    missing = []
    for run in records.plan.get("runs", ()):
        present = records.runs.get(run["cell"])
        if present and run["replicate"] not in present and study in ("", records.study_of(run["cell"])):
            missing.append(run["record"])
    if not missing:
        return ""
    return f"The figures lack {len(missing):,} of their planned runs. The first missing record is {missing[0]}."


def stale_blocks(records: RecordSet, study: str = "") -> list[Block]:
    texts = stale_text(records, study), _missing_text(records, study)
    return [Paragraph(literal(text)) for text in texts if text]
