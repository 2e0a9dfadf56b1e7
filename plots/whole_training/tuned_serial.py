"""What better settings gain for a serial run on Pendulum-v1, beside the gain of the fastest parallel mode."""

from __future__ import annotations

import math

from prl.report.estimates.estimates import Estimates
from prl.report.records import RecordSet
from plots.render.formats import number, with_interval
from plots.whole_training.rankings import whole_trainings

_PRESET = "whole_training.pendulum-serial"
_BATCHES = "learning_at_scale.pendulum-batch-"
_ROUND = "learning_at_scale.pendulum-round-native"


def _best_serial_seconds(records: RecordSet) -> float:
    """The projected seconds of training with the best batch size, or infinity if the records lack them."""
    estimates = Estimates(records)
    collecting = estimates.of("learning_at_scale.collecting", _ROUND)
    learning = estimates.of("learning_at_scale.learning", _ROUND)
    if not collecting or not learning or collecting.faults:
        return math.inf
    batches = (estimates.of("learning_at_scale.steps", cell) for cell in records.runs if cell.startswith(_BATCHES))
    fewest_steps = min((steps.value for steps in batches if steps), default=math.inf)
    return fewest_steps * 1e-6 * (collecting.value + learning.value)


def tuning_sentence(records: RecordSet) -> str:
    """The gain in words, or '' without runs that hold the target. Earlier records allow only a projection."""
    gain = Estimates(records).of("whole_training.tuning_speedup", "whole_training.tuning-best")
    if gain and 0 < gain.value < math.inf and not gain.faults:
        return (
            f"On Pendulum-v1, serial PPO reached its target {with_interval(gain)} times as fast with the best settings "
            "of the study `learning_at_scale` as with its preset, start-up included."
        )
    tuned = _best_serial_seconds(records)
    if math.isinf(tuned):
        return ""
    preset = Estimates(records).of("whole_training.training_seconds_to_target", _PRESET)
    ranking = next(ranking for ranking in whole_trainings(records) if ranking.baseline == _PRESET)
    if not preset or math.isinf(preset.value) or not ranking.fastest:
        return ""
    parallel_gain = ranking.speedups[ranking.chosen].value
    return (
        f"On Pendulum-v1, tuning the serial run gains a factor of {number(preset.value / tuned, 2)}, and the fastest "
        f"parallel mode gains {number(parallel_gain, 2)}. The median serial run trains for {number(preset.value, 2)} s "
        f"to the target with its preset, and for a projected {number(tuned, 2)} s with the best settings of the study "
        "`learning_at_scale`."
    )
