"""The document, its design and ours: which rows get a verdict, for launches whose figures are known."""

import csv
import io
from dataclasses import replace

import pytest
from plots.ppo.claims import judge_claims
from plots.ppo.convergence_tables import distinct_runs
from plots.ppo.learning import Learning
from plots.ppo.side_by_side import speedups, transfers
from plots.ppo_search import ranked
from plots.render.data import table_csv
from plots.verdicts import Kind, judge_above
from plots.verdicts.groups import ClaimGroup, group_of
from plots.verdicts.material import judge_study
from plots.verdicts.rules import Rules
from scipy import stats

from plots.ppo import report_tables
from prl.report.estimates.estimates import share_of_seeds
from prl.report.records import RecordSet
from prl.statistics import Estimate
from prl.study.definitions import load_experiments
from prl.study.documents import load_documents
from prl.study.planning.study import study_named

EXPERIMENTS, DOCUMENTS = load_experiments(), load_documents()
PROGRAMS = EXPERIMENTS["D4.programs"]


def launch(speed, weights=0.0, steps=2000):
    """Learning takes 0.5 ms a step."""
    total, moved = steps / speed, {"weights": weights, "trajectories": 0.0}
    return {
        "steps_per_second": speed,
        "seconds": {"rounds": [{"total": total, "learn": 0.5e-3 * steps}]},
        "communication": {purpose: {"transfer_seconds": seconds} for purpose, seconds in moved.items()},
    }


def records_of(launches, cores=2):
    cells = {name: {"workers": int(name.rpartition("-")[2]) if name[-1].isdigit() else 1} for name in launches}
    cells = {name: cell | {"agreement": "none"} for name, cell in cells.items()}
    cells |= {f"learning.d4-n{count}": {"environments": count} for count in (1, 4, 16)}
    runs = {name: dict.fromkeys(range(1, 6), one) for name, one in launches.items()}
    return RecordSet({"cells": cells, "machine": {"usable_cores": cores}}, {}, runs, {}, None)


def four_actors(records):
    return next(one for one in speedups(PROGRAMS, DOCUMENTS, records) if (one.label, one.workers) == ("distributed", 4))


@pytest.mark.parametrize(
    ("speedup", "kind"), [(2.9, Kind.MATCHED), (3.5, Kind.EXCEEDED), (2.0, Kind.NOT_REACHED)], ids=str
)
def test_with_enough_cores_the_native_design_takes_the_emulated_rows_place(speedup, kind):
    launches = {"as_is.torch-single": launch(100), "as_is.torch-ray-4": launch(100 * speedup)}
    launches |= {"wait.torch-single": launch(200, steps=250), "wait.torch-ray-4": launch(200 * 2.9)}
    native, emulated = four_actors(records_of(launches, cores=4)), four_actors(records_of(launches))
    assert (native.regime, native.design.value, native.verdict.kind) == ("as_is", pytest.approx(speedup), kind)
    # A tenth of the emulated round is learning: 4 / (1 + 0.1 * 3).
    assert emulated.verdict.kind is Kind.NOT_COMPARABLE and "3.08" in emulated.verdict.reason
    assert "beats" not in emulated.verdict.reason


def test_a_speedup_above_its_bound_is_flagged_and_ours_is_never_judged():
    launches = {"wait.torch-single": launch(200), "wait.torch-ray-4": launch(200 * 3.5)}
    assert "beats" in four_actors(records_of(launches)).verdict.reason
    launches = {"as_is.serial": launch(100), "as_is.mpi-4": launch(290), "as_is.torch-single": launch(100)}
    ours = four_actors(records_of(launches, cores=4))
    assert (ours.ours.value, ours.verdict.kind) == (pytest.approx(2.9), Kind.NOT_RUN)


@pytest.mark.parametrize(
    ("regime", "cores", "kinds"), [("as_is", 8, [Kind.MATCHED, Kind.EXCEEDED]), ("wait", 2, [Kind.NOT_COMPARABLE] * 2)]
)
def test_communication_is_judged_by_rays_share_with_8_workers(regime, cores, kinds):
    link = launch(1000) | {"configuration": {"workers": 2, "agreement": "none"}, "link": {"bits_per_second": 1e9}}
    link |= {"counts": {"rounds": 1}, "seconds": link["seconds"] | {"collect": 1.005, "workers": [{"collect": 1.0}]}}
    link["communication"] = {"weights": {"bytes": 250_000}, "trajectories": {"bytes": 125_000}}
    launches = {"torch-ray-8": launch(1000, 0.084), "torch-ray-put-8": launch(1000, 0.02), "link-8": link}
    launches = {f"{regime}.{name}": one for name, one in launches.items()} | {"as_is.torch-ray-2": launch(1000, 0.5)}
    records = records_of(launches, cores)
    times, shares = (transfers(PROGRAMS, DOCUMENTS, records, as_share) for as_share in (False, True))
    assert {one.verdict.kind for one in times} == {Kind.NOT_COMPARABLE}
    assert [one.verdict.kind for one in shares[::2]] == kinds
    assert [one.link.value for one in times] == pytest.approx([2.0, 1.0, 5.0])
    table = report_tables.communication(EXPERIMENTS, DOCUMENTS, records).table.without("reason")
    assert table.rows[0].cells[next(i for i, name in enumerate(table.columns) if "put" in name)].startswith("20")
    # The object store also gets a row, and its column moves no other one.
    assert table.rows[-1].cells[table.columns.index("ms, Ray")].startswith("20") and "put" in table.columns[-1]


