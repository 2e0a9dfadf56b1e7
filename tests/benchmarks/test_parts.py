"""The page of the parts: its figures from scripted samples, its rows in the real programs, and the stored page."""

import json
import math

import pytest
from program import PRL, ROOT

from prl.bench.limits.bounds import share_of_limit
from prl.bench.limits.rates import Rates
from prl.bench.needed_programs import programs_for
from prl.bench.options import measuring_parser
from prl.bench.parts import answers, files, measuring, rows, trainings
from prl.bench.parts.samples import Samples
from prl.bench.programs import rows_of_programs
from prl.bench.results import short_name
from prl.bench.running import run_selection
from prl.launcher import OUTPUT, run_for_document
from prl.report.numbers import NOTHING
from prl.report.pages import markdown_text
from prl.statistics import Estimate
from prl.study.records.archive import unpacked
from tools.readme_parts import report_of_parts

CONTEXT = {"commit": "abc", "cpu": "a CPU", "usable_cores": "2"}


def result(name, launch, seconds):
    return {"name": f"{name}/real_time", "launch": launch, "real_time": seconds, "time_unit": "s", "x/s": 1 / seconds}


def team_samples(lead, further=()):
    """The machine's speed doubles from launch to launch, and one repetition of each launch is disturbed."""
    results = list(further)
    for work in rows.TEAM_WORK:
        for launch in range(7):
            for threads, seconds in (("serial", 2.0), ("prl", 1.0), ("onetbb", lead)):
                disturbed = 9 if threads == "prl" else 1
                results += [
                    result(f"{work}/{threads}", launch, seconds * slow / 2**launch) for slow in (1, disturbed, 1)
                ]
    return Samples({"context": CONTEXT, "benchmarks": results})


def page(samples):
    return markdown_text("bench/parts", {"samples": samples})


def test_a_ratio_pairs_launches_and_takes_one_value_from_each():
    work = next(iter(rows.TEAM_WORK))
    lead = team_samples(1.25).speedup(f"{work}/prl", f"{work}/onetbb")
    assert (lead.value, lead.low, lead.high, lead.n) == pytest.approx((1.25, 1.25, 1.25, 7))


def test_a_row_that_differs_from_the_serial_result_is_named_and_not_called_exact():
    work = next(iter(rows.TEAM_WORK))
    failure = result(f"{work}/prl", 0, 1.0) | {"error_occurred": True, "error_message": "it differs"}
    sound, failed = (page(team_samples(1.25, more)) for more in ([], [failure]))
    assert "serial result" in sound
    assert "serial result" not in failed
    assert f"{work}/prl" in failed


@pytest.mark.parametrize(("lead", "library_wins"), [(1.25, False), (0.9, True)])
def test_the_page_says_where_the_library_wins_and_shows_only_what_ran(lead, library_wins):
    samples = team_samples(lead)
    assert answers.team(samples).leads.lost == list(rows.TEAM_WORK.values()) * library_wins
    assert ("oneTBB is faster" in page(samples)) == library_wins
    assert page(samples).count("\n| ---") == 1


@pytest.mark.parametrize(
    ("speedups", "cost"),
    [
        ((0.5, 0.8, 1.2), math.sqrt(1000)),
        ((1.1, 0.8, 1.2), math.sqrt(1000)),
        ((1.1, 1.2, 1.3), 1),
        ((1.1, 1, 0.9), None),
    ],
)
def test_the_break_even_is_the_last_crossing_on_a_logarithmic_axis(speedups, cost):
    curve = {10.0**power: Estimate(value, value, value, 9) for power, value in enumerate(speedups)}
    assert answers.break_even(curve) == pytest.approx(cost)


@pytest.mark.parametrize(("pass_seconds", "passes"), [(50, 9), (69, 8), (200, 6)])
def test_a_slow_machine_makes_fewer_passes_but_enough_for_an_interval(pass_seconds, passes):
    ends = (count for count in range(6, 10) if not measuring.needs_pass(None, count, count * pass_seconds))
    assert next(ends) == passes


def test_the_programs_of_the_filter_have_all_its_rows():
    folder = PRL.parent / "benchmarks"
    if not (folder / "simulator_stepping").exists():
        pytest.skip("it is built only with MuJoCo")
    programs = [path for name in programs_for(rows.FILTER) for path in (folder / name, folder / "limits" / name)]
    present = {short_name(row.name) for row in rows_of_programs([path for path in programs if path.is_file()])}
    assert rows.all_names() - present == {f"simulator/bare/gym:{name}" for name in rows.PYTHON_ENVIRONMENTS}


