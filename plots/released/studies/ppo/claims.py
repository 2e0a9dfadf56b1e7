"""A function that serves every study."""

from plots.verdicts.material import not_measured as not_measured
