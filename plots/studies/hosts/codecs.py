"""From which bandwidth down a codec wins, measured: exchanges of encoded gradients beside those of plain ones."""

from __future__ import annotations

from statistics import median

from experiments.criteria.definitions import Experiment
from plots.estimates.estimates import Estimates
from plots.studies.simulated_scaling.exchanges import measured_seconds
from plots.records import Record, RecordSet
from plots.render.blocks import Row, Table
from plots.render.formats import NOTHING, interval, milliseconds, number
from plots.studies.communication import Costs, update_seconds
from plots.verdicts import Verdict, judge_above, judge_below, not_judged, not_run
from prl.statistics import Estimate

_PLAIN = "direct"
_WORKERS = 2
_COLUMNS = ("codec", "link", "plain ms", "encoded ms", "encoded / plain", "95 % interval", "predicted", "n", "prediction")


def _predicted(experiment: Experiment, costs: Costs, codec: str, bits_per_second: float) -> float | None:
    """Encoded over plain, by the crossover's equation."""
    if costs.why_not():
        return None
    floats = experiment.parameters["floats"]
    encoded, plain = (
        update_seconds(4 * floats, cost, _WORKERS, bits_per_second / 8) for cost in (costs.typical(codec, floats), None)
    )
    return encoded / plain


def _row(experiment: Experiment, costs: Costs, runs: list[Record], codec: str, link: dict[str, str | float], ratio: Estimate) -> Row:
    encoded, plain = (measured_seconds(runs, form, _WORKERS) for form in (codec, _PLAIN))
    predicted = _predicted(experiment, costs, codec, float(link["bits_per_second"]))
    verdict: Verdict = not_judged("no costs of codecs")
    if predicted is not None:
        verdict = judge_below(ratio, 1.0) if predicted < 1 else judge_above(ratio, 1.0)
    figures = (milliseconds(median(plain)), milliseconds(median(encoded)), number(ratio.value))
    shown = NOTHING if predicted is None else number(predicted)
    return Row((codec, str(link["label"]), *figures, interval(ratio), shown, str(ratio.n), verdict))


def codecs_table(experiment: Experiment, records: RecordSet) -> Table:
    rows, costs = [], Costs(records)
    for codec in experiment.parameters["codecs"]:
        for link in experiment.parameters["links"]:
            cell = f"hosts.exchanges-{link['link']}"
            runs = list(records.runs.get(cell, {}).values())
            if ratio := Estimates(records).of(f"hosts.{codec}_time_ratio", cell):
                rows.append(_row(experiment, costs, runs, codec, link, ratio))
            else:
                why = not_run(records.missing.get(cell, "no such configuration in these records"))
                rows.append(Row((codec, link["label"], *[NOTHING] * 6, why), measured=False))
    title = "An update's exchange with encoded gradients and with plain ones, 2 workers"
    return Table(experiment.id, title, _COLUMNS, tuple(rows), frozenset(range(2, 8)))
