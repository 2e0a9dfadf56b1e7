"""A type of the earlier figure of speedups."""

from prl.statistics import Estimate

Bar = tuple[str, str, Estimate]  # label, colour and speedup
