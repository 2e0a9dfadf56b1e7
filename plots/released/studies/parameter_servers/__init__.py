"""The section on parameter servers as a function."""

from plots.released.studies import blocks as blocks
