"""Keeps the earlier import path of a function that all studies share."""

from plots.verdicts.material import not_measured as not_measured
