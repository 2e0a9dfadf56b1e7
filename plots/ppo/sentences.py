"""What each of the PPO document's tables shows, and its main limit, from the estimates and the document's figures."""

from __future__ import annotations

from prl.study.definitions import Experiment
from prl.study.documents import Documents
from prl.report.estimates.measured import Measured
from plots.render.formats import inline, inline_cell, percent, tenths, whole, whole_interval
from plots.ppo import amdahl
from plots.ppo.audit import fitted_share, loss_against_ideal, reported_speedups
from plots.ppo.side_by_side import Comparison
from plots.ppo.timing import Timing
from plots.tables.document_table import answer_sentence, sound
from plots.verdicts import Kind, judge_above
from prl.statistics import Estimate

_STEPS = {"as_is": "native steps", "busy": "CPU-bound emulated steps", "wait": "steps that sleep"}
_BESIDE_REPORTED = {Kind.REFUTED: "which is less than", Kind.CONFIRMED: "which is more than"}


def speedup_finding(audit: Experiment, documents: Documents, timing: Timing, workers: int) -> str:
    text = (
        f"With {workers} workers, the PPO document reports a speedup of {reported_speedups(documents)[workers]}; "
        f"here, with {_STEPS[timing.regime]},"
    )
    gains = {"Ray reaches": timing.speedup(f"torch-ray-{workers}"), "prl reaches": timing.speedup(f"mpi-{workers}")}
    return answer_sentence(text, gains)


def real_steps_sentence(timing: Timing) -> str:
    """What two workers gain without the added cost, or '' if the table has none or that was not measured."""
    native = Timing(timing.records, "as_is")
    gains = {"Ray has a speedup of": native.speedup("torch-ray-2"), "prl has a speedup of": native.speedup("mpi-2")}
    if timing.regime == "as_is" or not any(map(sound, gains.values())):
        return ""
    return answer_sentence("With Pendulum's real steps and 2 workers,", gains)


def speedup_limit(timing: Timing, workers: int) -> str:
    sentences = []
    if runs := timing.seeds(f"torch-ray-{workers}"):
        differences = []
        if workers > timing.records.usable_cores:
            differences.append(f"its {workers} workers outnumber the cores")
        if not any("gpu" in run for run in runs):
            differences.append("it learns on a CPU")
        if differences:
            sentences.append(f"Our reconstruction differs from the document's set-up: {' and '.join(differences)}.")
    if timing.regime != "as_is":
        sentences.append("Each program's delay slows one process to about the reported steps/s.")
        sentences.append("Nearly all of prl's time is the delay added to its steps, which raises its speedups.")
    return " ".join(sentences)


def scaling_limit(timing: Timing, workers: int) -> str:
    cores = timing.records.usable_cores
    return f"Up to {workers} workers share {cores} {'core' if cores == 1 else 'cores'}." if workers > cores else ""


def scaling_finding(audit: Experiment, documents: Documents) -> str:
    share = fitted_share(audit, documents)
    reported = reported_speedups(documents)
    errors = {workers: abs(amdahl.speedup(workers, share) / gain - 1) for workers, gain in reported.items()}
    *_, second, outlier = sorted(errors, key=errors.__getitem__)
    return (
        f"Amdahl's law with a serial share of {percent(share, 1)} gives the reported speedups within about "
        f"{percent(errors[second], 1)}, except with {outlier} workers, where they imply a share of "
        f"{percent(amdahl.serial_share(outlier, reported[outlier]))}."
    )


def convergence_finding(saving: Estimate | None, reported: float, is_stored: bool = False) -> str:
    """`saving` is the mean of the steps to the target with one environment, less that with four."""
    saving = sound(saving)
    if saving is None:
        return f"The reported saving of {whole(reported)} steps has no valid measurement here."
    beside = _BESIDE_REPORTED.get(judge_above(saving, reported).kind, "which does not rule out")
    steps = inline(whole(saving.value), whole_interval(saving))
    seeds = f"the {saving.n} seeds of the stored study `ppo_seeds`" if is_stored else f"{saving.n} seeds"
    opening = f"Over {seeds}, the mean saving with four environments"
    if judge_above(saving, 0).kind is Kind.INCONCLUSIVE:
        opening = f"Over {seeds}, four environments saved no measurable number of steps: the mean saving"
    return f"{opening} is {steps} steps, {beside} the reported {whole(reported)}."


def relapse_sentence(ends: list[Measured | None], target: float) -> str:
    """`ends` has each configuration's share of seeds whose final policy reaches the target."""
    shares = [share for share in ends if share]
    below = sum(round((1 - share.value) * share.n) for share in shares)
    runs = sum(share.n for share in shares)
    return f"A return can fall again, and {below} of prl's {runs} runs ended below {target:g}." if shares else ""


def convergence_limit(saving: Estimate | None) -> str:
    text = "We chose the settings that the document leaves open, and other settings may give another result."
    if saving := sound(saving):
        steps = inline(whole(saving.value), whole_interval(saving))
        own = f"The mean saving of the table's {saving.n} seeds is {steps} steps"
        if judge_above(saving, 0).kind is Kind.INCONCLUSIVE:
            own += ", which is too uncertain to tell a small saving from none"
        return f"{own}. {text}"
    return text


def communication_finding(times: list[Comparison], as_lists: Estimate | None) -> str:
    """`times` has the milliseconds of the weights, of the trajectories and of both."""
    weights, trajectories, both = times
    if not (sound(weights.design) and sound(trajectories.design)):
        text = f"The reported transfers take {whole(both.document)} ms a round; here, with {both.workers} workers,"
        return answer_sentence(text, {"prl's take": both.ours}, lambda time: f"{inline_cell(time, 2)} ms")
    text = (
        f"The PPO document reports {tenths(weights.document)} ms to send the weights and "
        f"{tenths(trajectories.document)} ms to send the trajectories. It does not say how it sends either. Here Ray "
        f"sends the weights to all actors one by one in {inline_cell(weights.design, 2)} ms"
    )
    if sound(weights.put):
        text += f", or through its object store in {inline_cell(weights.put, 2)} ms"
    text += f". It sends the trajectories as stacked arrays in {inline_cell(trajectories.design, 2)} ms"
    if sound(as_lists):
        text += f", or as lists of small arrays in {inline_cell(as_lists, 2)} ms"
    return f"{text}."


def communication_limit(documents: Documents, workers: int) -> str:
    taken, ideal, stated = loss_against_ideal(documents, workers)
    return (
        f"The document used other hardware, and names no number of workers. If it had {workers}, as we assume, its "
        f"communication explains {percent(stated / (taken - ideal))} of its gap to ideal scaling."
    )
