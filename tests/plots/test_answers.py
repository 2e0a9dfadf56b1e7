"""The first page's opening sentences say no more than the intervals and the tables below them."""

import re
from types import SimpleNamespace

import pytest

from plots.estimates.checks import bound_faults
from plots.pages.answers import decidable_claims, fastest_sentence, figures_sentence, tally_table, tally_text
from plots.pages.headline import Answered
from plots.readme import with_tables
from plots.render.blocks import Row, Table
from plots.render.html import render_html
from plots.render.markdown import render_markdown
from plots.verdicts import Kind, Verdict
from plots.verdicts.amendments import Amendment
from plots.verdicts.evidence import Judged
from prl.statistics import Estimate


def gain(low, high, pairs=9):
    return Estimate((low + high) / 2, low, high, pairs)


@pytest.mark.parametrize(
    ("threads", "ranks", "advised", "named"),
    [
        (gain(1.1, 1.2), gain(1.5, 1.7), ["ranks"], {"ranks"}),
        (gain(1.4, 1.6), gain(1.5, 1.7), ["ranks"], {"ranks", "threads"}),
        (gain(1.4, 1.6), gain(0.9, 1.7), ["threads"], {"ranks", "threads"}),
        (gain(1.6, 1.8), gain(1.1, 1.2), ["threads"], {"threads"}),
        (gain(0.8, 0.9), gain(0.9, 1.7), [], {"ranks"}),
        (gain(0.8, 0.9), gain(1.5, 1.7, pairs=2), [], {"ranks"}),
    ],
)
def test_a_mode_wins_only_by_its_interval(threads, ranks, advised, named):
    sentence = fastest_sentence("Task-v0", {"threads": threads, "ranks": ranks})
    assert re.findall(r"\*\*(.*?)\*\*", sentence) == advised
    assert set(re.findall("threads|ranks", sentence)) == named


def test_a_figure_in_two_tables_counts_once_and_one_not_run_is_not_tested():
    shared = {("speedups", "4"): Verdict(Kind.MATCHED)}
    tables = [Answered("", "", None, own) for own in (shared, shared | {("speedups", "8"): Verdict(Kind.NOT_RUN)})]
    total, held, *_, undecided = re.findall(r"\d+", figures_sentence(tables))
    assert (total, held, undecided) == ("1", "1", "0")


def test_both_formats_give_a_verdict_in_its_own_words():
    table = Table("t", "title", ("verdict",), (Row((Verdict(Kind.MATCHED, words="equal steps; a lower return"),)),))
    assert all("a lower return" in page for page in (render_markdown([table]), render_html("title", [table])))


def test_a_readme_part_without_an_end_does_not_swallow_the_text_after_it(tmp_path):
    with pytest.raises(ValueError, match="short: speedup"):
        with_tables("<!-- short: speedup -->\nprose\n<!-- text: answers -->\n<!-- end -->", tmp_path)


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


@pytest.mark.parametrize(("tested", "count"), [({"D0.c1", "D4.f1"}, ["1"]), (set(), [])])
def test_the_tally_counts_only_stated_claims_that_were_frozen_as_tested(tested, count):
    kinds = {"D0.c1": Kind.CONFIRMED, "D0.c2": Kind.CONFIRMED, "D0.c3": Kind.REFUTED, "D4.f1": Kind.CONFIRMED}
    claims = [Judged(name, "", Verdict(kind), "", ()) for name, kind in kinds.items()]
    assert re.findall(r"\d+", tally_text(SimpleNamespace(claims=claims, tested=tested))) == ["3", "2", "1", *count]


def test_the_tally_leaves_out_claims_that_no_data_could_decide():
    # D0.c7 is refuted by an argument.
    kinds = {"D0.c2": Kind.REFUTED, "D0.c7": Kind.REFUTED, "D4.c2": Kind.NOT_COMPARABLE, "D4.c3": Kind.INCONCLUSIVE}
    claims = [Judged(name, "", Verdict(kind), "", ()) for name, kind in kinds.items()]
    material = SimpleNamespace(claims=claims, tested=set(kinds))
    assert [claim.id for claim in decidable_claims(material)] == ["D0.c2", "D4.c3"]
    assert re.findall(r"\d+", tally_text(material))[-1] == "2"


@pytest.mark.parametrize(("speedup", "fails"), [(1.05, False), (1.3, False), (2.0, True)])
def test_a_single_timing_fails_its_check_only_beyond_the_scatter_of_pairs(speedup, fails):
    single = Estimate(speedup, float("nan"), float("nan"), 1)
    assert bool(bound_faults(single, gain(1.02, 1.02))) == fails
