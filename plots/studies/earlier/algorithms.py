"""The earlier form of the study `algorithms` has other trainings, and the same page."""

from plots.algorithms import blocks as blocks
