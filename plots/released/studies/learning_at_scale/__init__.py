"""The study's section as one function."""

from plots.released.studies import blocks as blocks
from plots.released.studies import judge as judge
