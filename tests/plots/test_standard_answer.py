"""The sentences that open the standard page, and the rows that they name as the fastest."""

import pytest
from model_study import (
    PAIR,
    SWEEP,
    blocks_of,
    change,
    named_as_best,
    noisy_study,
    page_of,
    study_and_records,
)
from plots.pages.standard.answer import answer
from plots.pages.standard.groups import groups_of
from plots.pages.standard.tables import final_tables
from plots.render.blocks import Answer
from plots.render.formats import interval


def test_oversubscribed_rows_and_single_runs_are_never_the_fastest():
    _, records = study_and_records(SWEEP, seeds=3)
    change(records, "mpi-64", oversubscribed=True)
    assert "32" in named_as_best(records)[0]
    change(records, "serial", steps_per_second=1e7, seconds={})
    assert named_as_best(records) == ["serial"]
    assert not named_as_best(study_and_records(SWEEP, seeds=1)[1])


def test_a_row_whose_pairs_did_not_take_turns_is_marked_and_never_the_fastest():
    study, records = study_and_records(PAIR, seeds=4)
    for place, runs in enumerate(records.runs.values()):
        for seed, run in runs.items():
            run["started_at"] = 10 * seed + place * (-1) ** seed
    assert "MPI" in named_as_best(records)[0]
    for run in records.runs["mine.g-mpi"].values():
        run["started_at"] += 300
    assert "threads" in named_as_best(records)[0]
    text, tables = page_of(study, records)
    assert "not take turns" in text and "not take turns" in tables["mine.g.speedup"].title


@pytest.mark.parametrize("seeds", [3, 6])
def test_the_answer_quotes_the_speedup_of_the_table(seeds):
    (group,) = groups_of(noisy_study(seeds)[1], "mine")
    assert interval(group.known["mine.g-mpi"].estimates["speedup"]) in answer([group])[0]
    assert "2 comparisons" in final_tables(group)[0].title


def test_the_answer_for_many_groups_counts_the_seeds_and_every_table_marks_its_winner():
    source = "target_return = 5" + "".join(
        PAIR.partition("= 5")[2].replace("groups.g", f"groups.{name}") for name in "abcd"
    )
    study, records = study_and_records(source)
    (sentences,) = (block.items for block in blocks_of(study, records) if isinstance(block, Answer))
    assert "6 of 6" in " ".join(sentences)
    rows = page_of(study, records)[1]["mine.d.speedup"].rows
    assert [row.cells[0] for row in rows if "(f)" in row.cells[0]] == ["all-reduce MPI messages (f)"]


def test_rivals_that_tie_are_named_together_and_none_is_named_while_the_baseline_is_unbeaten():
    _, records = study_and_records(PAIR)
    for cell in ("threads", "mpi"):
        change(records, cell, steps_per_second=18_000, seconds={})
    assert len(named_as_best(records)) == 2
    change(records, "serial", steps_per_second=18_000, seconds={})
    assert named_as_best(records) == []


def test_a_tie_quotes_the_speedup_of_the_mode_that_it_recommends():
    _, records = study_and_records(PAIR)
    change(records, "serial", steps_per_second=10_000, seconds={})
    change(records, "threads", steps_per_second=18_000, seconds={})
    change(records, "mpi", steps_per_second=18_300, seconds={})
    sentence = answer(groups_of(records, "mine"))[0]
    assert "1.80" in sentence and "1.83" not in sentence


def test_the_answer_names_a_higher_speedup_that_is_not_ranked():
    _, records = study_and_records(PAIR, seeds=3)
    change(records, "threads", steps_per_second=9_250, seconds={})
    change(records, "mpi", steps_per_second=10_500, seconds={}, oversubscribed=True)
    sentence = answer(groups_of(records, "mine"))[0]
    assert all(part in sentence for part in ("0.925", "1.05", "cores"))
    change(records, "mpi", steps_per_second=9_000)
    assert "MPI" not in answer(groups_of(records, "mine"))[0]
