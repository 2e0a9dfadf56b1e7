"""The earlier form of the study `algorithms` has other trainings, and the same page."""

from plots.studies.algorithms import blocks as blocks
