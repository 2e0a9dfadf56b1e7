"""The section on simulated scaling as functions."""

from plots.released.studies import blocks as blocks
from plots.released.studies import judge as judge
