"""The table and the figure of less frequent synchronisation as functions."""

from plots.released.studies import front
from plots.studies.communication import meetings_figure as meetings_figure

meetings_table = front("communication", "communication.meetings")
