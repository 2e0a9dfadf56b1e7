"""The study of communication: the crossover's closed form, and how ratios decide the claims."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
import synthetic

from prl.study.machine.build import Build
from prl.study.documents import load_documents
from experiments.programs.codec_costs import costs_of
from prl.study.planning.study import load_studies
from prl.report.estimates.declared import built_in_table
from prl.report.records import RecordSet
from plots import claims_of
from plots.communication.crossover import Cost, crossover_bytes_per_second, update_seconds
from plots.tables.declared import filled_table
from plots.verdicts.rules import Rules
from plots.verdicts import Kind

STUDY = next(study for study in load_studies() if study.name == "communication")
# The earlier criteria, which the amendments still apply.
BOTH_REMEDIES = replace(STUDY, experiments=tuple(replace(one, parameters=one.parameters | {"remedies": []}) for one in STUDY.experiments))


@pytest.mark.parametrize("workers", (2, 4))
def test_at_the_crossover_both_take_the_same_time(workers: int) -> None:
    cost = Cost(encode_seconds=30e-6, decode_seconds=20e-6, encoded_bytes=1e5)
    rate = crossover_bytes_per_second(1e6, cost, workers)
    plain, encoded = update_seconds(1e6, None, workers, rate), update_seconds(1e6, cost, workers, rate)
    assert encoded == pytest.approx(plain)
    assert update_seconds(1e6, cost, workers, rate / 2) < update_seconds(1e6, None, workers, rate / 2)
    by_hand = (2 * 1e6 * (workers - 1) / workers - 1e5 * (workers - 1)) / (30e-6 + workers * 20e-6)
    assert rate == pytest.approx(by_hand)


def test_factors_are_multiplied_once_whatever_the_number_of_workers() -> None:
    factors = Cost(encode_seconds=30e-6, decode_seconds=20e-6, encoded_bytes=1e5, decoded_once=True)
    assert update_seconds(1e6, factors, 4, 1e9) == pytest.approx(30e-6 + 3e5 / 1e9 + 20e-6)


def test_a_codec_whose_all_gather_moves_more_never_wins() -> None:
    half_of_16 = Cost(encode_seconds=1e-6, decode_seconds=1e-6, encoded_bytes=5e5)
    assert crossover_bytes_per_second(1e6, half_of_16, 2) > 0
    assert crossover_bytes_per_second(1e6, half_of_16, 4) == 0  # 2 S 3/4 = 1.5 MB against 3 x 0.5


def test_costs_are_read_by_codec_and_length() -> None:
    rows = [
        {"run_name": "codecs/encode/top-k:0.01/135000", "real_time": 5000.0, "time_unit": "ns", "encoded_bytes": 10800.0},
        {"run_name": "codecs/decode/top-k:0.01/135000", "real_time": 250.0, "time_unit": "ns"},
    ]
    costs = costs_of({"benchmarks": rows})["top-k:0.01"]["135000"]
    assert costs == pytest.approx({"encode_seconds": 5e-6, "decode_seconds": 2.5e-7, "encoded_bytes": 10800.0})


def record(moving: float, waiting: float, oversubscribed: bool = False) -> dict[str, Any]:
    nothing = {"bytes": 0, "messages": 0, "transfer_seconds": 0.0, "waiting_seconds": 0.0}
    gradients = {"bytes": 100, "messages": 1, "transfer_seconds": moving, "waiting_seconds": waiting}
    purposes = {purpose: nothing for purpose in ("weights", "trajectories", "control")}
    return {
        "seconds": {"rounds": [{"total": 1.0}]},
        "communication": {**purposes, "gradients": gradients},
        "steps_per_second": 100.0,
        "oversubscribed": oversubscribed,
    }


def kinds(moving: dict[str, float], oversubscribed: str = "", exchanges: dict[str, float] | None = None) -> dict[str, Kind]:
    """`exchanges`: seconds between two hosts, by form."""
    runs = {
        f"communication.timing-{cell}": {
            launch: record(seconds * noise, 0.0, cell == oversubscribed) for launch, noise in enumerate((1.0, 1.01, 0.99), 1)
        }
        for cell, seconds in moving.items()
    }
    if exchanges:
        runs["hosts.exchanges-1g-0"] = {
            launch: {"exchanges": [{"form": f, "workers": 2, "seconds": [s * noise] * 4} for f, s in exchanges.items()]}
            for launch, noise in enumerate((1.0, 1.01, 0.99), 1)
        }
    plan = {**STUDY.plan(Build(Path("prl"), synthetic.BUILD, synthetic.MACHINE, ())), "machine": synthetic.MACHINE}
    records = RecordSet(plan=plan, calibration={}, runs=runs, missing={}, optimum=None)
    return {claim.id: claim.verdict.kind for claim in claims_of(BOTH_REMEDIES, load_documents(), records)}


def test_both_halves_of_a_claim_decide_it() -> None:
    less = {"plain": 0.4, "every-1": 0.08, "every-8": 0.01, "fp16": 0.6, "ranks-central": 0.01, "ranks-free": 0.001}
    link = {"direct": 9e-3, "fp16": 5e-3}
    assert kinds(less, "", link) == {"D4.c5": Kind.CONFIRMED, "D3.c7": Kind.CONFIRMED}
    assert kinds({**less, "every-8": 0.1}, "", link) == {"D4.c5": Kind.MIXED, "D3.c7": Kind.CONFIRMED}
    assert kinds(less) == {"D4.c5": Kind.CONFIRMED, "D3.c7": Kind.NOT_RUN}  # shared memory refutes no codec
    assert kinds({**less, "ranks-free": 0.1}, "", link) == {"D4.c5": Kind.MIXED, "D3.c7": Kind.MIXED}
    assert kinds(less, "ranks-free", link) == {"D4.c5": Kind.NOT_JUDGED, "D3.c7": Kind.NOT_JUDGED}


def test_codecs_are_judged_between_hosts_where_there_are_some() -> None:
    """In shared memory they cost more than they save, between hosts they don't."""
    here = {"plain": 0.4, "every-8": 0.01, "fp16": 0.6, "ranks-central": 0.01, "ranks-free": 0.001}
    assert kinds(here, exchanges={"direct": 9e-3, "fp16": 5e-3})["D3.c7"] is Kind.CONFIRMED
    assert kinds({**here, "fp16": 0.2}, exchanges={"direct": 9e-3, "fp16": 10e-3})["D3.c7"] is Kind.MIXED
    assert kinds({**here, "ranks-free": 0.1}, exchanges={"direct": 9e-3, "fp16": 5e-3})["D3.c7"] is Kind.MIXED


