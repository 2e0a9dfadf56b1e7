"""What is measured and judged of the learning rules, on made-up records."""

from __future__ import annotations

import math
from pathlib import Path
from typing import Any

import pytest
import synthetic
import synthetic_rules

from prl.study.machine.build import Build
from prl.study.definitions import load_experiments
from prl.study.documents import load_documents
from prl.study.planning.study import study_named
from prl.study.planning.study import StudyCell
from prl.report.estimates.declared import built_in_table
from plots.pages.section import section_blocks
from plots.tables.declared import filled_table
from plots.verdicts.evidence import Judged
from prl.report.records import RecordSet
from plots.render.blocks import Figure, FilesOnly, Paragraph, Table, all_blocks
from plots.render.cells import NOT_REACHED
from plots.render.formats import censored
from plots.verdicts.rules import Rules, first_episode_steps, judge_reached, mean_over_run
from plots.rules.claims import judge_rule_claims
from plots.verdicts import Kind, Verdict

DEFAULT = study_named("rules")
CELLS = DEFAULT.cells
BUILD = Build(Path("prl"), synthetic.BUILD, synthetic.MACHINE, ())
SEEDS = 5
STEPS = 50_000
Runs = dict[str, dict[int, dict[str, Any]]]


def record(cell: StudyCell, seed: int, crosses_at: int = 20_000) -> dict[str, Any]:
    return synthetic_rules.make_record({**dict(cell.options), "seed": str(seed)}, STEPS, crosses_at)


@pytest.fixture
def runs() -> Runs:
    return {cell.name: {seed: record(cell, seed) for seed in range(1, SEEDS + 1)} for cell in CELLS}


def record_set(runs: Runs) -> RecordSet:
    missing = {cell.name: "no record yet" for cell in CELLS if cell.name not in runs}
    return RecordSet(plan=DEFAULT.plan(BUILD), calibration={}, runs=runs, missing=missing, optimum=None)


def judged(runs: Runs, rate_line: float = 0.0) -> dict[str, Judged]:
    """Five seeds are too few for a share's interval, so by default all or none of them decide, and V-trace's gain."""
    experiments = load_experiments()
    for name in ("D1.c4", "D3.c3", "D3.c4", "D3.c5"):
        experiments[name].parameters["rate_line"] = rate_line
    claims = judge_rule_claims(experiments, load_documents(), record_set(runs))
    return {claim.id: claim for claim in claims}


def blocks_of(runs: Runs) -> list[Any]:
    page = section_blocks(DEFAULT, load_documents(), record_set(runs), lambda experiment: Paragraph(experiment.id))
    return list(all_blocks(page, FilesOnly))


def table_of(name: str, runs: Runs, rows: Any = None) -> Table:
    return filled_table(built_in_table("rules", name), record_set(runs), rows)


def cell_named(name: str) -> StudyCell:
    return next(cell for cell in CELLS if cell.name == f"rules.{name}")


# --- what is measured


def test_first_passage_counts_seeds_that_never_get_there(runs: Runs) -> None:
    cell = cell_named("learning-a2c")
    runs[cell.name] = {seed: record(cell, seed, crosses_at=20_000 if seed < 3 else STEPS + 1) for seed in range(1, 6)}
    passage = Rules(record_set(runs)).passage("learning-a2c", 475.0)
    assert (passage.reached, passage.held, passage.n) == (2, 2, 5)
    assert math.isinf(passage.steps.value) and math.isinf(passage.seconds.value)
    assert passage.steps_budget == STEPS
    table = table_of("rules.learning", runs)
    row = next(row for row in table.rows if row.cells[0] == "A2C")
    assert row.cells[2:4] == ("2/5", "> 50,000") and row.cells[7] == "2/5"
    assert isinstance(row.cells[-1], Verdict) and row.cells[-1].kind is Kind.INCONCLUSIVE


def test_a_policy_that_falls_again_is_counted_apart(runs: Runs) -> None:
    cell = cell_named("learning-a2c")
    runs[cell.name][4]["final_evaluation"]["mean"] = 90.0
    passage = Rules(record_set(runs)).passage("learning-a2c", 475.0)
    assert (passage.reached, passage.held) == (5, 4)


