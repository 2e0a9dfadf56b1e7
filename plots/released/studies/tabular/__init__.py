"""The section on tabular Q-learning as a function."""

from plots.released.studies import blocks as blocks
