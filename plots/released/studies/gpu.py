"""Functions that build the section and the tables of the study `gpu`."""

from plots.released.studies import front

speed_table = front("gpu", "D4.gpu")
learning_table = front("gpu", "GPU.learning")
