"""A small study file whose lists have too many combinations is refused before they are made."""

from pathlib import Path

import pytest

from prl.study.planning.study import load_study, stored_study

STUDY = "groups.g.cells.serial = {}\n"
TABLE = '[[table]]\nid = "t"\ntitle = ""\ncell = "g-serial"\ncolumns = [{ heading = "n", shows = "runs" }]\n'
COMPARISON = '[[comparison]]\nid = "c{a}-{b}"\nquantity = "steps_per_second"\nsubjects = "g-serial"\n'
LIST = list(range(1000))
CUBE = f"{{ a = {LIST}, b = {LIST}, c = {LIST} }}"
TOO_LARGE = {
    "combined rows": (f"{TABLE}rows = {CUBE}", "rows"),
    "repeated table": (f"{TABLE}rows.a = {LIST}\nfor_each = {[{}] * 1000}", "for_each"),
    "repeated parameter": (f"parameters.p = {LIST}\n{TABLE}rows = {['p'] * 1000}", "rows"),
    "two tables": (f"{TABLE}rows = [{{}}]\n{TABLE}rows = {{ a = {LIST}, b = {LIST[:100]} }}", "rows"),
    "repeated comparison": (f"{COMPARISON}for_each = {CUBE}", "for_each"),
    "two comparisons": (f"{COMPARISON}{COMPARISON}for_each = {{ a = {LIST}, b = {LIST[:20]} }}", "for_each"),
}


@pytest.mark.parametrize(("text", "key"), TOO_LARGE.values(), ids=TOO_LARGE)
def test_too_many_combinations_are_refused_with_their_key(text, key):
    with pytest.raises(ValueError, match=f"more than.*'{key}'"):
        load_study(Path("mine.toml"), source=STUDY + text)


def test_the_limits_hold_for_a_stored_study_too():
    with pytest.raises(ValueError, match="'rows'"):
        stored_study("mine", f"{STUDY}{TABLE}rows = {CUBE}")
