"""What a report says about its disturbances, and how it leads to other pages."""

import os
from dataclasses import replace

import pytest
from plots.pages import quick
from plots.pages.settings import steal_sentences
from plots.pages.shape import NO_ANSWER
from plots.pages.stored import with_stored_answer
from plots.render.blocks import Paragraph
from plots.render.markdown import render_markdown
from plots.render.text import Link

from prl.report.records import load_records
from prl.report.records.stored import STORED
from prl.report.render.processes import results_of_jobs


def test_the_steal_beside_the_headline_is_the_mean_of_its_own_runs():
    runs = {"a": {1: {"steal": 0.02}, 2: {"steal": 0.06}}, "other": {1: {"steal": 0.9}}, "old": {1: {}}}
    records = replace(load_records(quick.REFERENCE), runs=runs)
    (sentence,) = steal_sentences(records, ["a"])
    assert "4.0 %" in sentence
    assert steal_sentences(records, ["old"]) == []


@pytest.mark.parametrize("study", ["zoo", "ppo_seeds", "stale_data"])
@pytest.mark.parametrize("folder", [STORED / "a-machine/studies", STORED.parent / "default/studies"])
def test_a_page_without_an_answer_links_to_the_stored_one(study, folder):
    (answer,) = with_stored_answer([NO_ANSWER], study, folder)
    (link,) = answer.items
    assert (folder / link.file(".md")).resolve() == STORED / study / "report.md"


def test_a_study_that_is_not_stored_gets_no_link(tmp_path):
    assert with_stored_answer([NO_ANSWER], "atari", tmp_path) == [NO_ANSWER]


def test_a_link_to_a_heading_of_several_words_has_the_anchor_that_github_gives_it():
    assert "(run.md#runs-that-failed)" in render_markdown([Paragraph(Link("text", "run", "Runs that failed"))])


def test_jobs_in_processes_keep_their_order_and_their_errors(monkeypatch):
    monkeypatch.setattr(os, "sched_getaffinity", lambda _: {0, 1})
    assert results_of_jobs([lambda number=number: number for number in range(9)]) == list(range(9))
    with pytest.raises(ValueError, match="seven"):
        results_of_jobs([lambda: 1, lambda: int("seven")])
