"""D4.scaling between two hosts: what the workers gain by the link that joins them."""

from __future__ import annotations

from statistics import median

from matplotlib import pyplot as plt
from matplotlib.ticker import FixedLocator, FuncFormatter, NullLocator

from experiments.criteria.definitions import Experiment
from experiments.criteria.documents import Documents
from plots.records import Record, RecordSet
from plots.render.blocks import Figure, Row, Table
from plots.figures.drawing import BLACK, BLUE, GREEN, VERMILION, style, svg_bytes
from plots.render.formats import NOTHING, interval, number
from plots.verdicts.rules import Rules
from plots.studies.ppo.timing import rate
from plots.verdicts import not_judged, not_run
from prl.statistics import Estimate

_BESIDE = not_judged("beside it")
_COLUMNS = ("link", "workers", "steps/s", "speedup", "95 % interval", "one machine", "document", "n", "verdict")


class Scaling:
    """Speedups over the serial code's round, whose steps wait as long, launched in turns with them."""

    def __init__(self, records: RecordSet):
        self.rules = Rules(records, "hosts")

    def over(self, link: str, workers: int) -> tuple[list[Record], Estimate | None]:
        """Launches, and their speedup; `link`: "here" where all ranks are on one machine."""
        cell = f"scaling-{workers}-{link}"
        return self.rules.seeds(cell), self.rules.estimates.of("hosts.speedup", cell)


def _document(documents: Documents) -> dict[int, float]:
    return {int(row["workers"]): float(row["speedup"]) for row in documents.rows("D4.scaling")}


def scaling_table(experiment: Experiment, documents: Documents, records: RecordSet) -> Table:
    scaling, claimed, rows = Scaling(records), _document(documents), []
    for link in experiment.parameters["links"]:
        for workers in experiment.parameters["workers"]:
            launches, speedup = scaling.over(link["link"], workers)
            _, own = scaling.over("here", workers)
            beside = (NOTHING if own is None else number(own.value), number(claimed[workers]))
            if speedup is None:
                cell = f"scaling-{workers}-{link['link']}"
                why = scaling.rules.why_not([cell]) or not_run("no serial rounds to compare with")
                rows.append(Row((link["label"], str(workers), *[NOTHING] * 3, *beside, "0", why), measured=False))
                continue
            steps = number(median(map(rate, launches)))
            figures = (steps, number(speedup.value), interval(speedup), *beside, str(len(launches)))
            rows.append(Row((link["label"], str(workers), *figures, _BESIDE)))
    title = "Speedup over the serial code with half of the workers on another host, steps that wait"
    return Table(experiment.id, title, _COLUMNS, tuple(rows), frozenset(range(1, len(_COLUMNS) - 1)))


def scaling_figure(experiment: Experiment, documents: Documents, records: RecordSet) -> Figure | None:
    scaling, claimed = Scaling(records), _document(documents)
    workers = experiment.parameters["workers"]
    lines = [("one machine", BLUE, [scaling.over("here", count)[1] for count in workers])]
    for link, colour in zip(experiment.parameters["links"], (VERMILION, GREEN), strict=True):
        lines.append((link["label"], colour, [scaling.over(link["link"], count)[1] for count in workers]))
    if not any(speedup for _, _, speedups in lines[1:] for speedup in speedups):
        return None
    name = "hosts-scaling"
    with style(name):
        drawing, axes = plt.subplots(figsize=(6.4, 4.0))
        axes.plot(workers, [claimed[count] for count in workers], "x--", color=BLACK, linewidth=1, label="PPO report")
        for label, colour, speedups in lines:
            shown = [(count, speedup) for count, speedup in zip(workers, speedups, strict=True) if speedup is not None]
            if not shown:
                continue
            # A line would suggest figures for the worker counts that were not run.
            look = "o-" if len(shown) == len(workers) else "o"
            axes.plot([count for count, _ in shown], [s.value for _, s in shown], look, color=colour, label=label)
            axes.vlines([count for count, _ in shown], [s.low for _, s in shown], [s.high for _, s in shown], color=colour)
        axes.set_xscale("log", base=2)
        axes.xaxis.set_major_locator(FixedLocator(workers))
        axes.xaxis.set_minor_locator(NullLocator())
        axes.xaxis.set_major_formatter(FuncFormatter(lambda value, _: f"{value:g}"))
        axes.set_xlabel("workers")
        axes.set_ylabel("speedup over the serial code")
        axes.set_ylim(bottom=0)
        axes.legend(fontsize=8.5, loc="upper left")
        return Figure(
            name,
            svg_bytes(drawing),
            "Speedup with blocking steps, and its interval. The workers run on one machine, or half of them run "
            "behind a link.",
            "Speedup over the serial code by number of workers, for links of two speeds and for one machine.",
        )
