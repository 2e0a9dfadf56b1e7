"""The whole section on the algorithms."""

from plots.released.studies import blocks as blocks
