"""One judge decides all claims from their limits, and every criterion can refute."""

import math
import tomllib
from dataclasses import replace

import pytest
from given_results import study_results

from prl.report.claims import Verdict, claims_of_documents, judge, own_claims
from prl.report.estimates.measured import Measured
from prl.study.claims import Claim, check_ids, claims_of, documents_claims
from prl.study.planning.study import built_in_studies

GAIN = Measured(1.5, 1.2, 1.8, 9)
LOSS = Measured(0.5, 0.2, 0.8, 9)
UNCLEAR = Measured(1.0, 0.8, 1.2, 9)


def verdict(parts, estimates, profile="default", **keys):
    return judge(Claim.model_validate({"summary": "", "parts": parts, **keys}), estimates, profile)[0]


@pytest.mark.parametrize(
    ("limits", "low", "high", "expected"),
    [
        ({"above": 1}, 1.1, math.inf, "confirmed"),
        ({"above": 1}, 1.0, 2.0, "inconclusive"),
        ({"above": 1}, 0.7, 0.9, "refuted"),
        ({"below": 1}, 0.7, 0.9, "confirmed"),
        ({"below": 1}, 1.1, 2.0, "refuted"),
        ({"above": 3, "below": 4}, 3.1, 3.9, "confirmed"),
        ({"above": 3, "below": 4}, 3.1, 4.1, "inconclusive"),
        ({"above": 3, "below": 4}, 4.1, 4.2, "refuted"),
        ({"above": 0, "reported": 5}, 1.0, 2.0, "confirmed"),
        ({"above": 0, "reported": 5}, -1.0, 2.0, "refuted"),
        ({"above": 0, "reported": 5}, -1.0, 6.0, "inconclusive"),
        ({"below": 0, "reported": -5}, -2.0, 1.0, "refuted"),
        ({"below": 0, "reported": -5}, -6.0, 1.0, "inconclusive"),
    ],
)
def test_the_whole_interval_decides(limits, low, high, expected):
    assert verdict([{"of": "a", **limits}], {"a": Measured(low, low, high, 9)}) == expected


@pytest.mark.parametrize(
    ("first", "second", "of_both", "of_either"),
    [
        (GAIN, GAIN, "confirmed", "confirmed"),
        (GAIN, UNCLEAR, "inconclusive", "confirmed"),
        (GAIN, LOSS, "mixed", "confirmed"),
        (LOSS, UNCLEAR, "refuted", "inconclusive"),
        (LOSS, LOSS, "refuted", "refuted"),
    ],
)
def test_all_parts_must_hold_and_one_setting_is_enough(first, second, of_both, of_either):
    estimates = {"x:a": first, "x:b": second}
    assert verdict([{"of": name, "above": 1} for name in estimates], estimates) == of_both
    assert verdict([{"of": "x:*", "above": 1}], estimates) == of_both
    assert verdict([{"any": "x:*", "above": 1}], estimates) == of_either


@pytest.mark.parametrize(
    ("fields", "expected"),
    [
        ({"n": 2}, "inconclusive"),
        ({"faults": ("above its bound",)}, "inconclusive"),
        ({"basis": "emulated"}, "not comparable"),
        ({"oversubscribed": True}, "not comparable"),
        ({"oversubscribed": True, "depends_on": "seed"}, "confirmed"),
    ],
)
def test_a_doubtful_estimate_decides_nothing(fields, expected):
    assert verdict([{"of": "a", "above": 1}], {"a": replace(GAIN, **fields)}) == expected


def test_the_first_alternative_that_can_decide_does():
    parts = [{"of": ["sixteen", "four", "two"], "above": 1}]
    assert verdict(parts, {"four": LOSS, "two": GAIN}) == "refuted"
    assert verdict(parts, {"four": replace(LOSS, oversubscribed=True), "two": GAIN}) == "confirmed"
    assert verdict(parts, {}) == "not run"


def test_only_an_optional_part_may_be_missing():
    assert verdict([{"of": "a", "above": 1}, {"of": "b", "above": 1}], {"a": GAIN}) == "not run"
    assert verdict([{"of": "a", "above": 1}, {"of": "b", "above": 1, "optional": True}], {"a": GAIN}) == "confirmed"


def test_another_set_up_refutes_nothing():
    parts = [{"of": "a", "above": 1}]
    only_if = [{"of": "share", "below": 1}]
    assert verdict(parts, {"a": LOSS, "share": LOSS}, only_if=only_if) == "refuted"
    assert verdict(parts, {"a": LOSS, "share": GAIN}, only_if=only_if) == "not comparable"
    assert verdict(parts, {"a": LOSS}, "smoke", profiles="full") == "not comparable"


@pytest.mark.parametrize("name", [name for name, claim in documents_claims().items() if claim.parts])
def test_each_of_the_documents_criteria_can_confirm_and_refute(name):
    claim = documents_claims()[name]

    def outcome(is_kept):
        estimates = {}
        for part in (*claim.only_if, *claim.parts):
            if is_kept or part in claim.only_if:
                value = part.below - 1e-12 if part.above is None else part.above + 1e-6
            else:
                value = 1e9 if part.above is None else -1e9
            estimates[part.ids[0].replace("*", "x")] = Measured(value, value, value, 9)
        return judge(claim, estimates, "full")[0]

    assert (outcome(True), outcome(False)) == (Verdict.CONFIRMED, Verdict.REFUTED)


def test_the_documents_claims_name_declared_comparisons():
    declared = {declaration.id for study in built_in_studies().values() for declaration in study.declarations}
    check_ids(documents_claims(), declared)
    assert {claim.study for claim in documents_claims().values()} <= built_in_studies().keys()
    with pytest.raises(ValueError, match="speedup"):
        check_ids(documents_claims(), declared - {"tabular.speedup"})


def test_the_stored_run_has_a_figure_for_each_claim_that_it_measured(reference):
    claims = [judged for judged in claims_of_documents(reference) if judged.group != "proposal"]
    assert len(claims) == 32
    assert [judged.id for judged in claims if not judged.finding] == []


def test_a_study_judges_its_own_claim():
    source = """
    [groups.g.cells]
    serial = {}
    threads = { collect = "threads", workers = 2 }
    [claim.faster]
    summary = "Threads are more than half as fast again"
    parts = [{ of = "speedup:g-threads/g-serial", above = 1.5 }]
    """
    serial = [{"steps_per_second": 100 + seed} for seed in range(9)]
    for factor, expected in ((1.8, "confirmed"), (1.2, "refuted")):
        threads = [{"steps_per_second": factor * 104 + seed} for seed in range(9)]
        (judged,) = own_claims(study_results(source, {"g-serial": serial, "g-threads": threads}))
        assert judged.verdict == expected
    with pytest.raises(ValueError, match="'g-thread'"):
        study_results(source.replace("g-threads/", "g-thread/"), {})


@pytest.mark.parametrize(
    ("part", "named"),
    [
        ('{ of = "a:b", abvoe = 1 }', "abvoe"),
        ('{ of = "a:b" }', "above"),
        ('{ of = "a:b", above = "1" }', "above"),
        ('{ of = "a:b", above = 2, below = 1 }', "less"),
        ("{ above = 1 }", "of"),
    ],
)
def test_a_bad_claim_is_refused_with_its_place(part, named):
    with pytest.raises(ValueError, match=rf"claim\.mine\.parts\.1.*{named}"):
        claims_of(tomllib.loads(f'[claim.mine]\nsummary = "s"\nparts = [{part}]'))
