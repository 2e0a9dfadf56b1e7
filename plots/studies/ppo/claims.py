"""The document's claims c1 to c7, each judged in every regime where it can be, then by the regime that decides."""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable
from dataclasses import replace

import numpy as np
from numpy.typing import NDArray

from experiments.criteria.definitions import REGIME_NAMES, REGIMES, Experiment
from experiments.criteria.documents import Documents
from plots.evidence import Evidence, Judged, conclude, evidence_of, no_evidence
from plots.learning import HELD, Learning
from plots.records import RecordSet
from plots.render.formats import interval, number, percent, percent_interval, whole
from plots.studies.ppo.programs import mode_name
from plots.studies.ppo.side_by_side import WITHOUT_DESIGN, has_design
from plots.timing import POLICY_PURPOSES, Timing, learning_share, rate, round_seconds, share
from plots.verdicts import OVERSUBSCRIBED, Kind, Verdict, by_parts, decide, judge_above, judge_below, not_judged, not_run
from prl.statistics import Estimate, Statistic, bootstrap, interquartile_mean, mean

_NO_PAIRS = not_run("no launches to compare")


def _missing(timing: Timing, cells: list[str]) -> Verdict | None:
    """Why these cells give no verdict, if they don't."""
    for cell in cells:
        if not timing.exists(cell):
            return not_run(f"{cell} is not run in this regime")
        if not timing.launches(cell):
            return not_run(timing.why_missing(cell))
    return OVERSUBSCRIBED if any(timing.oversubscribed(cell) for cell in cells) else None


def _overall(experiment: Experiment, documents: Documents, by_regime: dict[str, Verdict], evidence: list[Evidence]) -> Judged:
    regime, verdict = decide(by_regime, experiment.parameters["decides"])
    return conclude(experiment, documents, verdict, evidence, REGIME_NAMES.get(regime, ""))


def judge_c1(experiment: Experiment, documents: Documents, records: RecordSet) -> Judged:
    parameters = experiment.parameters
    verdicts: dict[str, Verdict] = {}
    evidence = []
    for timing in (Timing(records, regime) for regime in REGIMES):
        for pair in parameters["pairs"]:
            cells, where = [pair["parallel"], pair["distributed"]], REGIME_NAMES[timing.regime]
            if not all(timing.exists(cell) for cell in cells):
                continue
            what = f"{' / '.join(map(mode_name, cells))}, {pair['workers']} workers"
            ratio = timing.rate_ratio(*cells)
            verdict = _missing(timing, cells) or (judge_above(ratio, parameters["line"]) if ratio else _NO_PAIRS)
            evidence.append(evidence_of(where, what, ratio, verdict))
            verdicts[f"{where}, {pair['workers']} workers"] = verdict
    counts = np.atleast_1d(parameters["workers"])
    where, verdict = decide(verdicts, [f"{REGIME_NAMES[r]}, {n} workers" for r in parameters["decides"] for n in counts])
    return conclude(experiment, documents, verdict if where else _NO_PAIRS, evidence, where)


def _efficiency_change(timing: Timing, at_8: str, at_16: str) -> Estimate | None:
    """Efficiency at 16 workers over that at 8; the serial rate cancels."""
    ratio = timing.rate_ratio(at_16, at_8)
    return ratio.scaled(timing.workers(at_8) / timing.workers(at_16)) if ratio else None


def judge_c2(experiment: Experiment, documents: Documents, records: RecordSet) -> Judged:
    parameters = experiment.parameters
    by_regime: dict[str, Verdict] = {}
    evidence = []
    for timing in (Timing(records, regime) for regime in REGIMES):
        at_8, at_16, serial = parameters["at_8"], parameters["at_16"], parameters["serial"]
        if not timing.exists(at_8) and timing.regime not in parameters["decides"]:
            continue
        speedup, change = timing.rate_ratio(at_8, serial), _efficiency_change(timing, at_8, at_16)
        missing = _missing(timing, [at_8, at_16, serial])
        if speedup is None or change is None:
            by_regime[timing.regime] = missing or not_run("no launches to compare")
            evidence.append(no_evidence(REGIME_NAMES[timing.regime], "speedup at 8 and 16 workers", by_regime[timing.regime]))
            continue
        line = parameters["speedup_at_8"] * (1 - parameters["tolerance"])
        parts = [missing or judge_above(speedup, line), missing or judge_below(change, 1.0)]
        where = REGIME_NAMES[timing.regime]
        evidence.append(evidence_of(where, f"speedup of 8 {mode_name(at_8)} (threshold {number(line, 2)})", speedup, parts[0]))
        evidence.append(evidence_of(where, f"efficiency of 16 / of 8 {mode_name(at_8)} (threshold 1)", change, parts[1]))
        by_regime[timing.regime] = by_parts(parts)
    return _overall(experiment, documents, by_regime, evidence)