def test_seconds_are_those_of_training_at_the_first_passage(runs: Runs) -> None:
    rules = Rules(record_set(runs))
    passage = rules.passage("learning-dqn", 475.0)
    assert passage.steps.value == 20_000
    assert passage.seconds.value == pytest.approx(2.0, rel=0.03)


def test_seconds_beyond_the_shortest_run_that_never_got_there_are_not_known(runs: Runs) -> None:
    """Three of five seeds get there after 2 s; where the others end after 1 s, they might have been the faster ones."""
    cell = cell_named("learning-a2c")
    made = {seed: record(cell, seed, crosses_at=20_000 if seed <= 3 else STEPS + 1) for seed in range(1, 6)}
    runs[cell.name] = made
    late = Rules(record_set(runs)).passage("learning-a2c", 475.0)
    assert late.seconds.value == pytest.approx(2.0, rel=0.05)
    for seed in (4, 5):
        for point in made[seed]["curve"]:
            point["seconds"] *= (seed - 3) / made[seed]["curve"][-1]["seconds"]
    early = Rules(record_set(runs)).passage("learning-a2c", 475.0)
    assert early.steps == late.steps
    assert censored(early.seconds.value, early.seconds_budget) == "> 1.00"


def test_a_return_of_zero_is_a_return(runs: Runs) -> None:
    for point in runs["rules.learning-a2c"][1]["curve"][3:8]:
        point["evaluation_return"] = 0.0
    passage = Rules(record_set(runs)).passage("learning-a2c", -100.0)
    assert passage.steps.low == 8_000 and passage.seconds.low == pytest.approx(0.8, rel=0.03)
    run = runs["rules.learning-a2c"][1]
    before = mean_over_run(run)
    run["curve"].append({"steps": 60_000, "seconds": 6.0, "training_return": 9.0})
    assert mean_over_run(run) == before == pytest.approx((16 * 500.0 - 4 * 1500.0) / 25)


def test_an_episode_above_another_return_says_nothing(runs: Runs) -> None:
    run = runs["rules.d1-repaired"][1]
    assert first_episode_steps(run, 195.0) == 4_000
    assert math.isnan(first_episode_steps(run, 200.0))


def test_the_most_actors_decide(runs: Runs) -> None:
    for made in runs["rules.actors-wait-8"].values():
        made["steps_per_second"] = 5_000.0
    claim = judged(runs)["D3.c5"]
    assert claim.verdict.kind is Kind.REFUTED and claim.evidence[0].verdict.kind is Kind.NOT_JUDGED


def test_every_seed_must_get_there_and_few_seeds_decide_nothing() -> None:
    assert judge_reached(5, 5, 5).kind is Kind.CONFIRMED
    assert judge_reached(4, 5, 5) == Verdict(Kind.INCONCLUSIVE, "4/5 seeds")
    assert judge_reached(0, 5, 5).kind is Kind.REFUTED
    assert judge_reached(2, 2, 5) == Verdict(Kind.INCONCLUSIVE, "n = 2")


def test_curves_of_seeds_that_were_evaluated_elsewhere_are_interpolated(runs: Runs) -> None:
    for seed, made in runs["rules.learning-reinforce"].items():
        for point in made["curve"]:
            point["evaluation_return"] = point["steps"] / 100
            point["steps"] += seed
    curve = Rules(record_set(runs)).curve("learning-reinforce", "steps", 12)
    assert len(curve.steps) == 12 and curve.steps[0] == 2_005 and curve.steps[-1] == STEPS + 1
    assert curve.value == pytest.approx(curve.steps / 100, abs=0.06)
    assert (curve.low <= curve.value).all() and (curve.value <= curve.high).all()


def test_lags_are_weighed_by_segments(runs: Runs) -> None:
    runs["rules.learning-impala-threads-2"][1]["staleness"] = [{"lag": 5, "segments": 100}]
    staleness = Rules(record_set(runs)).staleness("learning-impala-threads-2")
    assert staleness.lags == (0, 2, 5) and staleness.shares == pytest.approx((0.72, 0.08, 0.2))
    assert staleness.mean == pytest.approx(1.16)
    assert (staleness.quantile(0.5), staleness.quantile(0.95), staleness.largest) == (0, 5, 5)
    table = table_of("D3.staleness", runs, [{"cell": "learning-impala-threads-2", "label": "x"}])
    assert table.rows[0].cells[:7] == ("x", "1.16", "0", "5", "5", "72 %", "5")


