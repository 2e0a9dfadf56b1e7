"""A type alias that the speedup figure of earlier releases used."""

from prl.statistics import Estimate

Bar = tuple[str, str, Estimate]  # label, colour and speedup
