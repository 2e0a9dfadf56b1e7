"""The section of the study of real workloads as functions."""

from plots.released.studies import blocks as blocks
from plots.released.studies import judge as judge
