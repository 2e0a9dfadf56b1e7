"""Searches the learning rates of the study many_workers: python -m tools.many_workers_search PRL FOLDER [PATTERN]

Every cell that names a learning rate of its own is searched, with its own number of workers.
PATTERN chooses among them.
A search starts at the cell's rate, and goes on until the best rate has a worse one on each side.
The two best rates and any between them then get more seeds.
Too high a rate fails abruptly, so a higher one must lead by a standard error.
FOLDER keeps the finished runs, and gets all returns in search.csv.
"""

from __future__ import annotations

import csv
import math
import sys
import tomllib
from concurrent.futures import ThreadPoolExecutor
from fnmatch import fnmatch
from functools import partial
from pathlib import Path
from statistics import mean, variance

from prl.study.machine.build import Build, describe_build
from prl.study.planning.configuration import Configuration
from prl.study.planning.study import built_in_studies
from prl.study.quantities import QUANTITIES
from prl.study.running.expected_digests import record_of_run
from prl.study.running.freshness import record_name, write_whole

STUDY = Path(__file__).parents[1] / "experiments/studies/many_workers.toml"
FIRST_SEEDS = range(5001, 5005)
ALL_SEEDS = range(5001, 5009)
RATES = (0.00002, 0.00005, 0.00012, 0.0003, 0.0008, 0.002, 0.005, 0.012, 0.03, 0.08, 0.2)
COLUMNS = ("configuration", "rate", "chosen", "mean_return", "returns", "commit")

Returns = dict[float, list[float]]  # by rate, then by seed


def neighbours(rate: float) -> set[float]:
    """The rate itself, and the next one on each side."""
    return {other for other in RATES if abs(RATES.index(other) - RATES.index(rate)) <= 1}


def ranked(returns: Returns) -> list[float]:
    """The rates, best first. Unlike the interquartile mean, the mean counts the seeds that collapse."""
    return sorted(returns, key=lambda rate: -mean(returns[rate]))


def chosen(finalists: Returns) -> float:
    best, *higher_rates = sorted(finalists)
    for rate in higher_rates:
        standard_error = math.sqrt((variance(finalists[rate]) + variance(finalists[best])) / len(ALL_SEEDS))
        if mean(finalists[rate]) - mean(finalists[best]) > standard_error:
            best = rate
    return best


def final_return(cell: Configuration, build: Build, folder: Path, rate: float, seed: int) -> float:
    options = dict(cell.options) | {"learning-rate": str(rate), "seed": str(seed)}
    words = [f"--{name}={value}" for name, value in sorted(options.items())]
    path = folder / record_name(cell.name, seed, words, build.identity())
    if not path.exists():
        write_whole(path, str(QUANTITIES["final_return"](record_of_run(build.program, " ".join(words)))))
    return float(path.read_text())


def search(cell: Configuration, build: Build, folder: Path) -> tuple[float, Returns]:
    """Returns the chosen rate, and the returns of all that were tried."""

    def train(rate: float, seeds: range) -> list[float]:
        with ThreadPoolExecutor(build.real_cores) as pool:
            return list(pool.map(partial(final_return, cell, build, folder, rate), seeds))

    returns: Returns = {}
    centre = float(cell.option("learning-rate"))
    while untried := neighbours(centre) - returns.keys():
        returns |= {rate: train(rate, FIRST_SEEDS) for rate in untried}
        centre = ranked(returns)[0]
    lower, higher = sorted(ranked(returns)[:2])
    finalists = {rate: train(rate, ALL_SEEDS) for rate in returns if lower <= rate <= higher}
    return chosen(finalists), returns | finalists


def cells_with_own_rates() -> list[str]:
    """A cell that stands for several numbers of workers is searched with the largest."""
    groups = tomllib.loads(STUDY.read_text(encoding="utf-8"))["groups"]
    return [
        f"many_workers.{group}-{name.format(workers=max(table.get('worker_counts', [1])))}"
        for group, table in groups.items()
        for name, options in table["cells"].items()
        if isinstance(options.get("learning-rate"), float)
    ]


def main(program: Path, folder: Path, pattern: str = "*") -> None:
    build = describe_build(program)
    folder.mkdir(parents=True, exist_ok=True)
    cells = {cell.name: cell for cell in built_in_studies()["many_workers"].cells_on(build)}
    with (folder / "search.csv").open("w", buffering=1) as file:
        table = csv.writer(file, lineterminator="\n")
        table.writerow(COLUMNS)
        for name in (name for name in cells_with_own_rates() if fnmatch(name, pattern)):
            winner, returns = search(cells[name], build, folder)
            for rate, values in sorted(returns.items()):
                by_seed = " ".join(f"{value:.0f}" for value in values)
                table.writerow((name, rate, rate == winner, round(mean(values)), by_seed, build.build["commit"]))


if __name__ == "__main__":
    if len(sys.argv) not in (3, 4):
        sys.exit(__doc__)
    main(Path(sys.argv[1]), Path(sys.argv[2]), *sys.argv[3:])
