"""How good `prl advise` is, beside the rule of thumb and exhaustive sweeps.

    python -m tests.quality.advice_quality [--part modes|targets|sb3] [--only N ...] [--python VENV]

The part `modes` is here, and the others state their criteria in advice/. The advice gets a fifth of the time
of a sweep, which launches every mode that learns what the serial run does three times. The best of so many noisy
figures is too high. It is therefore launched 15 more times, in turns with the advice and the rule, and the median
ratios count.
"""

from __future__ import annotations

import argparse
import sys
import time
from pathlib import Path
from typing import Any

from benchmarks.ending import end_with
from prl.advice import workload as workloads
from prl.advice.candidates import Candidate, candidates
from prl.advice.findings import advise
from prl.advice.problem import Problem
from prl.advice.question import Question
from prl.advice.race import Race, by_promise, length_of_launch
from prl.errors import Error
from prl.launcher import BenchmarkError
from prl.measuring.clock import Budget
from prl.measuring.estimates import typical
from prl.study.machine.build import BuildError, describe_build
from prl.study.running.freshness import write_json
from tests.quality.advice import sb3, targets
from tests.quality.advice.rule_of_thumb import rule_of_thumb

ROOT = Path(__file__).resolve().parents[2]
# None of these was used to build the model or the race. All have 8 environments.
WORKLOADS = (
    "--env Pendulum-v1 --preset zoo --steps-per-round 1024",
    "--env MountainCarContinuous-v0 --preset sb3 --steps-per-round 512",
    "--env Walker2d-v5 --preset cleanrl --steps-per-round 512",
    "--env gym:Swimmer-v5 --preset cleanrl --steps-per-round 128",
    "--env gym:MountainCar-v0 --preset cleanrl --steps-per-round 256",
    "--env MountainCar-v0 --preset fast --steps-per-round 256 --minibatch 64 --step-cost busy:60us",
    "--env Pendulum-v1 --preset cleanrl --step-cost wait:300us:lognormal:0.5",
    "--algorithm a2c --env MountainCar-v0 --preset tuned --hidden 128,128",
    "--algorithm a2c --env Hopper-v5 --preset zoo --steps-per-round 128",
    "--algorithm a2c --env gym:Taxi-v4 --preset tuned --steps-per-round 128",
    "--algorithm vtrace --env Acrobot-v1 --preset tuned --step-cost wait:250us",
    "--algorithm vtrace --env Acrobot-v1 --preset tuned --step-cost busy:50us:pareto:3 --reset-cost wait:5ms",
    "--algorithm dqn --env MountainCar-v0 --preset zoo --steps-per-round 16",
    "--algorithm dqn --env Acrobot-v1 --preset stable --steps-per-round 64 --step-cost busy:40us",
    "--algorithm reinforce --env MountainCar-v0 --preset baseline --episodes 16",
    "--algorithm sac --env Walker2d-v5 --preset fast",
    "--algorithm sac --env Pendulum-v1 --preset fast --step-cost wait:500us",
    "--algorithm trpo --env Ant-v5 --preset zoo --steps-per-round 512",
    "--algorithm trpo --env Acrobot-v1 --preset zoo --step-cost busy:10us",
    "--algorithm mappo --env simple_spread_v4 --preset tuned --steps-per-round 200 --step-cost busy:20us",
)
_NEAR = 0.9
_PAIRS = 15
_PARTS = {"targets": targets, "sb3": sb3}