def test_the_speed_table_has_the_documents_rows_and_its_intervals_become_numbers_in_csv():
    records = records_of({"wait.torch-single": launch(1000), "wait.torch-ray-4": launch(1500)})
    table = report_tables.speeds(EXPERIMENTS, DOCUMENTS, records, name="speed").table
    rows = list(csv.DictReader(io.StringIO(table_csv(table))))
    assert [int(row["steps/s, reported"]) for row in rows] == [row["fps"] for row in DOCUMENTS.rows("D4.speed")]
    assert [rows[2][f"speedup, PyTorch{end}"] for end in ("", " low", " high")] == ["1.50"] * 3


@pytest.mark.parametrize(("single", "kind"), [(100, Kind.MIXED), (245, Kind.NOT_COMPARABLE)], ids=str)
def test_near_linear_speedup_is_judged_on_the_design_where_amdahls_law_allows_it(single, kind):
    """Learning takes 5 % or 12 % of the serial round, which allows 8 workers 5.9 or 4.3. The claim needs 4.95."""
    speeds = {
        "torch-single": single,
        "torch-ray-8": 3.7 * single,
        "torch-ray-16": 3.9 * single,
        "serial": 245,
        "mpi-8": 1700,
        "mpi-16": 3000,
    }
    records = records_of({f"as_is.{name}": launch(speed) for name, speed in speeds.items()}, cores=16)
    claims = {claim.id: claim.verdict for claim in judge_study(study_named("ppo"), DOCUMENTS, records)}
    assert claims["D4.c2"].kind is kind


@pytest.mark.parametrize(
    ("regime", "cores", "group"), [("wait", 2, ClaimGroup.NOT_TESTABLE), ("as_is", 16, ClaimGroup.TESTED)], ids=str
)
def test_equal_timings_test_the_claims_on_scaling_with_real_steps_and_not_with_sleeping_ones(regime, cores, group):
    launches = {"torch-single": launch(100), "torch-ray-2": launch(190, 0.01), "torch-ray-8": launch(560, 0.1)}
    launches["torch-ray-16"] = launch(800, 1.0)
    records = records_of({f"{regime}.{name}": one for name, one in launches.items()}, cores)
    claims = {claim.id: claim for claim in judge_study(study_named("ppo"), DOCUMENTS, records)}
    for name in ("D4.c2", "D4.c4", "D4.c6"):
        assert group_of(claims[name], EXPERIMENTS[name]) is group
        assert any(row.verdict.kind is Kind.CONFIRMED for row in claims[name].evidence) == (regime == "as_is")


def test_an_inconclusive_claim_predicts_the_runs_that_would_settle_it():
    # The interval reaches twice as far as the threshold lies, so it takes four times the runs.
    verdict = judge_above(Estimate(1.1, 0.9, 1.3, 10), 1.0)
    assert verdict.runs_to_settle == pytest.approx(40)


@pytest.mark.parametrize(("reached", "seeds"), [(0, 7), (3, 5), (41, 60), (9, 9)])
def test_a_share_of_seeds_has_the_exact_interval(reached, seeds):
    share = share_of_seeds(reached, seeds)
    assert (share.low, share.high) == pytest.approx(tuple(stats.binomtest(reached, seeds).proportion_ci()))


def test_claims_about_ray_are_decided_by_ray_whatever_mpi_does():
    launches = {"as_is.torch-loop-2": launch(1100), "as_is.torch-ray-2": launch(1000)}
    launches |= {"wait.processes-4": launch(900), "wait.mpi-4": launch(1000)}
    # 2,000 steps take 8 s alone and 1 s with 16 actors, not 0.5 s. Weights explain 0.3 s of that.
    launches |= {"wait.torch-single": launch(250, steps=250), "wait.torch-ray-16": launch(2000, weights=0.3)}
    claims = {claim.id: claim for claim in judge_claims(EXPERIMENTS, DOCUMENTS, records_of(launches))}
    assert [claims[name].verdict.kind for name in ("D4.c1", "D4.c6")] == [Kind.CONFIRMED] * 2
    assert claims["D4.c1"].evidence[-1].verdict.kind is Kind.NOT_JUDGED
    assert claims["D4.c6"].evidence[-1].measured == "60 %"


