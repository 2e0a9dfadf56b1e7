"""--tensorboard, --trace and prl plot."""

from collections import defaultdict
from itertools import pairwise
from xml.etree import ElementTree

import pytest
from patience import HANG_SECONDS
from program import ROOT, SMALL, Program, digest, expect_usage_error, mpirun, read_json, run, train
from tensorboard.backend.event_processing.event_accumulator import EventAccumulator


def scalars(folder):
    events = EventAccumulator(str(folder)).Reload()
    return {tag: {event.step: event.value for event in events.Scalars(tag)} for tag in events.Tags()["scalars"]}


@pytest.mark.parametrize("mode", ["serial", "mpi --workers 2"])
def test_tensorboard_reads_what_the_record_says(tmp_path, mode):
    record = train(tmp_path, f"--env CartPole-v1 --rounds 6 --evaluate-every 2 --tensorboard a/b --collect {mode}")
    read = scalars(tmp_path / "a/b")
    for tag, points, key in [
        ("return/training", record["curve"], "training_return"),
        ("return/evaluation", record["curve"], "evaluation_return"),
        ("train/value_loss", record["diagnostics"], "value_loss"),
    ]:
        assert read[tag] == pytest.approx({p["steps"]: p[key] for p in points if p.get(key) is not None})
    speeds = [256 / one["total"] for one in record["seconds"]["rounds"]]
    assert list(read["time/steps_per_second"].values()) == pytest.approx(speeds, rel=1e-3)
    assert len(list((tmp_path / "a/b").iterdir())) == 1


def test_tensorboard_sees_a_run_that_is_going_on(tmp_path):
    program = Program(["train", *SMALL, "--rounds", "400", "--step-cost", "wait:1ms", "--tensorboard", "."], tmp_path)
    program.await_condition(lambda: "train/entropy" in scalars(tmp_path), "write scalars")
    program.interrupt()
    assert program.finish().status == 130


def tracks_of(path):
    tracks = defaultdict(list)
    for event in read_json(path)["traceEvents"]:
        if event["ph"] == "X":
            tracks[event["pid"], event["tid"]].append(event)
    return list(tracks.values())


def seconds_of(track, activity):
    return sum(event["dur"] for event in track if event["name"] == activity) / 1e6


@pytest.mark.parametrize(
    ("mode", "learners"),
    [
        ("threads", 1),
        ("processes --inference learner", 1),
        ("mpi", 1),
        ("mpi --agreement all-reduce", 2),
        ("processes --schedule pipelined", 1),
        ("mpi --schedule async", 1),
        ("threads --schedule async --agreement hogwild", 2),
    ],
)
def test_a_trace_has_every_workers_time_once(tmp_path, mode, learners):
    train(tmp_path, f"--rounds 4 --step-cost wait:100us --trace t.json --workers 2 --collect {mode}")
    tracks = tracks_of(tmp_path / "t.json")
    assert sum(seconds_of(track, "collect") > 0 for track in tracks) >= 2
    assert sum(seconds_of(track, "learn") > 0 for track in tracks) == learners
    assert sum(seconds_of(track, "collect") for track in tracks) >= 0.95 * 4 * 256 * 100e-6
    assert any(seconds_of(track, "wait") for track in tracks)
    assert "mpi" not in mode or any(seconds_of(track, "transfer") for track in tracks)
    assert all(a["ts"] + a["dur"] <= b["ts"] + 0.02 for track in tracks for a, b in pairwise(track))


def test_a_signal_to_the_users_own_mpirun_leaves_the_trace_of_all_ranks(tmp_path):
    options = "--rounds 4000 --step-cost wait:100us --tensorboard . --trace t.json --collect mpi --workers 2"
    program = Program(["train", *SMALL, *options.split()], tmp_path, launcher=mpirun(2))
    program.await_condition(lambda: "train/entropy" in scalars(tmp_path), "finish a round")
    program.interrupt()
    program.process.wait(HANG_SECONDS)
    program.await_end_of_members(10.0)
    assert sum(seconds_of(track, "collect") > 0 for track in tracks_of(tmp_path / "t.json")) == 2


def test_a_trace_is_bounded_and_changes_nothing(tmp_path):
    options = "--algorithm a2c --steps-per-round 8 --rounds 40000"
    assert digest(tmp_path, options, "--trace t.json") == digest(tmp_path, options)
    assert read_json(tmp_path / "t.json")["otherData"]["dropped_events"] > 0
    assert (tmp_path / "t.json").stat().st_size < 10e6


def test_outputs_that_would_be_lost_are_refused(tmp_path):
    expect_usage_error(run(["train", "--trace", "a", "--record", "a"], tmp_path), "--trace")
    (tmp_path / "file").write_text("kept")
    outcome = run(["train", "--tensorboard", "file"], tmp_path)
    assert outcome.status != 0 and "--tensorboard" in outcome.errors and (tmp_path / "file").read_text() == "kept"


def test_plot_draws_records_and_traces_under_their_names(tmp_path):
    train(tmp_path, "--env CartPole-v1 --rounds 4 --trace t.json")
    (tmp_path / "record.json").rename(tmp_path / "_a$^$.json")
    train(tmp_path, "--rounds 4 --evaluate-every 1")
    outcome = run(["plot", "_a$^$.json", "record.json", "t.json", "--output", "p.svg"], tmp_path)
    assert outcome.status == 0, outcome.errors
    assert ElementTree.parse(tmp_path / "p.svg").getroot().tag.endswith("svg")
    assert all(text in (tmp_path / "p.svg").read_text() for text in ("_a$^$.json", "record.json", "t.json", "learn"))
    expect_usage_error(run(["plot", "p.svg"], tmp_path), "p.svg")


def test_plot_takes_one_title_for_each_trace(tmp_path):
    train(tmp_path, "--env CartPole-v1 --rounds 1 --trace t.json")
    words = ["plot", "t.json", "--output", "p.svg", "--title", "my schedule"]
    assert run(words, tmp_path).status == 0
    drawn = (tmp_path / "p.svg").read_text()
    assert "my schedule" in drawn and "t.json" not in drawn
    expect_usage_error(run([*words, "--title", "another"], tmp_path), "--title")


def test_plot_draws_a_stored_record_whose_curve_is_a_table(tmp_path):
    stored = ROOT / "results/reference/pong/pong.json"
    assert "rows" in read_json(stored)["curve"]
    outcome = run(["plot", str(stored), "--output", "p.svg"], tmp_path)
    assert outcome.status == 0, outcome.errors
    assert "(training)" in (tmp_path / "p.svg").read_text()


def test_no_event_of_a_trace_reaches_into_the_next(tmp_path):
    train(tmp_path, "--collect processes --workers 2 --agreement all-reduce --rounds 20 --trace trace.json")
    pairs = [pair for track in tracks_of(tmp_path / "trace.json") for pair in pairwise(track)]
    assert pairs and all(round(a["ts"] + a["dur"], 3) <= b["ts"] for a, b in pairs)
