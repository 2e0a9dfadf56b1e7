"""The section on the searches over PPO's settings as functions."""

from plots.released.studies import blocks as blocks
from plots.released.studies import judge as judge
