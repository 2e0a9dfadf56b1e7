"""Quantities of REINFORCE that the report does not use."""

from experiments.criteria.definitions import Experiment
from plots.studies.reinforce.runs import epoch_return

last_return = epoch_return


def python_break_even(experiment: Experiment) -> float:
    """The step cost in seconds above which a process pool is faster, given the steps/s that the experiment names."""
    figures = experiment.parameters["python"]
    return float((1 / figures["pool"] - 1 / figures["serial"]) / (1 - 1 / figures["workers"]))
