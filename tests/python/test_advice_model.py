"""The model of prl advise against Amdahl's law, and its answer for findings that are known."""

from dataclasses import asdict, replace

import pytest

from prl.advice import answer, page
from prl.advice.amdahl import amdahl_limits
from prl.advice.candidates import SERIAL, Candidate, candidates
from prl.advice.model import round_seconds, speedup
from prl.advice.race import Race, contenders, survivors
from prl.advice.workload import Workload
from prl.modes import ALL_REDUCE, PIPELINED


def workload(collect, learn, cpu_share=1.0, deviation=0.0):
    step = {"mean": collect / 1000, "median": collect / 1000, "p99": collect / 1000, "deviation": deviation}
    sizes = dict.fromkeys(("weight_bytes", "gradient_bytes", "rollout_bytes"), 1e5)
    times = {"step_seconds": step, "reset_seconds": None, "inference_seconds": {"median": 0.0}}
    return Workload("<b>", 16, 1000, collect, learn, 10, 2, {**times, **sizes, "cpu_share": cpu_share, "networks": 2})


@pytest.mark.parametrize(("cpu_share", "cores", "gain"), [(1.0, 8, 8), (1.0, 2, 2 / 1.05), (0.0, 2, 8)])
def test_rollout_workers_follow_amdahls_law(cpu_share, cores, gain):
    predicted = speedup(replace(workload(3.0, 1.0, cpu_share), cores=cores), Candidate("threads", 8))
    assert predicted == pytest.approx(4 / (3 / gain + 1), rel=1e-3)


def test_a_pipeline_takes_the_longer_phase():
    work = replace(workload(4.0, 3.0), cores=8)
    assert round_seconds(work, Candidate("threads", 2, PIPELINED)) == pytest.approx(3.0)


def test_uneven_steps_cost_time():
    mode = Candidate("mpi", 2, ALL_REDUCE)
    assert speedup(workload(1.0, 1.0, deviation=1e-3), mode) < speedup(workload(1.0, 1.0), mode)


@pytest.mark.parametrize(
    ("environments", "workers", "limits"),
    [
        (256, [4, 16, 64], [40 / 13, 160 / 25, 640 / 73]),
        (9, [4, 9, 9], [40 / 13, 5, 5]),
        (1, [1, 1, 1], [1, 1, 1]),
    ],
)
def test_the_limit_is_amdahls_with_no_more_workers_than_environments(environments, workers, limits):
    amdahl = amdahl_limits(replace(workload(9.0, 1.0), environments=environments))
    assert amdahl["collection_share"] == 0.9
    assert {row["cores"]: row["rollout_workers"] for row in amdahl["limits"]} == dict(
        zip((4, 16, 64), workers, strict=True)
    )
    assert [row["limit"] for row in amdahl["limits"]] == pytest.approx(limits)
    shown = answer.text(findings(held=5) | {"amdahl": amdahl})
    assert all(f"{limit:.2f}" in shown.partition("Amdahl")[2] for limit in limits)


def test_there_is_no_limit_where_learning_was_not_timed():
    assert amdahl_limits(replace(workload(9.0, 0.0), updates=0, shortened_to=0)) is None


def test_the_race_begins_with_what_relieves_the_bottleneck():
    def first(work):
        return contenders(work, [one for one in candidates(work, 2) if one.exact])[0]

    assert first(workload(10.0, 0.01, cpu_share=0.0)).workers == 16
    learning = first(workload(0.01, 10.0))
    assert learning.learners == 2 or learning.form == ALL_REDUCE
    assert candidates(replace(workload(1.0, 1.0), environments=1), 1) == [SERIAL]


def test_the_first_contenders_differ_in_learner_worker_count_and_place():
    work = workload(1.0, 1.0)
    first = contenders(work, [one for one in candidates(work, 2) if one.exact])[:6]
    assert replace(first[0], place="processes") in first[1:] and len({one.workers for one in first}) > 1
    assert len({(one.form, one.learners, one.by_network) for one in first}) > 2
    assert all(one.workers <= work.cores for one in first if one.form == ALL_REDUCE)


def test_the_race_narrows_to_the_fastest_and_keeps_the_serial_run_for_an_interval():
    close = [Candidate("threads", 2, learners=learners) for learners in range(1, 7)]
    speeds = {SERIAL: 50.0} | {one: 100.0 + one.learners for one in close}
    race, running, sizes = Race(None, "", None), list(speeds), []
    for passes in range(1, 10):
        for one in running:
            race.speeds.setdefault(one, []).append(speeds[one])
        running = survivors(race, running, passes)
        sizes.append(len(running))
    assert sizes[0] == len(speeds) and running == close[-2:] and race.leader() == close[-1]
    ratio = race.ratio(race.leader(), SERIAL)
    assert (ratio.low, ratio.high) == pytest.approx((106 / 50, 106 / 50))


def findings(held):
    def to_target(held, seconds):
        return {"seeds": 5, "held": held, "cut": 0, "failure": "", "median_seconds": seconds}

    serial = {"mode": "serial", "workers": 1, "command": "prl train <i>", "speedup": {"value": 1.0}}
    other = {"mode": "async", "command": "prl train --async", "speed_over_advised": {"value": 2.0}}
    return {
        **dict.fromkeys(("budget_too_small", "not_run")),
        "workload": asdict(workload(1.0, 1.0)),
        "bottleneck": "learning",
        "advised": serial,
        "measured": [serial],
        "this_machine": {"curve": [{"workers": 1, "speedup": 1.0}]},
        "target_return": 1.0,
        "advised_to_target": to_target(5, 10.0),
        "changing_learning": [{**other, "to_target": to_target(held, 4.0)}],
    }


def test_a_faster_mode_is_recommended_only_if_as_many_seeds_hold_the_target():
    assert "prl train --async" in answer.text(findings(held=5))
    assert "prl train --async" not in answer.text(findings(held=3))


def test_the_users_text_stays_text_on_the_page():
    html = page.page(findings(held=5))
    assert "&lt;b&gt;" in html and "<b>" not in html and "<i>" not in html


def test_a_file_name_that_is_no_utf_8_does_not_stop_the_page():
    found = findings(held=5)
    found["workload"]["title"] = found["advised"]["command"] = "prl caf\udce9.py"
    assert page.page(found).encode().count(b"caf?.py") >= 2


def test_learner_threads_do_not_lead_the_race_where_learning_takes_no_time():
    work = workload(10.0, 0.001, cpu_share=0.0)
    first = contenders(work, [one for one in candidates(work, 2) if one.exact])[:6]
    assert Candidate("threads", 16) in first
    assert all(one.learners == 1 for one in first)


def test_a_name_counts_rollout_workers_and_learner_threads_apart():
    name = Candidate("threads", 16, learners=2, by_network=True).name
    assert "16" in name and "2" in name
