"""The study's whole section as a function."""

from plots.released.studies import blocks as blocks
