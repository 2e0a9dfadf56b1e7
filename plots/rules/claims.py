"""The claims of documents D1 and D3 on learning rules, each judged by the line in experiments/studies/rules.toml."""

from __future__ import annotations

from dataclasses import replace
from functools import partial

import numpy as np

from prl.study.definitions import Experiment
from prl.study.documents import Documents
from plots.verdicts.evidence import Judged, conclude, evidence_of, no_evidence
from prl.report.records import RecordSet
from plots.verdicts.rules import BESIDE, UNPAIRED, Rules, beside, held_rows, initial_weights_note, judged_share, mean_over_run
from plots.verdicts import all_of, judge_above, not_judged, not_run
from prl.statistics import Estimate, bootstrap, mean


def _gain_over_lags(rules: Rules, pairs: list[tuple[str, str]]) -> Estimate | None:
    """Each seed's gain in the return over the run, averaged over the lags. None without a seed that all lags have."""
    cells = [cell for pair in pairs for cell in pair]
    gains = []
    for seed in sorted(rules.runs(cells[0])):
        if all(seed in rules.runs(cell) for cell in cells):
            returns = {cell: mean_over_run(rules.runs(cell)[seed]) for cell in cells}
            gains.append(np.mean([returns[corrected] - returns[uncorrected] for corrected, uncorrected in pairs]))
    return rules.estimates.derived("rules.vtrace_gain_over_lags", bootstrap([gains], mean), cells) if gains else None


def judge_d3_c4(experiment: Experiment, documents: Documents, rules: Rules) -> Judged:
    parameters = experiment.parameters
    pairs = {lag: (f"{parameters['corrected']}-{lag}", f"{parameters['uncorrected']}-{lag}") for lag in parameters["lags"]}
    deciding = [pairs[lag] for lag in parameters["decides"]]
    where = "all lags above 0 together"
    what = "return over the run, with ratios less without"
    why = rules.why_not([cell for pair in deciding for cell in pair])
    difference = None if why else _gain_over_lags(rules, deciding)
    verdict = judge_above(difference, parameters["line"]) if difference else why or not_judged("no seed in common")
    evidence = [evidence_of(where, what, difference, verdict)]
    if parameters["rate_line"]:
        held = [rules.held_evidence(row["label"], row["cell"], parameters) for row in parameters["measured"]]
        verdict = all_of(one.verdict for one in held)
        evidence = [*held, beside(evidence[0])]
    for lag, pair in pairs.items():
        at = f"lag {lag}"
        if why := rules.why_not(list(pair)):
            evidence.append(no_evidence(at, what, why))
            continue
        for comparison, name in (("rules.vtrace_gain", what), ("rules.vtrace_final_gain", "final return, with ratios less without")):
            if gain := rules.estimates.of(comparison, *pair):
                evidence.append(evidence_of(at, name, gain, BESIDE))
    return conclude(experiment, documents, verdict, evidence)


def judge_d3_c3(experiment: Experiment, documents: Documents, rules: Rules) -> Judged:
    parameters = experiment.parameters
    verdicts, evidence = held_rows(rules, parameters, parameters["decides"])
    what = "seconds to 475, synchronous over asynchronous"
    for pair in parameters["ratios"]:
        cells = [pair["asynchronous"], pair["synchronous"]]
        ratio = rules.estimates.of("rules.a3c_speedup_to_target", *cells, target=parameters["threshold_return"])
        evidence.append(evidence_of(pair["where"], what, ratio, rules.why_not(cells) or BESIDE))
    return conclude(experiment, documents, all_of(verdicts), evidence)


def judge_d3_c5(experiment: Experiment, documents: Documents, rules: Rules) -> Judged:
    parameters = experiment.parameters
    one, *more = (f"{parameters['rates']}-{actors}" for actors in parameters["actors"])
    faster, what = partial(judge_above, line=parameters["line"]), "speedup over one actor, blocking steps"
    ratios = []
    for cell, actors in zip(more, parameters["actors"][1:], strict=True):
        judge = faster if cell == more[-1] else BESIDE
        ratios.append(rules.evidence(f"{actors} actors", what, "rules.actor_speedup", [cell, one], judge, UNPAIRED))
    learned, held = held_rows(rules, parameters, [parameters["learning"]])
    return conclude(experiment, documents, all_of([ratios[-1].verdict, *learned]), ratios + held)


def judge_d1_c4(experiment: Experiment, documents: Documents, rules: Rules) -> Judged:
    parameters = experiment.parameters
    decided, evidence = not_judged("no such row"), []
    for row in parameters["rows"]:
        cell, what = row["cell"], "seeds with an episode above 195"
        if share := rules.estimates.of("rules.good_episode", cell, above=parameters["episode_return"]):
            episodes = judged_share(row["label"], what, share, parameters)
        else:
            why = rules.why_not([cell]) or not_run("the records do not hold single episodes")
            episodes = no_evidence(row["label"], what, why)
        if cell == parameters["decides"]:
            decided = episodes.verdict
            evidence.append(episodes)
        else:
            evidence.append(beside(episodes))
        if rules.runs(cell):
            evidence.append(beside(rules.held_evidence(row["label"], cell, parameters)))
    claim = conclude(experiment, documents, decided, evidence)
    return replace(claim, note=initial_weights_note(rules.seeds(parameters["decides"])))


_JUDGES = {
    "D1.c4": judge_d1_c4,
    "D3.c3": judge_d3_c3,
    "D3.c4": judge_d3_c4,
    "D3.c5": judge_d3_c5,
}


def judge_rule_claims(experiments: dict[str, Experiment], documents: Documents, records: RecordSet) -> list[Judged]:
    return [judge(experiments[name], documents, Rules(records)) for name, judge in _JUDGES.items()]