def test_the_stored_report_is_that_of_the_stored_samples():
    for path, content in report_of_parts().items():
        assert path.read_bytes() == content if path.suffix == ".md" else path.is_file()


def test_the_samples_of_an_earlier_release_keep_their_figures_and_are_called_so():
    with unpacked(ROOT / "tests/stored/90f9ecc5/parts.tar.xz") as folder:
        text = page(Samples(json.loads((folder / files.SAMPLES).read_text())))
    assert text.count("\n| ---") == 4 and NOTHING not in text
    assert "earlier release" in text


@pytest.mark.parametrize(("recorded", "agrees"), [(1.4, False), (1.6, True), (5.9, True), (6.1, False)])
def test_a_part_is_compared_with_its_training_without_the_writing_and_reading(recorded, agrees):
    training = next(training for training in trainings.TRAININGS if "all-reduce" in training.part)
    seconds = {training.benchmark: 4.0, training.write_and_read: 1.0, training.name: recorded}
    results = [result(name, launch, own) for name, own in seconds.items() for launch in range(6)]
    found = answers.in_trainings(Samples({"context": CONTEXT, "benchmarks": results}))
    assert found.ratios == pytest.approx([recorded / 3])
    cause = training.why_faster if recorded < 1.5 else ""
    assert found.apart == ({} if agrees else {cause: [training.part]})


def test_a_training_gives_the_cost_of_its_part_in_the_unit_of_the_benchmark():
    """A step takes at least its added cost, and at most its share of the collecting."""
    assert {training.benchmark for training in trainings.TRAININGS} <= rows.all_names()
    (step,) = (training for training in trainings.TRAININGS if training.part == "a step of CartPole-v1")
    record = run_for_document("prl", [str(PRL), "train", "--rounds=1", "--step-cost=busy:10us", "--record", OUTPUT], 60)
    assert (
        10e-6 * 0.9
        <= step.seconds(record)
        <= record["seconds"]["collect"] / record["counts"]["environment_steps"] * 1.1
    )
    measured = trainings.result_of(step, PRL)
    assert measured["name"] == step.name
    assert measured["real_time"] > 0


def bench(folder, program, pattern):
    arguments = measuring_parser("bench", folder).parse_args([pattern, "--repetitions=2", "--min-time=0.001"])
    arguments.build = PRL.parent
    return run_selection(rows_of_programs([PRL.parent / "benchmarks" / program]), arguments)


def test_the_summary_has_the_fastest_repetition_of_each_row_once(tmp_path):
    assert bench(tmp_path, "returns", "--filter=/1024") == 0
    every, summary = (json.loads((tmp_path / name).read_text()) for name in ("returns.json", "summary.json"))
    fastest = {}
    for row in every["benchmarks"]:
        fastest[row["name"]] = min(row["real_time"], fastest.get(row["name"], math.inf))
    assert [(row["name"], row["real_time"]) for row in summary["benchmarks"]] == list(fastest.items())


def test_the_parts_are_measured_in_passes_and_drawn(tmp_path):
    thread_rows = rows_of_programs([PRL.parent / "benchmarks/thread_team"])
    chosen = [row for row in thread_rows if row.name.startswith("team/rollouts/steps:5/")]
    arguments = measuring_parser("bench", tmp_path).parse_args(
        ["--filter=parts", "--repetitions=2", "--min-time=0.001"]
    )
    arguments.build = PRL.parent
    assert run_selection(chosen, arguments) == 0
    samples = Samples(json.loads((tmp_path / files.SAMPLES).read_text()))
    assert samples.rate(rows.PEAK).n == answers.team(samples).leads.by_work["rollouts of 5 steps"].n == 2
    assert {path.name for path in tmp_path.glob("*.*")} >= {files.PAGE, "summary.json"}


def test_a_run_that_measured_nothing_says_so_last(tmp_path, capsys, monkeypatch):
    monkeypatch.setenv("CUDA_VISIBLE_DEVICES", "")
    assert bench(tmp_path, "returns", "--filter=gae/1024") == 0
    device_rows = [row.name for row in rows_of_programs([PRL.parent / "benchmarks/gpu_launches"])]
    name = next(short_name(name) for name in device_rows if "host" not in name)
    assert bench(tmp_path, "gpu_launches", f"--filter=^{name}$") == 0
    assert "nothing was measured" in capsys.readouterr().out.splitlines()[-1]
    assert not (tmp_path / "summary.json").exists()


def test_a_row_that_declares_no_work_has_no_share_of_a_limit():
    row = result("ppo/update/module:Net", 0, 1.0)
    assert share_of_limit(row, Rates({})) is None
    assert share_of_limit(row | {"work_waiting_seconds": 0.25}, Rates({})) == 0.25