def _difference(statistic: Callable[..., NDArray[np.float64]]) -> Callable[..., NDArray[np.float64]]:
    return lambda ours, theirs: statistic(ours) - statistic(theirs)


def _reached(learning: Learning, cell: str, threshold: float) -> str:
    crossing = learning.crossing(cell, threshold, HELD)
    return f"{crossing.reached}/{crossing.steps.n}"


def judge_c3(experiment: Experiment, documents: Documents, records: RecordSet) -> Judged:
    parameters, learning = experiment.parameters, Learning(records)
    if not records.cell(parameters["single"]):
        parameters = parameters | parameters["earlier_records"]
    single, threshold = parameters["single"], parameters["threshold_return"]
    verdicts: dict[str, Verdict] = {}
    evidence = []
    for cell in parameters["parallel"]:
        absent = [name for name in (cell, single) if not learning.seeds(name)]
        where = f"{records.plan['cells'][cell]['environments']} environments"
        if absent:
            verdicts[cell] = not_run(learning.why_missing(absent[0]))
            evidence.append(no_evidence(where, "steps and return against 1 environment", verdicts[cell]))
            continue
        groups = [learning.restricted_steps(name, threshold, HELD) for name in (cell, single)]
        steps = bootstrap(groups, _difference(mean))
        final = bootstrap([learning.final_returns(name) for name in (cell, single)], _difference(interquartile_mean))
        parts = [judge_below(steps, 0.0), judge_above(final, 0.0)]
        bounds = f"[{whole(steps.low)}, {whole(steps.high)}]" if not math.isnan(steps.low) else "–"
        reached = " and ".join(_reached(learning, name, threshold) for name in (cell, single))
        evidence.append(
            Evidence(where, f"steps to -200, difference ({reached} held it)", whole(steps.value), bounds, steps.n, parts[0])
        )
        evidence.append(Evidence(where, "final return, difference", number(final.value), interval(final), final.n, parts[1]))
        verdicts[cell] = by_parts(parts)
    decides = parameters["decides"]
    where = f"{records.plan['cells'][decides]['environments']} environments"
    return conclude(experiment, documents, verdicts[decides], evidence, where)


def _slope(workers: list[int], centre: Statistic) -> Callable[..., NDArray[np.float64]]:
    """Least-squares slope over log2 W of the shares; one group for each W."""
    x = np.log2(np.array(workers, float))
    weights = (x - x.mean()) / ((x - x.mean()) ** 2).sum()
    return lambda *groups: np.asarray(sum(w * centre(group) for w, group in zip(weights, groups, strict=True)))


def judge_c4(experiment: Experiment, documents: Documents, records: RecordSet) -> Judged:
    cells = experiment.parameters["cells"]
    by_regime: dict[str, Verdict] = {}
    evidence = []
    for timing in (Timing(records, regime) for regime in REGIMES):
        where, missing = REGIME_NAMES[timing.regime], _missing(timing, cells)
        if missing and not all(timing.launches(cell) for cell in cells):
            by_regime[timing.regime] = missing
            evidence.append(no_evidence(where, "slope of the share", missing))
            continue
        shares = [[share(record, POLICY_PURPOSES) for record in timing.launches(cell).values()] for cell in cells]
        slope = bootstrap(shares, _slope([timing.workers(cell) for cell in cells], records.method.centre))
        verdict = by_regime[timing.regime] = missing or judge_above(slope, 0.0)
        listed = ", ".join(percent(records.method.estimate(part).value) for part in shares)
        what = f"share at W = {', '.join(str(timing.workers(cell)) for cell in cells)}: {listed}; slope a doubling"
        evidence.append(Evidence(where, what, percent(slope.value), percent_interval(slope), slope.n, verdict))
    return _overall(experiment, documents, by_regime, evidence)


