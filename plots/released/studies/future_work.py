"""The section on SAC, TRPO and multi-agent PPO as a function."""

from plots.released.studies import blocks as blocks