# --- what is judged


def test_verdicts_on_a_known_machine(runs: Runs) -> None:
    claims = judged(runs)
    assert {name: claim.verdict.kind for name, claim in claims.items()} == {
        "D1.c4": Kind.REFUTED,  # as printed no episode gets above 195
        "D3.c3": Kind.CONFIRMED,
        "D3.c4": Kind.CONFIRMED,
        "D3.c5": Kind.CONFIRMED,
    }
    # (500 - 250) of the evaluations from 20,000 steps on, which are 16 of 25.
    assert float(claims["D3.c4"].evidence[0].measured) == pytest.approx(250 * 16 / 25, rel=0.02)
    assert [float(e.measured) for e in claims["D3.c5"].evidence[:3]] == pytest.approx([2.0, 4.0, 8.0], rel=0.05)


def test_more_seeds_settle_a_share_of_seeds(runs: Runs) -> None:
    assert {judged(runs, 0.5)[name].verdict.kind for name in ("D1.c4", "D3.c4")} == {Kind.INCONCLUSIVE}
    twice = {name: own | {seed + 100: run for seed, run in own.items()} for name, own in runs.items()}
    assert [judged(twice, 0.5)[name].verdict.kind for name in ("D1.c4", "D3.c4")] == [Kind.REFUTED, Kind.CONFIRMED]


def test_one_seed_that_misses_among_many_leaves_tables_and_claims_confirmed(runs: Runs) -> None:
    assert judged(runs, 0.5)["D3.c5"].verdict.open_cells == {"rules.apex-prioritised-8"}
    many = {cell.name: {seed: record(cell, seed) for seed in range(1, 15)} for cell in CELLS}
    for cell in CELLS:
        many[cell.name][15] = record(cell, 15, crosses_at=STEPS + 1)
    experiments = load_experiments()
    claims = judge_rule_claims(experiments, load_documents(), record_set(many))
    table = table_of("rules.learning", many)
    assert {claim.verdict.kind for claim in claims[1:]} == {row.cells[-1].kind for row in table.rows} == {Kind.CONFIRMED}
    assert any("14/15" in row.what for row in claims[0].evidence)
    assert claims[0].note and not judged({})["D1.c4"].note


def test_a_correction_that_changes_nothing_is_inconclusive(runs: Runs) -> None:
    for lag in (1, 4, 16, 64):
        runs[f"rules.lag-uncorrected-{lag}"] = {seed: dict(made) for seed, made in runs[f"rules.lag-corrected-{lag}"].items()}
        for seed, made in runs[f"rules.lag-uncorrected-{lag}"].items():
            shift = 1.0 if seed % 2 else -1.0
            made["curve"] = [{**p, "evaluation_return": p["evaluation_return"] + shift} for p in made["curve"]]
    assert judged(runs)["D3.c4"].verdict.kind is Kind.INCONCLUSIVE


def test_the_lag_of_zero_does_not_decide(runs: Runs) -> None:
    before = judged(runs)["D3.c4"].evidence[0]
    del runs["rules.lag-corrected-0"]
    after = judged(runs)["D3.c4"]
    assert after.verdict.kind is Kind.CONFIRMED and after.evidence[0] == before


def test_a_form_that_some_seeds_do_not_learn_in_is_not_confirmed(runs: Runs) -> None:
    cell = cell_named("a3c-asynchronous-processes-2")
    runs[cell.name][3] = record(cell, 3, crosses_at=STEPS + 1)
    assert judged(runs)["D3.c3"].verdict == Verdict(Kind.INCONCLUSIVE, "4/5 seeds")
    runs[cell.name] = {seed: record(cell, seed, crosses_at=STEPS + 1) for seed in range(1, 6)}
    assert judged(runs)["D3.c3"].verdict.kind is Kind.REFUTED