def judge_c6(experiment: Experiment, documents: Documents, records: RecordSet) -> Judged:
    parameters = experiment.parameters
    cell, serial = parameters["cell"], parameters["serial"]
    by_regime: dict[str, Verdict] = {}
    evidence = []
    for timing in (Timing(records, regime) for regime in REGIMES):
        if not timing.exists(cell) and timing.regime not in parameters["decides"]:
            continue
        where, missing, pairs = REGIME_NAMES[timing.regime], _missing(timing, [cell, serial]), timing.pairs(cell, serial)
        if not pairs:
            by_regime[timing.regime] = missing or not_run("no launches to compare")
            evidence.append(no_evidence(where, "loss explained by communication", by_regime[timing.regime]))
            continue
        workers = timing.workers(cell)
        # The serial run's rounds may be shorter, so its seconds are taken for as many steps.
        rounds = [(round_seconds(a), round_seconds(a) * rate(a) / rate(b)) for a, b in pairs]
        losses = [own - alone / workers for own, alone in rounds]
        explained = records.method.ratio([share(a, POLICY_PURPOSES) * round_seconds(a) for a, _ in pairs], losses)
        verdict = by_regime[timing.regime] = missing or judge_above(explained, parameters["line"])
        loss = float(np.median(losses))
        learning = [own * learning_share(a) for (own, _), (a, _) in zip(rounds, pairs, strict=True)]
        learned = float(np.median(learning)) * (1 - 1 / workers)
        what = (
            f"{workers} {mode_name(cell)}: loss {number(1e3 * loss)} ms a round, of it {number(1e3 * learned)} ms learning that "
            "is not divided; part that communication explains"
        )
        evidence.append(Evidence(where, what, percent(explained.value), percent_interval(explained), explained.n, verdict))
    return _overall(experiment, documents, by_regime, evidence)


def _fastest(timing: Timing, cells: list[str]) -> str:
    return max(cells, key=lambda cell: timing.typical(cell, rate) if timing.launches(cell) else 0.0)


def judge_c7(experiment: Experiment, documents: Documents, records: RecordSet) -> Judged:
    parameters = experiment.parameters
    by_regime: dict[str, Verdict] = {}
    evidence = []
    for timing in (Timing(records, regime) for regime in parameters["decides"]):
        parts = []
        for key, judge, line in (("many", judge_above, parameters["line"]), ("few", judge_below, 1 / parameters["line"])):
            setting = parameters[key]
            cells = [setting["distributed"], _fastest(timing, setting["parallel"])]
            ratio = timing.rate_ratio(*cells)
            what = f"{' / '.join(map(mode_name, cells))} at {setting['workers']} workers (threshold {number(line, 3)})"
            parts.append(_missing(timing, [cells[0], *setting["parallel"]]) or (judge(ratio, line) if ratio else _NO_PAIRS))
            evidence.append(evidence_of(REGIME_NAMES[timing.regime], what, ratio, parts[-1]))
        unjudged = [part for part in parts if part.kind in (Kind.NOT_RUN, Kind.NOT_JUDGED)]
        by_regime[timing.regime] = unjudged[0] if unjudged else by_parts(parts)
    return _overall(experiment, documents, by_regime, evidence)


_JUDGES = {
    "D4.c1": judge_c1,
    "D4.c2": judge_c2,
    "D4.c3": judge_c3,
    "D4.c4": judge_c4,
    "D4.c6": judge_c6,
    "D4.c7": judge_c7,
}


def not_measured(experiments: dict[str, Experiment], documents: Documents, judged: Iterable[Judged]) -> list[Judged]:
    """The claims that nothing here can be run for, each with why."""
    left = documents.claims.keys() - {claim.id for claim in judged}
    return [conclude(experiments[name], documents, not_run(experiments[name].parameters["why"]), []) for name in sorted(left)]


def _with_ours(experiment: Experiment, documents: Documents, records: RecordSet) -> Judged:
    """A claim about Ray is judged on the document's program. The same figures of ours stand beside, unjudged."""
    judge, parameters = _JUDGES[experiment.id], experiment.parameters
    if "ours" not in parameters:
        return judge(experiment, documents, records)
    ours = judge(replace(experiment, parameters=parameters | parameters["ours"]), documents, records)
    if parameters.get("ours_decides"):
        return ours
    beside = tuple(replace(one, verdict=not_judged("beside it")) for one in ours.evidence if one.n)
    if beside and not has_design(records):
        return replace(ours, verdict=WITHOUT_DESIGN, evidence=beside)
    claim = judge(experiment, documents, records)
    return replace(claim, evidence=claim.evidence + beside)


def judge_claims(experiments: dict[str, Experiment], documents: Documents, records: RecordSet) -> list[Judged]:
    return [_with_ours(experiments[name], documents, records) for name in _JUDGES]
