"""How near `prl advise` comes to an exhaustive sweep, with a fifth of the sweep's time as its budget.

    python -m benchmarks.advice_quality [--only N ...]

The sweep launches every mode that learns what the serial run does, three times. The best of so many noisy figures is
too high. Where the advice differs, both are therefore launched 15 more times in turns, and the median ratio counts.
"""

from __future__ import annotations

import argparse
import statistics
import time
from pathlib import Path
from typing import Any

from benchmarks.ending import end_with
from experiments.freshness import write_json
from prl.advice import workload as workloads
from prl.advice.candidates import candidates
from prl.advice.findings import Question, advise
from prl.advice.problem import Budget, Problem
from prl.advice.race import Race, by_promise, length_of_launch
from prl.errors import Error

ROOT = Path(__file__).resolve().parents[1]
# None of these was used to build the model or the race. All have 8 environments.
WORKLOADS = (
    "--env Pendulum-v1 --preset zoo --steps-per-round 1024",
    "--env MountainCarContinuous-v0 --preset sb3 --steps-per-round 512",
    "--env Walker2d-v5 --preset cleanrl --steps-per-round 512",
    "--env gym:Swimmer-v5 --preset cleanrl --steps-per-round 128",
    "--env gym:MountainCar-v0 --preset cleanrl --steps-per-round 256",
    "--env MountainCar-v0 --preset fast --steps-per-round 256 --minibatch 64 --step-cost busy:60us",
    "--env Pendulum-v1 --preset cleanrl --step-cost wait:300us:lognormal:0.5",
    "--algorithm a2c --env MountainCar-v0 --hidden 128,128",
    "--algorithm a2c --env Hopper-v5 --preset zoo --steps-per-round 128",
    "--algorithm a2c --env gym:Taxi-v4 --steps-per-round 128",
    "--algorithm vtrace --env Acrobot-v1 --step-cost wait:250us",
    "--algorithm vtrace --env Acrobot-v1 --step-cost busy:50us:pareto:3 --reset-cost wait:5ms",
    "--algorithm dqn --env MountainCar-v0 --preset zoo --steps-per-round 16",
    "--algorithm dqn --env Acrobot-v1 --preset stable --steps-per-round 64 --step-cost busy:40us",
    "--algorithm reinforce --env MountainCar-v0 --preset baseline --episodes 16",
    "--algorithm sac --env Walker2d-v5 --preset fast",
    "--algorithm sac --env Pendulum-v1 --preset fast --step-cost wait:500us",
    "--algorithm trpo --env Ant-v5 --steps-per-round 512",
    "--algorithm trpo --env Acrobot-v1 --step-cost busy:10us",
    "--algorithm mappo --env simple_spread_v4 --steps-per-round 200 --step-cost busy:20us",
)
_NEAR = 0.9
_PAIRS = 15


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
    best = max(sweep.speeds, key=lambda one: statistics.fmean(sweep.speeds[one]))
    final = Race(problem, length, Budget(3600))
    for _ in range(_PAIRS * (advised != best)):
        final.run_pass([advised, best], 1.0)
    ratios = [a / b for a, b in zip(final.speeds[advised], final.speeds[best], strict=True)] if final.speeds else [1.0]
    return {
        "workload": " ".join(problem.words),
        "advised": label,
        "best": best.mode.label,
        "share_of_best": statistics.median(ratios),
        "ratios": [round(ratio, 3) for ratio in ratios],
        "share_within_sweep": sweep.ratio(advised, best).value,
        "advice_seconds": found["seconds"],
        "sweep_seconds": seconds,
        "model_error": found["model_error"],
        "sweep": {one.mode.label: [round(speed) for speed in speeds] for one, speeds in sweep.speeds.items()},
    }


def main() -> int:
    parser = argparse.ArgumentParser(prog="benchmarks.advice_quality", description=__doc__.splitlines()[0])
    parser.add_argument("--only", type=int, nargs="+", choices=range(len(WORKLOADS)), metavar="N", help="from 0")
    parser.add_argument("--build", type=Path, default=ROOT / "build")
    parser.add_argument("--output", type=Path, default=ROOT / "results" / "bench" / "advice.json")
    options, rows = parser.parse_args(), []
    options.output.parent.mkdir(parents=True, exist_ok=True)
    for index in options.only or range(len(WORKLOADS)):
        rows.append(row := judge(Problem(options.build.resolve() / "prl", (*WORKLOADS[index].split(), "--envs", "8"))))
        times = f"{row['advice_seconds']:.1f} of {row['sweep_seconds']:.1f} s"
        print(f"{index:2} {row['share_of_best']:.2f} in {times}: {row['advised']} | best: {row['best']}", flush=True)
        write_json(options.output, {"schema_version": 1, "kind": "advice quality", "workloads": rows})
    print(f"within 10 % of the best: {sum(row['share_of_best'] >= _NEAR for row in rows)} of {len(rows)}")
    return 0


if __name__ == "__main__":
    end_with("advice_quality", main, (Error,), "finished workloads are written")