@pytest.mark.parametrize(("crosses_at", "ratio"), [(40_000, 4.0), (STEPS + 1, None)])
def test_seconds_are_synchronous_over_asynchronous_and_no_figure_where_it_never_got_there(
    runs: Runs, crosses_at: int, ratio: float | None
) -> None:
    pair = load_experiments()["D3.c3"].parameters["ratios"][0]
    for form, steps in (("synchronous", crosses_at), ("asynchronous", 10_000)):
        cell = cell_named(pair[form])
        runs[cell.name] = {seed: record(cell, seed, steps) for seed in range(1, SEEDS + 1)}
    (measured,) = (e.measured for e in judged(runs)["D3.c3"].evidence if e.where == pair["where"] and "seconds" in e.what)
    if ratio is None:
        assert measured.startswith(NOT_REACHED)
    else:
        assert float(measured) == pytest.approx(ratio, rel=0.05)


def test_many_actors_that_never_get_there_are_not_confirmed_by_being_fast(runs: Runs) -> None:
    cell = cell_named("apex-prioritised-8")
    runs[cell.name][2] = record(cell, 2, crosses_at=STEPS + 1)
    claim = judged(runs)["D3.c5"]
    assert claim.evidence[2].verdict.kind is Kind.CONFIRMED and claim.verdict.kind is Kind.INCONCLUSIVE


def test_records_without_single_episodes_give_no_verdict(runs: Runs) -> None:
    for made in runs["rules.d1-printed"].values():
        del made["first_episode_above"]
    assert judged(runs)["D1.c4"].verdict.kind is Kind.NOT_RUN
    table = table_of("D1.dqn", runs)
    assert table.rows[0].cells[8:10] == ("–", "–") and table.rows[2].cells[8:10] == ("5/5", "4,000")


def test_without_records_every_claim_and_row_reads_not_run() -> None:
    assert {claim.verdict.kind for claim in judged({}).values()} == {Kind.NOT_RUN}
    tables = [block for block in blocks_of({}) if isinstance(block, Table)]
    for table in tables:
        assert not any(row.measured for row in table.rows)
        for row in table.rows:
            assert isinstance(row.cells[-1], Verdict) and row.cells[-1].kind is Kind.NOT_RUN
    assert not any(isinstance(block, Figure) for block in blocks_of({}))


def test_tables_and_figures_of_whole_records(runs: Runs) -> None:
    blocks = blocks_of(runs)
    tables = {block.id: block for block in blocks if isinstance(block, Table)}
    assert set(tables) == {
        *("rules.learning", "rules.final", "D3.vtrace_lag", "D3.staleness", "D3.a3c", "D3.apex_rates", "D3.apex", "D1.dqn"),
    }
    for table in tables.values():
        assert table.rows and all(len(row.cells) == len(table.columns) for row in table.rows)
        assert all(row.measured for row in table.rows)
    figures = [block for block in blocks if isinstance(block, Figure)]
    assert len({figure.name for figure in figures}) == len(figures) >= 3
    again = [block for block in blocks_of(runs) if isinstance(block, Figure)]
    assert [figure.svg for figure in again] == [figure.svg for figure in figures]


def test_some_rows_without_records_leave_the_others(runs: Runs) -> None:
    del runs["rules.learning-dqn"], runs["rules.lag-corrected-16"], runs["rules.actors-wait-4"]
    tables = {block.id: block for block in blocks_of(runs) if isinstance(block, Table)}
    for table in tables.values():
        assert all(len(row.cells) == len(table.columns) for row in table.rows)
    assert sum(not row.measured for row in tables["rules.learning"].rows) == 1
    assert judged(runs)["D3.c4"].verdict.kind is Kind.NOT_RUN
    lagging = table_of("D3.vtrace_lag", runs).rows[6].cells
    assert lagging[0] == "16, with ratios" and isinstance(lagging[-1], Verdict) and lagging[-1].kind is Kind.NOT_RUN


def test_each_row_of_learning_has_its_own_target(runs: Runs) -> None:
    first = built_in_table("rules", "rules.learning").rows[0]
    table = table_of("rules.learning", runs, [first, {**first, "threshold_return": 9999}])
    assert [row.cells[2] for row in table.rows] == ["5/5", "0/5"]


def test_workers_without_recorded_lags_have_none_in_the_table(runs: Runs) -> None:
    for made in runs["rules.learning-a2c"].values():
        made["staleness"] = []
    table = table_of("D3.a3c", runs)
    largest = [row.cells[table.columns.index("largest lag")] for row in table.rows]
    assert (largest[0], largest[-1]) == ("–", "2")