def test_both_sides_of_a_ratio_move_bytes_in_the_same_way() -> None:
    """Processes that meet in shared memory copy nothing in lock-step: their seconds are those of waking each other."""
    collect = {cell.name: dict(cell.options)["collect"] for cell in STUDY.cells if cell.group == "timing"}
    for claim in ("D4.c5", "D3.c7"):
        for pair in STUDY.experiment(claim).parameters["ratios"]:
            assert {collect[f"communication.timing-{pair[key]}"] for key in ("cell", "against")} == {"mpi"}, pair["what"]


def test_every_row_names_cells_that_exist() -> None:
    names = {cell.name.removeprefix("communication.") for cell in STUDY.cells}
    for row in STUDY.experiment("communication.less").parameters["rows"]:
        assert f"timing-{row['cell']}" in names
        assert row["cell"].startswith("every-") or f"learning-{row.get('learned', row['cell'])}" in names


def meetings_record(reached_at: int, sent: float) -> dict[str, Any]:
    """Ten rounds of 2,048 steps, an evaluation after each."""
    steps = [2048 * (i + 1) for i in range(10)]
    curve = [{"steps": s, "seconds": s * 1e-5, "evaluation_return": 500.0 if s >= reached_at else 20.0} for s in steps]
    purposes = {"weights": 10 * sent, "trajectories": 0, "gradients": 0, "control": 0}
    return {
        **record(0.0, 0.0),
        "communication": {purpose: {"bytes": count} for purpose, count in purposes.items()},
        "counts": {"rounds": 10, "environment_steps": steps[-1]},
        "seconds": {"rounds": [{"total": 1.0}] * 10},
        "curve": curve,
        "final_evaluation": {"mean": 500.0},
    }


