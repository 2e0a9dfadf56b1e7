"""The pages of the two studies that only the full profile runs, from records with known returns."""

from unittest import mock

from plots.pages.section import section_blocks
from plots.render.blocks import Answer, Figure, Table

from prl.report.records import RecordSet
from prl.study.documents import load_documents
from prl.study.planning.study import study_named


def seeds(*returns):
    runs = {}
    for seed, value in enumerate(returns):
        curve = [{"steps": 100 * at, "seconds": at, "evaluation_return": value} for at in range(1, 7)]
        runs[seed] = {"final_evaluation": {"mean": value}, "curve": curve, "counts": {"environment_steps": 600}}
    return runs


def section(study, runs):
    """Its sentences, its tables and the names of its figures."""
    with mock.patch("matplotlib.figure.Figure.savefig"):
        blocks = section_blocks(
            study_named(study), load_documents(), RecordSet({"cells": {}}, {}, runs, {}, None), None
        )
    sentences = [item for block in blocks if isinstance(block, Answer) for item in block.items]
    tables = [block for block in blocks if isinstance(block, Table)]
    return sentences, tables, [block.name for block in blocks if isinstance(block, Figure)]


def test_the_median_seed_is_compared_with_the_published_return():
    runs = {"zoo.returns-ppo-cartpole": seeds(400, 500, 500), "zoo.returns-ppo-pendulum": seeds(-300, -200, -100)}
    sentences, (table,), figures = section("zoo", runs)
    assert table.rows[1].cells == ("ppo", "zoo", "Pendulum-v1", "100000", "-172", "-200", "-300", "-100", "3")
    assert "1 of 2" in sentences[0]
    assert figures == ["zoo-returns"]


def test_only_a_finished_search_names_its_best_candidate():
    runs = {f"ppo_search.faithful-{number}": seeds(-900, -800) for number in range(1, 9)}
    runs["ppo_search.faithful-7"] = seeds(-150, -170)
    runs["ppo_search.search-1"] = seeds(-100, -100)
    (sentence,), (faithful, unfinished), figures = section("ppo_search", runs)
    assert faithful.rows[0].cells[1:] == ("2/2", "-160", "100")
    assert "--activation relu" in faithful.rows[0].cells[0] and "-160" in sentence
    assert not any(row.measured for row in unfinished.rows)
    assert figures == ["ppo-search-faithful"]
