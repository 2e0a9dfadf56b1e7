"""The overview page's figure of the fastest modes."""

from plots.studies.whole_training.headline import NAME as NAME
from plots.studies.whole_training.headline import fastest_figure as fastest_figure
