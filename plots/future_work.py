"""SAC, TRPO and multi-agent PPO by parallel mode, which the PPO document leaves to future work."""

from __future__ import annotations

from prl.study.documents import Documents
from prl.study.kinds import COUNT, measures
from prl.study.planning.study import Study
from prl.report.records import Record, RecordSet
from plots.verdicts import not_judged
from plots.verdicts.evidence import Judged, conclude, evidence_of
from plots.verdicts.rules import Rules

_SPEEDUP = "future_work.speedup"


@measures(COUNT)
def updates_per_round(record: Record) -> float:
    return float(record["counts"]["updates"] / record["counts"]["rounds"])


def judge(study: Study, documents: Documents, records: RecordSet) -> list[Judged]:
    rules, judged = Rules(records, study.name), []
    for experiment in map(study.experiment, ("D4.f4", "D4.f5")):
        pairs = {
            name: [f"{group}-all-reduce", f"{group}-serial"] for name, group in experiment.parameters["groups"].items()
        }
        absent = rules.why_not([cell for pair in pairs.values() for cell in pair])
        verdict = absent or not_judged("measured; the document claims nothing")
        evidence = [
            evidence_of(name, "speedup of all-reduce on 2 ranks", rules.estimates.of(_SPEEDUP, *pair), verdict)
            for name, pair in pairs.items()
        ]
        judged.append(conclude(experiment, documents, verdict, evidence))
    return judged