def test_rarer_meetings_are_told_apart_by_first_passage_and_by_what_they_have_sent() -> None:
    reached = {"plain": 4096, "every-1": 8192, "every-2": 8192, "every-4": 12288, "every-8": 1 << 30}
    runs = {
        f"communication.meetings-{cell}": {seed: meetings_record(steps, 1000.0) for seed in (1, 2, 3)}
        for cell, steps in reached.items()
    }
    rules = Rules(RecordSet({"machine": synthetic.MACHINE, "cells": {}}, {}, runs, {}, None), "communication")
    table = filled_table(built_in_table("communication", "communication.meetings"), rules.records)
    shown = {row.cells[0]: row.cells[1:5] for row in table.rows}
    assert shown["every round"] == ("3/3", "8,192", "[8,192, 8,192] (rough)", "4.00 kB")  # four rounds of 1,000 bytes
    assert shown["every 4 rounds"][1] == "12,288"
    assert shown["every 8 rounds"][:2] == ("0/3", "> 20,480") and shown["every 8 rounds"][3] == "–"


@pytest.mark.parametrize(("waiting", "kind"), [(0.0, Kind.CONFIRMED), (0.02, Kind.INCONCLUSIVE)])
def test_a_saving_that_waiting_undoes_confirms_nothing(waiting: float, kind: Kind) -> None:
    seconds = {"every-1": (0.08, 0), "every-8": (0.01, 0), "ranks-central": (0.01, 0), "ranks-free": (0.005, waiting)}
    runs = {f"communication.timing-{cell}": dict.fromkeys(range(1, 7), record(*spent)) for cell, spent in seconds.items()}
    claim, _ = claims_of(BOTH_REMEDIES, load_documents(), RecordSet({"cells": {}}, {}, runs, {}, None))
    assert claim.verdict.kind is kind


def test_a_difference_of_returns_is_that_of_the_returns_beside_it() -> None:
    """Two seeds that collapse move a mean, but not an interquartile mean."""
    returns = {"plain": [-900.0] * 2 + [-170.0] * 10, "fp16": [-160.0] * 12}
    runs = {
        f"communication.learning-{cell}": {seed: {"final_evaluation": {"mean": value}} for seed, value in enumerate(values)}
        for cell, values in returns.items()
    }
    table = filled_table(built_in_table("communication", "communication.learned"), RecordSet({"cells": {}}, {}, runs, {}, None))
    plain, fp16 = table.rows[:2]
    assert float(fp16.cells[4].figure) == float(fp16.cells[1]) - float(plain.cells[1]) == 10


def test_an_unclear_transfer_ratio_names_waiting_as_its_reason() -> None:
    steady = {"every-1": (0.08, 0), "every-8": (0.01, 0), "ranks-central": (0.01, 0.1)}
    runs = {f"communication.timing-{cell}": dict.fromkeys(range(6), record(*spent)) for cell, spent in steady.items()}
    runs["communication.timing-ranks-free"] = {launch: record(0.008 + 0.002 * launch, 0) for launch in range(6)}
    claim, _ = claims_of(BOTH_REMEDIES, load_documents(), RecordSet({"cells": {}}, {}, runs, {}, None))
    assert claim.verdict.kind is Kind.INCONCLUSIVE and "waiting" in claim.note


@pytest.mark.parametrize(
    ("first", "asynchrony", "kind"),
    [(2, 0.5, Kind.CONFIRMED), (0.5, 2, Kind.CONFIRMED), (2, 0, Kind.CONFIRMED), (0.5, 0.5, Kind.REFUTED), (0.5, 0, Kind.INCONCLUSIVE)],
)
def test_one_remedy_confirms_a_claim_and_only_both_refute_it(first: float, asynchrony: float, kind: Kind) -> None:
    """Each remedy multiplies the speed and divides the overhead by its gain. One with a gain of 0 was not run."""
    gains = {"every-1": 1, "every-8": first, "synchronous": 1, "asynchronous": asynchrony}
    launches = {f"communication.link-{cell}": record(0.01, 0.1 / gain) | {"steps_per_second": gain} for cell, gain in gains.items() if gain}
    forms = {"direct": 1.0, "fp16": 1 / first}
    launches["hosts.exchanges-1g-0"] = {"exchanges": [{"form": form, "workers": 2, "seconds": [time] * 4} for form, time in forms.items()]}
    runs = {cell: dict.fromkeys(range(1, 7), launch) for cell, launch in launches.items()}
    claims = claims_of(STUDY, load_documents(), RecordSet({"cells": {}}, {}, runs, {}, None))
    # The PPO document has one learner, so rarer synchronisation between two decides nothing of its claim.
    of_central_learner = Kind.CONFIRMED if asynchrony > 1 else Kind.INCONCLUSIVE
    assert [claim.verdict.kind for claim in claims] == [of_central_learner, kind]
