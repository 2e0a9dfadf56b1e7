"""Searches the settings of the study many_workers: python -m tools.many_workers_search PRL FOLDER

The serial runs search their learning rate and batch, and each architecture its learning rate with eight workers.
A search starts at the default, and goes on until the best setting has a worse one on each side.
The default stays unless the 95 % interval of another setting's lead lies above 0.
If a serial run gets another batch, give it to its parallel rows in the study, and search again.
FOLDER keeps the finished runs, and gets all returns in search.csv.
"""

from __future__ import annotations

import csv
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from prl.statistics import bootstrap, interquartile_mean
from prl.study.machine.build import Build, describe_build
from prl.study.planning.configuration import Configuration
from prl.study.planning.study import built_in_studies
from prl.study.quantities import QUANTITIES
from prl.study.running.expected_digests import record_of_run
from prl.study.running.freshness import record_name, write_whole

SEEDS = range(4001, 4009)
RATES = (0.00002, 0.00005, 0.00012, 0.0003, 0.0008, 0.002, 0.005, 0.012, 0.03, 0.08, 0.2)
BATCHES = (16, 32, 64, 128, 256, 512, 1024, 2048)
STEPS_OF_AN_ENVIRONMENT = 8  # in each batch of A2C and V-trace
COLUMNS = ("configuration", "rate", "serial_batch", "chosen_by_rule", "interquartile_mean", "returns", "commit")

Setting = tuple[float, int]  # the learning rate and the batch
DEFAULTS: dict[str, Setting] = {"ppo": (0.0008, 256), "actor_critic": (0.002, 128)}


def neighbours(setting: Setting, with_batches: bool) -> set[Setting]:
    """The setting itself, and those that are one step away in the rate or in the batch."""
    rate, batch = setting
    found = {(other, batch) for other in RATES if abs(RATES.index(other) - RATES.index(rate)) <= 1}
    if with_batches:
        found |= {(rate, other) for other in BATCHES if abs(BATCHES.index(other) - BATCHES.index(batch)) == 1}
    return found


def best(returns: dict[Setting, list[float]]) -> Setting:
    return max(returns, key=lambda setting: bootstrap([returns[setting]], interquartile_mean).value)


def chosen(returns: dict[Setting, list[float]], default: Setting) -> Setting:
    """The best of the settings that are clearly better than the default, or else the default."""
    candidates = {default: returns[default]}
    for setting, values in returns.items():
        lead = bootstrap([values, returns[default]], lambda new, old: interquartile_mean(new) - interquartile_mean(old))
        if lead.low > 0:
            candidates[setting] = values
    return best(candidates)


def final_return(cell: Configuration, setting: Setting, seed: int, build: Build, folder: Path) -> float:
    rate, batch = setting
    options = dict(cell.options) | {"learning-rate": str(rate), "seed": str(seed)}
    if cell.workers == 1 and cell.group == "ppo":
        options["minibatch"] = str(batch)
    elif cell.workers == 1:
        options["steps-per-round"] = str(batch)
        options["envs"] = str(batch // STEPS_OF_AN_ENVIRONMENT)
    words = [f"--{name}={value}" for name, value in sorted(options.items())]
    path = folder / record_name(cell.name, seed, words, build.identity())
    if not path.exists():
        write_whole(path, str(QUANTITIES["final_return"](record_of_run(build.program, " ".join(words)))))
    return float(path.read_text())


def search(cell: Configuration, build: Build, folder: Path) -> dict[Setting, list[float]]:
    returns: dict[Setting, list[float]] = {}
    centre = DEFAULTS[cell.group]
    with ThreadPoolExecutor(build.real_cores) as pool:
        while untried := neighbours(centre, with_batches=cell.workers == 1) - returns.keys():
            runs = {}
            for setting in sorted(untried):
                runs[setting] = [pool.submit(final_return, cell, setting, seed, build, folder) for seed in SEEDS]
            for setting, seeds in runs.items():
                returns[setting] = [run.result() for run in seeds]
            centre = best(returns)
    return returns


def main(program: Path, folder: Path) -> None:
    build = describe_build(program)
    folder.mkdir(parents=True, exist_ok=True)
    cells = [cell for cell in built_in_studies()["many_workers"].cells_on(build) if cell.group in DEFAULTS]
    commit = build.build["commit"]
    with (folder / "search.csv").open("w", buffering=1) as file:
        table = csv.writer(file, lineterminator="\n")
        table.writerow(COLUMNS)
        for workers in (1, 8):
            for cell in (cell for cell in cells if cell.workers == workers):
                returns = search(cell, build, folder)
                winner = chosen(returns, DEFAULTS[cell.group])
                for setting, values in sorted(returns.items()):
                    centre = round(bootstrap([values], interquartile_mean).value)
                    batch = setting[1] if workers == 1 else ""
                    by_seed = " ".join(f"{value:.0f}" for value in values)
                    table.writerow((cell.name, setting[0], batch, setting == winner, centre, by_seed, commit))


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(Path(sys.argv[1]), Path(sys.argv[2]))
