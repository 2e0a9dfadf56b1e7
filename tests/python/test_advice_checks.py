"""Advice says no more than its launches showed. The launches are made up, so the truth is known."""

import html
import itertools
from pathlib import Path

import pytest
from scripted_load import ScriptedLoad, never_rests, two_in_six
from test_advice_model import workload

from prl.advice import answer, findings, page
from prl.advice.candidates import Candidate
from prl.advice.phrases import command_lines
from prl.advice.problem import Problem
from prl.advice.question import Question, named
from prl.errors import Error
from prl.measuring.clock import OutOfTime
from prl.modes import with_usual_names
from prl.options import typed


@pytest.fixture
def advise(monkeypatch):
    def advise(parallel_speed=150.0, digest=lambda words: "same", launches=1000):
        count = itertools.count()

        def launch(self, options, seconds, command="train"):
            if next(count) >= launches:
                raise OutOfTime
            words = options.split()
            alone = typed(words).get("--collect") == "serial" and "--learner-threads" not in words
            shards = int(typed(words).get("--shards") or (1 if alone else 2))
            record = {"steps_per_second": 100.0 if alone else parallel_speed, "configuration": {"shards": shards}}
            return record | {"parameters_digest": f"{shards} {digest(words)}"}

        work = workload(1.0, 1.0)
        work.profile["inference_seconds"]["mean"] = 0.0
        work.profile.update(simulator="", configuration={"steps_per_round": 1000, "hyperparameters": {}})
        monkeypatch.setattr(Problem, "launch", launch)
        monkeypatch.setattr(findings.workloads, "measure_or_shorten", lambda *_: work)
        return findings.advise(Question(Problem(Path("prl"), ()), 1000.0))

    return advise


def test_the_serial_run_alone_is_no_winner(advise):
    found = advise(launches=1)
    assert [row["mode"] for row in found["measured"]] == ["serial"] and found["advised"] is None
    assert found["this_machine"]["best"]["command"] in answer.text(found) and found["confirming_seconds"] > 1000
    assert advise(parallel_speed=90.0)["advised"]["mode"] == "serial"


def test_digests_are_compared_with_the_serial_run_of_as_many_shards(advise):
    assert advise()["reproducibility"] == {"deterministic": True, "equals_serial": True}
    by_mode = advise(digest=lambda words: "--learner-threads" in words or "--workers" in words)
    assert by_mode["reproducibility"] == {"deterministic": True, "equals_serial": False}
    launch = itertools.count()
    random = advise(digest=lambda words: next(launch))
    assert random["reproducibility"] == {"deterministic": False, "equals_serial": False}
    assert "identical" in answer.text(advise()) and "identical" not in answer.text(random) + answer.text(by_mode)


@pytest.mark.parametrize("launches", [1, 1000], ids=["predicted", "measured"])
def test_the_answer_and_the_page_say_that_a_command_with_shards_gives_other_weights(advise, launches):
    found = advise(launches=launches)
    mode = found["advised"] or found["this_machine"]["best"]
    mode |= named(Question(Problem(Path("prl"), ("--env-arg", "a=b\tc")), 1.0), Candidate(learners=2))
    command, remark = command_lines(mode)
    assert f"{command}\n  {remark}\n" in answer.text_of("", answer.sections(found), 200)
    assert remark in html.unescape(page.page(found)) and "\t" not in command


@pytest.mark.parametrize("launches_before_its_last", [0, 4, 8])
def test_a_winner_that_crashes_after_it_was_chosen_is_not_advised(advise, launches_before_its_last):
    launched = []
    winner = advise(digest=lambda words: launched.append(" ".join(words)))["advised"]

    def is_winner(options):
        return options.endswith(winner["options"]) and "--envs" not in options

    launches_left = itertools.count(sum(map(is_winner, launched)) - 1, -1)

    def crash(words):
        if is_winner(" ".join(words)) and next(launches_left) == launches_before_its_last:
            raise Error("crashed")

    found = advise(digest=crash)
    assert found["not_run"] == {winner["mode"]: "crashed"} and "crashed" in answer.text(found)
    assert found["advised"]["mode"] not in (winner["mode"], "serial")


def test_an_impossible_ratio_is_said_first(advise):
    assert not advise()["advised"]["impossible"]
    assert "2.19" in answer.sections(advise(parallel_speed=219.0))[0][0]


def test_disturbed_launches_are_repeated_and_decide_nothing(advise, monkeypatch):
    quiet = advise()
    load = ScriptedLoad(monkeypatch, two_in_six)
    found = advise()
    assert load.waited and found["measured"] == quiet["measured"] and not found["disturbed_by"]


def test_a_machine_without_room_for_a_parallel_mode_gets_no_advice(advise, monkeypatch):
    ScriptedLoad(monkeypatch, never_rests)
    found = advise()
    assert found["advised"] is None and answer.lacks_quiet_comparison(found) and "browser" in answer.text(found)
    assert not found["bottleneck"] and not found["more_environments"] and "prl train" not in answer.text(found)
    assert len(found["measured"]) > 1 and all(
        row["disturbed"] == (row["mode"] != "serial") for row in found["measured"]
    )


def test_load_that_comes_late_ends_the_race_and_is_said_first(advise, monkeypatch):
    ScriptedLoad(monkeypatch, lambda now: float(now > 25))
    found = advise()
    assert found["advised"]["speedup"]["value"] == pytest.approx(1.5) and "browser" in answer.sections(found)[0][0]


def test_every_measured_point_has_its_mode_as_label(advise):
    found = advise()
    curve = " ".join(page.scaling_curve(found).panels[0].get_legend_handles_labels()[1])
    assert all(with_usual_names(row["mode"]) in curve for row in found["measured"])


def test_threads_of_a_python_environment_are_explained_and_no_time_reads_zero(advise):
    found = advise()
    found["advised"] |= {"mode": "2 threads, synchronous", "workers": 2}
    assert "Python" not in answer.text(found)
    found["workload"]["profile"] |= {"simulator": "Python 3.11", "reset_seconds": {"median": 0.0, "p99": 0.0}}
    found["workload"]["profile"]["inference_seconds"]["median"] = 1e-6
    assert "Python" in answer.text(found) and "0.0 ns" not in answer.text(found)


def test_the_answer_names_a_mode_that_was_ahead_of_the_advised_serial_run(advise):
    found = advise(parallel_speed=90.0)
    assert "every pair" not in answer.text(found)
    rival = next(row for row in found["measured"] if row["mode"] != "serial")
    assert rival["ahead"] is False
    rival["ahead"] = True
    assert f"{with_usual_names(rival['mode'])} was ahead in every pair" in " ".join(answer.text(found).split())