def judge(problem: Problem) -> dict[str, Any]:
    short = Budget(12)  # sets the length of a launch to a tenth of a second
    workload = workloads.measure(problem, short)
    modes = [one for one in candidates(workload, workload.cores) if one.exact]
    length = length_of_launch(workload, by_promise(workload, modes)[0], short)
    sweep, start = Race(problem, length, Budget(3600)), time.monotonic()
    for _ in range(3):
        sweep.run_pass(modes, 1.0)
    seconds = time.monotonic() - start
    found = advise(Question(problem, seconds / 5))
    label = (found["advised"] or found["this_machine"]["best"])["mode"]
    advised = next(one for one in modes if one.mode.label == label)
    best = max(sweep.speeds, key=lambda one: typical(sweep.speeds[one]).value)
    final = Race(problem, length, Budget(3600))
    rule = rule_of_thumb(workload)
    rivals = list(dict.fromkeys([advised, rule, best]))
    for _ in range(_PAIRS * (len(rivals) > 1)):
        final.run_pass(rivals, 1.0)

    def over_best(one: Candidate) -> list[float]:
        return [a / b for a, b in zip(final.speeds[one], final.speeds[best], strict=True)] if one != best else [1.0]

    ratios = over_best(advised)
    return {
        "workload": " ".join(problem.words),
        "advised": label,
        "best": best.mode.label,
        "share_of_best": typical(ratios).value,
        "rule_of_thumb": rule.mode.label,
        "rule_share_of_best": typical(over_best(rule)).value,
        "ratios": [round(ratio, 3) for ratio in ratios],
        "share_within_sweep": sweep.ratio(advised, best).value,
        "advice_seconds": found["seconds"],
        "sweep_seconds": seconds,
        "model_error": found["model_error"],
        "sweep": {one.mode.label: [round(speed) for speed in speeds] for one, speeds in sweep.speeds.items()},
    }


def _write(options: argparse.Namespace, kind: str, rows: list[dict[str, Any]]) -> None:
    build = describe_build(options.build / "prl").build
    write_json(options.output, {"schema_version": 1, "kind": kind, "build": build, "workloads": rows})


def _run_part(options: argparse.Namespace) -> int:
    part, rows = _PARTS[options.part], []
    for index in options.only or range(len(part.WORKLOADS)):
        rows.append(row := part.judge(index, options.build.resolve() / "prl", options.python))
        print(f"{index:2} {row['figure']:.2f} {row['workload']}", flush=True)
        _write(options, f"advice quality: {options.part}", rows)
    print(part.summary(rows))
    return 0


def main() -> int:
    parser = argparse.ArgumentParser(prog="tests.quality.advice_quality", description=__doc__.splitlines()[0])
    parser.add_argument("--part", choices=["modes", *_PARTS], default="modes")
    parser.add_argument("--only", type=int, nargs="+", metavar="N", help="workloads, from 0")
    parser.add_argument("--python", default=sys.executable, help="a Python with sb3 and advice/requirements.txt")
    parser.add_argument("--build", type=Path, default=ROOT / "build")
    parser.add_argument("--output", type=Path, help="[results/bench/advice.json, or advice-PART.json]")
    options, rows = parser.parse_args(), []
    count = len(_PARTS[options.part].WORKLOADS if options.part in _PARTS else WORKLOADS)
    if not all(0 <= index < count for index in options.only or ()):
        parser.error(f"--only takes numbers from 0 to {count - 1}")
    name = f"advice-{options.part}.json" if options.part in _PARTS else "advice.json"
    options.output = options.output or ROOT / "results" / "bench" / name
    options.output.parent.mkdir(parents=True, exist_ok=True)
    if options.part in _PARTS:
        return _run_part(options)
    for index in options.only or range(len(WORKLOADS)):
        rows.append(row := judge(Problem(options.build.resolve() / "prl", (*WORKLOADS[index].split(), "--envs", "8"))))
        times = f"{row['advice_seconds']:.1f} of {row['sweep_seconds']:.1f} s"
        print(f"{index:2} {row['share_of_best']:.2f} in {times}: {row['advised']} | best: {row['best']}", flush=True)
        _write(options, "advice quality", rows)
    for who, key in (("advice", "share_of_best"), ("rule of thumb", "rule_share_of_best")):
        print(f"{who} within 10 % of the best: {sum(row[key] >= _NEAR for row in rows)} of {len(rows)}")
    return 0


if __name__ == "__main__":
    end_with("advice_quality", main, (Error, BuildError, BenchmarkError), "finished workloads are written")
