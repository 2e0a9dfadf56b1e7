"""The tables of task and hybrid parallelism as functions."""

from plots.released.studies import front
from plots.verdicts.rules import steps_per_second as steps_per_second

search_table = front("task_parallelism", "D0.c4.search")
ways_table = front("task_parallelism", "D0.c6.ways")
