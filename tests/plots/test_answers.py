"""The first page's opening sentences say no more than the intervals and the tables below them."""

from types import SimpleNamespace

import pytest
from plots.pages.answers import decidable_claims, tally_table
from plots.pages.parts import with_parts
from plots.render.blocks import Row, Table
from plots.render.html import render_html
from plots.render.markdown import render_markdown
from plots.verdicts import Kind, Verdict
from plots.verdicts.amendments import Amendment
from plots.verdicts.evidence import Judged

from prl.report.estimates.checks import bound_faults
from prl.statistics import Estimate


def gain(low, high, pairs=9):
    return Estimate((low + high) / 2, low, high, pairs)


def test_both_formats_give_a_verdict_in_its_own_words():
    table = Table("t", "title", ("verdict",), (Row((Verdict(Kind.MATCHED, words="equal steps; a lower return"),)),))
    assert all("a lower return" in page for page in (render_markdown([table]), render_html("title", [table])))


def test_a_readme_part_without_an_end_does_not_swallow_the_text_after_it():
    with pytest.raises(ValueError, match="short: speedup"):
        with_parts("README.md", "<!-- short: speedup -->\nprose\n<!-- text: answers -->\n<!-- end -->", {})


def test_the_tally_counts_amended_criteria_and_verdicts_that_they_changed():
    verdicts = {"D0.c1": Verdict(Kind.CONFIRMED, "emulated"), "D0.c2": Verdict(Kind.CONFIRMED)}
    verdicts |= {"D0.c3": Verdict(Kind.REFUTED), "D4.f1": Verdict(Kind.NOT_JUDGED)}
    claims = [Judged(name, "", verdict, "", ()) for name, verdict in verdicts.items()]
    harmless, deciding = (Amendment("", "", "", "", "", changes, False) for changes in (False, True))
    amendments = {"D0.c1": [harmless], "D0.c2": [deciding, deciding], "D4.f1": [deciding]}
    assert [row.cells for row in tally_table(claims, amendments).rows] == [
        ("confirmed", "2", "1", "2", "1"),
        ("refuted", "1", "0", "0", "0"),
        ("all", "3", "1", "2", "1"),
    ]


def test_the_tally_leaves_out_claims_that_no_data_could_decide():
    # D0.c7 is refuted by an argument.
    kinds = {"D0.c2": Kind.REFUTED, "D0.c7": Kind.REFUTED, "D4.c2": Kind.NOT_COMPARABLE, "D4.c3": Kind.INCONCLUSIVE}
    claims = [Judged(name, "", Verdict(kind), "", ()) for name, kind in kinds.items()]
    material = SimpleNamespace(claims=claims, tested=set(kinds))
    assert [claim.id for claim in decidable_claims(material)] == ["D0.c2", "D4.c3"]


@pytest.mark.parametrize(("speedup", "fails"), [(1.05, False), (1.3, False), (2.0, True)])
def test_a_single_timing_fails_its_check_only_beyond_the_scatter_of_pairs(speedup, fails):
    single = Estimate(speedup, float("nan"), float("nan"), 1)
    assert bool(bound_faults(single, gain(1.02, 1.02))) == fails
