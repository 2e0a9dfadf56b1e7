"""The comparison with other libraries, without any of them: on made-up samples whose ratios are known, and with made-up
programs in the place of the peers'."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from dataclasses import asdict
from pathlib import Path
from typing import Any

import pytest

from benchmarks.compare import __main__ as compare
from benchmarks.compare import groups, ppo, stepping
from benchmarks.compare.entrants import OURS, PEERS, Entrant, Taken
from benchmarks.compare.lines import Line
from benchmarks.compare.passes import launch_all
from benchmarks.compare.reaching import CARTPOLE, PENDULUM, Reaching, own_options
from benchmarks.compare.report import Measured, PeerRun
from benchmarks.peers import training
from benchmarks.peers.fast_preset import FAST
from prl.launcher import BenchmarkError
from prl.interleave import Row, Sample
from prl.launcher import OUTPUT
from benchmarks.compare.setting import Setting
from prl.study.machine.build import Build
from prl.report.pages import markdown_text
from prl.core_distance import CoreDistance, Look

BUILD = Path(os.environ.get("PRL_BUILD_DIR", compare.ROOT / "build"))
CORES = CoreDistance(Look)
MACHINE = {"cpu": "a processor", "usable_cores": 2}


def setting(folder: Path) -> Setting:
    return Setting(folder / "prl", folder / "benchmarks", folder / "peers/bin/python", quick=False, usable_cores=2)


def find(lines: list[Line], work: str, peer: str) -> Line:
    (line,) = [line for line in lines if line.work == work and line.peer == peer]
    return line


def ratio(line: Line) -> float:
    assert line.ratio is not None
    return line.ratio.value


def own_run(round_seconds: float) -> Sample:
    phases = {"total": round_seconds, "collect": round_seconds / 2, "learn": round_seconds / 2}
    seconds = {"rounds": [phases] * 3, "start_up": 0.1}
    return {"configuration": {"steps_per_round": 2048}, "seconds": seconds, "curve": []}


def peer_run(*round_seconds: float) -> Sample:
    return {"steps_per_round": 2048, "round_seconds": list(round_seconds), "start_up_seconds": 3.0}


def test_each_side_has_its_faster_variant() -> None:
    taken = [
        Taken("Pendulum-v1", OURS, "1 thread", [], [own_run(0.2)] * 3),
        Taken("Pendulum-v1", OURS, "2 threads", [], [own_run(0.1)] * 3),
        Taken("Pendulum-v1", "Stable-Baselines3", "4 environments", [], [peer_run(1.0, 3.0)] * 3),
        Taken("Pendulum-v1", "Stable-Baselines3", "16 environments", [], [peer_run(0.5, 1.5)] * 3),
        Taken("Pendulum-v1", "Stable-Baselines3", "64 environments", [], [peer_run(0.1)], "failed in the second pass"),
    ]
    (line,) = ppo.judge(taken, "Stable-Baselines3")
    assert ratio(line) == pytest.approx(10.0)
    assert (line.own_variant, line.peer_variant) == ("2 threads", "16 environments")


def test_environments_are_compared_at_the_same_number() -> None:
    def rates(*steps: float) -> Sample:
        sizes = zip(stepping.SIZES, steps, strict=True)
        return {"rates": [{"environments": size, "steps": count, "seconds": 2.0} for size, count in sizes]}

    taken = [
        Taken("CartPole-v1", OURS, "1 thread", [], [rates(100, 200, 400)] * 3),
        Taken("Pendulum-v1", OURS, "1 thread", [], [rates(1, 1, 1)] * 3),
        Taken("CartPole-v1", "EnvPool", "1 thread", [], [rates(50, 20, 10)] * 3),
        Taken("CartPole-v1", "EnvPool", "2 threads", [], [rates(25, 40, 10)] * 3),
    ]
    lines = stepping.judge(taken, "EnvPool")
    found = [ratio(find(lines, f"CartPole-v1, {size:,} environments", "EnvPool")) for size in stepping.SIZES]
    assert found == pytest.approx([2.0, 5.0, 40.0])
    assert "2 threads" in find(lines, "CartPole-v1, 256 environments", "EnvPool").peer_variant


def test_ours_write_observations_by_the_wall_clock_as_peers_do(tmp_path: Path) -> None:
    ours = next(one for one in stepping.entrants(setting(tmp_path), "EnvPool", 0) if one.side == OURS)
    (pattern,) = (word.removeprefix("--benchmark_filter=") for word in ours.row.command if "filter" in word)
    assert re.search(pattern, "environment/observed/CartPole-v1/double/environments:256/real_time")
    for name in ("step/CartPole-v1/double/environments:256", "observed/CartPole-v1/double/environments:2560/real_time"):
        assert not re.search(pattern, f"environment/{name}")


def curve(*returns: float, seconds: float) -> Sample:
    """An evaluation every 1000 steps, which take `seconds`."""
    points: list[dict[str, Any]] = [{"steps": 1, "seconds": 0.0}]
    points += [
        {"steps": 1000 * k, "seconds": seconds * k, "evaluation_return": value} for k, value in enumerate(returns, start=1)
    ]
    return {"curve": points}


def test_a_seed_that_never_gets_there_counts_with_its_whole_run() -> None:
    own = [curve(-900, -150, -900, seconds=1.0)] * 2
    peer = [curve(-900, -900, -900, -199, seconds=5.0), curve(-900, -900, -900, -900, -900, -900, seconds=5.0)]
    taken = [Taken("Pendulum-v1", OURS, "tuned", [], own), Taken("Pendulum-v1", "Stable-Baselines3", "tuned", [], peer)]
    lines = PENDULUM.judge(taken, "Stable-Baselines3")
    seconds = find(lines, "Pendulum-v1, seconds", "Stable-Baselines3")
    assert ratio(seconds) == pytest.approx((20 + 30) / (2 + 2))
    assert ratio(find(lines, "Pendulum-v1, steps", "Stable-Baselines3")) == pytest.approx((4 + 6) / (2 + 2))
    assert "prl 2 of 2, Stable-Baselines3 1 of 2" in seconds.remark


@pytest.mark.parametrize("environment", FAST)
def test_peers_are_given_the_settings_that_ours_trains_with(environment: str, tmp_path: Path) -> None:
    record = tmp_path / "record.json"
    options = ["--env", environment, *own_options(environment, seed=1).split(), "--record", record]
    subprocess.run([BUILD / "prl", "train", *options], check=True, capture_output=True)
    configuration = json.loads(record.read_text())["configuration"]
    ours = configuration | configuration["hyperparameters"]
    taken_for_granted = {"activation": "relu", "trunk": "separate", "anneal_learning_rate": True, "clip_value": False,
                         "entropy_coefficient": 0.0, "normalise_advantages": True}  # fmt: skip
    given = json.loads(json.dumps(asdict(FAST[environment]))) | taken_for_granted
    assert given == {name: ours[name] for name in given}


@pytest.mark.parametrize("group, variants", [(CARTPOLE, ["fast", "published"]), (PENDULUM, ["adjusted"])])
def test_a_peer_has_our_settings_and_its_own_if_any(group: Reaching, variants: list[str], tmp_path: Path) -> None:
    _, *theirs = group.entrants(setting(tmp_path), "CleanRL", 0)
    assert [one.variant for one in theirs] == variants
    assert ["--published" in one.row.command for one in theirs] == [variant == "published" for variant in variants]


def test_settings_of_a_peer_are_judged_apart() -> None:
    taken = [
        Taken("Pendulum-v1", OURS, "fast", [], [curve(-900, -150, seconds=1.0)] * 2),
        Taken("Pendulum-v1", "RLlib", "fast", [], [curve(-900, -150, seconds=3.0)] * 2),
        Taken("Pendulum-v1", "RLlib", "published", [], [curve(-150, seconds=20.0)] * 2),
    ]
    lines = PENDULUM.judge(taken, "RLlib")
    assert [ratio(line) for line in lines] == pytest.approx([3.0, 1.0, 10.0, 0.5])
    assert [line.peer_variant for line in lines] == ["fast", "fast", "published", "published"]


def test_a_failed_peer_and_one_without_such_a_run_have_rows_that_say_why(tmp_path: Path) -> None:
    own = Taken("CartPole-v1", OURS, "tuned", [], [curve(500, seconds=1.0)])
    taken = [own, Taken("CartPole-v1", "RLlib", "tuned", [], [], "no such module")]
    document = {
        "schema_version": 1,
        "kind": groups.KIND,
        "quick": False,
        "build": {"commit": "0123456789abcdef"},
        "machine": MACHINE,
        "load": {"text": "machine quiet"},
        "entrants": [asdict(one) for one in taken],
    }
    (tmp_path / "cartpole.rllib.json").write_text(json.dumps(document))
    measured = groups.read_measured("cartpole", tmp_path)
    remarks = {line.peer: line.remark for line in measured.lines}
    assert remarks["RLlib"] == "tuned: no such module"
    assert remarks["CleanRL"] == "not run"
    assert set(remarks) == {"Stable-Baselines3", "CleanRL", "RLlib", "TorchRL"} <= set(PEERS)
    assert "Gymnasium's" in find(list(groups.read_measured("stepping", tmp_path).lines), "", "CleanRL").remark


def program(side: str, code: str) -> Entrant:
    return Entrant("CartPole-v1", side, "x", Row(side, [sys.executable, "-c", code, OUTPUT], lambda document: document))


WRITES = "import sys; open(sys.argv[1], 'w').write('{\"a\": 1}')"


def test_a_peer_that_fails_says_why_and_the_others_go_on(tmp_path: Path) -> None:
    entrants = [
        program(OURS, WRITES),
        program("EnvPool", "import no_such_library"),
        Entrant("CartPole-v1", "RLlib", "x", Row("RLlib", [str(tmp_path / "no_python")], lambda document: document)),
        program("Gymnasium", WRITES),
    ]
    *_, last = launch_all("made up", lambda _: entrants, 3, setting(tmp_path), CORES)
    taken = {one.side: one for one in last}
    assert [len(taken[side].samples) for side in (OURS, "EnvPool", "RLlib", "Gymnasium")] == [3, 0, 0, 3]
    assert "no_such_library" in taken["EnvPool"].failure
    assert taken["RLlib"].failure == f"{tmp_path / 'no_python'} is missing"
    assert not taken["Gymnasium"].failure


def test_every_pass_has_its_own_seed_and_every_other_goes_backwards(tmp_path: Path) -> None:
    log = tmp_path / "log"

    def entrants_of(index: int) -> list[Entrant]:
        writes = WRITES.replace("1}", f"{index}}}")
        return [program(side, f"{writes}; open({str(log)!r}, 'a').write({side[0]!r})") for side in (OURS, "EnvPool")]

    *_, last = launch_all("made up", entrants_of, 3, setting(tmp_path), CORES)
    assert [[sample["a"] for sample in one.samples] for one in last] == [[0, 1, 2]] * 2
    assert log.read_text() == "oEEooE"


def test_what_pip_said_is_the_reason_of_a_peer_that_was_not_installed(tmp_path: Path) -> None:
    (tmp_path / "peers").mkdir()
    (tmp_path / "peers/env_pool.failed").write_text("setup: pip could not install it: no matching distribution\n")
    entrants = [program(OURS, WRITES), program("EnvPool", "import no_such_library")]
    ((_, envpool),) = launch_all("made up", lambda _: entrants, 1, setting(tmp_path), CORES)
    assert "no matching distribution" in envpool.failure


def test_the_suite_itself_must_not_fail(tmp_path: Path) -> None:
    with pytest.raises(BenchmarkError, match="exit status 3"):
        list(launch_all("made up", lambda _: [program(OURS, "raise SystemExit(3)")], 2, setting(tmp_path), CORES))


def test_a_quick_run_leaves_the_samples_of_the_long_one_and_missing_peers_are_said_first(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    folders = []
    monkeypatch.setattr(compare, "describe_build", lambda program: Build(program, {}, {"usable_cores": 2}, ()))
    monkeypatch.setattr(compare, "measure", lambda *words, **_: folders.append(words[-1]))
    words = ["--only", "ppo", "--peers", "RLlib", "--output", str(tmp_path), "--peer-python", str(tmp_path / "python")]
    for options in ([], ["--quick"]):
        assert compare.main([*words, *options]) == 0
        said = capsys.readouterr().out
        assert said.startswith(f"compare: no peer can be run, as {tmp_path}/python is missing: `make peers` installs them\n")
    assert folders == [tmp_path, tmp_path / "quick"]
    assert (tmp_path / "quick" / "report.md").exists()


def test_an_unknown_group_is_answered_with_those_there_are() -> None:
    with pytest.raises(compare.UsageError, match="'learning' is unknown.*stepping, ppo, cartpole, pendulum"):
        compare.chosen("--only", "ppo,learning", groups.GROUPS)


def test_the_report_has_versions_start_up_and_differences() -> None:
    peer = {**peer_run(1.0), "versions": {"stable-baselines3": "2.9.0"}, "semantics": "resets at the next step"}
    taken = [
        Taken("Pendulum-v1", OURS, "x", [], [own_run(0.25)] * 2),
        Taken("Pendulum-v1", "Stable-Baselines3", "y", [], [peer] * 2),
    ]
    name = "Stable-Baselines3"
    document = {"build": {"commit": "abc"}, "machine": MACHINE, "load": {"text": "machine quiet"}, "quick": False}
    measured = Measured("ppo", "PPO", [PeerRun(name, taken, document)], ppo.judge(taken, name))
    text = markdown_text("bench/compared_groups", {"groups": [measured]})
    assert all(part in text for part in ("baselines3 2.9.0", peer["semantics"], "3.00 s", "0.100 s", "a processor"))
    assert "| Pendulum-v1 | Stable-Baselines3 | 8,192 | 2,048 | 4.00 [4.00, 4.00] | 2 |" in text


def test_no_clock_runs_while_a_peer_is_evaluated(monkeypatch: pytest.MonkeyPatch) -> None:
    now = [0.0]
    monkeypatch.setattr("time.perf_counter", lambda: now[0])
    returns = iter([-900.0, -150.0])

    def evaluate() -> float:
        now[0] += 100.0
        return next(returns)

    search = training.Search(training.Goal(-200.0, 4000), evaluate)
    reached = []
    for steps in range(1500, 9001, 1500):
        now[0] += 1.0
        reached.append(search.ends_after(steps))
    assert reached == [False, False, False, False, False, True]
    assert json.loads(json.dumps(search.document()["curve"])) == [
        {"steps": 4500, "seconds": 3.0, "evaluation_return": -900.0},
        {"steps": 9000, "seconds": 6.0, "evaluation_return": -150.0},
    ]


def test_both_sides_of_the_tanh_comparison_get_tanh(tmp_path: Path) -> None:
    ours, theirs = groups.GROUPS["tanh"].entrants(setting(tmp_path), "Rejax", 0)
    assert "--activation tanh" in " ".join(ours.row.command)
    assert "--form tanh" in " ".join(theirs.row.command)
    assert ours.work == theirs.work
