"""What each of the PPO document's tables shows, and its main limit, from the estimates and the document's figures."""

from __future__ import annotations

from experiments.criteria.definitions import Experiment
from experiments.criteria.documents import Documents
from plots.pages.standard.notes import listed
from plots.render.formats import inline, inline_cell, percent, tenths, whole, whole_interval
from plots.studies.ppo import amdahl
from plots.studies.ppo.audit import fitted_share, loss_against_ideal, reported_speedups
from plots.studies.ppo.side_by_side import Comparison
from plots.studies.ppo.timing import Timing
from plots.tables.document_table import answer_sentence, sound
from plots.verdicts import Kind, judge_above
from prl.statistics import Estimate

_STEPS = {"as_is": "native steps", "busy": "CPU-bound emulated steps", "wait": "steps that sleep"}
_BESIDE_REPORTED = {Kind.REFUTED: "which is less than", Kind.CONFIRMED: "which is more than"}


def speedup_finding(audit: Experiment, documents: Documents, timing: Timing, workers: int) -> str:
    counts = listed([str(count) for count in audit.parameters["amdahl_fit"]])
    text = (
        f"A serial share of {percent(fitted_share(audit, documents), 1)} explains the PPO document's own speedups with "
        f"{counts} workers; with {workers} workers, the document reports {reported_speedups(documents)[workers]}, "
        f"and here, with {_STEPS[timing.regime]},"
    )
    gains = {"Ray reaches": timing.speedup(f"torch-ray-{workers}"), "prl reaches": timing.speedup(f"mpi-{workers}")}
    return answer_sentence(text, gains)


def speedup_limit(timing: Timing, workers: int) -> str:
    sentences = ["The fit analyses the document's own numbers, and does not replicate them."]
    if runs := timing.seeds(f"torch-ray-{workers}"):
        causes = []
        if workers > timing.records.usable_cores:
            causes.append(f"the cores ({timing.records.usable_cores} for {workers} workers)")
        if not any("gpu" in run for run in runs):
            causes.append("learning on a CPU")
        if causes:
            sentences.append(f"The program in PyTorch and Ray is held down by {' and by '.join(causes)}.")
    if timing.regime != "as_is":
        sentences.append("Nearly all of prl's time is the added cost of its steps, which raises its speedups.")
    return " ".join(sentences)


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


def convergence_finding(saving: Estimate | None, reported: float) -> str:
    """`saving` is the mean of the steps to the target with one environment, less that with four."""
    saving = sound(saving)
    if saving is None:
        return f"The reported saving of {whole(reported)} steps has no valid measurement here."
    beside = _BESIDE_REPORTED.get(judge_above(saving, reported).kind, "which does not rule out")
    steps = inline(whole(saving.value), whole_interval(saving))
    opening = f"Over {saving.n} seeds, the mean saving with four workers"
    if judge_above(saving, 0).kind is Kind.INCONCLUSIVE:
        opening = f"Over {saving.n} seeds, four workers show no clear gain: the mean saving"
    return f"{opening} is {steps} steps, {beside} the reported {whole(reported)}."


def convergence_limit(saving: Estimate | None) -> str:
    if saving and judge_above(saving, 0).kind is Kind.INCONCLUSIVE:
        return "The table has medians. These seeds cannot tell a small saving from none, so `ppo_seeds` runs 100."
    return "The saving holds for our choice of the settings that the document leaves open."


def communication_finding(times: list[Comparison], as_lists: Estimate | None) -> str:
    """`times` has the milliseconds of the weights, of the trajectories and of both."""
    weights, trajectories, both = times
    if not (sound(weights.design) and sound(trajectories.design)):
        text = f"The reported transfers take {whole(both.document)} ms a round; here, with {both.workers} workers,"
        return answer_sentence(text, {"prl's take": both.ours}, lambda time: f"{inline_cell(time, 2)} ms")
    text = (
        f"Ray sends the weights in {inline_cell(weights.design, 2)} ms (reported: {tenths(weights.document)}), and "
        f"the trajectories in {inline_cell(trajectories.design, 2)} ms"
    )
    if sound(as_lists):
        text += f", or {inline_cell(as_lists, 2)} ms as lists of small arrays"
    return f"{text} (reported: {tenths(trajectories.document)})."


def communication_limit(documents: Documents, workers: int) -> str:
    taken, ideal, stated = loss_against_ideal(documents, workers)
    return (
        "The document used other hardware, and does not say how it packs trajectories. By its own figures, "
        f"communication explains {percent(stated / (taken - ideal))} of the time that {workers} workers lose."
    )