@pytest.mark.parametrize(("cores", "kind"), [(2, Kind.REFUTED), (3, Kind.MIXED)], ids=str)
def test_vector_processes_count_only_with_a_core_for_their_main_process(cores, kind):
    speeds = {"loop": 900, "parallel": 1100, "ray": 1000}
    records = records_of({f"as_is.torch-{form}-2": launch(speed) for form, speed in speeds.items()}, cores)
    assert judge_claims(EXPERIMENTS, DOCUMENTS, records)[0].verdict.kind is kind


def test_the_reported_milliseconds_in_a_longer_round_are_no_smaller_share():
    records = records_of({"as_is.torch-ray-8": launch(500, weights=0.0583)}, cores=8)
    weights, trajectories, _ = transfers(PROGRAMS, DOCUMENTS, records, as_share=True)
    assert (weights.verdict.kind, trajectories.verdict.kind) == (Kind.NOT_COMPARABLE, Kind.EXCEEDED)


def curve(returns, final, **used):
    points = [{"steps": 24_000 + at, "seconds": at, "evaluation_return": one} for at, one in enumerate(returns)]
    used = {"trunk": "shared", "initial_log_std": 0.0} | used
    record = {"curve": points, "counts": {"environment_steps": 30_000}, "final_evaluation": {"mean": final}}
    return record | {"configuration": {"hyperparameters": used}}


def test_equal_runs_are_one_row_and_deviations_and_impossible_returns_are_named():
    held = curve([-150] * 5, -120)
    runs = {"learning.d4-n4": held, "learning.best-n4": curve([-150] * 5, -120, initial_log_std=0.7)}
    records = replace(records_of({}), runs={name: dict.fromkeys(range(5), run) for name, run in runs.items()})
    for optimum, of_return in ((-136.9, Kind.NOT_COMPARABLE), (-100.0, Kind.MATCHED)):
        known = replace(records, optimum={"extrapolated": {"mean_return": optimum, "error": 0.3}})
        rows = distinct_runs(EXPERIMENTS["D4.convergence"], DOCUMENTS, Learning(known))
        (merged,), (best,) = ([row for row in rows if row.cell == cell] for cell in runs)
        assert [verdict.kind for verdict in merged.verdicts] == [Kind.MATCHED, of_return]
        assert "24,200" in merged.steps and "23,800" in merged.steps
        assert "0.7" in best.label and best.verdicts[0].kind is Kind.NOT_COMPARABLE


def test_the_search_prefers_a_setting_that_holds_to_one_that_collapses():
    runs = {
        "collapses": curve([-140] * 9 + [-400], -400),
        "never holds": curve([-900] * 9 + [-140], -140),
        "slow": curve([-900] * 5 + [-160] * 5, -160),
    }
    records = replace(records_of({}), runs={f"rules.{name}": {1: run} for name, run in runs.items()})
    assert ranked(EXPERIMENTS["D4.search"], Rules(records), list(runs)) == ["slow", "collapses", "never holds"]


@pytest.mark.parametrize(("hardware", "kind"), [({}, Kind.NOT_COMPARABLE), ({"gpu": {"device": "any"}}, Kind.REFUTED)])
def test_only_a_learner_on_a_gpu_refutes_that_communication_is_the_main_limit(hardware, kind):
    launches = {"wait.torch-single": launch(250, steps=250), "wait.torch-ray-16": launch(2000, weights=0.1) | hardware}
    claims = {claim.id: claim for claim in judge_claims(EXPERIMENTS, DOCUMENTS, records_of(launches))}
    assert claims["D4.c6"].verdict.kind is kind


@pytest.mark.parametrize(
    ("loop", "processes", "kind"),
    [(1100, 900, Kind.MIXED), (1100, 1100, Kind.CONFIRMED), (900, 900, Kind.REFUTED), (1020, 900, Kind.INCONCLUSIVE)],
)
def test_each_form_of_parallel_ppo_is_judged_where_it_has_its_cores(loop, processes, kind):
    launches = {"as_is.torch-loop-2": launch(loop), "as_is.torch-ray-2": launch(1000)}
    launches["as_is.torch-parallel-2"] = launch(processes)
    # Steps that sleep would confirm the claim, and decide nothing.
    launches |= {"wait.torch-parallel-4": launch(2000), "wait.torch-ray-4": launch(1000)}
    records = records_of(launches, cores=3)
    loops = records.runs["as_is.torch-loop-2"]
    loops.update({number: launch(loop + 10 * (-1) ** number) for number in loops})
    assert judge_claims(EXPERIMENTS, DOCUMENTS, records)[0].verdict.kind is kind
